// kafka-configs.
#include "cli/kafka/cluster/configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>
#include <set>

#include "cli/kafka/commands.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

using client::ResourceType;
using Type = Option::Type;

constexpr EntityType kEntityTypes[] = {
    {"topics", "topic", "", ResourceType::kTopic, 1},
    {.name = "clients",
     .option = "client",
     .default_option = "client-defaults",
     .quota_entity = "client-id"},
    {.name = "users", .option = "user", .default_option = "user-defaults", .quota_entity = "user"},
    {"brokers", "broker", "broker-defaults", ResourceType::kBroker, 2},
    {"broker-loggers", "broker-logger", "", ResourceType::kBrokerLogger, 6},
    {.name = "ips", .option = "ip", .default_option = "ip-defaults", .quota_entity = "ip"},
    {"client-metrics", "client-metrics", "", ResourceType::kClientMetrics, 7},
    {"groups", "group", "", ResourceType::kGroup, 8},
};
// In the order of Kafka's error message.
constexpr std::string_view kEntityTypeNames =
    "broker-loggers, topics, clients, users, brokers, ips, client-metrics, groups";

constexpr Option kConfigsOptions[] = {
    {"bootstrap-server", "The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"bootstrap-controller",
     "The KRaft controllers to connect to. Garam's controllers do not serve the Kafka protocol: "
     "use --bootstrap-server.",
     Type::kText, "controller to connect to"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "command config property file"},
    {"alter", "Change configurations."},
    {"describe", "Show configurations."},
    {"all", "With --describe: also show static and default values."},
    {"entity-type",
     "topics, clients, users, brokers, broker-loggers, ips, client-metrics or groups. Options such "
     "as --topic give the type and the name at once.",
     Type::kText, "type", true},
    {"entity-name", "The name of the entity.", Type::kText, "name", true},
    {"entity-default", "The defaults for clients, users, brokers or ips."},
    {"add-config",
     "The keys and values to set: a=1,b=[x,y]. docs/topic-configs.md lists the keys for topics. "
     "A user's password is set with SCRAM-SHA-256=[password=TEXT], or with SCRAM-SHA-512.",
     Type::kText, "settings"},
    {"add-config-file", "A properties file with the keys and values to set.", Type::kText, "file"},
    {"delete-config", "The keys to reset to their defaults: a,b", Type::kText, "names", true},
    {"topic", "A topic.", Type::kText, "name"},
    {"client", "The clients with this client.id.", Type::kText, "id"},
    {"client-defaults", "The defaults for all clients."},
    {"user", "A user.", Type::kText, "name"},
    {"user-defaults", "The defaults for all users."},
    {"broker", "A broker.", Type::kText, "id"},
    {"broker-defaults", "The defaults for all brokers."},
    {"broker-logger", "The loggers of a broker.", Type::kText, "id"},
    {"ip", "Connections from this address.", Type::kText, "address"},
    {"ip-defaults", "The defaults for all addresses."},
    {"group", "A consumer group.", Type::kText, "id"},
    {"client-metrics", "A client metrics subscription.", Type::kText, "name"},
};
constexpr Syntax kConfigsSyntax{
    "Shows and changes the configurations, quotas and SCRAM credentials of a running cluster.",
    kConfigsOptions};

absl::Status CheckActions(const Options& options) {
  if (options.Has("alter") == options.Has("describe")) {
    return UsageError("Command must include exactly one action: --describe, --alter");
  }
  for (const std::string_view name : {"add-config", "delete-config"}) {
    if (options.Has("describe") && options.Has(name)) return NotTogether("describe", name);
  }
  return absl::OkStatus();
}

// Returns the types from --entity-type, then from options such as --topic, then from options such
// as --broker-defaults. EntityNames uses the same order.
std::vector<std::string> TypeNames(const Options& options) {
  std::vector<std::string> names = options.Texts("entity-type");
  for (const EntityType& type : kEntityTypes) {
    if (options.Has(type.option)) names.emplace_back(type.name);
  }
  for (const EntityType& type : kEntityTypes) {
    if (!type.default_option.empty() && options.Has(type.default_option)) {
      names.emplace_back(type.name);
    }
  }
  return names;
}

