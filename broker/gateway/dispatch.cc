#include "broker/gateway/dispatch.h"

#include "broker/gateway/request.h"

namespace garam {

// They are defined in handlers/.
void HandleAddOffsetsToTxn(RequestPtr request);
void HandleAddPartitionsToTxn(RequestPtr request);
void HandleAddRaftVoter(RequestPtr request);
void HandleAlterClientQuotas(RequestPtr request);
void HandleAlterConfigs(RequestPtr request);
void HandleAlterPartitionReassignments(RequestPtr request);
void HandleAlterReplicaLogDirs(RequestPtr request);
void HandleAlterShareGroupOffsets(RequestPtr request);
void HandleAlterUserScramCredentials(RequestPtr request);
void HandleApiVersions(RequestPtr request);
void HandleCheckBrokerStop(RequestPtr request);
void HandleConsumerGroupDescribe(RequestPtr request);
void HandleConsumerGroupHeartbeat(RequestPtr request);
void HandleCreateAcls(RequestPtr request);
void HandleCreateDelegationToken(RequestPtr request);
void HandleCreatePartitions(RequestPtr request);
void HandleCreateTopics(RequestPtr request);
void HandleDeleteAcls(RequestPtr request);
void HandleDeleteGroups(RequestPtr request);
void HandleDeleteRecords(RequestPtr request);
void HandleDeleteShareGroupOffsets(RequestPtr request);
void HandleDeleteTopics(RequestPtr request);
void HandleDescribeAccess(RequestPtr request);
void HandleDescribeAcls(RequestPtr request);
void HandleDescribeClientQuotas(RequestPtr request);
void HandleDescribeCluster(RequestPtr request);
void HandleDescribeConfigs(RequestPtr request);
void HandleDescribeDelegationToken(RequestPtr request);
void HandleDescribeEvents(RequestPtr request);
void HandleDescribeGroups(RequestPtr request);
void HandleDescribeLastCommit(RequestPtr request);
void HandleDescribeLogDirs(RequestPtr request);
void HandleDescribeProducers(RequestPtr request);
void HandleDescribeQuorum(RequestPtr request);
void HandleDescribeReadOnlyPartitions(RequestPtr request);
void HandleDescribeShareGroupOffsets(RequestPtr request);
void HandleDescribeShareWindows(RequestPtr request);
void HandleDescribeTopicPartitions(RequestPtr request);
void HandleDescribeTransactions(RequestPtr request);
void HandleDescribeUserScramCredentials(RequestPtr request);
void HandleElectLeaders(RequestPtr request);
void HandleEndTxn(RequestPtr request);
void HandleExpireDelegationToken(RequestPtr request);
void HandleFetch(RequestPtr request);
void HandleFindCoordinator(RequestPtr request);
void HandleHeartbeat(RequestPtr request);
void HandleIncrementalAlterConfigs(RequestPtr request);
void HandleInitProducerId(RequestPtr request);
void HandleJoinGroup(RequestPtr request);
void HandleLeaveGroup(RequestPtr request);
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
void HandleRemoveRaftVoter(RequestPtr request);
void HandleRenewDelegationToken(RequestPtr request);
void HandleRestoreRecords(RequestPtr request);
void HandleSaslAuthenticate(RequestPtr request);
void HandleSaslHandshake(RequestPtr request);
void HandleShareAcknowledge(RequestPtr request);
void HandleShareFetch(RequestPtr request);
void HandleShareGroupDescribe(RequestPtr request);
void HandleShareGroupHeartbeat(RequestPtr request);
void HandleStreamsGroupDescribe(RequestPtr request);
void HandleStreamsGroupHeartbeat(RequestPtr request);
void HandleSyncGroup(RequestPtr request);
void HandleTxnOffsetCommit(RequestPtr request);
void HandleUnregisterBroker(RequestPtr request);
void HandleUpdateFeatures(RequestPtr request);
void HandleWriteTxnMarkers(RequestPtr request);

namespace {

using kafka::ApiKey;

// "Id" is a transactional id.
constexpr AclRight kDescribeOnId{AclOperation::kDescribe, AclResourceType::kTransactionalId};
constexpr AclRight kWriteOnId{AclOperation::kWrite, AclResourceType::kTransactionalId};
constexpr AclRight kAlterConfigsOnGroup{AclOperation::kAlterConfigs, AclResourceType::kGroup};
constexpr AclRight kDeleteOnGroup{AclOperation::kDelete, AclResourceType::kGroup};
constexpr AclRight kDescribeOnGroup{AclOperation::kDescribe, AclResourceType::kGroup};
constexpr AclRight kDescribeConfigsOnGroup{AclOperation::kDescribeConfigs, AclResourceType::kGroup};
constexpr AclRight kReadOnGroup{AclOperation::kRead, AclResourceType::kGroup};
constexpr AclRight kAlterOnTopic{AclOperation::kAlter, AclResourceType::kTopic};
constexpr AclRight kAlterConfigsOnTopic{AclOperation::kAlterConfigs, AclResourceType::kTopic};
constexpr AclRight kCreateOnTopic{AclOperation::kCreate, AclResourceType::kTopic};
constexpr AclRight kDeleteOnTopic{AclOperation::kDelete, AclResourceType::kTopic};
constexpr AclRight kDescribeOnTopic{AclOperation::kDescribe, AclResourceType::kTopic};
constexpr AclRight kDescribeConfigsOnTopic{AclOperation::kDescribeConfigs, AclResourceType::kTopic};
constexpr AclRight kReadOnTopic{AclOperation::kRead, AclResourceType::kTopic};
constexpr AclRight kWriteOnTopic{AclOperation::kWrite, AclResourceType::kTopic};
constexpr AclRight kAlterOnCluster{AclOperation::kAlter, AclResourceType::kCluster};
constexpr AclRight kAlterConfigsOnCluster{AclOperation::kAlterConfigs, AclResourceType::kCluster};
constexpr AclRight kClusterActionOnCluster{AclOperation::kClusterAction, AclResourceType::kCluster};
constexpr AclRight kCreateOnCluster{AclOperation::kCreate, AclResourceType::kCluster};
constexpr AclRight kDeleteOnCluster{AclOperation::kDelete, AclResourceType::kCluster};
constexpr AclRight kDescribeOnCluster{AclOperation::kDescribe, AclResourceType::kCluster};
constexpr AclRight kDescribeConfigsOnCluster{AclOperation::kDescribeConfigs,
                                             AclResourceType::kCluster};
constexpr AclRight kIdempotentWriteOnCluster{AclOperation::kIdempotentWrite,
                                             AclResourceType::kCluster};

constexpr ApiRow kRows[] = {
    {ApiKey::kProduce, HandleProduce, {kWriteOnId, kWriteOnTopic}, /*overlaps=*/true},
    {ApiKey::kFetch, HandleFetch, {kReadOnTopic, kClusterActionOnCluster}},
    {ApiKey::kListOffsets, HandleListOffsets, {kDescribeOnTopic}},
    {ApiKey::kMetadata, HandleMetadata, {kDescribeOnTopic, kCreateOnTopic, kCreateOnCluster}},
    {ApiKey::kOffsetCommit, HandleOffsetCommit, {kReadOnGroup, kReadOnTopic}},
    {ApiKey::kOffsetFetch, HandleOffsetFetch, {kDescribeOnGroup, kDescribeOnTopic}},
    {ApiKey::kFindCoordinator,
     HandleFindCoordinator,
     {kDescribeOnId, kDescribeOnGroup, kClusterActionOnCluster}},
    {ApiKey::kJoinGroup, HandleJoinGroup, {kReadOnGroup}},
    {ApiKey::kHeartbeat, HandleHeartbeat, {kReadOnGroup}},
    {ApiKey::kLeaveGroup, HandleLeaveGroup, {kReadOnGroup}},
    {ApiKey::kSyncGroup, HandleSyncGroup, {kReadOnGroup}},
    {ApiKey::kDescribeGroups, HandleDescribeGroups, {kDescribeOnGroup}},
    {ApiKey::kListGroups, HandleListGroups, {kDescribeOnGroup, kDescribeOnCluster}},
    {ApiKey::kSaslHandshake, HandleSaslHandshake, AccessRule::NoRightNeeded()},
    {ApiKey::kApiVersions, HandleApiVersions, AccessRule::NoRightNeeded()},
    {ApiKey::kCreateTopics,
     HandleCreateTopics,
     {kCreateOnTopic, kDescribeConfigsOnTopic, kCreateOnCluster}},
    {ApiKey::kDeleteTopics,
     HandleDeleteTopics,
     {kDeleteOnTopic, kDescribeOnTopic, kDeleteOnCluster}},
    {ApiKey::kDeleteRecords, HandleDeleteRecords, {kDeleteOnTopic}},
    {ApiKey::kInitProducerId,
     HandleInitProducerId,
     {kWriteOnId, kWriteOnTopic, kIdempotentWriteOnCluster}},
    {ApiKey::kOffsetForLeaderEpoch,
     HandleOffsetForLeaderEpoch,
     {kDescribeOnTopic, kClusterActionOnCluster}},
    {ApiKey::kAddPartitionsToTxn,
     HandleAddPartitionsToTxn,
     {kWriteOnId, kWriteOnTopic, kClusterActionOnCluster}},
    {ApiKey::kAddOffsetsToTxn, HandleAddOffsetsToTxn, {kWriteOnId, kReadOnGroup}},
    {ApiKey::kEndTxn, HandleEndTxn, {kWriteOnId}},
    {ApiKey::kWriteTxnMarkers, HandleWriteTxnMarkers, {kAlterOnCluster, kClusterActionOnCluster}},
    {ApiKey::kTxnOffsetCommit, HandleTxnOffsetCommit, {kWriteOnId, kReadOnGroup, kReadOnTopic}},
    {ApiKey::kDescribeAcls, HandleDescribeAcls, {kDescribeOnCluster}},
    {ApiKey::kCreateAcls, HandleCreateAcls, {kAlterOnCluster}},
    {ApiKey::kDeleteAcls, HandleDeleteAcls, {kAlterOnCluster}},
    {ApiKey::kDescribeConfigs,
     HandleDescribeConfigs,
     {kDescribeConfigsOnGroup, kDescribeConfigsOnTopic, kDescribeConfigsOnCluster}},
    {ApiKey::kAlterConfigs,
     HandleAlterConfigs,
     {kAlterConfigsOnGroup, kAlterConfigsOnTopic, kAlterConfigsOnCluster}},
    {ApiKey::kAlterReplicaLogDirs, HandleAlterReplicaLogDirs, {kAlterOnCluster}},
    {ApiKey::kDescribeLogDirs, HandleDescribeLogDirs, {kDescribeOnCluster}},
    {ApiKey::kSaslAuthenticate, HandleSaslAuthenticate, AccessRule::NoRightNeeded()},
    {ApiKey::kCreatePartitions, HandleCreatePartitions, {kAlterOnTopic}},
    {ApiKey::kCreateDelegationToken, HandleCreateDelegationToken, AccessRule::NoRightNeeded()},
    {ApiKey::kRenewDelegationToken, HandleRenewDelegationToken, AccessRule::NoRightNeeded()},
    {ApiKey::kExpireDelegationToken, HandleExpireDelegationToken, AccessRule::NoRightNeeded()},
    {ApiKey::kDescribeDelegationToken, HandleDescribeDelegationToken, AccessRule::NoRightNeeded()},
    {ApiKey::kDeleteGroups, HandleDeleteGroups, {kDeleteOnGroup}},
    {ApiKey::kElectLeaders, HandleElectLeaders, {kAlterOnCluster}},
    {ApiKey::kIncrementalAlterConfigs,
     HandleIncrementalAlterConfigs,
     {kAlterConfigsOnGroup, kAlterConfigsOnTopic, kAlterConfigsOnCluster}},
    {ApiKey::kAlterPartitionReassignments, HandleAlterPartitionReassignments, {kAlterOnCluster}},
    {ApiKey::kListPartitionReassignments, HandleListPartitionReassignments, {kDescribeOnCluster}},
    {ApiKey::kOffsetDelete, HandleOffsetDelete, {kDeleteOnGroup, kReadOnTopic}},
    {ApiKey::kDescribeClientQuotas, HandleDescribeClientQuotas, {kDescribeConfigsOnCluster}},
    {ApiKey::kAlterClientQuotas, HandleAlterClientQuotas, {kAlterConfigsOnCluster}},
    {ApiKey::kDescribeUserScramCredentials,
     HandleDescribeUserScramCredentials,
     {kDescribeOnCluster}},
    {ApiKey::kAlterUserScramCredentials, HandleAlterUserScramCredentials, {kAlterOnCluster}},
    {ApiKey::kDescribeQuorum, HandleDescribeQuorum, {kDescribeOnCluster}},
    {ApiKey::kUpdateFeatures, HandleUpdateFeatures, {kAlterOnCluster}},
    {ApiKey::kDescribeCluster, HandleDescribeCluster, AccessRule::NoRightNeeded()},
    {ApiKey::kDescribeProducers, HandleDescribeProducers, {kReadOnTopic}},
    {ApiKey::kUnregisterBroker, HandleUnregisterBroker, {kAlterOnCluster}},
    {ApiKey::kDescribeTransactions, HandleDescribeTransactions, {kDescribeOnId, kDescribeOnTopic}},
    {ApiKey::kListTransactions, HandleListTransactions, {kDescribeOnId}},
    {ApiKey::kConsumerGroupHeartbeat,
     HandleConsumerGroupHeartbeat,
     {kReadOnGroup, kDescribeOnTopic}},
    {ApiKey::kConsumerGroupDescribe,
     HandleConsumerGroupDescribe,
     {kDescribeOnGroup, kDescribeOnTopic}},
    {ApiKey::kListConfigResources, HandleListConfigResources, {kDescribeConfigsOnCluster}},
    {ApiKey::kDescribeTopicPartitions, HandleDescribeTopicPartitions, {kDescribeOnTopic}},
    {ApiKey::kShareGroupHeartbeat, HandleShareGroupHeartbeat, {kReadOnGroup, kDescribeOnTopic}},
    {ApiKey::kShareGroupDescribe, HandleShareGroupDescribe, {kDescribeOnGroup, kDescribeOnTopic}},
    {ApiKey::kShareFetch, HandleShareFetch, {kReadOnGroup, kReadOnTopic}},
    {ApiKey::kShareAcknowledge, HandleShareAcknowledge, {kReadOnGroup, kReadOnTopic}},
    {ApiKey::kAddRaftVoter, HandleAddRaftVoter, {kAlterOnCluster}},
    {ApiKey::kRemoveRaftVoter, HandleRemoveRaftVoter, {kAlterOnCluster}},
    {ApiKey::kStreamsGroupHeartbeat,
     HandleStreamsGroupHeartbeat,
     {kReadOnGroup, kDescribeOnTopic, kCreateOnTopic, kCreateOnCluster}},
    {ApiKey::kStreamsGroupDescribe,
     HandleStreamsGroupDescribe,
     {kDescribeOnGroup, kDescribeOnTopic}},
    {ApiKey::kDescribeShareGroupOffsets,
     HandleDescribeShareGroupOffsets,
     {kDescribeOnGroup, kDescribeOnTopic}},
    {ApiKey::kAlterShareGroupOffsets, HandleAlterShareGroupOffsets, {kReadOnGroup, kReadOnTopic}},
    {ApiKey::kDeleteShareGroupOffsets,
     HandleDeleteShareGroupOffsets,
     {kDeleteOnGroup, kReadOnTopic}},
    {ApiKey::kRestoreRecords, HandleRestoreRecords, {kAlterOnCluster}},
    {ApiKey::kRecoverCluster, HandleRecoverCluster, {kAlterOnCluster}},
    {ApiKey::kDescribeReadOnlyPartitions, HandleDescribeReadOnlyPartitions, {kDescribeOnTopic}},
    {ApiKey::kDescribeLastCommit, HandleDescribeLastCommit, {kDescribeOnId}},
    {ApiKey::kDescribeAccess, HandleDescribeAccess, {kDescribeOnCluster}},
    {ApiKey::kDescribeEvents,
     HandleDescribeEvents,
     {kDescribeOnCluster, kDescribeOnGroup, kDescribeOnTopic}},
    {ApiKey::kDescribeShareWindows,
     HandleDescribeShareWindows,
     {kDescribeOnGroup, kDescribeOnTopic}},
    {ApiKey::kCheckBrokerStop, HandleCheckBrokerStop, {kDescribeOnCluster, kDescribeOnTopic}},
};

}  // namespace

std::span<const ApiRow> HandledApis() { return kRows; }

const ApiRow* FindHandled(int16_t key) {
  for (const ApiRow& row : kRows) {
    if (static_cast<int16_t>(row.key) == key) return &row;
  }
  return nullptr;
}

}  // namespace garam
