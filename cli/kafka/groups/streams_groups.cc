// kafka-streams-groups.
#include "cli/kafka/groups/streams_groups.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/kafka/groups/consumer_groups.h"
#include "cli/kafka/groups/streams_topics.h"
#include "client/requests/topics.h"

namespace garam::cli {
namespace {

using client::TopicPartition;

constexpr Option kStreamsGroupsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Option::Type::kText, "server to connect to"},
    {"reset-offsets",
     "Reset the offsets of a group without members. Requires --dry-run or --execute."},
    {"input-topic",
     "An input topic whose offsets are reset or deleted, or some of its partitions: orders:0,2. "
     "May be given several times.",
     Option::Type::kText, "topic", true},
    {"all-input-topics", "All input topics in which the group has offsets."},
    {"topology", "Describe the topology. Garam's brokers do not store topology descriptions."},
    {"delete-internal-topic",
     "With --reset-offsets --execute: also delete this topic. May be given several times.",
     Option::Type::kText, "topic", true},
    {"delete-all-internal-topics",
     "With --delete or --reset-offsets --execute: also delete the group's changelog and "
     "repartition topics."},
};

absl::Status CheckStreamsDeletions(const Options& options) {
  const bool has_inputs = options.Has("input-topic") || options.Has("all-input-topics");
  if (options.Has("delete") && has_inputs) {
    return UsageError(
        "Kafka Streams does not support topic-specific offset deletion from a streams group.");
  }
  if (options.Has("delete-offsets") && (!has_inputs || !options.Has("group"))) {
    return UsageError(
        "Option [delete-offsets] takes the [group] and one of these options: [all-input-topics], "
        "[input-topic]");
  }
  if (options.Has("delete-offsets") && options.Texts("group").size() > 1) {
    return UsageError(
        fmt::format("Option [delete-offsets] supports only one [group] at a time, but found: [{}]",
                    fmt::join(options.Texts("group"), ", ")));
  }
  const bool resets = options.Has("reset-offsets");
  if (options.Has("delete-all-internal-topics")) {
    if (!resets && !options.Has("delete")) {
      return UsageError(
          "Option [delete-all-internal-topics] takes one of these options: [delete], "
          "[reset-offsets]");
    }
    if (resets && !options.Has("execute")) {
      return UsageError(
          "Option [delete-all-internal-topics] takes [execute] when [reset-offsets] is used.");
    }
  } else if (options.Has("delete-internal-topic") && !(resets && options.Has("execute"))) {
    return UsageError(
        "Option [delete-internal-topic] takes [reset-offsets] when [execute] is used.");
  }
  return absl::OkStatus();
}

absl::Status CheckStreamsReset(const Options& options) {
  if (options.Has("reset-offsets")) {
    RETURN_IF_ERROR(CheckDryRunOrExecute(options));
    return CheckOneReset(options);
  }
  if (!options.Has("dry-run") && !options.Has("execute")) return absl::OkStatus();
  return UsageError("Only Option [reset-offsets] accepts [execute] or [dry-run]");
}

absl::Status CheckStreamsGroupsOptions(const Options& options) {
  RETURN_IF_ERROR(CheckAvailable(options));
  RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server"}));
  int actions = int{options.Has("list")} + int{options.Has("delete-offsets")};
  for (const std::string_view action : {"describe", "delete", "reset-offsets"}) {
    if (!options.Has(action)) continue;
    ++actions;
    if (options.Has("group") || options.Has("all-groups")) continue;
    return UsageError(
        fmt::format("Option [{}] takes one of these options: [all-groups], [group]", action));
  }
  if (options.Has("describe")) {
    RETURN_IF_ERROR(CheckDescribeGroups(options, {"members", "offsets", "state", "topology"}));
  }
  RETURN_IF_ERROR(CheckStreamsReset(options));
  RETURN_IF_ERROR(CheckStreamsDeletions(options));
  RETURN_IF_ERROR(CheckNotTogether(options, {{"group", "all-groups"},
                                             {"group", "list"},
                                             {"input-topic", "list"},
                                             {"input-topic", "describe"}}));
  if (actions == 1) return options.Check();
  return UsageError(
      "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or "
      "--delete-offsets.");
}

// Carries out the action that the options name.
class StreamsGroupsAction {
 public:
  StreamsGroupsAction(client::Client& client, const Options& options, Invocation& invocation)
      : client_(client), options_(options), invocation_(invocation), out_(invocation.out) {}

