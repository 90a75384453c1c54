// Finds where a recovery or an unclean election has truncated a partition's log.
//
// Threads: the client's.
#pragma once

#include <cstdint>

#include "cli/client/client.h"
#include "cli/client/offsets.h"

namespace garam::client {

// Recoveries and unclean elections raise the leader epoch by more than this (raft/limits.h).
inline constexpr int32_t kOrdinaryEpochStepMax = 999;

// The first offset of the leader epochs after `epoch`, or -1 if the leader does not know it.
absl::StatusOr<int64_t> EndOfEpoch(Client& client, const TopicPartition& partition, int32_t epoch);

// Lowers `offset` to the first truncation after `epoch`, which is -1 or 0 if it is unknown. A
// client may commit an outdated epoch, so the ordinary elections that followed it do not count.
absl::StatusOr<int64_t> LowerToTruncation(Client& client, const TopicPartition& partition,
                                          int64_t offset, int32_t epoch, int32_t current_epoch);

}  // namespace garam::client
