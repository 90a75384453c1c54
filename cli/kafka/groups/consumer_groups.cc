// kafka-consumer-groups.
#include "cli/kafka/groups/consumer_groups.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "cli/kafka/commands.h"
#include "coordinator/groups/regex/topic_regex.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr Option kConsumerGroupsOptions[] = {
    {"bootstrap-server",
     "The brokers to connect to, as host:port, separated by commas. REQUIRED except with "
     "--validate-regex.",
     Type::kText, "server to connect to"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "command config property file"},
    {"timeout", "The timeout of each request, in ms. The default is 30000.", Type::kLong,
     "timeout (ms)"},
    {"list", "List the groups."},
    {"describe", "Show the committed offsets and the lag of groups."},
    {"delete", "Delete groups without members, with their offsets."},
    {"reset-offsets",
     "Reset the offsets of a group without members, for --all-topics or for --topic. Only prints "
     "the new offsets unless --execute is given."},
    {"delete-offsets", "Delete a group's offsets for the given topics."},
    {"validate-regex", "Check whether this regular expression is valid in a subscription.",
     Type::kText, "regex"},
    {"group", "The group.", Type::kText, "group id", true},
    {"all-groups", "All groups."},
    {"topic",
     "A topic whose offsets are reset or deleted, or some of its partitions: orders:0,2. May be "
     "given several times.",
     Type::kText, "topic", true},
    {"all-topics", "All topics in which the group has offsets."},
    {"members", "Describe members."},
    {"offsets", "Describe offsets. This is the default for --describe."},
    {.name = "state",
     .help = "Describe the group's state. With --list: show each group's state; a value lists only "
             "the groups in those states.",
     .type = Type::kText,
     .value = "stable,empty,...",
     .is_value_optional = true},
    {.name = "type",
     .help = "With --list: show each group's type; a value lists only the groups of those types.",
     .type = Type::kText,
     .value = "classic,consumer",
     .is_value_optional = true},
    {"verbose", "Also describe epochs, and the members' current and target assignments."},
    {"dry-run", "Show which offsets --reset-offsets would set."},
    {"execute", "Apply the offsets of --reset-offsets."},
    {"export", "Print the new offsets as CSV, in the format of --from-file."},
    {"to-offset", "Reset to this offset.", Type::kLong, "offset"},
    {"to-datetime",
     "Reset to the first record at or after this time: 2030-01-31T23:59:59.999 (UTC).", Type::kText,
     "datetime"},
    {"by-duration", "Reset to the first record that is not older than this: P1DT12H30M.",
     Type::kText, "duration"},
    {"to-earliest", "Reset to the earliest offset."},
    {"to-latest", "Reset to the latest offset."},
    {"to-current", "Reset to the current committed offset."},
    {"shift-by", "Shift the committed offset by this number, which may be negative.", Type::kLong,
     "number-of-offsets"},
    {"from-file",
     "Reset to the offsets in a CSV file with lines of topic,partition,offset or "
     "group,topic,partition,offset.",
     Type::kText, "path to CSV file"},
};
constexpr Syntax kConsumerGroupsSyntax{
    "This tool helps to list, describe, delete and manage the offsets of consumer groups.",
    kConsumerGroupsOptions};

constexpr std::string_view kConsumerGroupsActions[] = {
    "list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"};
constexpr std::string_view kResets[] = {"to-offset", "to-datetime", "by-duration", "to-earliest",
                                        "to-latest", "to-current",  "shift-by",    "from-file"};

template <class Names>
int64_t CountGiven(const Options& options, const Names& names) {
  return std::count_if(std::begin(names), std::end(names),
                       [&](std::string_view name) { return options.Has(name); });
}

absl::Status CheckReset(const Options& options, std::ostream& err) {
  if (options.Has("dry-run") || options.Has("execute")) return CheckDryRunOrExecute(options);
  err << "WARN: No action will be performed as the --execute option is missing. In version 5.0, "
         "this command will require either --dry-run or --execute to be specified. You should "
         "add the --dry-run option explicitly if you are scripting this command and want to keep "
         "the current default behavior without prompting.\n";
  return absl::OkStatus();
}

