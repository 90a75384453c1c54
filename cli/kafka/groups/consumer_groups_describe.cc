// kafka-consumer-groups --describe.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/groups/consumer_groups.h"

namespace garam::cli {
namespace {

using client::GroupDescription;
using client::GroupMember;
using client::TopicPartition;

constexpr char kNone[] = "-";

// Prints a notice unless the group is stable. Returns false if the group does not exist.
bool ReportGroupState(const GroupDescription& group, Invocation& invocation) {
  if (group.state == "Dead") {
    PrintError(invocation.out, fmt::format("Consumer group '{}' does not exist.", group.id));
    return false;
  }
  if (group.state == "Empty") {
    invocation.err << fmt::format("\nConsumer group '{}' has no active members.\n", group.id);
  } else if (group.state != "Stable") {
    invocation.err << fmt::format("\nWarning: Consumer group '{}' is rebalancing.\n", group.id);
  }
  return true;
}

absl::Status DescribeOffsets(client::Client& client, const GroupDescription& group, bool is_verbose,
                             Invocation& invocation) {
  const auto progress = client::ReadProgress(client, group);
  if (!progress.ok()) return AsExecutionException(progress.status());
  std::vector<Row> rows;
  for (const client::GroupProgress& each : *progress) {
    if (!each.end.ok()) return AsExecutionException(each.end.status());
    const auto& committed = each.committed;
    const GroupMember* const member = each.member;
    rows.push_back(
        {group.id, each.partition.topic, std::to_string(each.partition.partition),
         NumberOrDash(committed ? committed->leader_epoch : std::nullopt),
         committed ? std::to_string(committed->offset) : kNone, std::to_string(*each.end),
         NumberOrDash(each.Lag()), member == nullptr ? kNone : member->id,
         member == nullptr ? kNone : member->host, member == nullptr ? kNone : member->client_id});
  }
  if (!ReportGroupState(group, invocation) || rows.empty()) return absl::OkStatus();
  std::vector<Column> columns = {
      {"GROUP", 15},          {"TOPIC", 15},          {"PARTITION", 10}, {"LEADER-EPOCH", 15},
      {"CURRENT-OFFSET", 15}, {"LOG-END-OFFSET", 15}, {"LAG", 15},       {"CONSUMER-ID", 15},
      {"HOST", 15},           {"CLIENT-ID"}};
  if (!is_verbose) {
    columns.erase(columns.begin() + 3);
    for (Row& row : rows) row.erase(row.begin() + 3);
  }
  PrintColumns(columns, rows, invocation.out);
  return absl::OkStatus();
}

void DescribeMembers(const GroupDescription& group, bool is_verbose, Invocation& invocation) {
  ReportGroupState(group, invocation);
  const auto any = [&](const auto& is) {
    return std::any_of(group.members.begin(), group.members.end(), is);
  };
  const bool has_static = any([](const auto& member) { return !member.instance_id.empty(); });
  const bool is_migrating = any([](const auto& member) { return member.is_upgraded == true; }) &&
                            any([](const auto& member) { return member.is_upgraded == false; });
  std::vector<Column> columns = {{"GROUP", 15}, {"CONSUMER-ID", 15}};
  if (has_static) columns.push_back({"GROUP-INSTANCE-ID", 17});
  columns.insert(columns.end(), {{"HOST", 15}, {"CLIENT-ID", 15}, {"#PARTITIONS", 15}});
  if (is_verbose) {
    columns.insert(columns.end(), {{"CURRENT-EPOCH", 15},
                                   {"CURRENT-ASSIGNMENT", 20},
                                   {"TARGET-EPOCH", 15},
                                   {"TARGET-ASSIGNMENT", 20}});
    if (is_migrating) columns.push_back({"UPGRADED"});
  }
  std::vector<Row> rows;
  for (const GroupMember& member : group.members) {
    Row& row = rows.emplace_back(Row{group.id, member.id});
    if (has_static) row.push_back(member.instance_id);
    row.insert(row.end(), {member.host, member.client_id, std::to_string(member.assigned.size())});
    if (!is_verbose) continue;
    row.insert(row.end(), {NumberOrDash(member.epoch), AssignmentText(member.assigned),
                           NumberOrDash(group.target_epoch), AssignmentText(member.target)});
    if (is_migrating) row.emplace_back(*member.is_upgraded ? "true" : "false");
  }
  PrintColumns(columns, rows, invocation.out);
}

void DescribeState(const GroupDescription& group, bool is_verbose, Invocation& invocation) {
  if (!ReportGroupState(group, invocation)) return;
  std::vector<Column> columns = {
      {"GROUP", 15}, {"COORDINATOR (ID)", 25}, {"ASSIGNMENT-STRATEGY", 20}, {"STATE", 20}};
  Row row = {group.id, fmt::format("{}  ({})", group.address.ToString(), group.coordinator),
             group.assignor.empty() ? kNone : group.assignor, group.state};
  if (is_verbose) {
    columns.insert(columns.end(), {{"GROUP-EPOCH", 15}, {"TARGET-ASSIGNMENT-EPOCH", 25}});
    row.insert(row.end(), {NumberOrDash(group.epoch), NumberOrDash(group.target_epoch)});
  }
  columns.push_back({"#MEMBERS"});
  row.push_back(std::to_string(group.members.size()));
  PrintColumns(columns, {row}, invocation.out);
}

}  // namespace

std::string AssignmentText(const std::vector<TopicPartition>& partitions) {
  std::string text;
  const TopicPartition* last = nullptr;
  for (const TopicPartition& each : partitions) {
    if (last != nullptr && last->topic == each.topic) {
      text += fmt::format(",{}", each.partition);
    } else {
      text += fmt::format("{}{}:{}", last == nullptr ? "" : ";", each.topic, each.partition);
    }
    last = &each;
  }
  return text.empty() ? kNone : text;
}

absl::Status DescribeGroups(client::Client& client, const Options& options,
                            Invocation& invocation) {
  ASSIGN_OR_RETURN(const std::set<std::string> names, ChosenGroups(client, options));
  std::vector<GroupDescription> groups;
  for (const std::string& name : names) {
    auto group = client::DescribeConsumerGroup(client, name);
    if (!group.ok()) return WithExceptionName(group.status());
    groups.push_back(*std::move(group));
  }
  const bool is_verbose = options.Has("verbose");
  for (const GroupDescription& group : groups) {
    if (options.Has("members")) {
      DescribeMembers(group, is_verbose, invocation);
    } else if (options.Has("state")) {
      DescribeState(group, is_verbose, invocation);
    } else {
      RETURN_IF_ERROR(DescribeOffsets(client, group, is_verbose, invocation));
    }
  }
  return absl::OkStatus();
}

}  // namespace garam::cli
