#include "client/core/read_only.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/status.h"
#include "proto/kafka/describe_read_only_partitions.h"

namespace garam::client {

std::string ReadOnlyState::Text() const {
  const std::vector<int32_t>& down = unavailable_brokers;
  if (down.empty()) return "read-only: a majority of the replicas is missing";
  if (down.size() == 1) return fmt::format("read-only: broker {} is down", down[0]);
  return fmt::format("read-only: brokers {} and {} are down",
                     fmt::join(down.begin(), down.end() - 1, ", "), down.back());
}

absl::Status ReadOnlyState::ErrorFor(const TopicPartition& partition) const {
  return KafkaError(
      kafka::ErrorCode::kNotEnoughReplicas,
      fmt::format("{} may be out of date, because it is {}", partition.ToString(), Text()));
}

absl::StatusOr<ReadOnlyState> DescribeReadOnly(Client& client,
                                               const std::vector<std::string>& topics,
                                               const Target& broker) {
  kafka::DescribeReadOnlyPartitionsRequest request;
  request.topics.assign(topics.begin(), topics.end());
  const auto response = client.Send<kafka::DescribeReadOnlyPartitionsResponse>(broker, request);
  if (CodeOf(response.status()) == kafka::ErrorCode::kUnsupportedVersion) return ReadOnlyState();
  RETURN_IF_ERROR(response.status());
  ReadOnlyState state{.unavailable_brokers = response->unavailable_brokers,
                      .may_be_stale = response->may_be_stale};
  for (const auto& topic : response->topics) {
    for (const int32_t index : topic.partitions) state.partitions.insert({topic.name, index});
  }
  return state;
}

}  // namespace garam::client
