// kafka-consumer-groups --reset-offsets.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <ostream>

#include "cli/kafka/groups/consumer_groups.h"
#include "cli/shared/partition_argument.h"
#include "client/admin/group_offsets.h"
#include "client/admin/offset_reset.h"
#include "common/text/text_file.h"
#include "common/text/times.h"

namespace garam::cli {
namespace {

using client::TopicPartition;
using kafka::ErrorCode;
using Offsets = std::map<TopicPartition, int64_t>;
using To = admin::OffsetReset::To;

absl::StatusOr<admin::OffsetFile> ReadOffsets(const Options& options) {
  const std::string path = *options.Text("from-file");
  const std::vector<std::string> groups = options.Texts("group");
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  absl::StatusOr<admin::OffsetFile> offsets =
      admin::ParseOffsetFile(text, groups.size() == 1 ? std::optional(groups[0]) : std::nullopt);
  if (!offsets.ok()) return ErrorAt(path + " ", offsets.status());
  for (const auto& [_, partitions] : *offsets) {
    for (const auto& [partition, offset] : partitions) {
      if (offset >= 0) continue;
      return UsageError(fmt::format("Invalid negative offset in {}: {} for partition {}", path,
                                    offset, partition.ToString()));
    }
  }
  return offsets;
}

void PrintNote(const TopicPartition& partition, const admin::PlannedOffset& planned,
               Invocation& invocation) {
  using Note = admin::PlannedOffset::Note;
  if (planned.note == Note::kNoRecordAtTime) {
    invocation.out << fmt::format(
        "\nWarn: Partition {} from topic {} is empty. Falling back to latest known offset.\n",
        partition.partition, partition.topic);
  } else if (planned.note != Note::kNone) {
    LogWarning(
        invocation,
        fmt::format("New offset ({}) is {} offset for topic partition {}. Value will be set "
                    "to {}.",
                    planned.asked,
                    planned.note == Note::kAboveEnd ? "higher than latest" : "lower than earliest",
                    partition.ToString(), planned.offset));
  }
}

// Returns all partitions of `topics`. Fails if a topic does not exist.
absl::StatusOr<std::set<TopicPartition>> ReadPartitions(client::Client& client,
                                                        const std::vector<std::string>& topics) {
  std::set<TopicPartition> partitions;
  if (topics.empty()) return partitions;
  ASSIGN_OR_RETURN(const auto metadata, client.Metadata(&topics));
  RETURN_IF_ERROR(client::FirstError(metadata.topics));
  for (const auto& topic : metadata.topics) {
    for (const auto& each : topic.partitions) {
      partitions.insert({*topic.name, each.partition_index});
    }
  }
  return partitions;
}

// The partitions with a committed offset (--all-topics), or the partitions of --topic.
absl::StatusOr<std::set<TopicPartition>> ChosenPartitions(client::Client& client,
                                                          const client::CommittedOffsets& committed,
                                                          const Options& options) {
  if (options.Has("all-topics")) {
    std::set<TopicPartition> partitions;
    for (const auto& [partition, _] : committed) partitions.insert(partition);
    return partitions;
  }
  if (options.Has("topic")) return ReadNamedPartitions(client, options.Texts("topic"));
  return UsageError("One of the reset scopes should be defined: --all-topics, --topic.");
}

// Fails if a partition in `resets` is not in `partitions`.
absl::Status CheckPartitionsExist(const admin::OffsetResets& resets,
                                  const std::set<TopicPartition>& partitions) {
  std::vector<std::string> missing;
  for (const auto& [partition, _] : resets) {
    if (!partitions.contains(partition)) missing.push_back(partition.ToString());
  }
  if (missing.empty()) return absl::OkStatus();
  return client::KafkaError(
      ErrorCode::kUnknownTopicOrPartition,
      fmt::format("The partitions \"{}\" do not exist", fmt::join(missing, ",")));
}

// Computes the group's new offsets.
absl::StatusOr<Offsets> PlanResets(client::Client& client, const admin::ResetPurpose& purpose,
                                   const admin::OffsetResets& resets,
                                   const client::CommittedOffsets& committed,
                                   Invocation& invocation) {
  std::set<std::string> topics;
  for (const auto& [partition, _] : resets) topics.insert(partition.topic);
  const auto existing = ReadPartitions(client, std::vector(topics.begin(), topics.end()));
  if (!existing.ok()) return AsExecutionException(existing.status());
  RETURN_IF_ERROR(CheckPartitionsExist(resets, *existing));
  const auto known = admin::ReadOffsetsForReset(client, purpose, resets, committed);
  if (!known.ok()) return AsExecutionException(known.status());
  Offsets offsets;
  for (const auto& [partition, reset] : resets) {
    const std::optional<admin::PlannedOffset> planned =
        admin::PlanOffset(reset, known->at(partition));
    if (!planned) {
      return UsageError(
          fmt::format("Cannot shift offset for partition {} since there is no current committed "
                      "offset",
                      partition.ToString()));
    }
    PrintNote(partition, *planned, invocation);
    offsets[partition] = planned->offset;
  }
  return offsets;
}

// Adds the words of Kafka's admin client to the error for a group of another type.
absl::Status ExplainFailedReset(const absl::Status& status, bool is_share, const Offsets& offsets) {
  if (client::CodeOf(status) != ErrorCode::kGroupIdNotFound) return status;
  std::vector<std::string> partitions;
  for (const auto& [partition, _] : offsets) partitions.push_back(partition.ToString());
  return client::KafkaError(
      ErrorCode::kGroupIdNotFound,
      fmt::format("{}Failed altering group offsets for the following partitions: [{}]",
                  is_share ? std::string(status.message()) + " " : "",
                  fmt::join(partitions, ", ")));
}

class Resetter {
 public:
  // `file` holds the contents of --from-file.
  Resetter(client::Client& client, const ResetSteps& steps, const Options& options,
           const admin::OffsetFile& file, Invocation& invocation)
      : client_(client), steps_(steps), options_(options), file_(file), invocation_(invocation) {}

