// kafka-groups.
#include "client/requests/groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "absl/strings/match.h"
#include "cli/kafka/commands.h"
#include "cli/kafka/groups/consumer_groups.h"

namespace garam::cli {
namespace {

constexpr Option kGroupsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Option::Type::kText, "server to connect to"},
    {"command-config", "A properties file with the client's configuration.", Option::Type::kText,
     "command config property file"},
    {"list", "List the groups with their type and protocol."},
    {"group-type", "Only groups of this type: classic, consumer, share or streams.",
     Option::Type::kText, "type"},
    {"protocol", "Only groups with this protocol type, such as consumer or connect.",
     Option::Type::kText, "protocol"},
    {"consumer", "Only groups of consumers, whichever protocol they use."},
    {"share", "Only share groups."},
    {"streams", "Only streams groups."},
};
constexpr Syntax kGroupsSyntax{
    .summary = "Lists groups of all types.", .options = kGroupsOptions, .explains_unknown = true};

absl::Status CheckGroupsOptions(const Options& options) {
  if (!options.Has("bootstrap-server")) {
    return UsageError("Missing required option(s) [bootstrap-server]");
  }
  if (!options.Has("list")) return UsageError("Command must include exactly one action: --list.");
  RETURN_IF_ERROR(options.Check());
  if (const auto type = options.Text("group-type")) {
    const auto names = ParseNames(type, "types", {"Classic", "Consumer", "Share", "Streams"});
    if (!names.ok() || names->size() != 1) {
      return absl::InvalidArgumentError("--group-type must be a valid group type.");
    }
  }
  for (const std::string_view one : {"consumer", "share", "streams"}) {
    for (const std::string_view other :
         {"consumer", "group-type", "protocol", "share", "streams"}) {
      if (one != other && options.Has(one) && options.Has(other)) return NotTogether(one, other);
    }
  }
  return absl::OkStatus();
}

bool PassesGroupFilters(const client::GroupListing& group, const Options& options) {
  if (options.Has("share")) return group.type == "Share";
  if (options.Has("streams")) return group.type == "Streams";
  if (options.Has("consumer")) {
    return group.type == "Consumer" || group.protocol == "consumer" || group.protocol.empty();
  }
  return absl::EqualsIgnoreCase(group.type, options.Text("group-type").value_or(group.type)) &&
         group.protocol == options.Text("protocol").value_or(group.protocol);
}

absl::StatusOr<int> ListGroupsOfAllTypes(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckGroupsOptions(options));
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  absl::StatusOr<std::vector<client::GroupListing>> groups = client::ListAllGroups(*client);
  if (!groups.ok()) {
    invocation.out << "Error while executing groups command : " << groups.status().message()
                   << "\n";
    LogError(invocation, groups.status());
    return 1;
  }
  std::erase_if(*groups, [&](const auto& group) { return !PassesGroupFilters(group, options); });
  size_t width = 20;
  for (const auto& group : *groups) {
    width = std::max({width, group.id.size(), group.protocol.size()});
  }
  invocation.out << fmt::format("{1:{0}} {2:{0}} {3:{0}}\n", width, "GROUP", "TYPE", "PROTOCOL");
  for (const auto& group : *groups) {
    invocation.out << fmt::format("{1:{0}} {2:{0}} {3:{0}} \n", width, group.id, group.type,
                                  group.protocol);
  }
  return 0;
}

}  // namespace

int RunKafkaGroups(Invocation& invocation) {
  return RunWithOptions(invocation, kGroupsSyntax, [&](const Options& options) {
    return ListGroupsOfAllTypes(invocation, options);
  });
}

}  // namespace garam::cli
