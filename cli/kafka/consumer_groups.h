// What the actions of kafka-consumer-groups share, with each other and with the commands for Kafka
// Streams.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/groups.h"
#include "cli/command.h"
#include "cli/kafka/table.h"
#include "cli/offset_reset.h"

namespace garam::cli {

// `own`, and the options of kafka-consumer-groups that have these names.
std::vector<Option> WithGroupOptions(std::span<const Option> own,
                                     std::initializer_list<std::string_view> names);

// Fails for options that have no meaning without --describe or --list.
absl::Status CheckAvailable(const Options& options);
// Checks the options of --describe, which takes at most one of `views`.
absl::Status CheckDescribeGroups(const Options& options,
                                 std::initializer_list<std::string_view> views);
// Fails for two options that say where offsets are reset to.
absl::Status CheckOneReset(const Options& options);

// The names in an option's list, spelt as in `valid`.
absl::StatusOr<std::vector<std::string>> ParseNames(const std::optional<std::string>& list,
                                                    std::string_view what,
                                                    std::initializer_list<std::string_view> valid);

// Errors are printed with their exception before them, and once more where another has wrapped
// them: people search the web for the whole line.
absl::Status Thrown(const absl::Status& status);
absl::Status ThrownAgain(const absl::Status& status);

// "Error: ", behind an empty line.
void PrintError(std::ostream& out, std::string_view text);

struct Column {
  std::string_view name;
  size_t width = 0;  // At least; no blanks are put behind the last one.
};
void PrintAligned(const std::vector<Column>& columns, const std::vector<Row>& rows,
                  std::ostream& out);
// The same after an empty line.
void PrintColumns(const std::vector<Column>& columns,
                  const std::vector<std::vector<std::string>>& rows, std::ostream& out);

// What --group names, or all of them for --all-groups.
absl::StatusOr<std::set<std::string>> ChosenGroups(client::Client& client, const Options& options);

// Where the options say that offsets are reset to, other than by --from-file.
absl::StatusOr<OffsetReset> ParseReset(const Options& options);

// The partitions that arguments name, as topic or as topic:0,1.
absl::StatusOr<std::set<client::TopicPartition>> ReadNamedPartitions(
    client::Client& client, const std::vector<std::string>& arguments);

// How --reset-offsets differs between kinds of groups.
struct ResetSteps {
  absl::StatusOr<client::GroupDescription> (*describe)(client::Client&, const std::string& group);
  std::function<absl::StatusOr<std::set<client::TopicPartition>>(
      const std::string& group, const client::CommittedOffsets& committed)>
      choose_partitions;
  // Called after --execute has reset a group that exists. May be empty.
  std::function<absl::Status(const std::string& group)> after_reset{};
};
// Resets the offsets of `groups` as the options say, and prints them.
absl::Status ResetOffsetsOf(client::Client& client, const std::set<std::string>& groups,
                            const ResetSteps& steps, const Options& options,
                            Invocation& invocation);

// Deletes the offsets of `topics`, each given as topic or topic:0,1, and prints the results.
absl::Status DeleteOffsetsOf(client::Client& client, const std::string& group,
                             const std::vector<std::string>& topics, std::ostream& out);

absl::Status DeleteGroups(client::Client& client, const Options& options, std::ostream& out);
absl::Status DeleteOffsets(client::Client& client, const Options& options, std::ostream& out);
absl::Status DescribeGroups(client::Client& client, const Options& options, Invocation& invocation);
absl::Status ResetOffsets(client::Client& client, const Options& options, Invocation& invocation);

}  // namespace garam::cli