  absl::StatusOr<int> Run() {
    const std::vector<std::string> named = options_.Texts("group");
    std::set<std::string> groups(named.begin(), named.end());
    if (options_.Has("all-groups")) {
      ASSIGN_OR_RETURN(const auto all, client::ListGroups(client_, {"Streams"}));
      for (const auto& group : all) groups.insert(group.id);
    }
    if (options_.Has("describe")) return DescribeStreamsGroups(client_, groups, options_, out_);
    RETURN_IF_ERROR(options_.Has("list")            ? List()
                    : options_.Has("delete")        ? Delete(groups)
                    : options_.Has("reset-offsets") ? Reset(groups)
                                                    : DeleteInputOffsets(named.front()));
    return 0;
  }

 private:
  absl::Status List() {
    ASSIGN_OR_RETURN(const auto states, ParseNames(options_.Text("state"), "state",
                                                   {"Dead", "NotReady", "Empty", "Stable",
                                                    "Reconciling", "Assigning"}));
    ASSIGN_OR_RETURN(const auto groups, client::ListGroups(client_, {"Streams"}, states));
    PrintGroupList(groups, options_, out_);
    return absl::OkStatus();
  }

  // The partitions of the group's input topics that have a committed offset.
  absl::StatusOr<std::set<TopicPartition>> InputPartitions(
      const std::string& group, const client::CommittedOffsets& committed) {
    ASSIGN_OR_RETURN(const client::StreamsGroup found, client::ReadStreamsGroup(client_, group));
    const std::set<std::string> inputs = TopicsOfTopology(found).inputs;
    if (inputs.empty() && !committed.empty()) {
      return absl::FailedPreconditionError(fmt::format(
          "the input topics of streams group '{}' are not known. Name them with --input-topic.",
          group));
    }
    std::set<TopicPartition> partitions;
    for (const auto& [partition, _] : committed) {
      if (inputs.contains(partition.topic)) partitions.insert(partition);
    }
    return partitions;
  }

  // Topics with other names may be shared with other applications, and are left out.
  absl::StatusOr<std::vector<std::string>> InternalTopics(const std::string& group) {
    ASSIGN_OR_RETURN(const client::StreamsGroup found, client::ReadStreamsGroup(client_, group));
    const StreamsTopics known = TopicsOfTopology(found);
    if (known.inputs.empty()) {
      return absl::FailedPreconditionError(fmt::format(
          "the internal topics of streams group '{}' are not known. Delete them with kafka-topics.",
          group));
    }
    std::vector<std::string> topics;
    for (const std::string& topic : known.internal) {
      if (IsNamedAsInternal(topic, group)) {
        topics.push_back(topic);
        continue;
      }
      PrintError(out_, fmt::format("The internal topic '{}' is not inferred as internal and thus "
                                   "will not be deleted with the group '{}'.",
                                   topic, group));
    }
    return topics;
  }

  absl::Status DeleteInputOffsets(const std::string& group) {
    std::vector<std::string> topics = options_.Texts("input-topic");
    if (options_.Has("all-input-topics")) {
      ASSIGN_OR_RETURN(const auto committed, client::FetchOffsets(client_, group));
      ASSIGN_OR_RETURN(const auto partitions, InputPartitions(group, committed));
      topics.clear();
      for (const TopicPartition& each : partitions) {
        topics.push_back(fmt::format("{}:{}", each.topic, each.partition));
      }
    }
    return DeleteOffsetsOf(client_, group, topics, out_);
  }

  absl::StatusOr<std::set<TopicPartition>> PartitionsToReset(
      const std::string& group, const client::CommittedOffsets& committed) {
    if (options_.Has("all-input-topics")) return InputPartitions(group, committed);
    if (!options_.Has("input-topic")) {
      return UsageError(
          "One of the reset scopes should be defined: --all-input-topics, --input-topic.");
    }
    ASSIGN_OR_RETURN(std::set<TopicPartition> partitions,
                     ReadNamedPartitions(client_, options_.Texts("input-topic")));
    if (!std::ranges::all_of(partitions, [&](const auto& p) { return committed.contains(p); })) {
      PrintError(out_, fmt::format("One or more topics are not part of the group '{}'.", group));
      refused_.insert(group);
      partitions.clear();
    }
    return partitions;
  }

  absl::Status DeleteTopicsAfterReset(const std::string& group) {
    // Without the reset, the application would continue with its state lost.
    if (refused_.contains(group)) return absl::OkStatus();
    std::vector<std::string> topics = options_.Texts("delete-internal-topic");
    if (options_.Has("delete-all-internal-topics")) {
      ASSIGN_OR_RETURN(topics, InternalTopics(group));
    }
    const absl::Status status = client::DeleteTopics(client_, topics);
    if (status.ok()) return status;
    const bool is_missing = client::CodeOf(status) == kafka::ErrorCode::kUnknownTopicOrPartition;
    PrintError(out_, fmt::format("Deleting internal topics for group '{}' failed {}", group,
                                 is_missing ? "because the topics do not exist."
                                            : "due to " + ErrorText(status)));
    return absl::OkStatus();
  }

