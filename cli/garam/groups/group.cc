// garam group.
#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <ostream>

#include "cli/garam/commands.h"
#include "cli/garam/groups/group_lag.h"
#include "cli/garam/groups/group_list.h"
#include "cli/garam/groups/group_reset.h"
#include "cli/garam/groups/share_partitions.h"
#include "cli/garam/session.h"
#include "client/admin/topic_offsets.h"
#include "client/requests/groups.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

Cell StateCell(const std::string& state) {
  if (state == "Stable") return {state, Colour::kGood};
  return {state, state == "Empty" ? Colour::kFaint : Colour::kWarning};
}

absl::StatusOr<int> ListGroups(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const auto groups, CompleteGroupList(*client, session.invocation().network));
  Table table({"group", "type", "state"});
  for (const auto& group : groups) table.Add({group.id, group.type, StateCell(group.state)});
  session.Print(table, kNoGroups);
  return 0;
}

Table MembersOf(const client::GroupDescription& group) {
  Table table({"member", "client", "host", "partitions"});
  for (const client::GroupMember& member : group.members) {
    // Brokers report the host with a leading slash: /127.0.0.1.
    const std::string host = member.host.substr(member.host.starts_with('/') ? 1 : 0);
    table.Add({member.id, member.client_id, host, member.assigned.size()});
  }
  return table;
}

Table PartitionsOfGroup(const std::vector<client::GroupProgress>& progress) {
  Table table({"topic", "partition", "offset", "end", "lag", "member"});
  for (const client::GroupProgress& each : progress) {
    table.Add(
        {each.partition.topic, each.partition.partition,
         each.committed ? boost::json::value(each.committed->offset) : boost::json::value(),
         each.end.ok() ? boost::json::value(*each.end) : boost::json::value(),
         OrNull(each.Unread()),
         each.member == nullptr ? boost::json::value() : boost::json::value(each.member->id)});
  }
  return table;
}

absl::Status DescribeGroup(Session& session, client::Client& client, const std::string& name) {
  ASSIGN_OR_RETURN(const client::GroupDescription group, client::DescribeGroup(client, name));
  ASSIGN_OR_RETURN(const auto progress, admin::ReadAvailableProgress(client, group));
  const Table members = MembersOf(group);
  ASSIGN_OR_RETURN(const PartitionsReport read,
                   group.is_share ? ReadSharePartitions(client, name, progress)
                                  : PartitionsReport{PartitionsOfGroup(progress)});
  const Table& partitions = read.table;
  const Terminal& terminal = session.terminal();
  std::string text = fmt::format(
      "{}  {}{}{}, coordinated by broker {}\n",
      terminal.Paint(terminal.Escape(name), Colour::kBold), group.is_share ? "share group, " : "",
      terminal.Escape(group.state),
      group.assignor.empty() ? "" : ", " + terminal.Escape(group.assignor), group.coordinator);
  if (!group.members.empty()) text += "\n" + members.Text(terminal);
  if (!progress.empty()) text += "\n" + partitions.Text(terminal);
  if (!read.problems.empty()) text += "\n";
  for (const std::string& problem : read.problems) {
    text += terminal.Paint(terminal.Escape(problem), Colour::kWarning) + "\n";
  }
  session.PrintParagraph(text, {{"group", name},
                                {"state", group.state},
                                {"assignor", group.assignor},
                                {"coordinator", group.coordinator},
                                {"members", members.Json()},
                                {"partitions", partitions.Json()}});
  return absl::OkStatus();
}

absl::StatusOr<int> DescribeGroups(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  return session.ForEach(session.words(), [&](const std::string& name) {
    return DescribeGroup(session, *client, name);
  });
}

absl::StatusOr<int> DeleteGroups(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  return session.ForEach(session.words(), [&](const std::string& name) {
    const absl::Status status = client::DeleteGroup(*client, name);
    if (status.ok()) {
      session.Print(fmt::format("Deleted group {}.", session.terminal().Escape(name)),
                    {{"group", name}, {"deleted", true}});
    }
    return status;
  });
}

constexpr Option kLagOptions[] = {
    {.name = "watch", .help = "Refresh every 2 s until Ctrl-C.", .letter = 'w'},
    {.name = "until",
     .help = "Watch until the total lag is at most RECORDS, then exit.",
     .type = Type::kLong,
     .value = "RECORDS"},
};
constexpr Option kResetOptions[] = {
    {.name = "to",
     .help = "Reset to earliest, latest, an offset, or a time such as 2030-01-31T12:00 (UTC).",
     .type = Type::kText,
     .value = "WHERE"},
    {.name = "ago",
     .help = "Reset to the first record that is not older than this: 90s, 1h30m, 3d.",
     .type = Type::kText,
     .value = "TIME"},
    {.name = "shift",
     .help = "Move the offsets forward by RECORDS, or back if it is negative.",
     .type = Type::kLong,
     .value = "RECORDS"},
    {.name = "dry-run", .help = "Show the new offsets without committing them."},
};

}  // namespace

std::span<const Action> GroupActions() {
  static constexpr Action kActions[] = {
      {"list",
       "",
       "List consumer groups, share groups and Kafka Streams groups.",
       "garam group list",
       {},
       ListGroups},
      {"describe",
       "GROUP...",
       "Show the members, assignments and offsets of groups.",
       "garam group describe orders-app",
       {},
       DescribeGroups},
      {"lag", "[GROUP...]", "Show the lag of groups for each topic.",
       "garam group lag --watch\n"
       "garam group lag orders-app --until 0",
       kLagOptions, ShowLag},
      {"reset", "GROUP [TOPIC...]",
       "Reset the offsets of an inactive group, for all its topics or the named ones.",
       "garam group reset orders-app --to earliest\n"
       "garam group reset orders-app orders:0,2 --ago 1h30m --dry-run",
       kResetOptions, ResetGroup},
      {"delete",
       "GROUP...",
       "Delete inactive groups and their offsets.",
       "garam group delete orders-app",
       {},
       DeleteGroups},
  };
  return kActions;
}

}  // namespace garam::cli
