// kafka-streams-application-reset.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "cli/kafka/groups/consumer_groups.h"
#include "cli/kafka/groups/streams_topics.h"
#include "cli/shared/old_options.h"
#include "client/admin/group_offsets.h"
#include "client/requests/topics.h"
#include "common/saturated.h"
#include "common/text/text_file.h"

namespace garam::cli {
namespace {

using client::TopicPartition;

constexpr Option kApplicationResetOptions[] = {
    {"application-id", "REQUIRED: The application's application.id.", Option::Type::kText, "id"},
    {"bootstrap-server",
     "The brokers to connect to, as host:port, separated by commas. The default is localhost:9092.",
     Option::Type::kText, "server to connect to"},
    {"config-file", "The old name of --command-config.", Option::Type::kText, "file name"},
    {"input-topics",
     "Topics whose offsets are reset, separated by commas. The default is to reset to the first "
     "record.",
     Option::Type::kText, "list", true},
    {"intermediate-topics", "Deprecated. Topics whose offsets are moved to the end.",
     Option::Type::kText, "list", true},
    {"internal-topics", "Delete only these of the internal topics that --dry-run lists.",
     Option::Type::kText, "list", true},
    {"force", "Remove members that are still in the group. Stop the application first."},
    {"dry-run", "Print what would be done, and change nothing."},
};

class ApplicationReset {
 public:
  ApplicationReset(client::Client& client, const Options& options, std::ostream& out)
      : client_(client),
        options_(options),
        out_(out),
        group_(*options.Text("application-id")),
        is_dry_run_(options.Has("dry-run")),
        inputs_(List("input-topics")),
        intermediates_(List("intermediate-topics")) {}

  // Returns the exit code.
  absl::StatusOr<int> Run() {
    RETURN_IF_ERROR(CheckStopped());
    ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client_.Metadata(nullptr));
    for (const auto& topic : metadata.topics) {
      if (topic.partitions.empty() && IsReset(*topic.name)) {
        return absl::UnavailableError(
            fmt::format("The partitions of topic {} are not known yet. Try again.", *topic.name));
      }
      auto& partitions = topics_[*topic.name];
      for (const auto& each : topic.partitions) {
        partitions.insert({*topic.name, each.partition_index});
      }
    }
    if (is_dry_run_) {
      out_ << "----Dry run displays the actions which will be performed when running Streams Reset "
              "Tool----\n";
    }
    if (options_.Has("intermediate-topics")) {
      out_ << "WARN: `--intermediate-topics` is deprecated and will be removed in a future "
              "release\n";
    }
    RETURN_IF_ERROR(MoveOffsets());
    RETURN_IF_ERROR(DeleteInternalTopics());
    return has_missing_topic_ ? 1 : 0;
  }

 private:
  using NewOffsets = std::map<TopicPartition, int64_t>;

  // The topics that an option lists, without duplicates.
  std::vector<std::string> List(std::string_view option) const {
    std::vector<std::string> topics;
    for (const std::string& list : options_.Texts(option)) {
      for (const auto part : absl::StrSplit(list, ',', absl::SkipEmpty())) {
        if (!std::ranges::contains(topics, std::string(part))) topics.emplace_back(part);
      }
    }
    return topics;
  }

  bool IsReset(const std::string& topic) const {
    return std::ranges::count(inputs_, topic) + std::ranges::count(intermediates_, topic) > 0;
  }

  absl::Status CheckStopped() {
    const auto is_missing = [](const absl::Status& status) {
      return client::CodeOf(status) == kafka::ErrorCode::kGroupIdNotFound;
    };
    auto group = client::DescribeConsumerGroup(client_, group_);
    if (is_missing(group.status())) group = client::DescribeStreamsGroup(client_, group_);
    if (is_missing(group.status())) return absl::OkStatus();
    RETURN_IF_ERROR(group.status());
    if (group->members.empty()) return absl::OkStatus();
    std::vector<client::MemberIdentity> members;
    std::vector<std::string> names;
    for (const client::GroupMember& member : group->members) {
      members.push_back({member.id});
      if (!member.instance_id.empty()) members.back().instance_id = member.instance_id;
      names.push_back(fmt::format("(memberId={}, clientId={}, host={})", member.id,
                                  member.client_id, member.host));
    }
    if (!options_.Has("force")) {
      return absl::FailedPreconditionError(fmt::format(
          "Consumer group '{}' is still active and has following members: [{}]. Stop all instances "
          "of the application first. --force removes members that have stopped but not yet "
          "expired.",
          group_, fmt::join(names, ", ")));
    }
    out_ << "Force deleting all active members in the group: " << group_ << "\n";
    return is_dry_run_ ? absl::OkStatus() : client::RemoveMembers(client_, group_, members);
  }

