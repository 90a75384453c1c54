#include "client/dead_letters/consumption.h"

#include "proto/kafka/describe_share_group_offsets.h"
#include "proto/kafka/offset_fetch.h"

namespace garam::dead_letters {
namespace {

constexpr size_t kShownGroupsMax = 10;

kafka::OffsetFetchRequest OffsetsRequest(std::span<const std::string> groups,
                                         const std::set<client::TopicPartition>& partitions) {
  kafka::OffsetFetchRequest request;
  for (const std::string& group : groups) {
    auto& requested = request.groups.emplace_back();
    requested.group_id = group;
    auto& topics = requested.topics.emplace();
    for (const client::TopicPartition& each : partitions) {
      if (topics.empty() || topics.back().name != each.topic) {
        topics.emplace_back().name = each.topic;
      }
      topics.back().partition_indexes.push_back(each.partition);
    }
  }
  return request;
}

kafka::DescribeShareGroupOffsetsRequest StartOffsetsRequest(
    std::span<const std::string> groups, const std::set<client::TopicPartition>& partitions) {
  kafka::DescribeShareGroupOffsetsRequest request;
  for (const std::string& group : groups) {
    auto& requested = request.groups.emplace_back();
    requested.group_id = group;
    auto& topics = requested.topics.emplace();
    for (const client::TopicPartition& each : partitions) {
      if (topics.empty() || topics.back().topic_name != each.topic) {
        topics.emplace_back().topic_name = each.topic;
      }
      topics.back().partitions.push_back(each.partition);
    }
  }
  return request;
}

}  // namespace

GroupPositions GroupPositions::Read(client::Client& client, const std::vector<Mark>& marks) {
  std::set<client::TopicPartition> partitions;
  for (const Mark& mark : marks) {
    if (mark.Offset()) partitions.insert({mark.batch->claim.target, mark.batch->claim.partition});
  }
  GroupPositions positions;
  if (partitions.empty()) return positions;
  ForEachGroupBatch(client, [&](const GroupBatch& batch) {
    if (batch.are_share_groups) {
      positions.ReadStartOffsets(client, batch, partitions);
    } else {
      positions.ReadCommittedOffsets(client, batch, partitions);
    }
  });
  return positions;
}

void GroupPositions::ReadCommittedOffsets(client::Client& client, const GroupBatch& batch,
                                          const std::set<client::TopicPartition>& partitions) {
  const auto response = client.Send<kafka::OffsetFetchResponse>(
      client::Target::Node(batch.coordinator), OffsetsRequest(batch.groups, partitions));
  if (!response.ok()) return;
  for (const auto& group : response->groups) {
    if (group.error_code == kafka::ErrorCode::kNone) groups_.insert(group.group_id);
    for (const auto& topic : group.topics) {
      for (const auto& each : topic.partitions) {
        if (each.committed_offset < 0) continue;
        committed_[{topic.name, each.partition_index}][group.group_id] = each.committed_offset;
      }
    }
  }
}

void GroupPositions::ReadStartOffsets(client::Client& client, const GroupBatch& batch,
                                      const std::set<client::TopicPartition>& partitions) {
  const auto response = client.Send<kafka::DescribeShareGroupOffsetsResponse>(
      client::Target::Node(batch.coordinator), StartOffsetsRequest(batch.groups, partitions));
  if (!response.ok()) return;
  for (const auto& group : response->groups) {
    if (group.error_code == kafka::ErrorCode::kNone) groups_.insert(group.group_id);
    for (const auto& topic : group.topics) {
      for (const auto& each : topic.partitions) {
        if (each.error_code != kafka::ErrorCode::kNone || each.start_offset < 0) continue;
        committed_[{topic.topic_name, each.partition_index}][group.group_id] = each.start_offset;
      }
    }
  }
}

std::vector<Consumption> GroupPositions::Of(const Mark& mark,
                                            const std::string& original_group) const {
  std::vector<Consumption> states;
  const std::optional<int64_t> offset = mark.Offset();
  if (!offset) return states;
  const auto found = committed_.find({mark.batch->claim.target, mark.batch->claim.partition});
  if (found != committed_.end()) {
    for (const auto& [group, committed] : found->second) {
      if (!original_group.empty() && group != original_group) continue;
      if (states.size() < kShownGroupsMax) states.push_back({group, committed > *offset});
    }
  }
  if (states.empty() && groups_.contains(original_group)) states.push_back({original_group});
  return states;
}

}  // namespace garam::dead_letters
