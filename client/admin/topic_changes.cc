#include "client/admin/topic_changes.h"

#include <algorithm>

#include "common/status.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_records.h"

namespace garam::admin {

absl::StatusOr<TopicSize> CreateTopic(client::Client& client, const TopicToCreate& topic) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kTopicTimeoutMs;
  auto& entry = request.topics.emplace_back();
  entry.name = topic.name;
  entry.num_partitions = topic.partitions;
  entry.replication_factor =
      static_cast<int16_t>(std::clamp<int32_t>(topic.replicas, INT16_MIN, INT16_MAX));
  for (const auto& [key, value] : topic.configs) entry.configs.push_back({key, *value});
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::CreateTopicsResponse>(
                       client::Target::Controller(), request,
                       [](const auto& reply) { return client::FirstError(reply.topics); }));
  return TopicSize{response.topics[0].num_partitions, response.topics[0].replication_factor};
}

absl::Status AddPartitions(client::Client& client, const std::string& topic, int32_t count) {
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = kTopicTimeoutMs;
  auto& entry = request.topics.emplace_back();
  entry.name = topic;
  entry.count = count;
  entry.assignments.reset();
  return client
      .Send<kafka::CreatePartitionsResponse>(
          client::Target::Controller(), request,
          [](const auto& reply) { return client::FirstError(reply.results); })
      .status();
}

client::OffsetsAt DeleteRecords(client::Client& client,
                                const std::map<client::TopicPartition, int64_t>& offsets) {
  constexpr int32_t kTimeoutMs = 30'000;
  std::map<client::TopicPartition, int64_t> low_watermarks;
  const auto send = [&](const client::Target& leader,
                        const std::vector<client::TopicPartition>& batch)
      -> absl::StatusOr<client::Client::Outcomes> {
    kafka::DeleteRecordsRequest request;
    request.timeout_ms = kTimeoutMs;
    for (const client::TopicPartition& each : batch) {
      request.topics.push_back({each.topic, {{each.partition, offsets.at(each)}}});
    }
    ASSIGN_OR_RETURN(const auto response,
                     client.Send<kafka::DeleteRecordsResponse>(leader, request));
    client::Client::Outcomes outcomes;
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        const client::TopicPartition each{topic.name, partition.partition_index};
        outcomes[each] = client::KafkaError(partition.error_code);
        low_watermarks[each] = partition.low_watermark;
      }
    }
    return outcomes;
  };
  std::vector<client::TopicPartition> partitions;
  for (const auto& [partition, offset] : offsets) partitions.push_back(partition);
  client::OffsetsAt starts;
  for (const auto& [partition, status] : client.AskLeaders(partitions, send)) {
    if (status.ok()) {
      starts.emplace(partition, low_watermarks[partition]);
    } else {
      starts.emplace(partition, status);
    }
  }
  return starts;
}

}  // namespace garam::admin