  absl::StatusOr<Offsets> Reset(const std::string& group) {
    const auto description = steps_.describe(client_, group);
    if (!description.ok() && client::CodeOf(description.status()) != ErrorCode::kGroupIdNotFound) {
      return AsExecutionException(description.status());
    }
    if (description.ok() && description->state != "Empty" && description->state != "Dead") {
      PrintError(invocation_.out,
                 fmt::format("Assignments can only be reset if the group '{}' is inactive, but the "
                             "current state is {}.",
                             group, description->state));
      return Offsets();
    }
    client::GroupDescription inactive;
    inactive.id = group;
    inactive.is_share = steps_.is_share;
    const auto committed = client::FetchOffsetsOf(client_, inactive);
    if (!committed.ok()) return AsExecutionException(committed.status());
    ASSIGN_OR_RETURN(const admin::OffsetResets resets, RequestedResets(group, *committed));
    const admin::ResetPurpose purpose{group, !options_.Has("execute")};
    ASSIGN_OR_RETURN(Offsets offsets,
                     PlanResets(client_, purpose, resets, *committed, invocation_));
    if (purpose.is_dry_run) return offsets;
    RETURN_IF_ERROR(ExplainFailedReset(admin::ApplyReset(client_, inactive, offsets),
                                       steps_.is_share, offsets));
    if (description.ok() && steps_.after_reset) RETURN_IF_ERROR(steps_.after_reset(group));
    return offsets;
  }

 private:
  absl::StatusOr<admin::OffsetResets> RequestedResets(const std::string& group,
                                                      const client::CommittedOffsets& committed) {
    admin::OffsetResets resets;
    if (!options_.Has("from-file")) {
      ASSIGN_OR_RETURN(const auto partitions, steps_.choose_partitions(group, committed));
      ASSIGN_OR_RETURN(const admin::OffsetReset reset, ParseReset(options_));
      for (const TopicPartition& each : partitions) resets[each] = reset;
      return resets;
    }
    const auto found = file_.find(group);
    if (found == file_.end()) {
      PrintError(invocation_.out, fmt::format("No reset plan for group {} found.", group));
      return resets;
    }
    for (const auto& [partition, offset] : found->second) resets[partition] = {To::kOffset, offset};
    return resets;
  }

