// kafka-acls.
#include "client/requests/acls.h"

#include <fmt/format.h>

#include <algorithm>
#include <istream>
#include <ostream>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "cli/kafka/cluster/acls_selection.h"
#include "cli/kafka/commands.h"
#include "client/admin/acl_operations.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr Option kAclsOptions[] = {
    {"bootstrap-server", "The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"bootstrap-controller",
     "The KRaft controllers to connect to. Garam's controllers do not serve the Kafka protocol: "
     "use --bootstrap-server.",
     Type::kText, "controller to connect to"},
    {.name = "command-config",
     .help = "A properties file with the client's configuration.",
     .type = Type::kText,
     .value = "command-config",
     .is_value_optional = true},
    {"list", "Show ACLs."},
    {"add", "Add ACLs."},
    {"remove", "Remove ACLs."},
    {"topic", "The topic that the ACLs apply to, or '*' for all topics.", Type::kText, "topic",
     true},
    {"group", "The group that the ACLs apply to, or '*' for all groups.", Type::kText, "group",
     true},
    {"cluster", "The ACLs apply to the cluster."},
    {"transactional-id", "The transactional ID that the ACLs apply to.", Type::kText,
     "transactional-id", true},
    {"delegation-token", "The delegation token that the ACLs apply to.", Type::kText,
     "delegation-token", true},
    {"user-principal", "The user that the ACLs apply to.", Type::kText, "user-principal", true},
    {"resource-pattern-type",
     "LITERAL (default) or PREFIXED. With --list and --remove also ANY, for both of these, or "
     "MATCH, for all ACLs that cover the name.",
     Type::kText, "type"},
    {"operation",
     "The operation to allow or deny: All (default), Read, Write, Create, Delete, Alter, Describe, "
     "DescribeConfigs, AlterConfigs, ClusterAction, IdempotentWrite, CreateTokens, DescribeTokens "
     "or TwoPhaseCommit.",
     Type::kText, "String", true},
    {"producer",
     "Write, Describe and Create on the topics; Write and Describe on the transactional IDs."},
    {"consumer", "Read and Describe on the topics; Read on the groups."},
    {"idempotent", "With --producer: also the ACL for idempotent writes."},
    {.name = "principal",
     .help = "With --list: show only the ACLs of this principal.",
     .type = Type::kText,
     .value = "principal",
     .is_repeatable = true,
     .is_value_optional = true},
    {"allow-principal", "The principal to allow, such as User:alice, or 'User:*' for all users.",
     Type::kText, "allow-principal", true},
    {"allow-host", "The IP address to allow the principal from; default: all.", Type::kText,
     "allow-host", true},
    {"deny-principal", "The principal to deny. A denial overrides every ACL that allows.",
     Type::kText, "deny-principal", true},
    {"deny-host", "The IP address to deny the principal from; default: all.", Type::kText,
     "deny-host", true},
    {"force", "Do not ask for confirmation."},
};
constexpr Syntax kAclsSyntax{.summary = "Lists, adds and removes access control lists (ACLs).",
                             .options = kAclsOptions,
                             .explains_unknown = true};

constexpr std::string_view kAclsActions[] = {"list", "add", "remove"};

absl::Status CheckAclsConflicts(const Options& options) {
  for (const std::string_view other :
       {"producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"}) {
    if (options.Has("list") && options.Has(other)) return NotTogether("list", other);
  }
  for (const std::string_view role : {"producer", "consumer"}) {
    for (const std::string_view other : {"operation", "deny-principal", "deny-host"}) {
      if (options.Has(role) && options.Has(other)) return NotTogether(role, other);
    }
  }
  return absl::OkStatus();
}

absl::Status CheckAclsOptions(const Options& options) {
  const auto has = [&](std::string_view name) { return options.Has(name); };
  if (has("bootstrap-server") == has("bootstrap-controller")) {
    return UsageError(
        fmt::format("{} of --bootstrap-server or --bootstrap-controller must be specified",
                    has("bootstrap-server") ? "Only one" : "One"));
  }
  if (std::count_if(std::begin(kAclsActions), std::end(kAclsActions), has) != 1) {
    return UsageError("Command must include exactly one action: --list, --add, --remove. ");
  }
  RETURN_IF_ERROR(CheckAclsConflicts(options));
  if (has("principal") && !has("list")) {
    return UsageError("The --principal option is only available if --list is set");
  }
  if (has("producer") && !has("topic")) {
    return UsageError("With --producer you must specify a --topic");
  }
  if (has("idempotent") && !has("producer")) {
    return UsageError("The --idempotent option is only available if --producer is set");
  }
  const bool has_unused = !has("producer") && (has("cluster") || has("transactional-id"));
  if (has("consumer") && (!has("topic") || !has("group") || has_unused)) {
    return UsageError(
        "With --consumer you must specify a --topic and a --group and no --cluster or "
        "--transactional-id option should be specified.");
  }
  return options.Check();
}

std::string JavaTextOf(const AclPattern& pattern) {
  return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})",
                     NameOf(pattern.resource_type), pattern.name, NameOf(pattern.pattern_type));
}

std::string JavaEntryOf(const Acl& acl) {
  return fmt::format("(principal={}, host={}, operation={}, permissionType={})", acl.principal,
                     acl.host, NameOf(acl.operation), NameOf(acl.permission));
}