absl::Status CheckConsumerGroupsOptions(const Options& options, std::ostream& err) {
  RETURN_IF_ERROR(CheckAvailable(options));
  if (!options.Has("validate-regex")) RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server"}));
  if (options.Has("describe")) {
    RETURN_IF_ERROR(CheckDescribeGroups(options, {"members", "offsets", "state"}));
  }
  if (options.Has("reset-offsets")) RETURN_IF_ERROR(CheckReset(options, err));
  for (const std::string_view action : {"describe", "delete", "reset-offsets"}) {
    if (options.Has(action) && !options.Has("group") && !options.Has("all-groups")) {
      return UsageError(
          fmt::format("Option [{}] takes one of these options: [group], [all-groups]", action));
    }
  }
  if (options.Has("delete") && options.Has("topic")) {
    return UsageError(
        "The consumer does not support topic-specific offset deletion from a consumer group.");
  }
  if (options.Has("delete-offsets") && (!options.Has("group") || !options.Has("topic"))) {
    return UsageError("Option [delete-offsets] takes the following options: [group], [topic]");
  }
  if (options.Has("reset-offsets")) RETURN_IF_ERROR(CheckOneReset(options));
  RETURN_IF_ERROR(CheckNotTogether(
      options,
      {{"group", "all-groups"}, {"group", "list"}, {"topic", "list"}, {"topic", "describe"}}));
  if (CountGiven(options, kConsumerGroupsActions) != 1) {
    return UsageError(fmt::format("Command must include exactly one action: --{}",
                                  fmt::join(kConsumerGroupsActions, ", --")));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<client::GroupListing>> ReadGroups(
    client::Client& client, const std::vector<std::string>& types,
    const std::vector<std::string>& states) {
  if (!client.Cluster().ok()) {
    return absl::InvalidArgumentError(
        "org.apache.kafka.common.KafkaException: Failed to find brokers to send ListGroups");
  }
  ASSIGN_OR_RETURN(std::vector<client::GroupListing> groups,
                   client::ListGroups(client, types, states));
  std::erase_if(groups,
                [](const auto& group) { return group.type == "Share" || group.type == "Streams"; });
  return groups;
}

absl::Status ListGroups(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto types,
                   ParseNames(options.Text("type"), "types", {"Consumer", "Classic"}));
  ASSIGN_OR_RETURN(const auto states,
                   ParseNames(options.Text("state"), "state",
                              {"PreparingRebalance", "CompletingRebalance", "Stable", "Dead",
                               "Empty", "Assigning", "Reconciling"}));
  const bool is_plain = !options.Has("type") && !options.Has("state");
  const auto groups = ReadGroups(client, types, states);
  if (!groups.ok())
    return is_plain ? AsExecutionException(groups.status()) : WithExceptionName(groups.status());
  if (is_plain) {
    for (const auto& group : *groups) out << group.id << "\n";
    return absl::OkStatus();
  }
  size_t width = 15;
  for (const auto& group : *groups) width = std::max(width, group.id.size());
  const auto print = [&](std::string_view group, std::string_view type, std::string_view state) {
    out << fmt::format("{:{}}", group, width + 10);
    if (options.Has("type")) out << fmt::format(" {:20}", type);
    if (options.Has("state")) out << fmt::format(" {:20}", state);
    out << "\n";
  };
  print("GROUP", "TYPE", "STATE");
  for (const auto& group : *groups) print(group.id, group.type, group.state);
  return absl::OkStatus();
}

absl::Status ValidateRegex(const Options& options, std::ostream& out) {
  const absl::Status checked = options.Check({"validate-regex"});
  if (!checked.ok()) return UsageError(std::string(checked.message()));
  const std::string expression = *options.Text("validate-regex");
  const std::string fault = TopicRegex::Fault(expression);
  out << fmt::format("The regular expression `{}` is {}.\n", expression,
                     fault.empty() ? "valid" : "invalid: " + fault);
  return absl::OkStatus();
}

absl::Status ActOnGroups(const Options& options, Invocation& invocation) {
  if (options.Has("validate-regex")) return ValidateRegex(options, invocation.out);
  RETURN_IF_ERROR(options.Check());
  ASSIGN_OR_RETURN(const auto client, MakeGroupsClient(invocation, options));
  if (options.Has("list")) return ListGroups(*client, options, invocation.out);
  if (options.Has("describe")) return DescribeGroups(*client, options, invocation);
  if (options.Has("delete")) return DeleteGroups(*client, options, invocation.out);
  if (options.Has("reset-offsets")) return ResetOffsets(*client, options, invocation);
  return DeleteOffsets(*client, options, invocation.out);
}

}  // namespace

