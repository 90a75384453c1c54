#include "cli/kafka/command_table.h"

#include <algorithm>

#include "cli/kafka/commands.h"

namespace garam::cli {
namespace {

constexpr Command kCommands[] = {
    {"kafka-acls", RunKafkaAcls, "list, add and remove access control lists"},
    {"kafka-broker-api-versions", RunKafkaBrokerApiVersions,
     "show the API versions that brokers support"},
    {"kafka-cluster", RunKafkaCluster, "show the cluster ID and brokers, unregister a broker"},
    {"kafka-configs", RunKafkaConfigs, "show and change settings, quotas and SCRAM credentials"},
    {"kafka-console-consumer", RunKafkaConsoleConsumer, "print the records of topics"},
    {"kafka-console-producer", RunKafkaConsoleProducer, "write lines of text to a topic"},
    {"kafka-console-share-consumer", RunKafkaConsoleShareConsumer,
     "print the records of a topic as a member of a share group"},
    {"kafka-consumer-groups", RunKafkaConsumerGroups,
     "show consumer groups, reset and delete their offsets"},
    {"kafka-consumer-perf-test", RunKafkaConsumerPerfTest, "measure consumer throughput"},
    {"kafka-delete-records", RunKafkaDeleteRecords, "delete records before an offset"},
    {"kafka-dump-log", RunKafkaDumpLog, "print the record batches in segment files"},
    {"kafka-features", RunKafkaFeatures, "show and change feature levels"},
    {"kafka-get-offsets", RunKafkaGetOffsets, "show the offsets of partitions"},
    {"kafka-groups", RunKafkaGroups, "list groups of all types"},
    {"kafka-leader-election", RunKafkaLeaderElection, "elect the preferred leaders of partitions"},
    {"kafka-log-dirs", RunKafkaLogDirs, "show the contents of the brokers' log directories"},
    {"kafka-metadata-quorum", RunKafkaMetadataQuorum, "show the status of the metadata quorum"},
    {"kafka-producer-perf-test", RunKafkaProducerPerfTest,
     "measure producer throughput and latency"},
    {"kafka-reassign-partitions", RunKafkaReassignPartitions, "move replicas between brokers"},
    {"kafka-run-class", RunKafkaRunClass, "run one of these commands by its Java class name"},
    {"kafka-server-start", RunKafkaServerStart, "start a broker with a server.properties"},
    {"kafka-server-stop", RunKafkaServerStop, "stop the brokers that run on this machine"},
    {"kafka-share-consumer-perf-test", RunKafkaShareConsumerPerfTest,
     "measure share consumer throughput"},
    {"kafka-share-groups", RunKafkaShareGroups,
     "show and delete share groups, reset their offsets"},
    {"kafka-storage", RunKafkaStorage, "format a log directory with a cluster ID"},
    {"kafka-streams-application-reset", RunKafkaStreamsApplicationReset,
     "reset a Kafka Streams application"},
    {"kafka-streams-groups", RunKafkaStreamsGroups,
     "show and delete streams groups, reset their offsets"},
    {"kafka-topics", RunKafkaTopics, "create, list, describe, alter and delete topics"},
    {"kafka-transactions", RunKafkaTransactions,
     "show producers and transactions, abort transactions"},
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
