// Decodes the record batches of a fetch response, one record at a time.
//
// Threads: any. Pure.
// Errors:  kCorruptRecord for a damaged batch, and those of Decompressor.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/record.h"
#include "client/core/abort_filter.h"

namespace garam::browse {

struct Fetched {
  std::string_view batches{};  // The last one may be incomplete.
  // The aborted transactions of a read_committed fetch. Absent for a read_uncommitted fetch, which
  // must begin at or after the last stable offset.
  std::optional<std::vector<client::AbortedStart>> aborted{};
  RecordLimits limits{};
  bool keeps_compressed = false;  // Whether to set Record::compressed.
};

struct Visited {
  int64_t next = 0;         // The first offset that has not been visited. At most Range::to.
  int64_t plain_bytes = 0;  // After decompression.
  bool is_stopped = false;  // By the visitor.
};

// Visits the records in `range`. It begins no further batch after `plain_bytes_max` bytes, unless
// it has not advanced yet.
absl::StatusOr<Visited> VisitFetched(const Fetched& fetched, const Range& range,
                                     int64_t plain_bytes_max, Visitor visit);

}  // namespace garam::browse
