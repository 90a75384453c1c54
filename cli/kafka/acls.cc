// kafka-acls: validates the options and prints the cluster's error, since Garam has no ACLs.
#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/commands.h"
#include "proto/kafka/describe_acls.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr int8_t kAny = 1;

constexpr Option kAclsOptions[] = {
    {"bootstrap-server", "The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"bootstrap-controller",
     "The KRaft controllers to connect to. Garam's controllers do not serve the Kafka protocol: "
     "use --bootstrap-server.",
     Type::kText, "controller to connect to"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "command-config"},
    {"list", "Show ACLs."},
    {"add", "Add ACLs."},
    {"remove", "Remove ACLs."},
    {"topic", "The topic that the ACLs apply to.", Type::kText, "topic", true},
    {"group", "The group that the ACLs apply to.", Type::kText, "group", true},
    {"cluster", "The ACLs apply to the cluster."},
    {"transactional-id", "The transactional ID that the ACLs apply to.", Type::kText,
     "transactional-id", true},
    {"delegation-token", "The delegation token that the ACLs apply to.", Type::kText,
     "delegation-token", true},
    {"user-principal", "The user that the ACLs apply to.", Type::kText, "user-principal", true},
    {"resource-pattern-type", "LITERAL, PREFIXED, ANY or MATCH.", Type::kText, "type"},
    {"operation", "The operation to allow or deny: Read, Write, All and so on.", Type::kText,
     "String", true},
    {"producer", "All ACLs that a producer needs."},
    {"consumer", "All ACLs that a consumer needs."},
    {"idempotent", "With --producer: also the ACL for idempotent writes."},
    {"principal", "With --list: show only the ACLs of this principal.", Type::kText, "principal",
     true},
    {"allow-principal", "The principal to allow.", Type::kText, "allow-principal", true},
    {"allow-host", "The host to allow the principal from.", Type::kText, "allow-host", true},
    {"deny-principal", "The principal to deny.", Type::kText, "deny-principal", true},
    {"deny-host", "The host to deny the principal from.", Type::kText, "deny-host", true},
    {"force", "Do not ask for confirmation."},
};
constexpr Syntax kAclsSyntax{
    "Lists and changes ACLs. Garam does not support ACLs, so its brokers reject these requests.",
    kAclsOptions};

constexpr std::string_view kAclsActions[] = {"list", "add", "remove"};
constexpr std::string_view kResources[] = {
    "topic", "group", "cluster", "transactional-id", "delegation-token", "user-principal"};

absl::Status CheckAclsOptions(const Options& options) {
  const auto has = [&](std::string_view name) { return options.Has(name); };
  if (!has("bootstrap-server") && !has("bootstrap-controller")) {
    return UsageError("One of --bootstrap-server or --bootstrap-controller must be specified");
  }
  if (std::count_if(std::begin(kAclsActions), std::end(kAclsActions), has) != 1) {
    return UsageError("Command must include exactly one action: --list, --add, --remove. ");
  }
  if (has("add") && std::none_of(std::begin(kResources), std::end(kResources), has)) {
    return UsageError(
        "You must provide at least one resource: --topic <topic> or --cluster or --group <group> "
        "or --delegation-token <Delegation Token ID>");
  }
  return options.Check();
}

absl::Status SendDescribeAcls(Invocation& invocation, const Options& options) {
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  kafka::DescribeAclsRequest request;
  request.resource_type_filter = kAny;
  request.pattern_type_filter = kAny;
  request.operation = kAny;
  request.permission_type = kAny;
  request.resource_name_filter.reset();
  request.principal_filter.reset();
  request.host_filter.reset();
  RETURN_IF_ERROR(
      client->Send<kafka::DescribeAclsResponse>(client::Target::Any(), request).status());
  return absl::UnimplementedError(
      "this cluster supports ACLs, but Garam's kafka-acls cannot manage them");
}

}  // namespace

int RunKafkaAcls(Invocation& invocation) {
  return RunWithOptions(
      invocation, kAclsSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        RETURN_IF_ERROR(CheckAclsOptions(options));
        invocation.out << "Error while executing ACL command: "
                       << ErrorText(SendDescribeAcls(invocation, options)) << "\n";
        return 1;
      });
}

}  // namespace garam::cli
