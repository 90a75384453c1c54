#include "client/admin/group_status.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "client/requests/group_description.h"
#include "common/status.h"
#include "proto/kafka/consumer_protocol.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_fetch.h"

namespace garam::admin {
namespace {

// The groups of one request, by id.
using GroupBatch = std::map<std::string, GroupStatus*>;

// A broker builds each response in one step of its event loop.
constexpr size_t kGroupsPerRequest = 25;

absl::Status Complete(client::Client& /*client*/, const client::DescribedClassicGroup& described,
                      GroupStatus& group) {
  group.description = client::DescriptionOf(described);
  group.protocol = described.protocol_type;
  if (!client::IsConsumerProtocol(group.protocol)) return absl::OkStatus();
  for (const auto& member : described.members) {
    const std::vector<std::string> topics = kafka::SubscribedTopics(member.member_metadata);
    group.subscribed.insert(topics.begin(), topics.end());
  }
  return absl::OkStatus();
}

absl::Status Complete(client::Client& /*client*/, const client::DescribedConsumerGroup& described,
                      GroupStatus& group) {
  group.description = client::DescriptionOf(described);
  group.protocol = kafka::kConsumerProtocolType;
  for (const auto& member : described.members) {
    const auto& topics = member.subscribed_topic_names;
    group.subscribed.insert(topics.begin(), topics.end());
  }
  return absl::OkStatus();
}

absl::Status Complete(client::Client& client, const client::StreamsGroup& described,
                      GroupStatus& group) {
  ASSIGN_OR_RETURN(group.description, client::DescriptionOf(client, described));
  group.protocol = "streams";
  return absl::OkStatus();
}

absl::Status Complete(client::Client& /*client*/,
                      const kafka::OffsetFetchResponse::OffsetFetchResponseGroup& fetched,
                      GroupStatus& group) {
  ASSIGN_OR_RETURN(group.committed, client::CommittedOffsetsOf(fetched));
  return absl::OkStatus();
}

absl::Status Complete(client::Client& /*client*/, const client::DescribedShareGroup& described,
                      GroupStatus& group) {
  group.description = client::DescriptionOf(described);
  group.protocol = "share";
  for (const auto& member : described.members) {
    const auto& topics = member.subscribed_topic_names;
    group.subscribed.insert(topics.begin(), topics.end());
  }
  return absl::OkStatus();
}

absl::Status Complete(client::Client& /*client*/, const client::DescribedShareOffsets& described,
                      GroupStatus& group) {
  ASSIGN_OR_RETURN(client::CommittedOffsets offsets, client::StartOffsetsOf(described));
  group.committed = client::WithoutUnstarted(std::move(offsets));
  return absl::OkStatus();
}

// Sends a request that names the groups of `batch`, and sets each group's result or error.
template <class Response, class Request>
void CompleteBatch(client::Client& client, const client::Target& target, const Request& request,
                   GroupBatch batch) {
  // Only a request that is addressed to a group can follow its coordinator to another broker.
  const auto response = client.Send<Response>(target, request, [&](const Response& each) {
    return target.kind == client::Target::Kind::kGroup ? client::FirstError(each.groups)
                                                       : absl::OkStatus();
  });
  for (size_t i = 0; response.ok() && i < response->groups.size(); ++i) {
    const auto& item = response->groups[i];
    const auto entry = batch.extract(item.group_id);
    if (entry.empty()) continue;
    GroupStatus& group = *entry.mapped();
    const int32_t coordinator = group.description.coordinator;
    group.error = client::ErrorOf(item);
    if (group.error.ok()) group.error = Complete(client, item, group);
    group.description.coordinator = coordinator;
  }
  for (const auto& [id, group] : batch) {
    group->error = response.ok() ? client::IncompleteResponse() : response.status();
  }
}

// All groups of `batch` have the same type.
void DescribeBatch(client::Client& client, const client::Target& target, const GroupBatch& batch) {
  std::vector<std::string_view> ids;
  for (const auto& [id, group] : batch) ids.push_back(id);
  const std::string& type = batch.begin()->second->type;
  if (type == "consumer") {
    const kafka::ConsumerGroupDescribeRequest request{.group_ids = ids};
    CompleteBatch<kafka::ConsumerGroupDescribeResponse>(client, target, request, batch);
  } else if (type == "share") {
    const kafka::ShareGroupDescribeRequest request{.group_ids = ids};
    CompleteBatch<kafka::ShareGroupDescribeResponse>(client, target, request, batch);
  } else if (type == "streams") {
    const kafka::StreamsGroupDescribeRequest request{.group_ids = ids};
    CompleteBatch<kafka::StreamsGroupDescribeResponse>(client, target, request, batch);
  } else {
    const kafka::DescribeGroupsRequest request{.groups = ids};
    CompleteBatch<kafka::DescribeGroupsResponse>(client, target, request, batch);
  }
}

template <class Request>
Request RequestForAllTopics(const GroupBatch& batch) {
  Request request;
  for (const auto& [id, group] : batch) {
    auto& requested = request.groups.emplace_back();
    requested.group_id = id;
    requested.topics.reset();
  }
  return request;
}

void FetchOffsetsOfBatch(client::Client& client, const client::Target& target,
                         const GroupBatch& batch) {
  if (batch.begin()->second->type == "share") {
    const auto request = RequestForAllTopics<kafka::DescribeShareGroupOffsetsRequest>(batch);
    CompleteBatch<kafka::DescribeShareGroupOffsetsResponse>(client, target, request, batch);
  } else {
    const auto request = RequestForAllTopics<kafka::OffsetFetchRequest>(batch);
    CompleteBatch<kafka::OffsetFetchResponse>(client, target, request, batch);
  }
}

// Calls `send` for batches of the `wanted` groups that have the same coordinator and type.
void ForEachGroupBatch(client::Client& client, std::span<GroupStatus> groups,
                       bool (*wanted)(const GroupStatus&), decltype(DescribeBatch)* send) {
  std::map<std::pair<int32_t, std::string>, std::vector<GroupBatch>> batches;
  for (GroupStatus& group : groups) {
    if (!group.error.ok() || !wanted(group)) continue;
    auto& list = batches[{group.description.coordinator, group.type}];
    if (list.empty() || list.back().size() == kGroupsPerRequest) list.emplace_back();
    list.back().emplace(group.description.id, &group);
  }
  for (const auto& [key, list] : batches) {
    for (const GroupBatch& batch : list) send(client, client::Target::Node(key.first), batch);
  }
}

// No broker lists the groups of a partition of __consumer_offsets that has no leader.
absl::Status CheckGroupCoordinators(client::Client& client) {
  // The metadata of all topics is expensive, and a request that names __consumer_offsets would
  // count as a denial for most users. While all brokers are up, they report a missing leader
  // themselves.
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers = true;
  ASSIGN_OR_RETURN(const auto cluster,
                   client.Send<kafka::DescribeClusterResponse>(client::Target::Any(), request));
  if (std::ranges::none_of(cluster.brokers, [](const auto& broker) { return broker.is_fenced; })) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(nullptr));
  const auto lacks_leader = [](const Topic& topic) {
    return topic.name == "__consumer_offsets" && CountPartitions(topic).leaderless > 0;
  };
  if (std::ranges::none_of(metadata.topics, lacks_leader)) return absl::OkStatus();
  return client::KafkaError(kafka::ErrorCode::kCoordinatorNotAvailable,
                            "Some partitions of __consumer_offsets have no leader.");
}

std::set<std::string> TopicsOfGroups(std::span<const GroupStatus> groups) {
  std::set<std::string> names;
  for (const GroupStatus& group : groups) {
    names.insert(group.subscribed.begin(), group.subscribed.end());
    for (const auto& [partition, offset] : group.committed) names.insert(partition.topic);
    for (const client::GroupMember& member : group.description.members) {
      for (const client::TopicPartition& each : member.assigned) names.insert(each.topic);
    }
  }
  return names;
}

// The result lacks the start and end offsets.
std::vector<client::GroupProgress> PositionsOfGroup(const GroupStatus& group,
                                                    const TopicsByName& topics) {
  std::map<client::TopicPartition, client::GroupProgress> positions;
  for (const std::string& name : group.subscribed) {
    for (const auto& each : topics.at(name).partitions) positions[{name, each.partition_index}];
  }
  for (const auto& [partition, offset] : group.committed) positions[partition].committed = offset;
  for (const client::GroupMember& member : group.description.members) {
    for (const client::TopicPartition& each : member.assigned) {
      client::GroupProgress& position = positions[each];
      position.member = &member;
      ++position.member_count;
    }
  }
  std::vector<client::GroupProgress> sorted;
  for (auto& [partition, position] : positions) {
    position.partition = partition;
    sorted.push_back(std::move(position));
  }
  return sorted;
}

}  // namespace

