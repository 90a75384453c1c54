// The samples of all APIs but those of groups and transactions.
#include "tests/unit/broker/gateway/handlers/security/api_samples.h"

#include "broker/gateway/handlers/admin/config_resources.h"
#include "proto/kafka/add_raft_voter.h"
#include "proto/kafka/alter_client_quotas.h"
#include "proto/kafka/alter_configs.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/alter_replica_log_dirs.h"
#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/check_broker_stop.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/create_delegation_token.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/describe_access.h"
#include "proto/kafka/describe_acls.h"
#include "proto/kafka/describe_client_quotas.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/describe_delegation_token.h"
#include "proto/kafka/describe_events.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/describe_quorum.h"
#include "proto/kafka/describe_read_only_partitions.h"
#include "proto/kafka/describe_topic_partitions.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "proto/kafka/elect_leaders.h"
#include "proto/kafka/expire_delegation_token.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/list_config_resources.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/list_partition_reassignments.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/offset_for_leader_epoch.h"
#include "proto/kafka/produce.h"
#include "proto/kafka/recover_cluster.h"
#include "proto/kafka/remove_raft_voter.h"
#include "proto/kafka/renew_delegation_token.h"
#include "proto/kafka/restore_records.h"
#include "proto/kafka/sasl_authenticate.h"
#include "proto/kafka/sasl_handshake.h"
#include "proto/kafka/unregister_broker.h"
#include "proto/kafka/update_features.h"
#include "security/acl.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam {
namespace {

using kafka::ErrorCode;

constexpr uint16_t kTransactionalFlag = 0x10;

void AddBatch(kafka::ProduceRequest& message, const SampleInput& in, const BatchBuilder& batch) {
  message.acks = -1;
  message.timeout_ms = 1000;
  auto& topic = message.topic_data.emplace_back();
  topic.name = in.topic;
  topic.topic_id = in.topic_id;
  topic.partition_data.push_back({0, batch.Build()});
}

void AddFetch(kafka::FetchRequest& message, const SampleInput& in) {
  auto& topic = message.topics.emplace_back();
  topic.topic = in.topic;
  topic.topic_id = in.topic_id;
  topic.partitions.emplace_back().partition_max_bytes = 1 << 20;
}

template <class Message>
void AddConfigResource(Message& message, ConfigResource type, std::string_view name) {
  auto& resource = message.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(type);
  resource.resource_name = name;
}

// Matches all ACLs of the user bob.
template <class Filter>
void FillAclFilter(Filter& filter) {
  filter.resource_type_filter = static_cast<int8_t>(AclResourceType::kAny);
  filter.resource_name_filter = std::nullopt;
  filter.pattern_type_filter = static_cast<int8_t>(AclPatternType::kAny);
  filter.principal_filter = "User:bob";
  filter.host_filter = std::nullopt;
  filter.operation = static_cast<int8_t>(AclOperation::kAny);
  filter.permission_type = static_cast<int8_t>(AclPermission::kAny);
}

void AddRecordSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(Produce)>(
      kTopicDenied, [](auto& m, const SampleInput& in) { AddBatch(m, in, BatchBuilder()); });
  list.Add<GARAM_MESSAGES(Produce)>(kIdDenied, [](auto& m, const SampleInput& in) {
    m.transactional_id = in.transactional_id;
    BatchBuilder batch;
    batch.more_attributes = kTransactionalFlag;
    batch.producer_id = 7;
    batch.producer_epoch = 0;
    batch.base_sequence = 0;
    AddBatch(m, in, batch);
  });
  list.Add<GARAM_MESSAGES(Fetch)>(kTopicDenied,
                                  [](auto& m, const SampleInput& in) { AddFetch(m, in); });
  list.Add<GARAM_MESSAGES(Fetch)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    (in.version < 15 ? m.replica_id : m.replica_state.replica_id) = 2;
    AddFetch(m, in);
  });
  list.Add<GARAM_MESSAGES(ListOffsets)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.partitions.emplace_back().timestamp = -1;
  });
  list.Add<GARAM_MESSAGES(OffsetForLeaderEpoch)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    auto& topic = m.topics.emplace_back();
    topic.topic = in.topic;
    topic.partitions.emplace_back();
  });
  list.Add<GARAM_MESSAGES(DeleteRecords)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.partitions.emplace_back().offset = 1;
  });
  list.Add<GARAM_MESSAGES(DescribeProducers)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.partition_indexes = {0};
  });
  list.Add<GARAM_MESSAGES(RestoreRecords)>(kClusterDenied, [](auto& m, const SampleInput& in) {
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    auto& partition = topic.partitions.emplace_back();
    partition.restore_id = "restore";
    partition.records = BatchBuilder().Build();
  });
}

void AddTopicSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(Metadata)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    m.topics->emplace_back().name = in.topic;
  });
  list.Add<GARAM_MESSAGES(Metadata)>(kTopicDenied,
                                     [](auto& m, const SampleInput& in) {
                                       auto& topic = m.topics->emplace_back();
                                       topic.name = std::nullopt;
                                       topic.topic_id = in.topic_id;
                                     },
                                     {10});
  list.Add<GARAM_MESSAGES(Metadata)>(kNoDenial, [](auto& m, const SampleInput& in) {
    if (in.version > 0) m.topics = std::nullopt;
  });
  list.Add<GARAM_MESSAGES(DescribeTopicPartitions)>(
      kTopicDenied,
      [](auto& m, const SampleInput& in) { m.topics.emplace_back().name = in.topic; });
  list.Add<GARAM_MESSAGES(DescribeTopicPartitions)>(
      kNoDenial, [](auto& m, const SampleInput&) { m.response_partition_limit = 1; });
  list.Add<GARAM_MESSAGES(DescribeReadOnlyPartitions)>(
      kNoDenial, [](auto& m, const SampleInput& in) { m.topics = {in.topic}; });
  list.Add<GARAM_MESSAGES(DescribeReadOnlyPartitions)>(kNoDenial, kDefaultFields);
  list.Add<GARAM_MESSAGES(CreateTopics)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.num_partitions = 1;
    topic.replication_factor = 1;
  });
  list.Add<GARAM_MESSAGES(DeleteTopics)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    m.topic_names = {in.topic};
    if (in.version >= 6) m.topics.emplace_back().name = in.topic;
  });
  list.Add<GARAM_MESSAGES(DeleteTopics)>(
      kTopicDenied,
      [](auto& m, const SampleInput& in) { m.topics.emplace_back().topic_id = in.topic_id; }, {6});
  list.Add<GARAM_MESSAGES(CreatePartitions)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.count = 2;
  });
}

void AddConfigSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(DescribeConfigs)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    AddConfigResource(m, ConfigResource::kTopic, in.topic);
  });
  list.Add<GARAM_MESSAGES(DescribeConfigs)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    AddConfigResource(m, ConfigResource::kGroup, in.group);
  });
  list.Add<GARAM_MESSAGES(DescribeConfigs)>(kClusterDenied, [](auto& m, const SampleInput&) {
    AddConfigResource(m, ConfigResource::kBroker, "");
  });
  list.Add<GARAM_MESSAGES(DescribeConfigs)>(kClusterDenied, [](auto& m, const SampleInput&) {
    AddConfigResource(m, ConfigResource::kBrokerLogger, "1");
  });
  list.Add<GARAM_MESSAGES(AlterConfigs)>(kTopicDenied, [](auto& m, const SampleInput& in) {
    AddConfigResource(m, ConfigResource::kTopic, in.topic);
  });
  list.Add<GARAM_MESSAGES(AlterConfigs)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    AddConfigResource(m, ConfigResource::kGroup, in.group);
  });
  list.Add<GARAM_MESSAGES(AlterConfigs)>(kClusterDenied, [](auto& m, const SampleInput&) {
    AddConfigResource(m, ConfigResource::kBroker, "");
  });
  list.Add<GARAM_MESSAGES(AlterConfigs)>(kClusterDenied, [](auto& m, const SampleInput&) {
    AddConfigResource(m, ConfigResource::kBrokerLogger, "1");
  });
  list.Add<GARAM_MESSAGES(IncrementalAlterConfigs)>(
      kTopicDenied, [](auto& m, const SampleInput& in) {
        AddConfigResource(m, ConfigResource::kTopic, in.topic);
      });
  list.Add<GARAM_MESSAGES(IncrementalAlterConfigs)>(
      kGroupDenied, [](auto& m, const SampleInput& in) {
        AddConfigResource(m, ConfigResource::kGroup, in.group);
      });
  list.Add<GARAM_MESSAGES(IncrementalAlterConfigs)>(
      kClusterDenied,
      [](auto& m, const SampleInput&) { AddConfigResource(m, ConfigResource::kBroker, ""); });
  list.Add<GARAM_MESSAGES(IncrementalAlterConfigs)>(
      kClusterDenied, [](auto& m, const SampleInput&) {
        AddConfigResource(m, ConfigResource::kBrokerLogger, "1");
      });
  list.Add<GARAM_MESSAGES(ListConfigResources)>(kClusterDenied, kDefaultFields);
  list.Add<GARAM_MESSAGES(DescribeClientQuotas)>(kClusterDenied, kDefaultFields);
  list.Add<GARAM_MESSAGES(AlterClientQuotas)>(kClusterDenied, [](auto& m, const SampleInput&) {
    auto& entry = m.entries.emplace_back();
    entry.entity.emplace_back().entity_type = "user";
    entry.ops.emplace_back().key = "producer_byte_rate";
  });
}

void AddClusterSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(ApiVersions)>(kNoDenial, [](auto& m, const SampleInput&) {
    m.client_software_name = "garam";
    m.client_software_version = "1";
  });
  list.Add<GARAM_MESSAGES(DescribeCluster)>(kNoDenial, [](auto& m, const SampleInput&) {
    m.include_cluster_authorized_operations = true;
  });
  list.Add<GARAM_MESSAGES(DescribeQuorum)>(kClusterDenied, [](auto& m, const SampleInput&) {
    m.topics.emplace_back().topic_name = "__cluster_metadata";
    m.topics.back().partitions.emplace_back();
  });
  list.Add<GARAM_MESSAGES(DescribeLogDirs)>(
      kNoDenial, [](auto& m, const SampleInput&) { m.topics = std::nullopt; }, {1, 2});
  list.Add<GARAM_MESSAGES(DescribeLogDirs)>(
      kClusterDenied, [](auto& m, const SampleInput&) { m.topics = std::nullopt; }, {3});
  list.Add<GARAM_MESSAGES(AlterReplicaLogDirs)>(kClusterDenied, [](auto& m, const SampleInput& in) {
    m.dirs.emplace_back().topics.push_back({in.topic, {0}});
  });
  list.Add<GARAM_MESSAGES(ElectLeaders)>(kClusterDenied, [](auto& m, const SampleInput& in) {
    m.topic_partitions->push_back({in.topic, {0}});
  });
  list.Add<GARAM_MESSAGES(ElectLeaders)>(
      kClusterDenied, [](auto& m, const SampleInput&) { m.topic_partitions = std::nullopt; }, {1});
  list.Add<GARAM_MESSAGES(AlterPartitionReassignments)>(kClusterDenied,
                                                        [](auto& m, const SampleInput& in) {
                                                          auto& topic = m.topics.emplace_back();
                                                          topic.name = in.topic;
                                                          topic.partitions.emplace_back();
                                                        });
  list.Add<GARAM_MESSAGES(ListPartitionReassignments)>(kClusterDenied, kDefaultFields);
  list.Add<GARAM_MESSAGES(UpdateFeatures)>(kClusterDenied, [](auto& m, const SampleInput&) {
    m.feature_updates.emplace_back().feature = "group.version";
  });
  list.Add<GARAM_MESSAGES(AddRaftVoter)>(kClusterDenied, kDefaultFields);
  list.Add<GARAM_MESSAGES(RemoveRaftVoter)>(kClusterDenied, kDefaultFields);
  list.Add<GARAM_MESSAGES(UnregisterBroker)>(kClusterDenied,
                                             [](auto& m, const SampleInput&) { m.broker_id = 2; });
  list.Add<GARAM_MESSAGES(RecoverCluster)>(kClusterDenied, [](auto& m, const SampleInput&) {
    m.lost_brokers = {2};
    m.execute = true;
  });
}

void AddSecuritySamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(CreateDelegationToken)>(ErrorCode::kDelegationTokenRequestNotAllowed,
                                                  kDefaultFields);
  list.Add<GARAM_MESSAGES(RenewDelegationToken)>(ErrorCode::kDelegationTokenRequestNotAllowed,
                                                 kDefaultFields);
  list.Add<GARAM_MESSAGES(ExpireDelegationToken)>(ErrorCode::kDelegationTokenRequestNotAllowed,
                                                  kDefaultFields);
  list.Add<GARAM_MESSAGES(DescribeDelegationToken)>(ErrorCode::kDelegationTokenRequestNotAllowed,
                                                    kDefaultFields);
  list.Add<GARAM_MESSAGES(SaslHandshake)>(
      ErrorCode::kIllegalSaslState, [](auto& m, const SampleInput&) { m.mechanism = "PLAIN"; });
  list.Add<GARAM_MESSAGES(SaslAuthenticate)>(ErrorCode::kIllegalSaslState, kDefaultFields);
  list.Add<GARAM_MESSAGES(DescribeAcls)>(kClusterDenied,
                                         [](auto& m, const SampleInput&) { FillAclFilter(m); });
  list.Add<GARAM_MESSAGES(DeleteAcls)>(
      kClusterDenied, [](auto& m, const SampleInput&) { FillAclFilter(m.filters.emplace_back()); });
  list.Add<GARAM_MESSAGES(CreateAcls)>(kClusterDenied, [](auto& m, const SampleInput& in) {
    auto& acl = m.creations.emplace_back();
    acl.resource_type = static_cast<int8_t>(AclResourceType::kTopic);
    acl.resource_name = in.topic;
    acl.principal = "User:bob";
    acl.host = "*";
    acl.operation = static_cast<int8_t>(AclOperation::kRead);
    acl.permission_type = static_cast<int8_t>(AclPermission::kAllow);
  });
  list.Add<GARAM_MESSAGES(DescribeUserScramCredentials)>(
      kClusterDenied, [](auto& m, const SampleInput&) { m.users = std::nullopt; });
  list.Add<GARAM_MESSAGES(AlterUserScramCredentials)>(
      kClusterDenied, [](auto& m, const SampleInput&) { m.deletions.push_back({"bob", 1}); });
  list.Add<GARAM_MESSAGES(DescribeAccess)>(kClusterDenied, [](auto& m, const SampleInput& in) {
    m.operation = static_cast<int8_t>(AclOperation::kRead);
    m.resource_type = static_cast<int8_t>(AclResourceType::kTopic);
    m.resource_name = in.topic;
    m.user = "bob";
    m.host = std::nullopt;
  });
  list.Add<GARAM_MESSAGES(CheckBrokerStop)>(kClusterDenied, kDefaultFields);
  list.Add<GARAM_MESSAGES(DescribeEvents)>(kClusterDenied, kDefaultFields);
  list.Add<GARAM_MESSAGES(DescribeEvents)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.group_id = in.group; });
}

}  // namespace

std::vector<ApiSample> ApiSamples() {
  ApiSampleList list;
  AddRecordSamples(list);
  AddTopicSamples(list);
  AddConfigSamples(list);
  AddClusterSamples(list);
  AddSecuritySamples(list);
  AddCoordinatorSamples(list);
  return std::move(list.samples);
}

}  // namespace garam
