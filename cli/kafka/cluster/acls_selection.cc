#include "cli/kafka/cluster/acls_selection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "cli/shared/command.h"
#include "client/admin/acl_operations.h"
#include "common/status.h"

namespace garam::cli {
namespace {

constexpr std::pair<std::string_view, AclResourceType> kAclResourceOptions[] = {
    {"topic", AclResourceType::kTopic},
    {"group", AclResourceType::kGroup},
    {"transactional-id", AclResourceType::kTransactionalId},
    {"delegation-token", AclResourceType::kDelegationToken},
    {"user-principal", AclResourceType::kUser}};

std::set<std::string> TrimmedValues(const Options& options, std::string_view option) {
  std::set<std::string> values;
  for (const std::string& value : options.Texts(option)) {
    values.insert(std::string(absl::StripAsciiWhitespace(value)));
  }
  return values;
}

absl::StatusOr<AclPatternType> SelectedPatternType(const Options& options) {
  const std::string name = options.Text("resource-pattern-type").value_or("literal");
  const AclPatternType type = AclPatternTypeNamed(name);
  if (type != AclPatternType::kUnknown) return type;
  return absl::InvalidArgumentError(
      fmt::format("Cannot parse argument '{}' of option resource-pattern-type", name));
}

std::vector<AclOperation> SelectedOperations(const Options& options, AclResourceType type) {
  std::vector<AclOperation> operations;
  if (options.Has("producer")) operations = admin::ProducerOperations(type);
  if (options.Has("idempotent") && type == AclResourceType::kCluster) {
    operations.push_back(AclOperation::kIdempotentWrite);
  }
  if (options.Has("consumer")) {
    for (const AclOperation each : admin::ConsumerOperations(type)) operations.push_back(each);
  }
  if (options.Has("producer") || options.Has("consumer")) return operations;
  for (const std::string& name : TrimmedValues(options, "operation")) {
    operations.push_back(AclOperationNamed(name));
  }
  if (operations.empty()) operations.push_back(AclOperation::kAll);
  return operations;
}

absl::Status CheckSelectedOperation(AclOperation operation, AclResourceType type) {
  if (operation == AclOperation::kAny) {
    return absl::InvalidArgumentError("operation must not be ANY");
  }
  if (admin::IsApplicable(operation, type)) return absl::OkStatus();
  std::vector<std::string_view> names;
  for (const AclOperation each : admin::ApplicableOperations(type)) names.push_back(NameOf(each));
  return UsageError(fmt::format("ResourceType {} only supports operations [{}, ALL]", NameOf(type),
                                fmt::join(names, ", ")));
}

// Returns an ACL without a resource and an operation for each principal and host.
absl::StatusOr<std::vector<Acl>> SelectedEntries(const Options& options) {
  std::vector<Acl> entries;
  for (const AclPermission permission : {AclPermission::kAllow, AclPermission::kDeny}) {
    const std::string prefix = permission == AclPermission::kAllow ? "allow-" : "deny-";
    ASSIGN_OR_RETURN(const std::set<std::string> principals,
                     SelectedPrincipals(options, prefix + "principal"));
    std::set<std::string> hosts = TrimmedValues(options, prefix + "host");
    if (hosts.empty()) hosts.insert("*");
    for (const std::string& principal : principals) {
      for (const std::string& host : hosts) {
        entries.push_back({.principal = principal, .host = host, .permission = permission});
      }
    }
  }
  return entries;
}

}  // namespace

absl::StatusOr<std::set<AclPattern>> SelectedPatterns(const Options& options) {
  ASSIGN_OR_RETURN(const AclPatternType pattern_type, SelectedPatternType(options));
  std::set<AclPattern> patterns;
  for (const auto& [option, type] : kAclResourceOptions) {
    for (const std::string& name : options.Texts(option)) {
      // Kafka's command trims every name except a transactional ID.
      const bool is_exact = type == AclResourceType::kTransactionalId;
      patterns.insert(AclPattern{
          type, is_exact ? name : std::string(absl::StripAsciiWhitespace(name)), pattern_type});
    }
  }
  if (options.Has("idempotent") ||
      (options.Has("cluster") && pattern_type == AclPatternType::kLiteral)) {
    patterns.insert(AclPattern{AclResourceType::kCluster, std::string(kAclClusterName)});
  }
  return patterns;
}

absl::StatusOr<std::set<std::string>> SelectedPrincipals(const Options& options,
                                                         std::string_view option) {
  std::set<std::string> principals = TrimmedValues(options, option);
  for (const std::string& principal : principals) {
    if (principal.contains(':')) continue;
    return absl::InvalidArgumentError(fmt::format(
        "expected a string in format principalType:principalName but got {}", principal));
  }
  return principals;
}

absl::StatusOr<AclsByPattern> SelectedAcls(const Options& options) {
  ASSIGN_OR_RETURN(const AclPatternType pattern_type, SelectedPatternType(options));
  if (options.Has("add") &&
      (pattern_type == AclPatternType::kAny || pattern_type == AclPatternType::kMatch)) {
    return UsageError(
        fmt::format("A '--resource-pattern-type' value of '{}' is not valid when adding acls.",
                    NameOf(pattern_type)));
  }
  ASSIGN_OR_RETURN(const std::vector<Acl> entries, SelectedEntries(options));
  ASSIGN_OR_RETURN(const std::set<AclPattern> patterns, SelectedPatterns(options));
  if (patterns.empty()) {
    return UsageError(
        "You must provide at least one resource: --topic <topic> or --cluster or --group <group> "
        "or --delegation-token <Delegation Token ID>");
  }
  if (options.Has("add") && entries.empty()) {
    return UsageError(
        "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  }
  AclsByPattern selected;
  for (const AclPattern& pattern : patterns) {
    // --producer and --consumer ignore a resource that they have no operation for.
    for (const AclOperation operation : SelectedOperations(options, pattern.resource_type)) {
      std::set<Acl>& acls = selected[pattern];
      for (const Acl& entry : entries) {
        RETURN_IF_ERROR(CheckSelectedOperation(operation, pattern.resource_type));
        acls.insert(Acl{pattern.resource_type, pattern.pattern_type, pattern.name, entry.principal,
                        entry.host, operation, entry.permission});
      }
    }
  }
  return selected;
}

}  // namespace garam::cli