std::vector<std::string> EntityNames(const Options& options) {
  std::vector<std::string> names;
  const std::vector<std::string> given = options.Texts("entity-name");
  for (size_t next = 0; const std::string& option : options.order()) {
    if (option == "entity-name") names.push_back(given[next++]);
    if (option == "entity-default") names.emplace_back();
  }
  for (const EntityType& type : kEntityTypes) {
    if (const auto name = options.Text(type.option)) names.push_back(*name);
  }
  for (const EntityType& type : kEntityTypes) {
    if (!type.default_option.empty() && options.Has(type.default_option)) names.emplace_back();
  }
  return names;
}

absl::StatusOr<std::vector<const EntityType*>> ParseTypes(const std::vector<std::string>& names) {
  std::vector<const EntityType*> types;
  for (const std::string& name : names) {
    const EntityType* type = FindEntityType(name);
    if (type == nullptr) {
      return absl::InvalidArgumentError(
          fmt::format("Invalid entity type {}, the entity type must be one of {} with a "
                      "--bootstrap-server or --bootstrap-controller argument",
                      name, kEntityTypeNames));
    }
    types.push_back(type);
  }
  if (types.empty())
    return absl::InvalidArgumentError("At least one entity type must be specified");
  const std::set<std::string> distinct(names.begin(), names.end());
  if (types.size() > 1 && distinct != std::set<std::string>{"users", "clients"}) {
    return absl::InvalidArgumentError(
        "Only 'users' and 'clients' entity types may be specified together");
  }
  return types;
}

absl::StatusOr<std::vector<const EntityType*>> ChosenTypes(const Options& options) {
  const std::vector<std::string> names = TypeNames(options);
  std::set<std::string> seen;
  std::set<std::string> duplicates;
  for (const std::string& name : names) {
    if (!seen.insert(name).second) duplicates.insert(name);
  }
  if (!duplicates.empty()) {
    return absl::InvalidArgumentError(
        fmt::format("Duplicate entity type(s) specified: {}", fmt::join(duplicates, ",")));
  }
  const bool has_server = options.Has("bootstrap-server");
  if (!has_server && !options.Has("bootstrap-controller")) {
    return absl::InvalidArgumentError(
        "Either --bootstrap-server or --bootstrap-controller must be specified.");
  }
  ASSIGN_OR_RETURN(std::vector<const EntityType*> types, ParseTypes(names));
  const auto has_specific_option = [&](const EntityType& type) {
    return options.Has(type.option) ||
           (!type.default_option.empty() && options.Has(type.default_option));
  };
  const bool is_general =
      options.Has("entity-type") || options.Has("entity-name") || options.Has("entity-default");
  if (is_general &&
      std::any_of(std::begin(kEntityTypes), std::end(kEntityTypes), has_specific_option)) {
    return absl::InvalidArgumentError(
        "--entity-{type,name,default} should not be used in conjunction with specific entity "
        "flags");
  }
  if (has_server && options.Has("bootstrap-controller")) {
    return absl::InvalidArgumentError(
        "Only one of --bootstrap-server or --bootstrap-controller can be specified");
  }
  return types;
}

absl::Status CheckName(const EntityType& type, const std::string& name, client::Network& network) {
  int32_t id = 0;
  if (name.empty()) return absl::OkStatus();
  if (type.name.starts_with("broker") && !ParseNumber(name, id)) {
    return absl::InvalidArgumentError(
        fmt::format("The entity name for {} must be a valid integer broker id, but it is: {}",
                    type.name, name));
  }
  if (type.name == "ips" && !network.CanResolve(name)) {
    return absl::InvalidArgumentError(
        fmt::format("The entity name for {} must be a valid IP or resolvable host, but it is: {}",
                    type.name, name));
  }
  return absl::OkStatus();
}

