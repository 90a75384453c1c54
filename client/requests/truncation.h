// Finds where a recovery or an unclean election has truncated a partition's log.
//
// Threads: the client's.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "client/core/client.h"
#include "client/requests/offsets.h"

namespace garam::client {

// Whether the two leader epochs are too close for a recovery or an unclean election between them.
bool OnlyOrdinaryElectionsBetween(int32_t earlier_epoch, int32_t later_epoch);

// Whether the step between two adjacent epochs of a log shows an event that may have lost records.
// Recoveries from a live leader lose none. For a longer span, false proves nothing, because steps
// with a loss can add up to one without: use FindTruncations.
bool MayBeTruncatedBetween(int32_t earlier_epoch, int32_t later_epoch);

// The first offset of the leader epochs after `epoch`, or -1 if the leader does not know it.
absl::StatusOr<int64_t> EndOfEpoch(Client& client, const TopicPartition& partition, int32_t epoch);

// The offsets to which the log was truncated between the two epochs, the latest first. The log
// start offset stands for those below it. `later_epoch` is the leader's or that of a record in the
// log.
absl::StatusOr<std::vector<int64_t>> FindTruncations(Client& client,
                                                     const TopicPartition& partition,
                                                     int32_t earlier_epoch, int32_t later_epoch);

struct EpochStart {
  int32_t epoch = 0;
  int64_t offset = 0;
};

// Lowers `offset` to the first truncation after `epoch`, which is -1 or 0 if it is unknown. A
// client may commit an outdated epoch, so the ordinary elections that followed it do not count.
// If the log has lost `epoch` altogether, the result is the log start offset. `epochs` ascend, and
// the first has the log start offset.
int64_t LowerToTruncation(std::span<const EpochStart> epochs, int64_t offset, int32_t epoch);

// The same with the epochs of the partition's leader.
absl::StatusOr<int64_t> LowerToTruncation(Client& client, const TopicPartition& partition,
                                          int64_t offset, int32_t epoch, int32_t current_epoch);

}  // namespace garam::client