  // Returns the partitions of the named topics, and prints the topics that do not exist.
  std::set<TopicPartition> PartitionsOf(const std::vector<std::string>& names,
                                        std::string_view kind, std::string_view label) {
    std::set<TopicPartition> partitions;
    std::string missing;
    for (const std::string& name : names) {
      const auto found = topics_.find(name);
      if (found == topics_.end()) {
        missing += fmt::format("{}{}\n", label, name);
      } else {
        partitions.insert(found->second.begin(), found->second.end());
      }
    }
    if (missing.empty()) return partitions;
    has_missing_topic_ = true;
    out_ << "Following " << kind << " topics are not found, skipping them\n" << missing;
    return partitions;
  }

  absl::StatusOr<admin::OffsetResets> InputResets(
      const std::set<TopicPartition>& partitions) const {
    admin::OffsetResets resets;
    if (const auto path = options_.Text("from-file")) {
      ASSIGN_OR_RETURN(const std::string text, ReadTextFile(*path));
      absl::StatusOr<admin::OffsetFile> file = admin::ParseOffsetFile(text, group_);
      if (!file.ok()) return ErrorAt(*path + " ", file.status());
      const NewOffsets& offsets = (*file)[group_];
      for (const TopicPartition& each : partitions) {
        if (!offsets.contains(each)) {
          return absl::InvalidArgumentError(
              fmt::format("{} has no offset for partition {}", *path, each.ToString()));
        }
        resets[each] = {admin::OffsetReset::To::kOffset, offsets.at(each)};
      }
      return resets;
    }
    absl::StatusOr<admin::OffsetReset> reset = ParseReset(options_);
    // A usage error means that no reset target was given.
    if (IsUsageError(reset.status())) reset = admin::OffsetReset{admin::OffsetReset::To::kEarliest};
    RETURN_IF_ERROR(reset.status());
    for (const TopicPartition& each : partitions) resets[each] = *reset;
    return resets;
  }

  int64_t PlanInput(const TopicPartition& partition, const admin::OffsetReset& reset,
                    admin::KnownOffsets known) {
    // Kafka's tool uses a consumer's position, which is the log end if nothing is committed.
    known.committed = known.committed.value_or(known.end);
    const admin::PlannedOffset planned = *admin::PlanOffset(reset, known);
    if (planned.note == admin::PlannedOffset::Note::kNoRecordAtTime) {
      out_ << fmt::format(
          "Partition {} from topic {} is empty, without a committed record. Falling back to latest "
          "known offset.\n",
          partition.partition, partition.topic);
    }
    const bool is_shift = reset.to == admin::OffsetReset::To::kShifted;
    if (!is_shift && reset.to != admin::OffsetReset::To::kOffset) return planned.offset;
    const int64_t requested = SaturatedSum(is_shift ? *known.committed : int64_t{0}, reset.number);
    if (requested >= known.end || requested <= known.begin) {
      out_ << fmt::format("New offset ({}) is {} offset. Value will be set to {}\n", requested,
                          requested >= known.end ? "higher than latest" : "lower than earliest",
                          planned.offset);
    }
    return planned.offset;
  }

  absl::StatusOr<NewOffsets> PlanInputs(const std::set<TopicPartition>& partitions) {
    NewOffsets offsets;
    if (partitions.empty()) return offsets;
    out_ << "Following input topics offsets will be reset to (for consumer group " << group_
         << ")\n";
    ASSIGN_OR_RETURN(const admin::OffsetResets resets, InputResets(partitions));
    ASSIGN_OR_RETURN(const auto committed, client::FetchOffsets(client_, group_));
    ASSIGN_OR_RETURN(const auto known,
                     admin::ReadOffsetsForReset(client_, {group_, is_dry_run_}, resets, committed));
    for (const auto& [each, reset] : resets) offsets[each] = PlanInput(each, reset, known.at(each));
    for (const auto& [each, offset] : offsets) {
      out_ << fmt::format("Topic: {} Partition: {} Offset: {}\n", each.topic, each.partition,
                          offset);
    }
    return offsets;
  }

