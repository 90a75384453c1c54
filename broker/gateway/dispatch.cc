#include "broker/gateway/dispatch.h"

#include "broker/gateway/request.h"

namespace garam {

// Each is in a file of its own in handlers/.
void HandleAddOffsetsToTxn(RequestPtr request);
void HandleAddPartitionsToTxn(RequestPtr request);
void HandleAlterClientQuotas(RequestPtr request);
void HandleAlterConfigs(RequestPtr request);
void HandleAlterPartitionReassignments(RequestPtr request);
void HandleAlterReplicaLogDirs(RequestPtr request);
void HandleApiVersions(RequestPtr request);
void HandleConsumerGroupDescribe(RequestPtr request);
void HandleConsumerGroupHeartbeat(RequestPtr request);
void HandleCreateAcls(RequestPtr request);
void HandleCreatePartitions(RequestPtr request);
void HandleCreateTopics(RequestPtr request);
void HandleDeleteAcls(RequestPtr request);
void HandleDeleteGroups(RequestPtr request);
void HandleDeleteRecords(RequestPtr request);
void HandleDeleteTopics(RequestPtr request);
void HandleDescribeAcls(RequestPtr request);
void HandleDescribeClientQuotas(RequestPtr request);
void HandleDescribeCluster(RequestPtr request);
void HandleDescribeConfigs(RequestPtr request);
void HandleDescribeGroups(RequestPtr request);
void HandleDescribeLastCommit(RequestPtr request);
void HandleDescribeLogDirs(RequestPtr request);
void HandleDescribeProducers(RequestPtr request);
void HandleDescribeQuorum(RequestPtr request);
void HandleDescribeReadOnlyPartitions(RequestPtr request);
void HandleDescribeTopicPartitions(RequestPtr request);
void HandleDescribeTransactions(RequestPtr request);
void HandleElectLeaders(RequestPtr request);
void HandleEndTxn(RequestPtr request);
void HandleFetch(RequestPtr request);
void HandleFindCoordinator(RequestPtr request);
void HandleHeartbeat(RequestPtr request);
void HandleIncrementalAlterConfigs(RequestPtr request);
void HandleInitProducerId(RequestPtr request);
void HandleJoinGroup(RequestPtr request);
void HandleLeaveGroup(RequestPtr request);
void HandleDescribeUserScramCredentials(RequestPtr request);
void HandleListConfigResources(RequestPtr request);
void HandleListGroups(RequestPtr request);
void HandleListOffsets(RequestPtr request);
void HandleListPartitionReassignments(RequestPtr request);
void HandleListTransactions(RequestPtr request);
void HandleMetadata(RequestPtr request);
void HandleOffsetCommit(RequestPtr request);
void HandleOffsetDelete(RequestPtr request);
void HandleOffsetFetch(RequestPtr request);
void HandleOffsetForLeaderEpoch(RequestPtr request);
void HandleProduce(RequestPtr request);
void HandleRecoverCluster(RequestPtr request);
void HandleRestoreRecords(RequestPtr request);
void HandleStreamsGroupDescribe(RequestPtr request);
void HandleStreamsGroupHeartbeat(RequestPtr request);
void HandleSyncGroup(RequestPtr request);
void HandleTxnOffsetCommit(RequestPtr request);
void HandleUnregisterBroker(RequestPtr request);
void HandleUpdateFeatures(RequestPtr request);
void HandleWriteTxnMarkers(RequestPtr request);

namespace {

using kafka::ApiKey;

constexpr ApiRow kRows[] = {
    {ApiKey::kProduce,
     HandleProduce,
     {.topic = kAclWrite, .cluster = kAclIdempotentWrite},
     /*overlaps=*/true},
    {ApiKey::kFetch, HandleFetch, {.topic = kAclRead, .cluster = kAclClusterAction}},
    {ApiKey::kListOffsets, HandleListOffsets, {.topic = kAclDescribe}},
    {ApiKey::kMetadata,
     HandleMetadata,
     {.topic = kAclDescribe | kAclCreate, .cluster = kAclCreate}},
    {ApiKey::kOffsetCommit, HandleOffsetCommit, {.topic = kAclRead, .group = kAclRead}},
    {ApiKey::kOffsetFetch, HandleOffsetFetch, {.topic = kAclDescribe, .group = kAclDescribe}},
    {ApiKey::kFindCoordinator, HandleFindCoordinator, {.group = kAclDescribe}},
    {ApiKey::kJoinGroup, HandleJoinGroup, {.group = kAclRead}},
    {ApiKey::kHeartbeat, HandleHeartbeat, {.group = kAclRead}},
    {ApiKey::kLeaveGroup, HandleLeaveGroup, {.group = kAclRead}},
    {ApiKey::kSyncGroup, HandleSyncGroup, {.group = kAclRead}},
    {ApiKey::kDescribeGroups, HandleDescribeGroups, {.group = kAclDescribe}},
    {ApiKey::kListGroups, HandleListGroups, {.group = kAclDescribe, .cluster = kAclDescribe}},
    {ApiKey::kApiVersions, HandleApiVersions},
    {ApiKey::kCreateTopics, HandleCreateTopics, {.topic = kAclCreate, .cluster = kAclCreate}},
    {ApiKey::kDeleteTopics, HandleDeleteTopics, {.topic = kAclDelete}},
    {ApiKey::kDeleteRecords, HandleDeleteRecords, {.topic = kAclDelete}},
    {ApiKey::kInitProducerId, HandleInitProducerId, {.cluster = kAclIdempotentWrite}},
    {ApiKey::kOffsetForLeaderEpoch,
     HandleOffsetForLeaderEpoch,
     {.topic = kAclDescribe, .cluster = kAclClusterAction}},
    {ApiKey::kAddPartitionsToTxn, HandleAddPartitionsToTxn, {.topic = kAclWrite}},
    {ApiKey::kAddOffsetsToTxn, HandleAddOffsetsToTxn, {.group = kAclRead}},
    {ApiKey::kEndTxn, HandleEndTxn},
    {ApiKey::kWriteTxnMarkers, HandleWriteTxnMarkers, {.cluster = kAclAlter | kAclClusterAction}},
    {ApiKey::kTxnOffsetCommit, HandleTxnOffsetCommit, {.topic = kAclRead, .group = kAclRead}},
    {ApiKey::kDescribeAcls, HandleDescribeAcls, {.cluster = kAclDescribe}},
    {ApiKey::kCreateAcls, HandleCreateAcls, {.cluster = kAclAlter}},
    {ApiKey::kDeleteAcls, HandleDeleteAcls, {.cluster = kAclAlter}},
    {ApiKey::kDescribeConfigs,
     HandleDescribeConfigs,
     {.topic = kAclDescribeConfigs, .group = kAclDescribeConfigs, .cluster = kAclDescribeConfigs}},
    {ApiKey::kAlterConfigs,
     HandleAlterConfigs,
     {.topic = kAclAlterConfigs, .group = kAclAlterConfigs, .cluster = kAclAlterConfigs}},
    {ApiKey::kAlterReplicaLogDirs, HandleAlterReplicaLogDirs, {.cluster = kAclAlter}},
    {ApiKey::kDescribeLogDirs, HandleDescribeLogDirs, {.cluster = kAclDescribe}},
    {ApiKey::kCreatePartitions, HandleCreatePartitions, {.topic = kAclAlter}},
    {ApiKey::kDeleteGroups, HandleDeleteGroups, {.group = kAclDelete}},
    {ApiKey::kElectLeaders, HandleElectLeaders, {.cluster = kAclAlter}},
    {ApiKey::kIncrementalAlterConfigs,
     HandleIncrementalAlterConfigs,
     {.topic = kAclAlterConfigs, .group = kAclAlterConfigs, .cluster = kAclAlterConfigs}},
    {ApiKey::kAlterPartitionReassignments,
     HandleAlterPartitionReassignments,
     {.cluster = kAclAlter}},
    {ApiKey::kListPartitionReassignments,
     HandleListPartitionReassignments,
     {.cluster = kAclDescribe}},
    {ApiKey::kOffsetDelete, HandleOffsetDelete, {.topic = kAclRead, .group = kAclDelete}},
    {ApiKey::kDescribeClientQuotas, HandleDescribeClientQuotas, {.cluster = kAclDescribeConfigs}},
    {ApiKey::kAlterClientQuotas, HandleAlterClientQuotas, {.cluster = kAclAlterConfigs}},
    {ApiKey::kDescribeUserScramCredentials,
     HandleDescribeUserScramCredentials,
     {.cluster = kAclDescribe}},
    {ApiKey::kDescribeQuorum, HandleDescribeQuorum, {.cluster = kAclDescribe}},
    {ApiKey::kUpdateFeatures, HandleUpdateFeatures, {.cluster = kAclAlter}},
    {ApiKey::kDescribeCluster, HandleDescribeCluster, {.cluster = kAclDescribe}},
    {ApiKey::kDescribeProducers, HandleDescribeProducers, {.topic = kAclRead}},
    {ApiKey::kUnregisterBroker, HandleUnregisterBroker, {.cluster = kAclAlter}},
    {ApiKey::kDescribeTransactions, HandleDescribeTransactions, {.topic = kAclDescribe}},
    {ApiKey::kListTransactions, HandleListTransactions},
    {ApiKey::kConsumerGroupHeartbeat, HandleConsumerGroupHeartbeat, {.group = kAclRead}},
    {ApiKey::kConsumerGroupDescribe, HandleConsumerGroupDescribe, {.group = kAclDescribe}},
    {ApiKey::kListConfigResources, HandleListConfigResources, {.cluster = kAclDescribeConfigs}},
    {ApiKey::kDescribeTopicPartitions, HandleDescribeTopicPartitions, {.topic = kAclDescribe}},
    {ApiKey::kStreamsGroupHeartbeat, HandleStreamsGroupHeartbeat, {.group = kAclRead}},
    {ApiKey::kStreamsGroupDescribe, HandleStreamsGroupDescribe, {.group = kAclDescribe}},
    {ApiKey::kRestoreRecords, HandleRestoreRecords, {.cluster = kAclAlter}},
    {ApiKey::kRecoverCluster, HandleRecoverCluster, {.cluster = kAclAlter}},
    {ApiKey::kDescribeReadOnlyPartitions,
     HandleDescribeReadOnlyPartitions,
     {.topic = kAclDescribe}},
    {ApiKey::kDescribeLastCommit, HandleDescribeLastCommit, {.topic = kAclDescribe}},
};

constexpr int32_t AskedOf(int32_t Rights::*resource) {
  int32_t operations = 0;
  for (const ApiRow& row : kRows) operations |= row.rights.*resource;
  return operations;
}

}  // namespace

constinit const int32_t kAllTopicOperations = AskedOf(&Rights::topic);
constinit const int32_t kAllGroupOperations = AskedOf(&Rights::group);
constinit const int32_t kAllClusterOperations = AskedOf(&Rights::cluster);

std::span<const ApiRow> HandledApis() { return kRows; }

const ApiRow* FindHandled(int16_t key) {
  for (const ApiRow& row : kRows) {
    if (static_cast<int16_t>(row.key) == key) return &row;
  }
  return nullptr;
}

}  // namespace garam