absl::Status CheckDescribeConfigs(const Options& options, const Entities& entities, bool has_name) {
  const EntityType& type = *entities.types[0];
  if (options.Has("entity-default") && type.default_option.empty()) {
    return absl::InvalidArgumentError(
        fmt::format("--entity-default must not be specified with --describe of {}", type.name));
  }
  if (type.name == "broker-loggers" && !has_name) {
    return absl::InvalidArgumentError(
        fmt::format("An entity name must be specified with --describe of {}", type.name));
  }
  return absl::OkStatus();
}

absl::Status CheckAlter(const Options& options, const Entities& entities, bool has_name) {
  const EntityType& type = *entities.types[0];
  if (!type.default_option.empty() && entities.names.empty()) {
    return absl::InvalidArgumentError(
        "An entity-name or default entity must be specified with --alter of users, clients, "
        "brokers or ips");
  }
  if (type.default_option.empty() && !has_name) {
    return absl::InvalidArgumentError(
        fmt::format("An entity name must be specified with --alter of {}", type.name));
  }
  const bool has_file = options.Has("add-config-file");
  if (options.Has("add-config") && has_file) {
    return absl::InvalidArgumentError(
        "Only one of --add-config or --add-config-file must be specified");
  }
  if (!options.Has("add-config") && !has_file && !options.Has("delete-config")) {
    return absl::InvalidArgumentError(
        "At least one of --add-config, --add-config-file, or --delete-config must be specified "
        "with --alter");
  }
  if (entities.types.size() != entities.names.size()) {
    return absl::InvalidArgumentError("An entity name must be specified for every entity type");
  }
  return absl::OkStatus();
}

absl::StatusOr<Entities> ChosenEntities(const Options& options, client::Network& network) {
  Entities entities;
  ASSIGN_OR_RETURN(entities.types, ChosenTypes(options));
  entities.names = EntityNames(options);
  for (const std::string& name : entities.names) {
    RETURN_IF_ERROR(CheckName(*entities.types[0], name, network));
  }
  const bool has_name = std::any_of(entities.names.begin(), entities.names.end(),
                                    [](const std::string& name) { return !name.empty(); });
  RETURN_IF_ERROR(options.Has("describe") ? CheckDescribeConfigs(options, entities, has_name)
                                          : CheckAlter(options, entities, has_name));
  return entities;
}

// Joins the arguments for an error message, which may end up in a log.
std::string ArgumentsWithoutSecrets(std::vector<std::string> arguments) {
  for (std::string& argument : arguments) argument = HideSecret(argument);
  return fmt::format("{}", fmt::join(arguments, " "));
}

}  // namespace

const EntityType* FindEntityType(std::string_view name) {
  const auto* found = std::find_if(std::begin(kEntityTypes), std::end(kEntityTypes),
                                   [&](const EntityType& type) { return type.name == name; });
  return found == std::end(kEntityTypes) ? nullptr : found;
}

int RunKafkaConfigs(Invocation& invocation) {
  const auto run = [&](const Options& options) -> absl::StatusOr<int> {
    RETURN_IF_ERROR(CheckActions(options));
    RETURN_IF_ERROR(options.Check());
    ASSIGN_OR_RETURN(const Entities entities, ChosenEntities(options, invocation.network));
    absl::Status status;
    const auto client = MakeClient(invocation, options, "command-config");
    if (!client.ok()) {
      status = client.status();
    } else if (options.Has("alter")) {
      status = AlterEntities(**client, options, entities, invocation.out);
    } else {
      status = DescribeEntities(**client, options, entities, invocation.out);
    }
    if (!client::ExceptionName(status).empty()) {
      invocation.err << fmt::format("Error while executing config command with args '{}'\n",
                                    ArgumentsWithoutSecrets(invocation.arguments));
    }
    RETURN_IF_ERROR(status);
    return 0;
  };
  return RunWithOptions(invocation, kConfigsSyntax, run);
}

}  // namespace garam::cli
