// kafka-streams-groups --describe.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/groups/consumer_groups.h"
#include "cli/kafka/groups/streams_groups.h"

namespace garam::cli {
namespace {

using client::StreamsGroup;

// A table whose columns may be shown only with --verbose.
class StreamsTable {
 public:
  explicit StreamsTable(bool is_verbose) : is_verbose_(is_verbose) {}

  // Each of these adds a cell to the last row.
  void Add(std::string_view column, size_t width, std::string cell) {
    if (rows_.size() == 1) columns_.push_back({column, width});
    rows_.back().push_back(std::move(cell));
  }
  void AddVerbose(std::string_view column, size_t width, std::string cell) {
    if (is_verbose_) Add(column, width, std::move(cell));
  }
  void BeginRow(const std::string& group) {
    rows_.emplace_back();
    Add("GROUP", 15, group);
  }
  void Print(std::ostream& out) const {
    if (!rows_.empty()) PrintAligned(columns_, rows_, out);
  }

 private:
  const bool is_verbose_;
  std::vector<Column> columns_;
  std::vector<Row> rows_;
};

// ACTIVE: 0:[0,1]; STANDBY: 0:[2];
std::string TasksText(const kafka::StreamsGroupDescribeResponse::Assignment& assignment,
                      std::string_view prefix) {
  std::string text;
  const auto add = [&](std::string_view kind, const auto& tasks) {
    if (!tasks.empty()) text += fmt::format("{}{}: ", prefix, kind);
    for (const auto& each : tasks) {
      text += fmt::format("{}:[{}]; ", each.subtopology_id, fmt::join(each.partitions, ","));
    }
  };
  add("ACTIVE", assignment.active_tasks);
  add("STANDBY", assignment.standby_tasks);
  add("WARMUP", assignment.warmup_tasks);
  return text;
}

void AddStreamsMembers(const StreamsGroup& group, bool is_verbose, StreamsTable& table) {
  for (const auto& member : group.members) {
    table.BeginRow(group.group_id);
    table.AddVerbose("TARGET-ASSIGNMENT-EPOCH", 25, std::to_string(group.assignment_epoch));
    table.AddVerbose("TOPOLOGY-EPOCH", 14,
                     group.topology ? std::to_string(group.topology->epoch) : "-");
    table.Add("MEMBER", 15, member.member_id);
    table.AddVerbose("MEMBER-PROTOCOL", 15, member.is_classic ? "classic" : "streams");
    table.AddVerbose("MEMBER-EPOCH", 15, std::to_string(member.member_epoch));
    table.Add("PROCESS", 15, member.process_id);
    table.Add("CLIENT-ID", 15, member.client_id);
    table.Add("ASSIGNMENTS", 0,
              TasksText(member.assignment, "") +
                  (is_verbose ? TasksText(member.target_assignment, "TARGET-") : ""));
  }
}

void AddStreamsState(const client::GroupDescription& group, StreamsTable& table) {
  table.BeginRow(group.id);
  table.Add("COORDINATOR (ID)", 25,
            fmt::format("{} ({})", group.address.ToString(), group.coordinator));
  table.Add("ASSIGNOR", 15, group.assignor.empty() ? "-" : group.assignor);
  table.Add("STATE", 25, group.state);
  table.AddVerbose("GROUP-EPOCH", 15, std::to_string(group.epoch.value_or(-1)));
  table.AddVerbose("TARGET-ASSIGNMENT-EPOCH", 25, std::to_string(group.target_epoch.value_or(-1)));
  table.Add("#MEMBERS", 0, std::to_string(group.members.size()));
}

// Adds a row for each partition that an active task reads.
absl::Status AddStreamsOffsets(client::Client& client, const client::GroupDescription& group,
                               StreamsTable& table) {
  ASSIGN_OR_RETURN(std::vector<client::GroupProgress> progress,
                   client::ReadProgress(client, group));
  std::ranges::sort(progress, {}, &client::GroupProgress::partition);
  for (const client::GroupProgress& each : progress) {
    if (each.member == nullptr) continue;
    RETURN_IF_ERROR(each.end.status());
    RETURN_IF_ERROR(each.begin.status());
    const auto& committed = each.committed;
    table.BeginRow(group.id);
    table.Add("TOPIC", 15, each.partition.topic);
    table.Add("PARTITION", 10, std::to_string(each.partition.partition));
    table.AddVerbose("CURRENT-OFFSET", 15, committed ? std::to_string(committed->offset) : "-");
    table.AddVerbose(
        "LEADER-EPOCH", 15,
        committed && committed->leader_epoch ? std::to_string(*committed->leader_epoch) : "-");
    table.AddVerbose("LOG-END-OFFSET", 15, std::to_string(*each.end));
    table.Add("OFFSET-LAG", 0, std::to_string(*each.Unread()));
  }
  return absl::OkStatus();
}

// Only a plug-in of Kafka's broker stores topology descriptions.
std::string WhyNoTopology(const StreamsGroup& group) {
  constexpr int8_t kNotRequested = 0;
  constexpr int8_t kNotStored = 1;
  if (group.topology_description_status == kNotStored) {
    return fmt::format("No topology description is stored for streams group '{}'.", group.group_id);
  }
  if (group.topology_description_status == kNotRequested) {
    return fmt::format(
        "No topology description is available for streams group '{}' (status: NOT_REQUESTED).",
        group.group_id);
  }
  return fmt::format("Garam's command cannot print the topology description of streams group '{}'.",
                     group.group_id);
}

absl::Status DescribeOneStreamsGroup(client::Client& client, const std::string& name,
                                     const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const StreamsGroup group,
                   client::ReadStreamsGroup(client, name, options.Has("topology")));
  StreamsTable table(options.Has("verbose"));
  if (options.Has("topology")) {
    PrintError(out, WhyNoTopology(group));
  } else if (options.Has("members")) {
    AddStreamsMembers(group, options.Has("verbose"), table);
  } else {
    ASSIGN_OR_RETURN(const auto description, client::DescriptionOf(client, group));
    if (!options.Has("state")) {
      RETURN_IF_ERROR(AddStreamsOffsets(client, description, table));
    } else {
      if (description.state == "Empty") {
        PrintError(out, fmt::format("Streams group '{}' has no active members.", name));
      }
      AddStreamsState(description, table);
    }
  }
  table.Print(out);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> DescribeStreamsGroups(client::Client& client,
                                          const std::set<std::string>& groups,
                                          const Options& options, std::ostream& out) {
  for (const std::string& name : groups) {
    const absl::Status status = DescribeOneStreamsGroup(client, name, options, out);
    if (!status.ok()) return WithExceptionName(status);
  }
  return options.Has("topology") && !groups.empty() ? 1 : 0;
}

}  // namespace garam::cli