std::vector<Option> WithGroupOptions(std::span<const Option> own,
                                     std::initializer_list<std::string_view> names) {
  std::vector<Option> options(own.begin(), own.end());
  for (const std::string_view name : names) options.push_back(*kConsumerGroupsSyntax.Find(name));
  return options;
}

absl::Status CheckAvailable(const Options& options) {
  const bool describes = options.Has("describe");
  const bool lists = options.Has("list");
  const std::pair<std::string_view, bool> availability[] = {
      {"members", describes}, {"offsets", describes},  {"state", describes || lists},
      {"type", lists},        {"topology", describes}, {"verbose", describes}};
  std::vector<std::string_view> unavailable;
  for (const auto& [name, is_available] : availability) {
    if (options.Has(name) && !is_available) unavailable.push_back(name);
  }
  if (unavailable.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("Option(s) [{}] are unavailable given other options on the command line",
                  fmt::join(unavailable, ", ")));
}

absl::Status CheckDescribeGroups(const Options& options,
                                 std::initializer_list<std::string_view> views) {
  if (CountGiven(options, views) > 1) {
    return UsageError(fmt::format("Option [describe] takes at most one of these options: [{}]",
                                  fmt::join(views, "], [")));
  }
  if (options.Text("state")) {
    return UsageError("Option [describe] does not take a value for [state]");
  }
  return absl::OkStatus();
}

absl::Status CheckOneReset(const Options& options) {
  for (const std::string_view one : kResets) {
    for (const std::string_view other : kResets) {
      if (one != other && options.Has(one) && options.Has(other)) return NotTogether(one, other);
    }
  }
  return absl::OkStatus();
}

absl::Status CheckDryRunOrExecute(const Options& options) {
  if (options.Has("dry-run") != options.Has("execute")) return absl::OkStatus();
  return UsageError(options.Has("execute")
                        ? "Option [reset-offsets] only accepts one of [execute] and [dry-run]"
                        : "Option [reset-offsets] takes the option: [execute] or [dry-run]");
}

