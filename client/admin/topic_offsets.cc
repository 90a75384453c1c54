#include "client/admin/topic_offsets.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "common/status.h"

namespace garam::admin {
namespace {

absl::Status NoLeaderError(const PartitionMetadata& partition) {
  const std::vector<int32_t>& down = partition.offline_replicas;
  if (down.empty()) return client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable);
  return client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable,
                            fmt::format("The partition has no leader, and {} {} {} down.",
                                        down.size() == 1 ? "broker" : "brokers",
                                        fmt::join(down, ", "), down.size() == 1 ? "is" : "are"));
}

absl::Status CheckHasLeader(const TopicsByName& topics, const client::TopicPartition& wanted) {
  const auto topic = topics.find(wanted.topic);
  if (topic != topics.end()) {
    RETURN_IF_ERROR(client::ErrorOf(topic->second));
    const auto& partitions = topic->second.partitions;
    const auto found = std::ranges::lower_bound(partitions, wanted.partition, {},
                                                &PartitionMetadata::partition_index);
    if (found != partitions.end() && found->partition_index == wanted.partition) {
      return found->leader_id >= 0 ? absl::OkStatus() : NoLeaderError(*found);
    }
  }
  return client::KafkaError(kafka::ErrorCode::kUnknownTopicOrPartition);
}

}  // namespace

absl::StatusOr<TopicsByName> ReadTopicsByName(client::Client& client,
                                              const std::set<std::string>& names) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  for (const std::string& name : names) request.topics->push_back({{}, name});
  ASSIGN_OR_RETURN(auto metadata,
                   client.Send<kafka::MetadataResponse>(client::Target::Any(), request));
  TopicsByName topics;
  for (Topic& topic : metadata.topics) {
    std::ranges::sort(topic.partitions, {}, &PartitionMetadata::partition_index);
    std::string name = topic.name.value_or("");
    topics.emplace(std::move(name), std::move(topic));
  }
  const auto is_returned = [&](const std::string& name) { return topics.contains(name); };
  if (!std::ranges::all_of(names, is_returned)) return client::IncompleteResponse();
  return topics;
}

client::OffsetsAt ListAvailableOffsets(client::Client& client, const TopicsByName& topics,
                                       const std::set<client::TopicPartition>& partitions,
                                       int64_t time, client::Isolation isolation) {
  client::OffsetsAt offsets;
  std::vector<client::TopicPartition> led;
  for (const client::TopicPartition& each : partitions) {
    const absl::Status status = CheckHasLeader(topics, each);
    if (status.ok()) {
      led.push_back(each);
    } else {
      offsets.emplace(each, status);
    }
  }
  if (!led.empty()) offsets.merge(client::ListOffsets(client, led, time, isolation));
  return offsets;
}

absl::StatusOr<std::vector<client::GroupProgress>> ReadAvailableProgress(
    client::Client& client, const client::GroupDescription& group) {
  std::optional<absl::StatusOr<TopicsByName>> topics;  // Read once, for all lookups.
  const auto look_up = [&](const std::set<client::TopicPartition>& partitions, int64_t time) {
    client::OffsetsAt failed;
    if (partitions.empty()) return failed;
    if (!topics) {
      std::set<std::string> names;
      for (const client::TopicPartition& each : partitions) names.insert(each.topic);
      topics = ReadTopicsByName(client, names);
    }
    if (topics->ok()) return ListAvailableOffsets(client, topics->value(), partitions, time);
    for (const client::TopicPartition& each : partitions) failed.emplace(each, topics->status());
    return failed;
  };
  return client::ReadProgress(client, group, look_up);
}

}  // namespace garam::admin
