// Looks up the offsets of partitions at their leaders.
#pragma once

#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"

namespace garam::client {

inline constexpr int64_t kLatest = -1;
inline constexpr int64_t kEarliest = -2;

// With kReadCommitted, a partition ends at its first open transaction.
enum class Isolation : int8_t { kReadUncommitted = 0, kReadCommitted = 1 };

// Each partition's offset or error. The offset is -1 if no record is as new as the requested time.
using OffsetsAt = std::map<TopicPartition, absl::StatusOr<int64_t>>;

// `time` is in ms since 1970, or one of the special negative values of ListOffsets.
OffsetsAt ListOffsets(Client& client, const std::vector<TopicPartition>& partitions, int64_t time,
                      Isolation isolation = Isolation::kReadUncommitted);

}  // namespace garam::client