absl::Status CheckNotTogether(
    const Options& options,
    std::initializer_list<std::pair<std::string_view, std::string_view>> pairs) {
  for (const auto& [one, other] : pairs) {
    if (options.Has(one) && options.Has(other)) return NotTogether(one, other);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> OnlyGroup(const Options& options) {
  if (options.Texts("group").size() == 1) return *options.Text("group");
  return absl::InvalidArgumentError(
      "Found multiple arguments for option group, but you asked for only one");
}

absl::StatusOr<std::unique_ptr<client::Client>> MakeGroupsClient(Invocation& invocation,
                                                                 const Options& options) {
  const std::string timeout = std::to_string(options.Number("timeout").value_or(30'000));
  return MakeClient(invocation, options, "command-config", {{"default.api.timeout.ms", timeout}});
}

absl::StatusOr<int> ReportGroupsFailure(std::string_view type, const absl::Status& status,
                                        Invocation& invocation) {
  if (IsUsageError(status)) return status;
  const std::string text(status.message());
  PrintError(invocation.out, fmt::format("Executing {} group command failed due to {}", type,
                                         text.substr(0, text.find('\n'))));
  invocation.err << text << "\n";
  return 0;
}

absl::StatusOr<std::vector<std::string>> ParseNames(const std::optional<std::string>& list,
                                                    std::string_view what,
                                                    std::initializer_list<std::string_view> valid) {
  std::vector<std::string> names;
  if (!list || list->empty()) return names;
  for (const auto part : absl::StrSplit(*list, ',')) {
    const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(part));
    const auto* const found = std::find_if(valid.begin(), valid.end(), [&](std::string_view each) {
      return absl::AsciiStrToLower(absl::string_view(each.data(), each.size())) == name;
    });
    if (found == valid.end()) {
      return UsageError(fmt::format("Invalid {} list '{}'. Valid {} are: {}", what, *list,
                                    what == "state" ? "states" : what, fmt::join(valid, ", ")));
    }
    names.emplace_back(*found);
  }
  return names;
}

absl::Status WithExceptionName(const absl::Status& status) {
  return absl::InvalidArgumentError(ErrorText(status));
}

absl::Status AsExecutionException(const absl::Status& status) {
  return absl::InvalidArgumentError("java.util.concurrent.ExecutionException: " +
                                    ErrorText(status));
}

void PrintError(std::ostream& out, std::string_view text) { out << "\nError: " << text << "\n"; }

void PrintColumns(const std::vector<Column>& columns,
                  const std::vector<std::vector<std::string>>& rows, std::ostream& out) {
  out << "\n";
  PrintAligned(columns, rows, out);
}

void PrintAligned(const std::vector<Column>& columns, const std::vector<Row>& rows,
                  std::ostream& out) {
  std::vector<size_t> widths;
  std::vector<std::string> names;
  for (size_t i = 0; i < columns.size(); ++i) {
    size_t width = columns[i].width;
    for (const auto& row : rows) width = std::max(width, row[i].size());
    widths.push_back(i + 1 < columns.size() ? width : 0);
    names.emplace_back(columns[i].name);
  }
  const auto print = [&](const std::vector<std::string>& row) {
    for (size_t i = 0; i < row.size(); ++i) {
      out << (i == 0 ? "" : " ") << fmt::format("{:{}}", row[i], widths[i]);
    }
    out << "\n";
  };
  print(names);
  for (const auto& row : rows) print(row);
}

void PrintGroupList(const std::vector<client::GroupListing>& groups, const Options& options,
                    std::ostream& out) {
  std::vector<Row> rows;
  for (const auto& group : groups) {
    rows.push_back({group.id, group.state});
    if (!options.Has("state")) out << group.id << "\n";
  }
  if (options.Has("state")) PrintAligned({{"GROUP", 15}, {"STATE"}}, rows, out);
}

absl::StatusOr<std::set<std::string>> ChosenGroups(client::Client& client, const Options& options) {
  const std::vector<std::string> named = options.Texts("group");
  std::set<std::string> groups(named.begin(), named.end());
  if (!options.Has("all-groups")) return groups;
  const auto all = ReadGroups(client, {}, {});
  if (!all.ok()) return AsExecutionException(all.status());
  for (const auto& group : *all) groups.insert(group.id);
  return groups;
}

int RunKafkaConsumerGroups(Invocation& invocation) {
  return RunWithOptions(invocation, kConsumerGroupsSyntax,
                        [&](const Options& options) -> absl::StatusOr<int> {
                          RETURN_IF_ERROR(CheckConsumerGroupsOptions(options, invocation.err));
                          const absl::Status status = ActOnGroups(options, invocation);
                          if (status.ok()) return 0;
                          return ReportGroupsFailure("consumer", status, invocation);
                        });
}

}  // namespace garam::cli
