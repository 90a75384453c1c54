// The entry points of the kafka-* commands. Each returns the exit code.
#pragma once

#include "cli/shared/command.h"

namespace garam::cli {

int RunKafkaAcls(Invocation& invocation);
int RunKafkaBrokerApiVersions(Invocation& invocation);
int RunKafkaCluster(Invocation& invocation);
int RunKafkaConfigs(Invocation& invocation);
int RunKafkaConsoleConsumer(Invocation& invocation);
int RunKafkaConsoleProducer(Invocation& invocation);
int RunKafkaConsoleShareConsumer(Invocation& invocation);
int RunKafkaConsumerGroups(Invocation& invocation);
int RunKafkaConsumerPerfTest(Invocation& invocation);
int RunKafkaDeleteRecords(Invocation& invocation);
int RunKafkaDumpLog(Invocation& invocation);
int RunKafkaFeatures(Invocation& invocation);
int RunKafkaGetOffsets(Invocation& invocation);
int RunKafkaGroups(Invocation& invocation);
int RunKafkaLeaderElection(Invocation& invocation);
int RunKafkaLogDirs(Invocation& invocation);
int RunKafkaMetadataQuorum(Invocation& invocation);
int RunKafkaProducerPerfTest(Invocation& invocation);
int RunKafkaReassignPartitions(Invocation& invocation);
int RunKafkaRunClass(Invocation& invocation);
int RunKafkaServerStart(Invocation& invocation);
int RunKafkaServerStop(Invocation& invocation);
int RunKafkaShareConsumerPerfTest(Invocation& invocation);
int RunKafkaShareGroups(Invocation& invocation);
int RunKafkaStorage(Invocation& invocation);
int RunKafkaStreamsApplicationReset(Invocation& invocation);
int RunKafkaStreamsGroups(Invocation& invocation);
int RunKafkaTopics(Invocation& invocation);
int RunKafkaTransactions(Invocation& invocation);
int RunKafkaVerifiableConsumer(Invocation& invocation);
int RunKafkaVerifiableProducer(Invocation& invocation);

}  // namespace garam::cli
