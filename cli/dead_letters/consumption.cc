#include "cli/dead_letters/consumption.h"

#include <algorithm>
#include <span>

#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_fetch.h"

namespace garam::dead_letters {
namespace {

constexpr size_t kShownGroupsMax = 10;
constexpr size_t kGroupsPerRequest = 200;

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

}  // namespace

GroupPositions GroupPositions::Read(client::Client& client, const std::vector<Mark>& marks) {
  std::set<client::TopicPartition> partitions;
  for (const Mark& mark : marks) {
    if (mark.Offset()) partitions.insert({mark.batch->claim.target, mark.batch->claim.partition});
  }
  GroupPositions positions;
  if (partitions.empty()) return positions;
  if (const auto cluster = client.Cluster(); cluster.ok()) {
    for (const auto& broker : cluster->brokers) {
      positions.ReadBroker(client, broker.node_id, partitions);
    }
  }
  return positions;
}

void GroupPositions::ReadBroker(client::Client& client, int32_t broker,
                                const std::set<client::TopicPartition>& partitions) {
  const client::Target target = client::Target::Node(broker);
  // A coordinator that is unavailable must not delay the letters, so its error is not retried.
  const auto listed = client.Send<kafka::ListGroupsResponse>(
      target, kafka::ListGroupsRequest(), [](const auto&) { return absl::OkStatus(); });
  if (!listed.ok()) return;
  std::vector<std::string> groups;
  for (const auto& group : listed->groups) groups.push_back(group.group_id);
  for (std::span<const std::string> rest = groups; !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kGroupsPerRequest));
    rest = rest.subspan(some.size());
    const auto response =
        client.Send<kafka::OffsetFetchResponse>(target, OffsetsRequest(some, partitions));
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
