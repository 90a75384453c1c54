#include "client/requests/groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

#include "client/requests/group_description.h"
#include "client/requests/share_groups.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/leave_group.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"

namespace garam::client {
namespace {

using kafka::ErrorCode;

// Partitions must be added in the order of their topics, so that the request has each topic once.
template <class Topics, class Partition>
void AddPartition(Topics& topics, const std::string& topic, Partition partition) {
  if (topics.empty() || topics.back().name != topic) topics.emplace_back().name = topic;
  topics.back().partitions.push_back(std::move(partition));
}

constexpr std::string_view kStreamsProtocolType = "streams";
constexpr std::string_view kShareProtocolType = "share";

// Other programs also form groups, but their assignments are not partitions.
absl::Status CheckConsumers(const DescribedClassicGroup& group) {
  if (IsConsumerProtocol(group.protocol_type)) return absl::OkStatus();
  return KafkaError(
      ErrorCode::kInconsistentGroupProtocol,
      fmt::format("GroupId {} is not a consumer group ({}).", group.group_id, group.protocol_type));
}

absl::Status CheckConsumers(const DescribedConsumerGroup& /*group*/) { return absl::OkStatus(); }

// Describes the group `description.id` with `request`, and fills in `description`.
template <class Response, class Request>
absl::Status Describe(Client& client, const Request& request, GroupDescription& description) {
  ASSIGN_OR_RETURN(const Response response,
                   client.Send<Response>(Target::Group(description.id), request,
                                         [](const auto& each) { return FirstError(each.groups); }));
  RETURN_IF_ERROR(CheckConsumers(response.groups.front()));
  std::string id = std::move(description.id);
  description = DescriptionOf(response.groups.front());
  description.id = std::move(id);
  return absl::OkStatus();
}

// The partition count of each input topic, by subtopology.
using InputsBySubtopology = std::map<std::string, std::map<std::string, int32_t>>;

absl::StatusOr<InputsBySubtopology> ReadInputs(Client& client, const StreamsGroup& group) {
  InputsBySubtopology inputs;
  if (!group.topology || !group.topology->subtopologies) return inputs;
  std::set<std::string> names;
  for (const auto& subtopology : *group.topology->subtopologies) {
    names.insert(subtopology.source_topics.begin(), subtopology.source_topics.end());
  }
  const std::vector<std::string> topics(names.begin(), names.end());
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&topics));
  std::map<std::string, int32_t> partitions;
  for (const auto& topic : metadata.topics) {
    partitions[topic.name.value_or("")] = static_cast<int32_t>(topic.partitions.size());
  }
  for (const auto& subtopology : *group.topology->subtopologies) {
    auto& counts = inputs[subtopology.subtopology_id];
    for (const std::string& topic : subtopology.source_topics) counts[topic] = partitions[topic];
    for (const auto& topic : subtopology.repartition_source_topics) {
      counts[topic.name] = topic.partitions;
    }
  }
  return inputs;
}

// Task n reads partition n of each input topic that has such a partition.
std::vector<TopicPartition> PartitionsOf(
    const std::vector<kafka::StreamsGroupDescribeResponse::TaskIds>& tasks,
    const InputsBySubtopology& inputs) {
  std::vector<TopicPartition> partitions;
  for (const auto& entry : tasks) {
    const auto subtopology = inputs.find(entry.subtopology_id);
    if (subtopology == inputs.end()) continue;
    for (const auto& [topic, count] : subtopology->second) {
      for (const int32_t number : entry.partitions) {
        if (number < count) partitions.push_back({topic, number});
      }
    }
  }
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

// Sends `request` to each broker, including those that appear meanwhile. A broker that waits for a
// coordinator responds as soon as one of those leads, and omits its groups.
absl::StatusOr<std::map<int32_t, kafka::ListGroupsResponse>> ListOnEachBroker(
    Client& client, const kafka::ListGroupsRequest& request) {
  const std::vector<std::string> no_topics;
  std::map<int32_t, kafka::ListGroupsResponse> responses;
  while (true) {
    const size_t count_before = responses.size();
    ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Metadata(&no_topics));
    for (const auto& broker : cluster.brokers) {
      if (responses.contains(broker.node_id)) continue;
      ASSIGN_OR_RETURN(responses[broker.node_id], client.Send<kafka::ListGroupsResponse>(
                                                      Target::Node(broker.node_id), request));
    }
    if (responses.size() == count_before) return responses;
  }
}

}  // namespace

