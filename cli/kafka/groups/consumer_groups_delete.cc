// kafka-consumer-groups --delete and --delete-offsets.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ostream>

#include "cli/kafka/groups/consumer_groups.h"
#include "cli/shared/partition_argument.h"
#include "client/admin/group_offsets.h"

namespace garam::cli {
namespace {

using client::TopicPartition;
using kafka::ErrorCode;

// Prints the overall result of --delete-offsets.
void PrintOutcome(const std::string& group, const absl::Status& status, std::ostream& out) {
  switch (client::CodeOf(status)) {
    case ErrorCode::kNone:
      out << fmt::format("Request succeeded for deleting offsets from group {}.\n", group);
      break;
    case ErrorCode::kInvalidGroupId:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kNonEmptyGroup:
      PrintError(out, std::string(status.message()));
      break;
    case ErrorCode::kGroupSubscribedToTopic:
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kUnknownTopicOrPartition:
      PrintError(out, "Encountered some partition-level error, see the follow-up details.");
      break;
    default:
      PrintError(out, fmt::format("Encountered some unknown error: {}",
                                  kafka::ErrorCodeName(client::CodeOf(status))));
  }
}

}  // namespace

void DeleteEachGroup(std::string_view type, const std::set<std::string>& groups,
                     absl::FunctionRef<absl::Status(const std::string& group)> delete_one,
                     std::ostream& out) {
  std::vector<std::string> deleted;
  std::vector<std::string> failed;
  for (const std::string& group : groups) {
    const absl::Status status = delete_one(group);
    if (status.ok()) {
      deleted.push_back(fmt::format("'{}'", group));
    } else {
      failed.push_back(
          fmt::format("* Group '{}' could not be deleted due to: {}\n", group, ErrorText(status)));
    }
  }
  const std::string names = fmt::format("{}", fmt::join(deleted, ", "));
  if (failed.empty()) {
    out << fmt::format("Deletion of requested {} groups ({}) was successful.\n", type, names);
    return;
  }
  PrintError(out, fmt::format("Deletion of some {} groups failed:", type));
  out << fmt::format("{}", fmt::join(failed, ""));
  if (!deleted.empty()) {
    out << fmt::format("\nThese {} groups were deleted successfully: {}\n", type, names);
  }
}

absl::Status DeleteGroups(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::set<std::string> groups, ChosenGroups(client, options));
  const auto delete_one = [&](const std::string& id) { return client::DeleteGroup(client, id); };
  DeleteEachGroup("consumer", groups, delete_one, out);
  return absl::OkStatus();
}

absl::Status DeleteOffsets(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string group, OnlyGroup(options));
  return DeleteOffsetsOf(client, group, options.Texts("topic"), out);
}

absl::Status DeleteOffsetsOf(client::Client& client, const std::string& group,
                             const std::vector<std::string>& topics, std::ostream& out) {
  std::vector<TopicPartition> partitions;
  std::vector<std::string> whole;  // Topics given without a list of partitions.
  for (const std::string& topic : topics) {
    if (!topic.contains(':')) {
      whole.push_back(topic);
      continue;
    }
    ASSIGN_OR_RETURN(const std::vector<TopicPartition> some, ParsePartitions(topic));
    partitions.insert(partitions.end(), some.begin(), some.end());
  }
  std::map<TopicPartition, absl::Status> statuses;
  ASSIGN_OR_RETURN(const auto metadata, client.Metadata(&whole));
  for (const auto& topic : metadata.topics) {
    const absl::Status status = client::ErrorOf(topic);
    if (!status.ok()) statuses[{*topic.name, -1}] = status;
    for (const auto& each : topic.partitions) {
      partitions.push_back({*topic.name, each.partition_index});
    }
  }
  absl::Status first;  // The first error of the deletion.
  if (!partitions.empty()) {
    const auto outcomes = client::DeleteOffsets(client, group, partitions);
    first = outcomes.status();
    for (const TopicPartition& each : partitions) {
      statuses[each] = outcomes.ok() ? outcomes->at(each) : outcomes.status();
      first.Update(statuses[each]);
    }
  }
  PrintOutcome(group, first, out);
  std::vector<std::vector<std::string>> rows;
  for (const auto& [each, status] : statuses) {
    rows.push_back({each.topic, each.partition < 0 ? "-" : std::to_string(each.partition),
                    status.ok() ? "Successful" : "Error: " + ErrorText(status)});
  }
  PrintColumns({{"TOPIC", 15}, {"PARTITION", 10}, {"STATUS"}}, rows, out);
  return absl::OkStatus();
}

}  // namespace garam::cli
