// The checksums of the committed records in a short range of a partition's offsets.
//
// Threads: one. No I/O.
#pragma once

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "client/backup/topic.h"

namespace garam::backup {

class LogSample {
 public:
  // kCorruptRecord for a damaged batch.
  absl::Status Add(const Chunk& chunk);

  // Whether two samples of the same range can be from the same log. A record may be missing from a
  // chunk that is deleted or compacted.
  bool Matches(const LogSample& other) const { return FitsInto(other) && other.FitsInto(*this); }

 private:
  bool FitsInto(const LogSample& other) const;

  std::map<int64_t, uint32_t> checksums_;  // By offset. Each covers time, key and value.
  int64_t incomplete_below_ = 0;
};

}  // namespace garam::backup
