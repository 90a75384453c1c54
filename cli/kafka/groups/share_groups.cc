// kafka-share-groups.
#include "client/requests/share_groups.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/kafka/groups/consumer_groups.h"
#include "cli/kafka/groups/share_groups_describe.h"

namespace garam::cli {
namespace {

constexpr Option kShareGroupsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Option::Type::kText, "server to connect to"},
    {"describe", "Show the start offsets and the lag of groups."},
    {"reset-offsets",
     "Reset the start offsets of a group without members. Requires --dry-run or --execute."},
    {"topic",
     "A topic whose offsets are reset or deleted. A reset also accepts some of its partitions: "
     "orders:0,2. May be given several times.",
     Option::Type::kText, "topic", true},
    {"to-current", "Reset to the current start offset."},
    {"verbose", "Also describe epochs."},
};

bool HasAnyOption(const Options& options, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view name) { return options.Has(name); });
}

// A usage error unless one of `names` is given.
absl::Status CheckTakesOneOf(const Options& options, std::string_view action,
                             std::initializer_list<std::string_view> names) {
  if (HasAnyOption(options, names)) return absl::OkStatus();
  return UsageError(fmt::format("Option [{}] takes one of these options: [{}]", action,
                                fmt::join(names, "], [")));
}

absl::Status CheckShareDelete(const Options& options) {
  if (!HasAnyOption(options, {"group", "all-groups"})) {
    return UsageError("Option [delete] takes the options [group] or [all-groups].");
  }
  if (options.Has("group") && options.Has("all-groups")) {
    return UsageError("Option [delete] takes either [group] or [all-groups], not both.");
  }
  if (!HasAnyOption(options, {"topic", "all-topics"})) return absl::OkStatus();
  return UsageError("Option [delete] does not take the options [topic] or [all-topics].");
}

absl::Status CheckShareReset(const Options& options) {
  RETURN_IF_ERROR(CheckDryRunOrExecute(options));
  if (!options.Has("group")) return UsageError("Option [reset-offsets] takes the option: [group]");
  RETURN_IF_ERROR(CheckTakesOneOf(options, "reset-offsets", {"all-topics", "from-file", "topic"}));
  RETURN_IF_ERROR(CheckNotTogether(
      options, {{"topic", "all-topics"}, {"topic", "from-file"}, {"all-topics", "from-file"}}));
  RETURN_IF_ERROR(CheckTakesOneOf(
      options, "reset-offsets",
      {"from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"}));
  return CheckOneReset(options);
}

absl::Status CheckShareGroupsOptions(const Options& options) {
  RETURN_IF_ERROR(CheckAvailable(options));
  RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server"}));
  if (options.Has("describe")) {
    RETURN_IF_ERROR(CheckTakesOneOf(options, "describe", {"all-groups", "group"}));
    RETURN_IF_ERROR(CheckDescribeGroups(options, {"members", "offsets", "state"}));
  }
  if (options.Has("delete")) RETURN_IF_ERROR(CheckShareDelete(options));
  if (options.Has("delete-offsets") && (!options.Has("group") || !options.Has("topic"))) {
    return UsageError("Option [delete-offsets] takes the following options: [group], [topic]");
  }
  if (options.Has("reset-offsets")) RETURN_IF_ERROR(CheckShareReset(options));
  RETURN_IF_ERROR(CheckNotTogether(
      options,
      {{"group", "all-groups"}, {"group", "list"}, {"topic", "list"}, {"topic", "describe"}}));
  constexpr std::string_view kActions[] = {"list", "describe", "delete", "reset-offsets",
                                           "delete-offsets"};
  if (std::ranges::count_if(kActions, [&](auto name) { return options.Has(name); }) == 1) {
    return absl::OkStatus();
  }
  return UsageError(
      fmt::format("Command must include exactly one action: --{}.", fmt::join(kActions, ", --")));
}

absl::Status ListShareGroups(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto states,
                   ParseNames(options.Text("state"), "state", {"Stable", "Dead", "Empty"}));
  ASSIGN_OR_RETURN(const auto groups, client::ListGroups(client, {"Share"}, states));
  PrintGroupList(groups, options, out);
  return absl::OkStatus();
}

// The groups given with --group, or all of `listed` with --all-groups.
std::set<std::string> ChosenShareGroups(const Options& options,
                                        const std::vector<client::GroupListing>& listed) {
  const std::vector<std::string> named = options.Texts("group");
  std::set<std::string> groups(named.begin(), named.end());
  if (!options.Has("all-groups")) return groups;
  for (const client::GroupListing& group : listed) groups.insert(group.id);
  return groups;
}

// DeleteGroups would also delete a group of another type, so the listing is checked first.
absl::Status DeleteShareGroups(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto listed, client::ListGroups(client, {"Share"}));
  const auto delete_one = [&](const std::string& group) {
    const auto found = std::ranges::lower_bound(listed, group, {}, &client::GroupListing::id);
    if (found == listed.end() || found->id != group) {
      return client::KafkaError(kafka::ErrorCode::kGroupIdNotFound,
                                fmt::format("Group '{}' is not a share group.", group));
    }
    if (found->state == "Empty") return client::DeleteGroup(client, group);
    return client::KafkaError(kafka::ErrorCode::kNonEmptyGroup,
                              fmt::format("Share group '{}' is not EMPTY.", group));
  };
  DeleteEachGroup("share", ChosenShareGroups(options, listed), delete_one, out);
  return absl::OkStatus();
}

