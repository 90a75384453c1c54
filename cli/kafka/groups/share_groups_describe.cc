#include "cli/kafka/groups/share_groups_describe.h"

#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/groups/consumer_groups.h"
#include "client/requests/share_groups.h"

namespace garam::cli {
namespace {

// The output about one group. Only --verbose prints the `verbose_count` columns at `verbose_from`.
struct ShareGroupTable {
  std::vector<Column> columns;
  std::ptrdiff_t verbose_from = 0;
  std::ptrdiff_t verbose_count = 1;
  std::vector<Row> rows{};
};

void PrintShareGroupTable(ShareGroupTable table, const Options& options, std::ostream& out) {
  const auto shorten = [&](auto& cells) {
    const auto first = cells.begin() + table.verbose_from;
    cells.erase(first, first + table.verbose_count);
  };
  if (!options.Has("verbose")) {
    shorten(table.columns);
    for (Row& row : table.rows) shorten(row);
  }
  PrintColumns(table.columns, table.rows, out);
}

ShareGroupTable ShareOffsetsTable(const std::string& group,
                                  const client::CommittedOffsets& offsets) {
  ShareGroupTable table{.columns = {{"GROUP", 15},
                                    {"TOPIC", 15},
                                    {"PARTITION", 10},
                                    {"LEADER-EPOCH", 13},
                                    {"START-OFFSET", 13},
                                    {"LAG"}},
                        .verbose_from = 3};
  for (const auto& [partition, start] : offsets) {
    table.rows.push_back({group, partition.topic, std::to_string(partition.partition),
                          NumberOrDash(start.leader_epoch),
                          start.offset < 0 ? "-" : std::to_string(start.offset),
                          NumberOrDash(start.share_lag)});
  }
  return table;
}

ShareGroupTable ShareMembersTable(const client::GroupDescription& group) {
  ShareGroupTable table{.columns = {{"GROUP", 15},
                                    {"CONSUMER-ID", 15},
                                    {"HOST", 15},
                                    {"CLIENT-ID", 15},
                                    {"#PARTITIONS", 12},
                                    {"MEMBER-EPOCH", 13},
                                    {"ASSIGNMENT"}},
                        .verbose_from = 5};
  for (const client::GroupMember& member : group.members) {
    table.rows.push_back({group.id, member.id, member.host, member.client_id,
                          std::to_string(member.assigned.size()), NumberOrDash(member.epoch),
                          member.assigned.empty() ? "" : AssignmentText(member.assigned)});
  }
  std::ranges::sort(table.rows);
  return table;
}

ShareGroupTable ShareStateTable(const client::GroupDescription& group) {
  const Row row = {group.id,
                   fmt::format("{}  ({})", group.address.ToString(), group.coordinator),
                   group.state,
                   NumberOrDash(group.epoch),
                   NumberOrDash(group.target_epoch),
                   std::to_string(group.members.size())};
  return {.columns = {{"GROUP", 15},
                      {"COORDINATOR (ID)", 25},
                      {"STATE", 15},
                      {"GROUP-EPOCH", 12},
                      {"ASSIGNMENT-EPOCH", 17},
                      {"#MEMBERS"}},
          .verbose_from = 3,
          .verbose_count = 2,
          .rows = {row}};
}

absl::Status DescribeStartOffsets(client::Client& client, const std::set<std::string>& names,
                                  const Options& options, std::ostream& out) {
  std::map<std::string, client::CommittedOffsets> groups;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(groups[name], client::ListShareOffsets(client, name));
  }
  for (const auto& [name, offsets] : groups) {
    if (offsets.empty()) {
      out << fmt::format("\nShare group '{}' has no offset information.\n", name);
    } else {
      PrintShareGroupTable(ShareOffsetsTable(name, offsets), options, out);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status DescribeShareGroups(client::Client& client, const std::set<std::string>& names,
                                 const Options& options, Invocation& invocation) {
  std::vector<client::GroupDescription> groups;
  for (const std::string& name : names) {
    auto group = client::DescribeShareGroup(client, name);
    if (!group.ok()) return WithExceptionName(group.status());
    groups.push_back(*std::move(group));
  }
  if (!options.Has("members") && !options.Has("state")) {
    return DescribeStartOffsets(client, names, options, invocation.out);
  }
  for (const client::GroupDescription& group : groups) {
    if (group.state == "Dead") {
      PrintError(invocation.out, fmt::format("Share group '{}' does not exist.", group.id));
    } else if (group.state == "Empty") {
      invocation.err << fmt::format("\nShare group '{}' has no active members.\n", group.id);
    }
    if (options.Has("state")) {
      PrintShareGroupTable(ShareStateTable(group), options, invocation.out);
    } else if (!group.members.empty()) {
      PrintShareGroupTable(ShareMembersTable(group), options, invocation.out);
    }
  }
  return absl::OkStatus();
}

}  // namespace garam::cli