  absl::Status MoveOffsets() {
    if (inputs_.empty() && intermediates_.empty()) {
      out_ << "No input or intermediate topics specified. Skipping seek.\n";
      return absl::OkStatus();
    }
    if (!inputs_.empty()) {
      out_ << fmt::format("Reset-offsets for input topics [{}]\n", fmt::join(inputs_, ", "));
    }
    if (!intermediates_.empty()) {
      out_ << fmt::format("Seek-to-end for intermediate topics [{}]\n",
                          fmt::join(intermediates_, ", "));
    }
    const std::set<TopicPartition> inputs = PartitionsOf(inputs_, "input", "Topic: ");
    admin::OffsetResets to_end;
    for (const TopicPartition& each : PartitionsOf(intermediates_, "intermediate", "Topic:")) {
      if (!inputs.contains(each)) to_end[each].to = admin::OffsetReset::To::kLatest;
    }
    if (inputs.empty() && to_end.empty()) return absl::OkStatus();
    ASSIGN_OR_RETURN(NewOffsets offsets, PlanInputs(inputs));
    if (!to_end.empty()) {
      out_ << "Following intermediate topics offsets will be reset to end (for consumer group "
           << group_ << ")\n";
    }
    ASSIGN_OR_RETURN(const auto ends,
                     admin::ReadOffsetsForReset(client_, {group_, is_dry_run_}, to_end, {}));
    for (const auto& [each, known] : ends) {
      offsets[each] = known.end;
      out_ << "Topic: " << each.topic << "\n";
    }
    if (!is_dry_run_) RETURN_IF_ERROR(client::CommitOffsets(client_, group_, offsets));
    out_ << "Done.\n";
    return absl::OkStatus();
  }

  absl::Status DeleteInternalTopics() {
    std::vector<std::string> inferred;
    for (const auto& [topic, _] : topics_) {
      if (!IsReset(topic) && IsNamedAsInternal(topic, group_)) inferred.push_back(topic);
    }
    const std::vector<std::string> specified = List("internal-topics");
    for (const std::string& topic : specified) {
      if (std::ranges::binary_search(inferred, topic)) continue;
      return absl::InvalidArgumentError(
          "Invalid topic specified in the --internal-topics option. Ensure that the topics "
          "specified are all internal topics. Do a dry run without the --internal-topics option to "
          "see the list of all internal topics that can be deleted.");
    }
    const std::vector<std::string>& topics = specified.empty() ? inferred : specified;
    out_ << fmt::format("Deleting {} internal topics [{}]\n",
                        specified.empty() ? "inferred" : "specified", fmt::join(topics, ", "));
    if (!is_dry_run_) RETURN_IF_ERROR(client::DeleteTopics(client_, topics));
    out_ << "Done.\n";
    return absl::OkStatus();
  }

  client::Client& client_;
  const Options& options_;
  std::ostream& out_;
  const std::string group_;
  const bool is_dry_run_;
  const std::vector<std::string> inputs_;
  const std::vector<std::string> intermediates_;
  std::map<std::string, std::set<TopicPartition>> topics_;  // All topics in the cluster.
  bool has_missing_topic_ = false;
};

absl::StatusOr<int> ResetApplication(Invocation& invocation, const Options& options) {
  if (!options.Has("application-id")) {
    return UsageError("Missing required option(s) [application-id]");
  }
  RETURN_IF_ERROR(CheckOneReset(options));
  RETURN_IF_ERROR(options.Check());
  const bool has_old_name = options.Has("config-file");
  if (has_old_name) {
    if (options.Has("command-config")) return NotTogether("config-file", "command-config");
    PrintDeprecatedOption("config-file", "command-config", invocation.out);
  }
  ASSIGN_OR_RETURN(const auto client,
                   MakeClient(invocation, options, has_old_name ? "config-file" : "command-config",
                              {{"bootstrap.servers", "localhost:9092"}}));
  return ApplicationReset(*client, options, invocation.out).Run();
}

}  // namespace

int RunKafkaStreamsApplicationReset(Invocation& invocation) {
  const std::vector<Option> all = WithGroupOptions(
      kApplicationResetOptions, {"command-config", "to-offset", "to-datetime", "by-duration",
                                 "to-earliest", "to-latest", "shift-by", "from-file"});
  const Syntax syntax{.summary =
                          "Resets the input offsets of a stopped Kafka Streams application and "
                          "deletes its internal topics.\nThis cannot be undone, so try --dry-run "
                          "first. Output topics are kept. Delete the application's\nlocal state "
                          "(state.dir) as well, or its results will be wrong.",
                      .options = all,
                      .error_prefix = "ERROR: ",
                      .explains_unknown = true};
  return RunWithOptions(invocation, syntax, [&](const Options& options) {
    return ResetApplication(invocation, options);
  });
}

}  // namespace garam::cli