// Prints the first error of --delete-offsets, unless it concerns a topic.
void PrintShareDeletionError(const absl::Status& status, std::ostream& out) {
  using enum kafka::ErrorCode;
  const kafka::ErrorCode code = client::CodeOf(status);
  if (code == kNone || code == kTopicAuthorizationFailed || code == kUnknownTopicOrPartition)
    return;
  const bool is_about_group = code == kInvalidGroupId || code == kGroupIdNotFound ||
                              code == kGroupAuthorizationFailed || code == kNonEmptyGroup;
  PrintError(out, is_about_group ? std::string(status.message())
                                 : "Encounter some unknown error: " + ErrorText(status));
}

absl::Status DeleteStartOffsets(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string group, OnlyGroup(options));
  const std::vector<std::string> named = options.Texts("topic");
  const std::set<std::string> topics(named.begin(), named.end());
  const auto results = client::DeleteShareOffsets(client, group, topics);
  absl::Status first;
  std::vector<Row> rows;
  for (const std::string& topic : topics) {
    const absl::Status status = results.ok() ? results->at(topic) : results.status();
    first.Update(status);
    rows.push_back({topic, status.ok() ? "Successful" : "Error: " + std::string(status.message())});
  }
  PrintShareDeletionError(first, out);
  PrintColumns({{"TOPIC", 15}, {"STATUS"}}, rows, out);
  return absl::OkStatus();
}

// With --all-topics, this includes the partitions that have no start offset yet.
absl::StatusOr<std::set<client::TopicPartition>> SharePartitionsToReset(client::Client& client,
                                                                        const std::string& group,
                                                                        const Options& options) {
  if (options.Has("topic")) return ReadNamedPartitions(client, options.Texts("topic"));
  ASSIGN_OR_RETURN(const auto offsets, client::ListShareOffsets(client, group));
  std::set<client::TopicPartition> partitions;
  for (const auto& [partition, offset] : offsets) partitions.insert(partition);
  return partitions;
}

absl::StatusOr<int> ResetStartOffsets(client::Client& client, const Options& options,
                                      Invocation& invocation) {
  ASSIGN_OR_RETURN(const std::string group, OnlyGroup(options));
  const auto description = client::DescribeShareGroup(client, group);
  if (description.ok() && description->state != "Empty" && description->state != "Dead") {
    invocation.err << fmt::format("Share group '{}' is not empty.\n", group);
    return 1;
  }
  if (!description.ok() &&
      client::CodeOf(description.status()) != kafka::ErrorCode::kGroupIdNotFound) {
    invocation.err << description.status().message() << "\n";
    return 1;
  }
  const ResetSteps steps{
      .describe = client::DescribeShareGroup,
      .choose_partitions =
          [&](const auto&, const auto&) { return SharePartitionsToReset(client, group, options); },
      .is_share = true};
  RETURN_IF_ERROR(ResetOffsetsOf(client, {group}, steps, options, invocation));
  return 0;
}

absl::StatusOr<int> ActOnShareGroups(const Options& options, Invocation& invocation) {
  RETURN_IF_ERROR(options.Check());
  ASSIGN_OR_RETURN(const auto client, MakeGroupsClient(invocation, options));
  if (options.Has("reset-offsets")) return ResetStartOffsets(*client, options, invocation);
  if (options.Has("describe")) {
    std::vector<client::GroupListing> listed;
    if (options.Has("all-groups")) {
      ASSIGN_OR_RETURN(listed, client::ListGroups(*client, {"Share"}));
    }
    RETURN_IF_ERROR(
        DescribeShareGroups(*client, ChosenShareGroups(options, listed), options, invocation));
    return 0;
  }
  const auto act = options.Has("list")     ? ListShareGroups
                   : options.Has("delete") ? DeleteShareGroups
                                           : DeleteStartOffsets;
  RETURN_IF_ERROR(act(*client, options, invocation.out));
  return 0;
}

}  // namespace

int RunKafkaShareGroups(Invocation& invocation) {
  const std::vector<Option> all = WithGroupOptions(
      kShareGroupsOptions,
      {"command-config", "timeout", "list", "delete", "delete-offsets", "group", "all-groups",
       "all-topics", "members", "offsets", "state", "dry-run", "execute", "export", "to-offset",
       "to-datetime", "to-earliest", "to-latest", "from-file"});
  const Syntax syntax{
      "This tool helps to list, describe, delete and manage the offsets of share groups.", all};
  return RunWithOptions(invocation, syntax, [&](const Options& options) -> absl::StatusOr<int> {
    RETURN_IF_ERROR(CheckShareGroupsOptions(options));
    const absl::StatusOr<int> code = ActOnShareGroups(options, invocation);
    return code.ok() ? code : ReportGroupsFailure("share", code.status(), invocation);
  });
}

}  // namespace garam::cli
