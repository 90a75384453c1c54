#include "cli/commands.h"

#include <algorithm>

#include "cli/kafka/commands.h"

namespace garam::cli {
namespace {

constexpr Command kCommands[] = {
    {"kafka-acls", RunKafkaAcls, "say that there are no ACLs yet"},
    {"kafka-broker-api-versions", RunKafkaBrokerApiVersions, "show what brokers understand"},
    {"kafka-cluster", RunKafkaCluster, "show the cluster's id and brokers, forget a broker"},
    {"kafka-configs", RunKafkaConfigs, "show and change settings and quotas"},
    {"kafka-console-consumer", RunKafkaConsoleConsumer, "print the records of topics"},
    {"kafka-console-producer", RunKafkaConsoleProducer, "write lines of text to a topic"},
    {"kafka-consumer-groups", RunKafkaConsumerGroups,
     "show consumer groups, reset and delete their offsets"},
    {"kafka-consumer-perf-test", RunKafkaConsumerPerfTest, "measure how fast records are read"},
    {"kafka-delete-records", RunKafkaDeleteRecords, "delete records before an offset"},
    {"kafka-dump-log", RunKafkaDumpLog, "print the record batches in segment files"},
    {"kafka-features", RunKafkaFeatures, "show and change which features are in force"},
    {"kafka-get-offsets", RunKafkaGetOffsets, "show the offsets of partitions"},
    {"kafka-groups", RunKafkaGroups, "list groups of all types"},
    {"kafka-leader-election", RunKafkaLeaderElection,
     "give partitions back to their first replica"},
    {"kafka-log-dirs", RunKafkaLogDirs, "show what the folders of brokers hold"},
    {"kafka-metadata-quorum", RunKafkaMetadataQuorum, "show who keeps the cluster's metadata"},
    {"kafka-producer-perf-test", RunKafkaProducerPerfTest, "measure how fast records are written"},
    {"kafka-reassign-partitions", RunKafkaReassignPartitions, "move replicas between brokers"},
    {"kafka-run-class", RunKafkaRunClass, "run one of these commands by its Java class name"},
    {"kafka-server-start", RunKafkaServerStart, "start a broker with a server.properties"},
    {"kafka-server-stop", RunKafkaServerStop, "stop the brokers that run on this machine"},
    {"kafka-storage", RunKafkaStorage, "give a cluster its id before it first starts"},
    {"kafka-streams-application-reset", RunKafkaStreamsApplicationReset,
     "make a Streams application start again"},
    {"kafka-streams-groups", RunKafkaStreamsGroups,
     "show and delete streams groups, reset their offsets"},
    {"kafka-topics", RunKafkaTopics, "create, list, describe, alter and delete topics"},
    {"kafka-transactions", RunKafkaTransactions, "show producers and transactions, and end them"},
    {"kafka-verifiable-consumer", RunKafkaVerifiableConsumer,
     "consume, and print each event as JSON"},
    {"kafka-verifiable-producer", RunKafkaVerifiableProducer,
     "produce numbers, and print each result as JSON"},
};

}  // namespace

std::span<const Command> Commands() { return kCommands; }

const Command* FindCommand(std::string_view name) {
  if (name.ends_with(".sh")) name.remove_suffix(3);
  const auto* found = std::find_if(std::begin(kCommands), std::end(kCommands),
                                   [&](const Command& each) { return each.name == name; });
  return found == std::end(kCommands) ? nullptr : found;
}

}  // namespace garam::cli
