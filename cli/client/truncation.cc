#include "cli/client/truncation.h"

#include <algorithm>

#include "common/status.h"
#include "proto/kafka/offset_for_leader_epoch.h"

namespace garam::client {

absl::StatusOr<int64_t> EndOfEpoch(Client& client, const TopicPartition& partition, int32_t epoch) {
  if (epoch < 0) return -1;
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
  return response.topics.front().partitions.front().end_offset;
}

absl::StatusOr<int64_t> LowerToTruncation(Client& client, const TopicPartition& partition,
                                          int64_t offset, int32_t epoch, int32_t current_epoch) {
  // Clients that leave the epoch unset, such as kafka-go, commit 0. Garam's epochs start at 1.
  if (epoch <= 0 || current_epoch - epoch <= kOrdinaryEpochStepMax) return offset;
  ASSIGN_OR_RETURN(const int64_t end, EndOfEpoch(client, partition, epoch + kOrdinaryEpochStepMax));
  return end < 0 ? offset : std::min(offset, end);
}

}  // namespace garam::client