std::string JavaEntryLines(const std::set<Acl>& acls) {
  std::string lines;
  for (const Acl& acl : acls) lines += fmt::format("\t{}\n", JavaEntryOf(acl));
  return lines;
}

AclFilter FilterOfPattern(const AclPattern& pattern) {
  return {.resource_type = pattern.resource_type,
          .pattern_type = pattern.pattern_type,
          .resource_name = pattern.name};
}

absl::Status AddSelectedAcls(client::Client& client, const AclsByPattern& selected,
                             std::ostream& out) {
  for (const auto& [pattern, acls] : selected) {
    ASSIGN_OR_RETURN(const std::vector<Acl> existing,
                     client::DescribeAcls(client, FilterOfPattern(pattern)));
    std::set<Acl> missing;
    for (const Acl& acl : acls) {
      if (std::binary_search(existing.begin(), existing.end(), acl)) {
        out << fmt::format("Acl (pattern={}, entry={}) already exists.\n", JavaTextOf(pattern),
                           JavaEntryOf(acl));
      } else {
        missing.insert(acl);
      }
    }
    if (missing.empty()) continue;
    out << fmt::format("Adding ACLs for resource `{}`: \n {}\n", JavaTextOf(pattern),
                       JavaEntryLines(missing));
    RETURN_IF_ERROR(client::CreateAcls(client, std::vector<Acl>(missing.begin(), missing.end())));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> ConfirmAclRemoval(Invocation& invocation, const AclPattern& pattern,
                                       const std::set<Acl>& acls) {
  const std::string question = acls.empty()
                                   ? "delete all ACLs for"
                                   : fmt::format("remove ACLs: \n {} from", JavaEntryLines(acls));
  invocation.out << fmt::format("Are you sure you want to {} resource filter `{}`? (y/n)\n",
                                question, JavaTextOf(pattern))
                 << std::flush;
  std::string line;
  if (!std::getline(invocation.in, line)) {
    return absl::InvalidArgumentError(
        "Standard input has no confirmation. Use --force to remove ACLs without one.");
  }
  return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(line), "y");
}

absl::Status RemoveSelectedAcls(Invocation& invocation, const Options& options,
                                client::Client& client, const AclsByPattern& selected) {
  for (const auto& [pattern, acls] : selected) {
    if (!options.Has("force")) {
      ASSIGN_OR_RETURN(const bool is_confirmed, ConfirmAclRemoval(invocation, pattern, acls));
      if (!is_confirmed) continue;
    }
    std::vector<AclFilter> filters;
    for (const Acl& acl : acls) filters.push_back(admin::FilterOfAcl(acl));
    if (acls.empty()) filters.push_back(FilterOfPattern(pattern));
    RETURN_IF_ERROR(client::DeleteAcls(client, filters).status());
  }
  return absl::OkStatus();
}

// Prints the ACLs of `principal`, or all of them if it is empty.
void PrintCurrentAcls(const std::vector<Acl>& acls, const std::string& principal,
                      std::ostream& out) {
  AclsByPattern shown;
  for (const Acl& acl : acls) {
    if (!principal.empty() && acl.principal != principal) continue;
    shown[AclPattern{acl.resource_type, acl.resource_name, acl.pattern_type}].insert(acl);
  }
  for (const auto& [pattern, entries] : shown) {
    out << fmt::format("Current ACLs for resource `{}`:\n{}\n", JavaTextOf(pattern),
                       JavaEntryLines(entries));
  }
}

absl::Status ListSelectedAcls(Invocation& invocation, const Options& options) {
  ASSIGN_OR_RETURN(const std::set<AclPattern> patterns, SelectedPatterns(options));
  ASSIGN_OR_RETURN(const std::set<std::string> principals,
                   SelectedPrincipals(options, "principal"));
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  std::vector<AclFilter> filters;
  for (const AclPattern& pattern : patterns) filters.push_back(FilterOfPattern(pattern));
  if (filters.empty()) filters.emplace_back();
  std::vector<Acl> acls;
  for (const AclFilter& filter : filters) {
    ASSIGN_OR_RETURN(const std::vector<Acl> found, client::DescribeAcls(*client, filter));
    acls.insert(acls.end(), found.begin(), found.end());
  }
  if (principals.empty()) PrintCurrentAcls(acls, "", invocation.out);
  for (const std::string& principal : principals) {
    invocation.out << fmt::format("ACLs for principal `{}`\n", principal);
    PrintCurrentAcls(acls, principal, invocation.out);
  }
  return absl::OkStatus();
}

absl::Status RunAclsAction(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckAclsOptions(options));
  if (options.Has("list")) return ListSelectedAcls(invocation, options);
  ASSIGN_OR_RETURN(const AclsByPattern selected, SelectedAcls(options));
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  return options.Has("add") ? AddSelectedAcls(*client, selected, invocation.out)
                            : RemoveSelectedAcls(invocation, options, *client, selected);
}

}  // namespace

int RunKafkaAcls(Invocation& invocation) {
  return RunWithOptions(
      invocation, kAclsSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        const absl::Status status = RunAclsAction(invocation, options);
        if (status.ok()) return 0;
        if (IsUsageError(status)) return status;
        invocation.out << "Error while executing ACL command: " << ErrorText(status) << "\n";
        return 1;
      });
}

}  // namespace garam::cli