absl::StatusOr<std::vector<GroupListing>> ListAllGroups(Client& client,
                                                        const std::vector<std::string>& types,
                                                        const std::vector<std::string>& states) {
  kafka::ListGroupsRequest request;
  request.types_filter.assign(types.begin(), types.end());
  request.states_filter.assign(states.begin(), states.end());
  ASSIGN_OR_RETURN(const auto responses, ListOnEachBroker(client, request));
  std::vector<GroupListing> listings;
  for (const auto& [node, response] : responses) {
    for (const auto& group : response.groups) {
      // Brokers return the type in lower case.
      std::string type = group.group_type;
      if (!type.empty()) type[0] = static_cast<char>(std::toupper(type[0]));
      listings.push_back({group.group_id, std::move(type), group.group_state, group.protocol_type});
    }
  }
  std::sort(listings.begin(), listings.end(),
            [](const auto& a, const auto& b) { return a.id < b.id; });
  // Two brokers can list a group whose coordinator moves between the requests.
  const auto same_id = [](const auto& a, const auto& b) { return a.id == b.id; };
  listings.erase(std::unique(listings.begin(), listings.end(), same_id), listings.end());
  return listings;
}

absl::StatusOr<std::vector<GroupListing>> ListGroups(Client& client,
                                                     const std::vector<std::string>& types,
                                                     const std::vector<std::string>& states) {
  ASSIGN_OR_RETURN(std::vector<GroupListing> listings, ListAllGroups(client, types, states));
  std::erase_if(listings, [](const GroupListing& group) {
    return group.protocol != kStreamsProtocolType && group.protocol != kShareProtocolType &&
           !IsConsumerProtocol(group.protocol);
  });
  return listings;
}

absl::StatusOr<GroupDescription> WithCoordinator(Client& client, GroupDescription description) {
  ASSIGN_OR_RETURN(const Client::Broker coordinator,
                   client.BrokerOf(Target::Group(description.id)));
  description.coordinator = coordinator.node_id;
  description.address = {coordinator.host, static_cast<uint16_t>(coordinator.port)};
  return description;
}

absl::StatusOr<GroupDescription> DescribeConsumerGroup(Client& client, const std::string& group) {
  GroupDescription description;
  description.id = group;
  kafka::ConsumerGroupDescribeRequest request;
  request.group_ids.push_back(group);
  absl::Status status =
      Describe<kafka::ConsumerGroupDescribeResponse>(client, request, description);
  if (CodeOf(status) == ErrorCode::kGroupIdNotFound ||
      CodeOf(status) == ErrorCode::kUnsupportedVersion) {
    kafka::DescribeGroupsRequest classic;
    classic.groups.push_back(group);
    const absl::Status second =
        Describe<kafka::DescribeGroupsResponse>(client, classic, description);
    // Only the first message says whether the group is missing or has another type.
    if (CodeOf(second) != CodeOf(status)) status = second;
  }
  RETURN_IF_ERROR(status);
  return WithCoordinator(client, std::move(description));
}

absl::StatusOr<StreamsGroup> ReadStreamsGroup(Client& client, const std::string& group,
                                              bool with_topology_description) {
  kafka::StreamsGroupDescribeRequest request;
  request.include_topology_description = with_topology_description;
  request.group_ids.push_back(group);
  ASSIGN_OR_RETURN(const auto response, client.Send<kafka::StreamsGroupDescribeResponse>(
                                            Target::Group(group), request, [](const auto& each) {
                                              return FirstError(each.groups);
                                            }));
  StreamsGroup found = response.groups.front();
  found.group_id = group;
  return found;
}