  client::Client& client_;
  const ResetSteps& steps_;
  const Options& options_;
  const admin::OffsetFile& file_;
  Invocation& invocation_;
};

}  // namespace

absl::StatusOr<admin::OffsetReset> ParseReset(const Options& options) {
  if (const auto offset = options.Number("to-offset"))
    return admin::OffsetReset{To::kOffset, *offset};
  if (const auto shift = options.Number("shift-by"))
    return admin::OffsetReset{To::kShifted, *shift};
  if (options.Has("to-earliest")) return admin::OffsetReset{To::kEarliest};
  if (options.Has("to-latest")) return admin::OffsetReset{To::kLatest};
  if (options.Has("to-current")) return admin::OffsetReset{To::kCurrent};
  if (const auto text = options.Text("to-datetime")) {
    const absl::StatusOr<int64_t> time = ParseDateTime(*text);
    if (time.ok()) return admin::OffsetReset{To::kTime, *time};
    return absl::InvalidArgumentError(
        fmt::format("java.text.ParseException: {}\nA time is written as 2030-01-31T23:59:59.999",
                    std::string(time.status().message())));
  }
  if (const auto text = options.Text("by-duration")) {
    ASSIGN_OR_RETURN(const std::chrono::milliseconds duration, ParseDuration(*text));
    return admin::OffsetReset{To::kTime, admin::CurrentTimeMs() - duration.count()};
  }
  return UsageError(
      "Option '[reset-offsets]' requires one of the following scenarios: [[to-offset], "
      "[to-datetime], [by-duration], [to-earliest], [to-latest], [to-current], [shift-by], "
      "[from-file]]");
}

absl::StatusOr<std::set<TopicPartition>> ReadNamedPartitions(
    client::Client& client, const std::vector<std::string>& arguments) {
  std::set<TopicPartition> named;
  std::vector<std::string> topics;
  for (const std::string& argument : arguments) {
    if (!argument.contains(':')) {
      topics.push_back(argument);
      continue;
    }
    ASSIGN_OR_RETURN(const std::vector<TopicPartition> some, ParsePartitions(argument));
    named.insert(some.begin(), some.end());
  }
  ASSIGN_OR_RETURN(std::set<TopicPartition> partitions, ReadPartitions(client, topics));
  partitions.merge(named);
  return partitions;
}

absl::Status ResetOffsets(client::Client& client, const Options& options, Invocation& invocation) {
  ASSIGN_OR_RETURN(const std::set<std::string> groups, ChosenGroups(client, options));
  const auto choose = [&](const std::string&, const client::CommittedOffsets& committed) {
    return ChosenPartitions(client, committed, options);
  };
  return ResetOffsetsOf(client, groups, {client::DescribeConsumerGroup, choose}, options,
                        invocation);
}

absl::Status ResetOffsetsOf(client::Client& client, const std::set<std::string>& groups,
                            const ResetSteps& steps, const Options& options,
                            Invocation& invocation) {
  admin::OffsetFile file;
  if (options.Has("from-file")) {
    ASSIGN_OR_RETURN(file, ReadOffsets(options));
  }
  Resetter resetter(client, steps, options, file, invocation);
  std::vector<std::vector<std::string>> rows;
  for (const std::string& group : groups) {
    ASSIGN_OR_RETURN(const Offsets offsets, resetter.Reset(group));
    for (const auto& [partition, offset] : offsets) {
      rows.push_back(
          {group, partition.topic, std::to_string(partition.partition), std::to_string(offset)});
    }
  }
  // kafka-share-groups prints no heading without rows.
  if (!options.Has("export") && !(steps.is_share && rows.empty())) {
    PrintColumns({{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"NEW-OFFSET"}}, rows,
                 invocation.out);
    return absl::OkStatus();
  }
  for (std::vector<std::string>& row : rows) {
    row[0] = admin::QuoteCsv(row[0]);
    if (options.Texts("group").size() == 1) row.erase(row.begin());
    invocation.out << fmt::format("{}\n", fmt::join(row, ","));
  }
  invocation.out << "\n";
  return absl::OkStatus();
}

}  // namespace garam::cli
