#include "client/requests/truncation.h"

#include <algorithm>
#include <iterator>

#include "common/status.h"
#include "proto/kafka/offset_for_leader_epoch.h"

namespace garam::client {
namespace {

// This layer may not include raft/limits.h. A unit test compares these steps with its LossBetween.
constexpr int32_t kOrdinaryEpochStepMax = 999;
constexpr int32_t kLosslessEpochStep = 99'000;
constexpr int32_t kLosslessEpochExcessMax = 499;

struct LogEpoch {
  int32_t epoch = -1;
  int64_t end = -1;

  // A read-only replica reports the largest offset for an epoch that may not have ended.
  bool has_end() const { return end >= 0 && end != INT64_MAX; }
};

// The last epoch up to `epoch` that has records. If there is none, `epoch` ends at the log's start.
absl::StatusOr<LogEpoch> FindLogEpoch(Client& client, const TopicPartition& partition,
                                      int32_t epoch) {
  using Response = kafka::OffsetForLeaderEpochResponse;
  kafka::OffsetForLeaderEpochRequest request;
  request.replica_id = -1;
  request.topics.emplace_back().topic = partition.topic;
  request.topics.back().partitions.push_back({partition.partition, -1, epoch});
  const auto check = [](const Response& reply) {
    return reply.topics.size() == 1 ? FirstError(reply.topics.front().partitions)
                                    : IncompleteResponse();
  };
  const Target leader = Target::Leader(partition.topic, partition.partition);
  ASSIGN_OR_RETURN(const Response response, client.Send<Response>(leader, request, check));
  const auto& found = response.topics.front().partitions.front();
  return LogEpoch{std::min(found.leader_epoch, epoch), found.end_offset};
}

// The log's epochs that TruncationsAfter needs. Empty if only ordinary elections lie between the
// two.
absl::StatusOr<std::vector<EpochStart>> ReadEpochs(Client& client, const TopicPartition& partition,
                                                   int32_t earlier_epoch, int32_t later_epoch) {
  std::vector<EpochStart> epochs;
  if (OnlyOrdinaryElectionsBetween(earlier_epoch, later_epoch)) return epochs;
  ASSIGN_OR_RETURN(LogEpoch first,
                   FindLogEpoch(client, partition, earlier_epoch + kOrdinaryEpochStepMax));
  if (!first.has_end()) return epochs;
  for (int32_t epoch = later_epoch; !OnlyOrdinaryElectionsBetween(earlier_epoch, epoch);) {
    ASSIGN_OR_RETURN(const LogEpoch previous, FindLogEpoch(client, partition, epoch - 1));
    const bool is_before_log = previous.end <= first.end && previous.epoch != first.epoch;
    if (is_before_log || !previous.has_end()) {
      // Only the sum of the remaining steps is known, so the lowest possible offset counts.
      epochs.push_back({epoch, first.end});
      first.epoch = std::min(first.epoch, earlier_epoch);
      break;
    }
    epochs.push_back({epoch, previous.end});
    epoch = previous.epoch;
  }
  ASSIGN_OR_RETURN(const LogEpoch start, FindLogEpoch(client, partition, 0));
  epochs.push_back({first.epoch, start.has_end() ? start.end : first.end});
  std::ranges::reverse(epochs);
  return epochs;
}

// The latest first.
std::vector<int64_t> TruncationsAfter(int32_t epoch, std::span<const EpochStart> epochs) {
  std::vector<int64_t> offsets;
  for (size_t i = epochs.size(); i-- > 0;) {
    const int32_t previous = i == 0 ? epoch : std::max(epochs[i - 1].epoch, epoch);
    if (MayBeTruncatedBetween(previous, epochs[i].epoch)) offsets.push_back(epochs[i].offset);
  }
  return offsets;
}

}  // namespace

bool OnlyOrdinaryElectionsBetween(int32_t earlier_epoch, int32_t later_epoch) {
  return int64_t{later_epoch} - earlier_epoch <= kOrdinaryEpochStepMax;
}

bool MayBeTruncatedBetween(int32_t earlier_epoch, int32_t later_epoch) {
  const int64_t step = int64_t{later_epoch} - earlier_epoch;
  if (step < kLosslessEpochStep) return step > kOrdinaryEpochStepMax;
  // Clients do not see an epoch without records, so one step can span several recoveries.
  return step % kLosslessEpochStep > kLosslessEpochExcessMax;
}

absl::StatusOr<int64_t> EndOfEpoch(Client& client, const TopicPartition& partition, int32_t epoch) {
  if (epoch < 0) return -1;
  ASSIGN_OR_RETURN(const LogEpoch found, FindLogEpoch(client, partition, epoch));
  return found.end;
}

absl::StatusOr<std::vector<int64_t>> FindTruncations(Client& client,
                                                     const TopicPartition& partition,
                                                     int32_t earlier_epoch, int32_t later_epoch) {
  ASSIGN_OR_RETURN(const auto epochs, ReadEpochs(client, partition, earlier_epoch, later_epoch));
  return TruncationsAfter(earlier_epoch, epochs);
}

int64_t LowerToTruncation(std::span<const EpochStart> epochs, int64_t offset, int32_t epoch) {
  // Clients that leave the epoch unset, such as kafka-go, commit 0. Garam's epochs start at 1.
  if (epoch <= 0) return offset;
  const std::vector<int64_t> truncations = TruncationsAfter(epoch, epochs);
  if (truncations.empty()) return offset;
  // A second loss may have brought back a history that differs from the commit's at any offset.
  const auto later =
      std::ranges::upper_bound(epochs, epoch + kOrdinaryEpochStepMax, {}, &EpochStart::epoch);
  const bool is_epoch_lost =
      later != epochs.begin() && MayBeTruncatedBetween(std::prev(later)->epoch, epoch);
  return std::min(offset, is_epoch_lost ? epochs.front().offset : truncations.back());
}

absl::StatusOr<int64_t> LowerToTruncation(Client& client, const TopicPartition& partition,
                                          int64_t offset, int32_t epoch, int32_t current_epoch) {
  if (epoch <= 0) return offset;
  ASSIGN_OR_RETURN(const auto epochs, ReadEpochs(client, partition, epoch, current_epoch));
  return LowerToTruncation(epochs, offset, epoch);
}

}  // namespace garam::client