absl::StatusOr<GroupDescription> DescribeStreamsGroup(Client& client, const std::string& group) {
  ASSIGN_OR_RETURN(const StreamsGroup found, ReadStreamsGroup(client, group));
  return DescriptionOf(client, found);
}

absl::StatusOr<GroupDescription> DescriptionOf(Client& client, const StreamsGroup& group) {
  ASSIGN_OR_RETURN(const InputsBySubtopology inputs, ReadInputs(client, group));
  GroupDescription description;
  description.id = group.group_id;
  description.state = group.group_state;
  description.assignor = group.assignor_name.value_or("");
  description.epoch = group.group_epoch;
  description.target_epoch = group.assignment_epoch;
  for (const auto& member : group.members) {
    GroupMember& one = description.members.emplace_back(
        GroupMember{member.member_id, member.instance_id.value_or(""), member.client_id,
                    member.client_host, PartitionsOf(member.assignment.active_tasks, inputs)});
    one.target = PartitionsOf(member.target_assignment.active_tasks, inputs);
    one.epoch = member.member_epoch;
  }
  return WithCoordinator(client, std::move(description));
}

absl::StatusOr<GroupDescription> DescribeGroup(Client& client, const std::string& group) {
  absl::StatusOr<GroupDescription> consumers = DescribeConsumerGroup(client, group);
  if (CodeOf(consumers.status()) != ErrorCode::kGroupIdNotFound) return consumers;
  absl::StatusOr<GroupDescription> streams = DescribeStreamsGroup(client, group);
  if (streams.ok()) return streams;
  absl::StatusOr<GroupDescription> share = DescribeShareGroup(client, group);
  const ErrorCode code = CodeOf(share.status());
  const bool is_missing =
      code == ErrorCode::kGroupIdNotFound || code == ErrorCode::kUnsupportedVersion;
  return is_missing ? consumers : share;
}

absl::StatusOr<CommittedOffsets> FetchOffsets(Client& client, const std::string& group) {
  kafka::OffsetFetchRequest request;
  auto& requested = request.groups.emplace_back();
  requested.group_id = group;
  requested.topics.reset();
  ASSIGN_OR_RETURN(const auto response, client.Send<kafka::OffsetFetchResponse>(
                                            Target::Group(group), request, [](const auto& each) {
                                              return FirstError(each.groups);
                                            }));
  return CommittedOffsetsOf(response.groups.front());
}

absl::StatusOr<CommittedOffsets> FetchOffsetsOf(Client& client, const GroupDescription& group) {
  if (!group.is_share) return FetchOffsets(client, group.id);
  ASSIGN_OR_RETURN(CommittedOffsets offsets, ListShareOffsets(client, group.id));
  return WithoutUnstarted(std::move(offsets));
}

std::optional<int64_t> GroupProgress::Lag() const {
  if (!committed || !end.ok()) return std::nullopt;
  return committed->share_lag.value_or(*end - committed->offset);
}

std::optional<int64_t> GroupProgress::Unread() const {
  if (committed) return Lag();
  return end.ok() && begin.ok() ? std::optional(*end - *begin) : std::nullopt;
}

absl::StatusOr<std::vector<GroupProgress>> ReadProgress(Client& client,
                                                        const GroupDescription& group) {
  return ReadProgress(client, group, [&](const std::set<TopicPartition>& partitions, int64_t time) {
    return ListOffsets(client, {partitions.begin(), partitions.end()}, time);
  });
}

