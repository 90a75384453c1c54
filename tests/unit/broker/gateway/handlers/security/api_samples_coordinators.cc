// The samples of the APIs of groups and transactions.
#include "proto/kafka/add_offsets_to_txn.h"
#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/alter_share_group_offsets.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/delete_share_group_offsets.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/describe_last_commit.h"
#include "proto/kafka/describe_share_group_offsets.h"
#include "proto/kafka/describe_share_windows.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/end_txn.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/heartbeat.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/leave_group.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/share_acknowledge.h"
#include "proto/kafka/share_fetch.h"
#include "proto/kafka/share_group_describe.h"
#include "proto/kafka/share_group_heartbeat.h"
#include "proto/kafka/streams_group_describe.h"
#include "proto/kafka/streams_group_heartbeat.h"
#include "proto/kafka/sync_group.h"
#include "proto/kafka/txn_offset_commit.h"
#include "proto/kafka/write_txn_markers.h"
#include "tests/unit/broker/gateway/handlers/security/api_samples.h"

namespace garam {
namespace {

void SetCoordinatorKey(kafka::FindCoordinatorRequest& message, int16_t version,
                       std::string_view key) {
  if (version < 4) {
    message.key = key;
  } else {
    message.coordinator_keys = {key};
  }
}

void AddClassicGroupSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(FindCoordinator)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    SetCoordinatorKey(m, in.version, in.group);
  });
  list.Add<GARAM_MESSAGES(JoinGroup)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    m.session_timeout_ms = 10'000;
    m.protocol_type = "consumer";
    m.protocols.emplace_back().name = "range";
  });
  list.Add<GARAM_MESSAGES(SyncGroup)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    m.protocol_type = "consumer";
    m.protocol_name = "range";
  });
  list.Add<GARAM_MESSAGES(Heartbeat)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.group_id = in.group; });
  list.Add<GARAM_MESSAGES(LeaveGroup)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.group_id = in.group; });
  list.Add<GARAM_MESSAGES(DescribeGroups)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.groups = {in.group}; });
  list.Add<GARAM_MESSAGES(ListGroups)>(kNoDenial, kDefaultFields);
  list.Add<GARAM_MESSAGES(DeleteGroups)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.groups_names = {in.group}; });
  list.Add<GARAM_MESSAGES(OffsetCommit)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.topic_id = in.topic_id;
    topic.partitions.emplace_back();
  });
  list.Add<GARAM_MESSAGES(OffsetFetch)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    if (in.version < 8) {
      m.group_id = in.group;
      m.topics->emplace_back().partition_indexes = {0};
      m.topics->back().name = in.topic;
    } else {
      m.groups.emplace_back().group_id = in.group;
      m.groups.back().topics = std::nullopt;
    }
  });
  list.Add<GARAM_MESSAGES(OffsetDelete)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.partitions.emplace_back();
  });
}

void AddAssignedGroupSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(ConsumerGroupHeartbeat)>(
      kGroupDenied, [](auto& m, const SampleInput& in) {
        m.group_id = in.group;
        m.member_id = "m";
        m.rebalance_timeout_ms = 60'000;
        m.subscribed_topic_names.emplace().push_back(in.topic);
        m.topic_partitions.emplace();
      });
  list.Add<GARAM_MESSAGES(ConsumerGroupDescribe)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.group_ids = {in.group}; });
  list.Add<GARAM_MESSAGES(StreamsGroupHeartbeat)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    m.member_id = "m";
    m.rebalance_timeout_ms = 60'000;
    m.active_tasks.emplace();
    m.standby_tasks.emplace();
    m.warmup_tasks.emplace();
    m.topology.emplace().subtopologies.emplace_back().source_topics = {in.topic};
  });
  list.Add<GARAM_MESSAGES(StreamsGroupDescribe)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.group_ids = {in.group}; });
}

void AddShareGroupSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(ShareGroupHeartbeat)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    m.member_id = "m";
    m.subscribed_topic_names.emplace().push_back(in.topic);
  });
  list.Add<GARAM_MESSAGES(ShareGroupDescribe)>(
      kGroupDenied, [](auto& m, const SampleInput& in) { m.group_ids = {in.group}; });
  const auto name_partition = [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    m.member_id = "m";
    m.topics.emplace_back().topic_id = in.topic_id;
    m.topics.back().partitions.emplace_back();
  };
  list.Add<GARAM_MESSAGES(ShareFetch)>(kGroupDenied, name_partition);
  list.Add<GARAM_MESSAGES(ShareAcknowledge)>(kGroupDenied, name_partition);
  list.Add<GARAM_MESSAGES(DescribeShareGroupOffsets)>(
      kGroupDenied, [](auto& m, const SampleInput& in) {
        m.groups.emplace_back().group_id = in.group;
        m.groups.back().topics.emplace().push_back({in.topic, {0}});
      });
  list.Add<GARAM_MESSAGES(AlterShareGroupOffsets)>(kGroupDenied,
                                                   [](auto& m, const SampleInput& in) {
                                                     m.group_id = in.group;
                                                     m.topics.emplace_back().topic_name = in.topic;
                                                     m.topics.back().partitions.emplace_back();
                                                   });
  list.Add<GARAM_MESSAGES(DeleteShareGroupOffsets)>(kGroupDenied,
                                                    [](auto& m, const SampleInput& in) {
                                                      m.group_id = in.group;
                                                      m.topics.emplace_back().topic_name = in.topic;
                                                    });
  list.Add<GARAM_MESSAGES(DescribeShareWindows)>(kGroupDenied, [](auto& m, const SampleInput& in) {
    m.group_id = in.group;
    m.partitions.push_back({in.topic_id, 0});
  });
  list.Add<GARAM_MESSAGES(FindCoordinator)>(kClusterDenied,
                                            [](auto& m, const SampleInput&) {
                                              m.key_type = 2;
                                              m.coordinator_keys = {"g:4L6g3nShT-eMCtK--X86sw:0"};
                                            },
                                            {6});
}

void AddTransactionSamples(ApiSampleList& list) {
  list.Add<GARAM_MESSAGES(FindCoordinator)>(kIdDenied,
                                            [](auto& m, const SampleInput& in) {
                                              m.key_type = 1;
                                              SetCoordinatorKey(m, in.version, in.transactional_id);
                                            },
                                            {1});
  list.Add<GARAM_MESSAGES(InitProducerId)>(kIdDenied, [](auto& m, const SampleInput& in) {
    m.transactional_id = in.transactional_id;
    m.transaction_timeout_ms = 60'000;
  });
  list.Add<GARAM_MESSAGES(InitProducerId)>(
      kClusterDenied, [](auto& m, const SampleInput&) { m.transactional_id = std::nullopt; });
  list.Add<GARAM_MESSAGES(AddPartitionsToTxn)>(kIdDenied,
                                               [](auto& m, const SampleInput& in) {
                                                 m.v3_and_below_transactional_id =
                                                     in.transactional_id;
                                                 m.v3_and_below_topics.push_back({in.topic, {0}});
                                               },
                                               {0, 3});
  list.Add<GARAM_MESSAGES(AddPartitionsToTxn)>(
      kClusterDenied,
      [](auto& m, const SampleInput& in) {
        m.transactions.emplace_back().transactional_id = in.transactional_id;
        m.transactions.back().topics.push_back({in.topic, {0}});
      },
      {4});
  list.Add<GARAM_MESSAGES(AddOffsetsToTxn)>(kIdDenied, [](auto& m, const SampleInput& in) {
    m.transactional_id = in.transactional_id;
    m.group_id = in.group;
  });
  list.Add<GARAM_MESSAGES(TxnOffsetCommit)>(kIdDenied, [](auto& m, const SampleInput& in) {
    m.transactional_id = in.transactional_id;
    m.group_id = in.group;
    auto& topic = m.topics.emplace_back();
    topic.name = in.topic;
    topic.topic_id = in.topic_id;
    topic.partitions.emplace_back();
  });
  list.Add<GARAM_MESSAGES(EndTxn)>(
      kIdDenied, [](auto& m, const SampleInput& in) { m.transactional_id = in.transactional_id; });
  list.Add<GARAM_MESSAGES(WriteTxnMarkers)>(kClusterDenied, [](auto& m, const SampleInput& in) {
    m.markers.emplace_back().topics.push_back({in.topic, {0}});
  });
  list.Add<GARAM_MESSAGES(DescribeTransactions)>(kIdDenied, [](auto& m, const SampleInput& in) {
    m.transactional_ids = {in.transactional_id};
  });
  list.Add<GARAM_MESSAGES(ListTransactions)>(kNoDenial, kDefaultFields);
  list.Add<GARAM_MESSAGES(DescribeLastCommit)>(
      kIdDenied, [](auto& m, const SampleInput& in) { m.transactional_id = in.transactional_id; });
}

}  // namespace

void AddCoordinatorSamples(ApiSampleList& list) {
  AddClassicGroupSamples(list);
  AddAssignedGroupSamples(list);
  AddShareGroupSamples(list);
  AddTransactionSamples(list);
}

}  // namespace garam
