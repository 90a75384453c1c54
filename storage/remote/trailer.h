// The trailer of a remote segment (docs/disk-format.md#objects). It divides the segment into
// blocks of whole frames, each of which can be downloaded, verified and served alone.
//
// Threads: any; values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "common/types/transaction.h"
#include "storage/remote/object_keys.h"

namespace garam::storage {

struct BlockInfo {
  int64_t position = 0;  // In the object.
  uint32_t size = 0;
  uint32_t checksum = 0;
  Offset base{};
  Offset end{};
  Offset data_end{};                // After its last data record. It is `base` if there is none.
  int64_t first_timestamp_ms = -1;  // It is from the first batch with data records.
  int64_t max_timestamp_ms = -1;

  friend bool operator==(const BlockInfo&, const BlockInfo&) = default;
};

// Describes two adjacent blocks as one. Their sizes must add up to less than 4 GiB.
BlockInfo JoinBlocks(const BlockInfo& first, const BlockInfo& second);

struct Trailer {
  // The block that has `offset`, which must be below the segment's end.
  const BlockInfo& BlockOf(Offset offset) const;

  std::vector<BlockInfo> blocks;  // In order, without gaps. There is at least one.
  // Those that overlap the segment, in the order of their markers.
  std::vector<AbortedTransaction> aborted;

  friend bool operator==(const Trailer&, const Trailer&) = default;
};

// Returns those of `aborted` that overlap [from, end).
std::vector<AbortedTransaction> Overlapping(const std::vector<AbortedTransaction>& aborted,
                                            Offset from, Offset end);

std::string EncodeTrailer(const Trailer& trailer);
// Nothing if `bytes` are not the trailer of `segment`.
std::optional<Trailer> DecodeTrailer(const RemoteSegment& segment, std::string_view bytes);

}  // namespace garam::storage