absl::StatusOr<std::vector<GroupProgress>> ReadProgress(Client& client,
                                                        const GroupDescription& group,
                                                        OffsetLookup look_up) {
  ASSIGN_OR_RETURN(const CommittedOffsets committed, FetchOffsetsOf(client, group));
  std::vector<const GroupMember*> members;
  for (const GroupMember& member : group.members) members.push_back(&member);
  std::stable_sort(members.begin(), members.end(), [](const auto* a, const auto* b) {
    return a->assigned.size() > b->assigned.size();
  });
  std::vector<GroupProgress> progress;
  std::set<TopicPartition> partitions;
  std::map<TopicPartition, int32_t> member_counts;
  for (const GroupMember* member : members) {
    for (const TopicPartition& each : member->assigned) {
      if (++member_counts[each] > 1 && group.is_share) continue;
      const auto offset = committed.find(each);
      progress.push_back(
          {each, member, offset == committed.end() ? std::nullopt : std::optional(offset->second)});
      partitions.insert(each);
    }
  }
  for (const auto& [partition, offset] : committed) {
    if (partitions.insert(partition).second) progress.push_back({partition, nullptr, offset});
  }
  const OffsetsAt ends = look_up(partitions, kLatest);
  std::erase_if(partitions, [&](const auto& each) { return committed.contains(each); });
  const OffsetsAt begins = look_up(partitions, kEarliest);
  for (GroupProgress& one : progress) {
    one.member_count = member_counts[one.partition];
    one.end = ends.at(one.partition);
    if (!one.committed) one.begin = begins.at(one.partition);
  }
  return progress;
}

absl::Status CommitOffsets(Client& client, const std::string& group,
                           const std::map<TopicPartition, int64_t>& offsets,
                           const MemberIdentity& member) {
  CommittedOffsets full;
  for (const auto& [partition, offset] : offsets) full[partition].offset = offset;
  return CommitFullOffsets(client, group, full, member);
}

absl::Status CommitFullOffsets(Client& client, const std::string& group,
                               const CommittedOffsets& offsets, const MemberIdentity& member) {
  if (offsets.empty()) return absl::OkStatus();
  kafka::OffsetCommitRequest request;
  request.group_id = group;
  request.member_id = member.id;
  request.group_instance_id = member.instance_id;
  request.generation_id_or_member_epoch = member.epoch;
  for (const auto& [partition, offset] : offsets) {
    AddPartition(
        request.topics, partition.topic,
        kafka::OffsetCommitRequest::OffsetCommitRequestPartition{
            partition.partition, offset.offset, offset.leader_epoch.value_or(-1), offset.metadata});
  }
  return client
      .Send<kafka::OffsetCommitResponse>(Target::Group(group), request,
                                         [&](const auto& response) {
                                           return FirstPartitionError(response.topics,
                                                                      offsets.size());
                                         })
      .status();
}

absl::Status RemoveMembers(Client& client, const std::string& group,
                           const std::vector<MemberIdentity>& members) {
  kafka::LeaveGroupRequest request;
  request.group_id = group;
  for (const MemberIdentity& member : members) {
    auto& entry = request.members.emplace_back();
    entry.member_id = member.id;
    entry.group_instance_id = member.instance_id;
  }
  const auto check = [&](const kafka::LeaveGroupResponse& response) {
    RETURN_IF_ERROR(ErrorOf(response));
    return FirstError(response.members, members.size());
  };
  return client.Send<kafka::LeaveGroupResponse>(Target::Group(group), request, check).status();
}

absl::StatusOr<Client::Outcomes> DeleteOffsets(Client& client, const std::string& group,
                                               const std::vector<TopicPartition>& partitions) {
  std::vector<TopicPartition> sorted = partitions;
  std::sort(sorted.begin(), sorted.end());
  kafka::OffsetDeleteRequest request;
  request.group_id = group;
  for (const TopicPartition& each : sorted) {
    AddPartition(request.topics, each.topic,
                 kafka::OffsetDeleteRequest::OffsetDeleteRequestPartition{each.partition});
  }
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::OffsetDeleteResponse>(Target::Group(group), request));
  Client::Outcomes outcomes;
  for (const TopicPartition& each : sorted) {
    outcomes[each] = IncompleteResponse();
  }
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      outcomes[{topic.name, partition.partition_index}] = KafkaError(partition.error_code);
    }
  }
  return outcomes;
}

absl::Status DeleteGroup(Client& client, const std::string& group) {
  kafka::DeleteGroupsRequest request;
  request.groups_names.push_back(group);
  return client
      .Send<kafka::DeleteGroupsResponse>(
          Target::Group(group), request,
          [](const auto& response) { return FirstError(response.results); })
      .status();
}

}  // namespace garam::client