  absl::Status Reset(const std::set<std::string>& groups) {
    const ResetSteps steps{client::DescribeStreamsGroup,
                           [this](const auto& group, const auto& offsets) {
                             return PartitionsToReset(group, offsets);
                           },
                           [this](const auto& group) { return DeleteTopicsAfterReset(group); }};
    return ResetOffsetsOf(client_, groups, steps, options_, invocation_);
  }

  // Returns the internal topics that are to be deleted with the group.
  absl::StatusOr<std::vector<std::string>> DeleteOne(
      const std::string& group, const std::vector<client::GroupListing>& listed) {
    const auto found = std::ranges::find(listed, group, &client::GroupListing::id);
    if (found == listed.end()) {
      return absl::NotFoundError(
          fmt::format("java.lang.IllegalArgumentException: Group '{}' does not exist or is not a "
                      "streams group.",
                      group));
    }
    if (found->state != "Empty") {
      return client::KafkaError(kafka::ErrorCode::kNonEmptyGroup,
                                fmt::format("Streams group '{}' is not EMPTY.", group));
    }
    std::vector<std::string> topics;
    if (options_.Has("delete-all-internal-topics")) {
      ASSIGN_OR_RETURN(topics, InternalTopics(group));
    }
    RETURN_IF_ERROR(client::DeleteGroup(client_, group));
    return topics;
  }

  absl::Status Delete(const std::set<std::string>& groups) {
    ASSIGN_OR_RETURN(const auto listed, client::ListGroups(client_, {"Streams"}));
    std::vector<std::string> deleted;
    std::vector<std::string> with_topics;
    std::string failures;
    std::string topic_failures;
    for (const std::string& group : groups) {
      const absl::StatusOr<std::vector<std::string>> topics = DeleteOne(group, listed);
      if (!topics.ok()) {
        failures += fmt::format("* Group '{}' could not be deleted due to: {}\n", group,
                                ErrorText(topics.status()));
        continue;
      }
      deleted.push_back(group);
      if (!topics->empty()) with_topics.push_back(group);
      if (const absl::Status status = client::DeleteTopics(client_, *topics); !status.ok()) {
        topic_failures += fmt::format(
            "* Internal topics of the streams group '{}' could not be deleted due to: {}\n", group,
            ErrorText(status));
      }
    }
    const std::string names = fmt::format("'{}'", fmt::join(deleted, "', '"));
    if (failures.empty()) {
      out_ << "Deletion of requested streams groups (" << names << ") was successful.\n";
    } else {
      PrintError(out_, "Deletion of some streams groups failed:");
      out_ << failures;
      if (!deleted.empty()) {
        out_ << "\nThese streams groups were deleted successfully: " << names << ".\n";
      }
    }
    if (!topic_failures.empty()) {
      out_ << "Deletion of some associated internal topics failed:\n" << topic_failures;
    } else if (!with_topics.empty()) {
      out_ << fmt::format(
          "Deletion of associated internal topics of the streams groups ('{}') was successful.\n",
          fmt::join(with_topics, "', '"));
    }
    return absl::OkStatus();
  }

  client::Client& client_;
  const Options& options_;
  Invocation& invocation_;
  std::ostream& out_;
  std::set<std::string> refused_;  // Groups whose offsets were not reset.
};

absl::StatusOr<int> ActOnStreamsGroups(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckStreamsGroupsOptions(options));
  const auto client = MakeGroupsClient(invocation, options);
  absl::StatusOr<int> code =
      client.ok() ? StreamsGroupsAction(**client, options, invocation).Run() : client.status();
  if (!code.ok() && !IsUsageError(code.status())) {
    const std::string text = ErrorText(code.status());
    PrintError(invocation.out,
               "Executing streams group command failed due to " + text.substr(0, text.find('\n')));
  }
  return code;
}

}  // namespace

int RunKafkaStreamsGroups(Invocation& invocation) {
  const std::vector<Option> all = WithGroupOptions(
      kStreamsGroupsOptions,
      {"command-config", "timeout",    "list",       "describe",  "delete",      "delete-offsets",
       "group",          "all-groups", "members",    "offsets",   "state",       "verbose",
       "dry-run",        "execute",    "export",     "to-offset", "to-datetime", "by-duration",
       "to-earliest",    "to-latest",  "to-current", "shift-by",  "from-file"});
  const Syntax syntax{"Lists, describes and deletes streams groups, and changes their offsets.",
                      all};
  return RunWithOptions(invocation, syntax, [&](const Options& options) {
    return ActOnStreamsGroups(invocation, options);
  });
}

}  // namespace garam::cli
