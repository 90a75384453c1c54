// Functions that the actions of kafka-consumer-groups share with each other, with
// kafka-share-groups and with the Kafka Streams commands.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/kafka/table.h"
#include "cli/shared/command.h"
#include "client/admin/offset_reset.h"
#include "client/requests/groups.h"

namespace garam::cli {

// Returns `own` plus the options of kafka-consumer-groups that are listed in `names`.
std::vector<Option> WithGroupOptions(std::span<const Option> own,
                                     std::initializer_list<std::string_view> names);

// Fails for options that have no meaning without --describe or --list.
absl::Status CheckAvailable(const Options& options);
// Checks the options of --describe, which takes at most one of `views`.
absl::Status CheckDescribeGroups(const Options& options,
                                 std::initializer_list<std::string_view> views);
// Fails if more than one reset target (--to-offset, --shift-by and so on) is given.
absl::Status CheckOneReset(const Options& options);
// Fails unless --reset-offsets has exactly one of --dry-run and --execute.
absl::Status CheckDryRunOrExecute(const Options& options);
// Fails if both options of a pair are given.
absl::Status CheckNotTogether(
    const Options& options,
    std::initializer_list<std::pair<std::string_view, std::string_view>> pairs);
// The value of --group, which must be given. Fails if there are several.
absl::StatusOr<std::string> OnlyGroup(const Options& options);

// A client with the options --command-config and --timeout.
absl::StatusOr<std::unique_ptr<client::Client>> MakeGroupsClient(Invocation& invocation,
                                                                 const Options& options);
// Prints the failure of a command for groups of this `type`, and returns the exit code 0, as
// Kafka's commands do. Returns a usage error without printing it.
absl::StatusOr<int> ReportGroupsFailure(std::string_view type, const absl::Status& status,
                                        Invocation& invocation);

// Parses a comma-separated list, ignoring case. Returns the names as `valid` spells them.
absl::StatusOr<std::vector<std::string>> ParseNames(const std::optional<std::string>& list,
                                                    std::string_view what,
                                                    std::initializer_list<std::string_view> valid);

// These put the Java exception's name before the message; the second also wraps it in an
// ExecutionException. The text matches Kafka's because users search the web for the whole line.
absl::Status WithExceptionName(const absl::Status& status);
absl::Status AsExecutionException(const absl::Status& status);

// Prints an empty line, then "Error: " and `text`.
void PrintError(std::ostream& out, std::string_view text);

struct Column {
  std::string_view name;
  size_t width = 0;  // The minimum width. The last column is not padded.
};
void PrintAligned(const std::vector<Column>& columns, const std::vector<Row>& rows,
                  std::ostream& out);
// Prints an empty line, then the same table as PrintAligned.
void PrintColumns(const std::vector<Column>& columns,
                  const std::vector<std::vector<std::string>>& rows, std::ostream& out);

// Prints the groups' ids, and with --state their states.
void PrintGroupList(const std::vector<client::GroupListing>& groups, const Options& options,
                    std::ostream& out);

template <class Number>
std::string NumberOrDash(const std::optional<Number>& number) {
  return number ? std::to_string(*number) : "-";
}
// Formats sorted partitions as "orders:0,1;payments:2", or as "-" if there are none.
std::string AssignmentText(const std::vector<client::TopicPartition>& partitions);

// The groups given with --group, or all consumer groups with --all-groups.
absl::StatusOr<std::set<std::string>> ChosenGroups(client::Client& client, const Options& options);

// Parses the reset target from the options. Does not handle --from-file.
absl::StatusOr<admin::OffsetReset> ParseReset(const Options& options);

// Expands arguments of the form topic or topic:0,1 to partitions.
absl::StatusOr<std::set<client::TopicPartition>> ReadNamedPartitions(
    client::Client& client, const std::vector<std::string>& arguments);

// The steps of --reset-offsets that depend on the type of the group.
struct ResetSteps {
  absl::StatusOr<client::GroupDescription> (*describe)(client::Client&, const std::string& group);
  std::function<absl::StatusOr<std::set<client::TopicPartition>>(
      const std::string& group, const client::CommittedOffsets& committed)>
      choose_partitions;
  // Called after --execute has reset a group that exists. May be empty.
  std::function<absl::Status(const std::string& group)> after_reset{};
  bool is_share = false;
};
// Computes and prints the new offsets of `groups`, and commits them if --execute is given.
absl::Status ResetOffsetsOf(client::Client& client, const std::set<std::string>& groups,
                            const ResetSteps& steps, const Options& options,
                            Invocation& invocation);

// Deletes the offsets of `topics`, each given as topic or topic:0,1, and prints the results.
absl::Status DeleteOffsetsOf(client::Client& client, const std::string& group,
                             const std::vector<std::string>& topics, std::ostream& out);

// Calls `delete_one` for each of `groups`, which have this `type`, and prints the results.
void DeleteEachGroup(std::string_view type, const std::set<std::string>& groups,
                     absl::FunctionRef<absl::Status(const std::string& group)> delete_one,
                     std::ostream& out);

absl::Status DeleteGroups(client::Client& client, const Options& options, std::ostream& out);
absl::Status DeleteOffsets(client::Client& client, const Options& options, std::ostream& out);
absl::Status DescribeGroups(client::Client& client, const Options& options, Invocation& invocation);
absl::Status ResetOffsets(client::Client& client, const Options& options, Invocation& invocation);

}  // namespace garam::cli
