#include "client/requests/offsets.h"

#include "proto/kafka/list_offsets.h"

namespace garam::client {

OffsetsAt ListOffsets(Client& client, const std::vector<TopicPartition>& partitions, int64_t time,
                      Isolation isolation) {
  OffsetsAt offsets;
  for (const TopicPartition& each : partitions) offsets.try_emplace(each, -1);
  const auto ask = [&](const Target& leader,
                       const std::vector<TopicPartition>& led) -> absl::StatusOr<Client::Outcomes> {
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = static_cast<int8_t>(isolation);
    for (const TopicPartition& each : led) {
      if (request.topics.empty() || request.topics.back().name != each.topic) {
        request.topics.push_back({each.topic, {}});
      }
      request.topics.back().partitions.push_back({each.partition, -1, time});
    }
    ASSIGN_OR_RETURN(const auto response, client.Send<kafka::ListOffsetsResponse>(leader, request));
    Client::Outcomes outcomes;
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition each{topic.name, partition.partition_index};
        outcomes[each] = KafkaError(partition.error_code);
        if (offsets.contains(each)) offsets.insert_or_assign(each, partition.offset);
      }
    }
    return outcomes;
  };
  for (const auto& [partition, status] : client.AskLeaders(partitions, ask)) {
    if (!status.ok()) offsets.insert_or_assign(partition, status);
  }
  return offsets;
}

}  // namespace garam::client