absl::StatusOr<ListedGroups> ListAvailableGroups(client::Client& client) {
  // Metadata with topics still lists a broker for some seconds after it has stopped.
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  ListedGroups listed{.groups = {}, .error = CheckGroupCoordinators(client)};
  // Two brokers can list a group whose coordinator moves between the requests.
  std::map<std::string, GroupStatus> by_id;
  for (const auto& broker : cluster.brokers) {
    const auto response = client.Send<kafka::ListGroupsResponse>(
        client::Target::Node(broker.node_id), kafka::ListGroupsRequest());
    listed.error.Update(response.status());
    if (!response.ok()) continue;
    for (const auto& listing : response->groups) {
      GroupStatus& group = by_id[listing.group_id];
      group.type = absl::AsciiStrToLower(listing.group_type);
      group.protocol = listing.protocol_type;
      group.description.id = listing.group_id;
      group.description.state = listing.group_state;
      group.description.coordinator = broker.node_id;
      group.description.is_share = group.type == "share";
    }
  }
  for (auto& [id, group] : by_id) listed.groups.push_back(std::move(group));
  return listed;
}

void ReadMembers(client::Client& client, std::span<GroupStatus> groups) {
  const auto has_members = [](const GroupStatus& each) {
    return each.description.state != "Empty";
  };
  ForEachGroupBatch(client, groups, has_members, DescribeBatch);
}

