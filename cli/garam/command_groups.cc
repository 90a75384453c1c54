// The list of Garam's own commands.
#include "cli/garam/action.h"
#include "cli/garam/commands.h"

namespace garam::cli {

std::span<const Option> CommonOptions() {
  static constexpr Option kOptions[] = {
      {.name = "brokers",
       .help = "Bootstrap brokers; default: GARAM_BROKERS, or else 127.0.0.1:9092.",
       .type = Option::Type::kText,
       .value = "HOST:PORT,...",
       .letter = 'b'},
      {.name = "command-config",
       .help = "A properties file with client settings, such as TLS and SASL; default: "
               "GARAM_COMMAND_CONFIG.",
       .type = Option::Type::kText,
       .value = "FILE"},
      {.name = "json", .help = "Print JSON."},
      {.name = "help", .help = "Show this help.", .letter = 'h'},
      {.name = "version", .help = "Show the version."},
  };
  return kOptions;
}

std::span<const CommandGroup> CommandGroups() {
  static const CommandGroup kGroups[] = {
      {"topic", "create, list, describe, alter and delete topics", TopicActions()},
      {"produce", "write records to a topic", ProduceActions()},
      {"consume", "print the records of topics", ConsumeActions()},
      {"group", "list, describe, reset and delete consumer groups, and watch their lag",
       GroupActions()},
      {"dlq", "list dead-letter topics, show their letters, and send them again", DlqActions()},
      {"config", "list and change settings of topics, brokers and groups", ConfigActions()},
      {"cluster", "show the cluster's status, drain a broker, reassign partitions",
       ClusterActions()},
      {"health", "check whether the cluster is healthy", HealthActions()},
      {"security", "create the certificates and passwords of a secured cluster", SecurityActions()},
      {"user", "create, list and delete SCRAM users, and change their passwords", UserActions()},
      {"acl", "allow, deny and check access to topics, groups and the cluster", AclActions()},
      {"whoami", "show the principal that the broker sees", WhoAmIActions()},
      {"backup", "save topics and group offsets to a directory", BackupActions()},
      {"restore", "restore a backup with the same offsets", RestoreActions()},
      {"migrate", "move topics and groups from Kafka with the same offsets", MigrateActions()},
      {"experiment", "kill brokers and measure the effect on clients", ExperimentActions()},
      {"completion", "print a shell completion script", CompletionActions()},
  };
  return kGroups;
}

}  // namespace garam::cli
