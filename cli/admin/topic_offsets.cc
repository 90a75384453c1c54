#include "cli/admin/topic_offsets.h"

#include <algorithm>

#include "common/status.h"

namespace garam::cli {
namespace {

using TopicsPartition = kafka::MetadataResponse::MetadataResponsePartition;

absl::Status CheckHasLeader(const TopicsByName& topics, const client::TopicPartition& wanted) {
  const auto topic = topics.find(wanted.topic);
  if (topic != topics.end()) {
    RETURN_IF_ERROR(client::ErrorOf(topic->second));
    const auto& partitions = topic->second.partitions;
    const auto found = std::ranges::lower_bound(partitions, wanted.partition, {},
                                                &TopicsPartition::partition_index);
    if (found != partitions.end() && found->partition_index == wanted.partition) {
      return found->leader_id >= 0 ? absl::OkStatus()
                                   : client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable);
    }
  }
  return client::KafkaError(kafka::ErrorCode::kUnknownTopicOrPartition);
}

}  // namespace

absl::StatusOr<TopicsByName> ReadTopicsByName(client::Client& client,
                                              const std::set<std::string>& names) {
  const std::vector<std::string> list(names.begin(), names.end());
  ASSIGN_OR_RETURN(kafka::MetadataResponse metadata, client.Metadata(&list));
  TopicsByName topics;
  for (Topic& topic : metadata.topics) {
    std::ranges::sort(topic.partitions, {}, &TopicsPartition::partition_index);
    std::string name = *topic.name;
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

}  // namespace garam::cli