void ReadCommittedOffsets(client::Client& client, std::span<GroupStatus> groups) {
  ForEachGroupBatch(client, groups, [](const GroupStatus&) { return true; }, FetchOffsetsOfBatch);
}

absl::StatusOr<GroupStatus> ReadGroupStatus(client::Client& client, const std::string& id) {
  const client::Target coordinator = client::Target::Group(id);
  GroupStatus group;
  for (const char* const type : {"classic", "consumer", "streams", "share"}) {
    const absl::Status not_found = group.error;
    group.type = type;
    DescribeBatch(client, coordinator, {{id, &group}});
    // A cluster that lacks the API has no group of this type.
    if (client::CodeOf(group.error) == kafka::ErrorCode::kUnsupportedVersion && !not_found.ok()) {
      group.error = not_found;
    }
    if (client::CodeOf(group.error) != kafka::ErrorCode::kGroupIdNotFound) break;
  }
  RETURN_IF_ERROR(group.error);
  ASSIGN_OR_RETURN(group.committed, client::FetchOffsetsOf(client, group.description));
  ASSIGN_OR_RETURN(const client::Client::Broker broker, client.BrokerOf(coordinator));
  group.description.coordinator = broker.node_id;
  return group;
}

absl::StatusOr<ProgressOfGroups> ReadProgressOfGroups(client::Client& client,
                                                      std::span<const GroupStatus> groups) {
  ProgressOfGroups progress;
  ASSIGN_OR_RETURN(progress.topics, ReadTopicsByName(client, TopicsOfGroups(groups)));
  std::set<client::TopicPartition> all;
  std::set<client::TopicPartition> uncommitted;
  for (const GroupStatus& group : groups) {
    progress.groups.push_back(PositionsOfGroup(group, progress.topics));
    for (const client::GroupProgress& each : progress.groups.back()) {
      all.insert(each.partition);
      if (!each.committed) uncommitted.insert(each.partition);
    }
  }
  const auto begins = ListAvailableOffsets(client, progress.topics, uncommitted, client::kEarliest);
  const auto ends = ListAvailableOffsets(client, progress.topics, all, client::kLatest);
  for (std::vector<client::GroupProgress>& positions : progress.groups) {
    for (client::GroupProgress& each : positions) {
      each.end = ends.at(each.partition);
      if (!each.committed) each.begin = begins.at(each.partition);
    }
  }
  return progress;
}

client::ShareWindows ReadShareWindows(client::Client& client, const std::string& group,
                                      const TopicsByName& topics,
                                      std::span<const client::GroupProgress> shown) {
  std::map<client::TopicPartition, Uuid> partitions;
  for (const client::GroupProgress& each : shown) {
    if (each.end.ok()) partitions[each.partition] = topics.at(each.partition.topic).topic_id;
  }
  client::ShareWindows windows = client::DescribeShareWindows(client, group, partitions);
  std::erase_if(windows, [](const auto& entry) {
    return client::CodeOf(entry.second.status()) == kafka::ErrorCode::kUnsupportedVersion;
  });
  return windows;
}

}  // namespace garam::admin
