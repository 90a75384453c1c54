// The routes that list, describe and delete groups.
#include <algorithm>
#include <boost/json/array.hpp>

#include "client/admin/group_lag.h"
#include "client/admin/group_offsets.h"
#include "client/dead_letters/share_letter_topics.h"
#include "client/requests/events.h"
#include "console/api/groups_reset.h"
#include "console/api/groups_windows.h"
#include "console/api/json_values.h"
#include "console/api/route.h"

namespace garam::console {
namespace {

namespace json = boost::json;

json::object GroupSummaryJson(const admin::GroupStatus& group,
                              const std::vector<client::GroupProgress>& progress,
                              const admin::UnreadByPosition& unread) {
  constexpr size_t kTopicsMax = 20;
  json::array topics;
  size_t topic_count = 0;
  for (size_t i = 0; i < progress.size(); ++i) {
    const std::string& topic = progress[i].partition.topic;
    if (i > 0 && topic == progress[i - 1].partition.topic) continue;
    if (++topic_count <= kTopicsMax) topics.emplace_back(topic);
  }
  const admin::GroupLag lag = admin::SumLag(progress, unread);
  return {{"id", group.description.id},
          {"ref", PercentEncoded(group.description.id)},
          {"type", group.type},
          {"protocol", group.protocol},
          {"state", group.description.state},
          {"coordinator", group.description.coordinator},
          {"members", group.description.members.size()},
          {"topics", std::move(topics)},
          {"topic_count", topic_count},
          {"lag", ExactOrNull(lag.records)},
          {"is_lag_partial", lag.is_partial},
          {"is_only_markers", lag.is_only_markers},
          {"error", ErrorOrNull(group.error)}};
}

Result GetGroups(const Call& call) {
  ASSIGN_OR_RETURN(const auto topic, call.input.Optional<std::string>("topic"));
  ASSIGN_OR_RETURN(admin::ListedGroups listed, admin::ListAvailableGroups(call.client));
  admin::ReadMembers(call.client, listed.groups);
  admin::ReadCommittedOffsets(call.client, listed.groups);
  ASSIGN_OR_RETURN(const auto progress, admin::ReadProgressOfGroups(call.client, listed.groups));
  const admin::UnreadByPosition unread = admin::ReadTrailingMarkers(call.client, progress);
  json::array groups;
  for (size_t i = 0; i < listed.groups.size(); ++i) {
    const auto is_of_topic = [&](const auto& each) { return each.partition.topic == topic; };
    if (topic && std::ranges::none_of(progress.groups[i], is_of_topic)) continue;
    groups.push_back(GroupSummaryJson(listed.groups[i], progress.groups[i], unread));
  }
  json::object result;
  result["groups"] = std::move(groups);
  result["cluster_group_count"] = listed.groups.size();
  result["error"] = ErrorOrNull(listed.error);
  return result;
}

json::value AgeOfUnread(std::optional<int64_t> timestamp_ms, int64_t now_ms) {
  if (!timestamp_ms) return nullptr;
  return json::value(Exact(std::max<int64_t>(now_ms - *timestamp_ms, 0)));
}

json::object GroupPartitionJson(const client::GroupProgress& progress,
                                const admin::UnreadByPosition& unread, int64_t now_ms) {
  const admin::GroupLag lag = admin::SumLag({&progress, 1}, unread);
  const auto& committed = progress.committed;
  return {{"topic", progress.partition.topic},
          {"partition", progress.partition.partition},
          {"member", progress.member ? json::value(progress.member->id) : json::value()},
          {"offset", ExactOrNull(committed ? std::optional(committed->offset) : std::nullopt)},
          {"end", ExactOrNull(progress.end)},
          {"lag", ExactOrNull(lag.records)},
          {"lag_ms", AgeOfUnread(lag.OldestTimestamp(now_ms), now_ms)},
          {"is_only_markers", lag.is_only_markers},
          {"error", ErrorOrNull(progress.end.status())}};
}

// Adds the members that have a partition of `page`, and the first of those that have none at all.
// Returns the ids of the members of each partition of `page`.
std::map<client::TopicPartition, json::array> AddGroupMembers(
    const client::GroupDescription& group, std::span<const client::GroupProgress> page,
    json::object& result) {
  constexpr size_t kIdleMax = 50;
  std::map<client::TopicPartition, json::array> owners;
  for (const client::GroupProgress& each : page) owners.try_emplace(each.partition);
  json::array members;
  size_t idle = 0;
  for (const client::GroupMember& member : group.members) {
    bool is_shown = member.assigned.empty() && ++idle <= kIdleMax;
    for (const client::TopicPartition& partition : member.assigned) {
      const auto found = owners.find(partition);
      if (found == owners.end()) continue;
      found->second.emplace_back(member.id);
      is_shown = true;
    }
    if (is_shown) members.push_back(GroupMemberJson(member));
  }
  result["members"] = std::move(members);
  result["idle_count"] = idle;
  return owners;
}

Result GetGroup(const Call& call) {
  ASSIGN_OR_RETURN(const auto id, call.input.Required<std::string>("id"));
  ASSIGN_OR_RETURN(const admin::GroupStatus group, admin::ReadGroupStatus(call.client, id));
  ASSIGN_OR_RETURN(const auto progress, admin::ReadProgressOfGroups(call.client, {&group, 1}));
  const std::vector<client::GroupProgress>& all = progress.groups.front();
  ASSIGN_OR_RETURN(const auto page, RequestedPage(call.input, all));
  const auto unread = admin::ReadUnreadOfGroup(call.client, progress.topics, all, page);
  const int64_t now_ms = admin::CurrentTimeMs();
  client::ShareWindows windows;
  std::string letter_topic;
  if (group.description.is_share) {
    windows = admin::ReadShareWindows(call.client, id, progress.topics, page);
    letter_topic = dead_letters::ReadLetterTopicOf(call.client, group.description.coordinator, id);
  }
  json::object result = {
      {"group", GroupSummaryJson(group, all, unread)},
      {"assignor", group.description.assignor},
      {"lag_ms", AgeOfUnread(admin::SumLag(all, unread).OldestTimestamp(now_ms), now_ms)},
      {"partition_count", all.size()},
      {"unassigned_count", std::ranges::count(all, nullptr, &client::GroupProgress::member)},
      {"dead_letter_topic", letter_topic.empty() ? json::value() : json::value(letter_topic)}};
  auto owners = AddGroupMembers(group.description, page, result);
  json::array partitions;
  for (const client::GroupProgress& each : page) {
    json::object partition = GroupPartitionJson(each, unread, now_ms);
    partition["members"] = std::move(owners[each.partition]);
    AddShareWindow(windows, each.partition, partition);
    partitions.push_back(std::move(partition));
  }
  result["partitions"] = std::move(partitions);
  return result;
}

json::object GroupRebalanceJson(int32_t coordinator, const BrokerEvent& event) {
  return {{"time_ms", Exact(event.time_ms)},
          {"coordinator", coordinator},
          {"epoch", Exact(event.epoch)},
          {"cause", event.cause},
          {"duration_us", Exact(event.duration_us)},
          {"member_id", event.member_id},
          {"client_id", event.client_id},
          {"members", event.members},
          {"moved", event.moved}};
}

// Every broker is asked, because the group may have had other coordinators.
Result GetGroupRebalances(const Call& call) {
  constexpr size_t kRebalancesMax = 100;
  ASSIGN_OR_RETURN(const auto id, call.input.Required<std::string>("id"));
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, call.client.Cluster());
  std::vector<std::pair<int32_t, BrokerEvent>> events;
  absl::Status error;
  for (const auto& broker : cluster.brokers) {
    auto read = client::DescribeRebalances(call.client, client::Target::Node(broker.node_id), id);
    if (client::CodeOf(read.status()) == kafka::ErrorCode::kGroupAuthorizationFailed) {
      return read.status();
    }
    error.Update(read.status());
    if (!read.ok()) continue;
    for (BrokerEvent& event : read->events) events.emplace_back(broker.node_id, std::move(event));
  }
  std::ranges::sort(events, std::greater(), [](const auto& each) {
    return std::pair(each.second.time_ms, each.second.epoch);
  });
  events.resize(std::min(events.size(), kRebalancesMax));
  json::array rebalances;
  for (const auto& [broker, event] : events)
    rebalances.push_back(GroupRebalanceJson(broker, event));
  return json::object{{"rebalances", std::move(rebalances)}, {"error", ErrorOrNull(error)}};
}

Result DeleteOneGroup(const Call& call) {
  ASSIGN_OR_RETURN(const auto id, call.input.Required<std::string>("id"));
  RETURN_IF_ERROR(client::DeleteGroup(call.client, id));
  return json::object();
}

}  // namespace

std::vector<Route> GroupRoutes() {
  using enum ConsoleMode;
  return {
      {"GET", "/groups", kMetadata, GetGroups},
      {"GET", "/group", kMetadata, GetGroup},
      {"DELETE", "/group", kReadWrite, DeleteOneGroup},
      {"GET", "/group/rebalances", kMetadata, GetGroupRebalances},
      {"GET", "/group/reset", kMetadata, PreviewGroupReset},
      {"POST", "/group/offsets", kReadWrite, CommitGroupOffsets},
  };
}

}  // namespace garam::console
