// ShareFetch, ShareAcknowledge and DescribeShareWindows, with the real share service. The error
// codes of invalid requests are in tests/e2e/share_groups/test_share_misuse.py.
#include "proto/kafka/share_fetch.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/gateway/access.h"
#include "coordinator/metadata/controller/features.h"
#include "proto/kafka/describe_share_windows.h"
#include "proto/kafka/share_acknowledge.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using kafka::ShareFetchRequest;
using kafka::ShareFetchResponse;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr int32_t kLongWaitMs = 60'000;

// The topic has two partitions on the other shard.
class ShareFetchTest : public HandlerFixture {
 protected:
  void SetUp() override {
    StartCluster(2);
    Apply(FirstFeatureLevels());
    topic_id_ = Create({.name = "t", .num_partitions = 2})->id;
    UseImage();
    broker_.config_.node_id = NodeId(1);
    for (const int32_t index : {0, 1}) {
      broker_.partitions.push_back(std::make_shared<FakePartition>("t", topic_id_, index, 1));
      broker_.states[{"t", index}].leader = NodeId(1);
    }
    broker_.share_backend.settings.offset_reset.kind = ShareOffsetReset::Kind::kEarliest;
  }
  void TearDown() override {
    broker_.shares().Stop();
    Settle();
  }

  // Appends batches of one record of about 1,000 bytes.
  void Append(size_t partition, int batches = 1) {
    BatchBuilder builder;
    builder.records = {{.value = std::string(1000, 'x')}};
    for (int i = 0; i < batches; ++i) broker_.partitions.at(partition)->Append(builder.Build());
  }
  ShareFetchRequest FetchOf(int32_t epoch, const std::vector<int32_t>& partitions = {},
                            std::string_view member = "a") const {
    ShareFetchRequest message;
    message.group_id = "g";
    message.member_id = member;
    message.share_session_epoch = epoch;
    message.max_wait_ms = kLongWaitMs;
    message.max_records = message.batch_size = 100;
    message.topics.emplace_back().topic_id = topic_id_;
    for (const int32_t index : partitions) message.topics[0].partitions.push_back({index, {}});
    return message;
  }
  // Acknowledges one offset of partition 0.
  ShareFetchRequest FetchAfter(int32_t epoch, int64_t offset, AcknowledgeType type) const {
    ShareFetchRequest message = FetchOf(epoch, {0});
    message.topics[0].partitions[0].acknowledgement_batches.push_back(
        {offset, offset, {static_cast<int8_t>(type)}});
    return message;
  }
  static ShareFetchRequest WithoutWait(ShareFetchRequest message) {
    message.max_wait_ms = 0;
    return message;
  }

  ShareFetchResponse Fetch(const ShareFetchRequest& message) {
    return Ask<ShareFetchResponse>(message, 2);
  }
  // One text per partition, such as "0: 3-4x1" for offsets and a delivery count.
  static std::vector<std::string> Shown(const ShareFetchResponse& response) {
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    std::vector<std::string> rows;
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        std::string& row = rows.emplace_back(absl::StrCat(partition.partition_index, ":"));
        for (const auto& [first, last, count] : partition.acquired_records) {
          absl::StrAppend(&row, " ", first, "-", last, "x", count);
        }
        for (const ErrorCode error : {partition.error_code, partition.acknowledge_error_code}) {
          if (error != ErrorCode::kNone) row.append(" ").append(kafka::ErrorCodeName(error));
        }
      }
    }
    return rows;
  }
  RequestPtr StartWaiting(const ShareFetchRequest& message) {
    RequestPtr request = Send(message, 2);
    Settle();
    EXPECT_FALSE(sink_->finished);
    return request;
  }
  void Disconnect(const FakeSink& connection) {
    connection.close_handler(&connection);
    Settle();
  }
  Acl AllowRead(AclResource resource) {
    Acl acl{.resource_type = resource.type,
            .resource_name = std::string(resource.name),
            .principal = "User:ANONYMOUS",
            .operation = AclOperation::kRead,
            .permission = AclPermission::kAllow};
    broker_.AddAcl(acl);
    return acl;
  }
  kafka::DescribeShareWindowsResponse Describe(const std::vector<int32_t>& partitions) {
    kafka::DescribeShareWindowsRequest message;
    message.group_id = "g";
    for (const int32_t index : partitions) message.partitions.push_back({topic_id_, index});
    return Ask<kafka::DescribeShareWindowsResponse>(message, 0);
  }

  TopicId topic_id_;
};

TEST_F(ShareFetchTest, ReturnsRecordsWithTheGroupsLockTimeout) {
  broker_.share_backend.settings.lock_duration = Millis(1234);
  StartWaiting(FetchOf(0, {0}));
  Append(0, 2);
  const auto response = Answer<ShareFetchResponse>(2);
  ASSERT_THAT(Shown(response), ElementsAre("0: 0-1x1"));
  EXPECT_GT(response.responses[0].partitions[0].records.size_bytes(), 2000U);
  EXPECT_EQ(response.acquisition_lock_timeout_ms, 1234);
}

TEST_F(ShareFetchTest, AResponseHasOnlyPartitionsWithSomethingNew) {
  EXPECT_THAT(Shown(Fetch(WithoutWait(FetchOf(0, {0})))), ElementsAre("0:"));
  EXPECT_THAT(Shown(Fetch(WithoutWait(FetchOf(1, {0, 1})))), ElementsAre("1:"));
  broker_.elsewhere.insert({"t", 0});
  EXPECT_THAT(Shown(Fetch(FetchOf(2))), ElementsAre("0: NOT_LEADER_OR_FOLLOWER"));
  broker_.elsewhere.clear();
  EXPECT_THAT(Shown(Fetch(WithoutWait(FetchOf(3)))), ElementsAre("0:"));
  EXPECT_THAT(Shown(Fetch(WithoutWait(FetchOf(4)))), IsEmpty());
}

TEST_F(ShareFetchTest, ThePartitionsTakeTurns) {
  Fetch(WithoutWait(FetchOf(0, {0, 1})));
  Append(0, 5);
  Append(1, 5);
  ShareFetchRequest message = FetchOf(1);
  message.max_records = 1;
  EXPECT_THAT(Shown(Fetch(message)), ElementsAre("1: 0-0x1"));
  message.share_session_epoch = 2;
  EXPECT_THAT(Shown(Fetch(message)), ElementsAre("0: 0-0x1"));
}

TEST_F(ShareFetchTest, FetchesWhileTheAcknowledgementIsStoredAndRespondsAfterBoth) {
  Append(0);
  Fetch(FetchOf(0, {0}));
  Append(0);
  broker_.share_backend.holds_stores = true;
  const int reads = broker_.partitions[0]->reads;
  StartWaiting(FetchAfter(1, 0, AcknowledgeType::kAccept));
  EXPECT_GT(broker_.partitions[0]->reads, reads);
  EXPECT_GT(memory_->answers.used(), 1000U);
  broker_.share_backend.ContinueStores();
  EXPECT_THAT(Shown(Answer<ShareFetchResponse>(2)), ElementsAre("0: 1-1x1"));
}

TEST_F(ShareFetchTest, AFailedAcknowledgementEndsTheWait) {
  Append(0);
  Fetch(FetchOf(0, {0}));
  EXPECT_THAT(Shown(Fetch(FetchAfter(1, 5, AcknowledgeType::kAccept))),
              ElementsAre("0: INVALID_REQUEST"));
  EXPECT_THAT(Shown(Fetch(FetchAfter(2, 0, AcknowledgeType::kRenew))),
              ElementsAre("0: INVALID_REQUEST"));
}

TEST_F(ShareFetchTest, AcknowledgesInAPartitionThatItForgets) {
  Append(0);
  Fetch(FetchOf(0, {0}));
  Append(1);
  ShareFetchRequest message = FetchAfter(1, 0, AcknowledgeType::kRelease);
  message.topics[0].partitions.push_back({1, {}});
  message.forgotten_topics_data.push_back({topic_id_, {0}});
  EXPECT_THAT(Shown(Fetch(message)), ElementsAre("0:", "1: 0-0x1"));
  EXPECT_THAT(Shown(Fetch(FetchOf(0, {0}, "b"))), ElementsAre("0: 0-0x2"));
}

TEST_F(ShareFetchTest, ALostLeadershipEndsTheWaitWithAHint) {
  StartWaiting(FetchOf(0, {0}));
  broker_.states[{"t", 0}].leader = NodeId(2);
  broker_.states[{"t", 0}].leader_epoch = Term(4);
  broker_.partitions[0]->Fail(MakeError(Errc::kNotLeader, "moved"));
  const auto response = Answer<ShareFetchResponse>(2);
  ASSERT_THAT(Shown(response), ElementsAre("0: NOT_LEADER_OR_FOLLOWER"));
  EXPECT_EQ(response.responses[0].partitions[0].current_leader.leader_id, 2);
  EXPECT_EQ(response.responses[0].partitions[0].current_leader.leader_epoch, 4);
  EXPECT_EQ(response.node_endpoints.at(0).node_id, 2);
}

TEST_F(ShareFetchTest, WithoutALeaderTheHintIsMinusOne) {
  broker_.elsewhere.insert({"t", 0});
  broker_.states[{"t", 0}].leader = kNoNode;
  const auto response = Fetch(FetchOf(0, {0}));
  EXPECT_EQ(response.responses.at(0).partitions.at(0).current_leader.leader_id, -1);
}

TEST_F(ShareFetchTest, AClosedConnectionReleasesTheRecordsOfForgottenPartitionsToo) {
  Append(0);
  Fetch(FetchOf(0, {0}));
  const std::shared_ptr<FakeSink> connection = sink_;
  ShareFetchRequest forgets = FetchOf(1);
  forgets.forgotten_topics_data.push_back({topic_id_, {0}});
  Fetch(forgets);
  StartWaiting(FetchOf(0, {0}, "b"));
  Disconnect(*connection);
  EXPECT_THAT(Shown(Answer<ShareFetchResponse>(2)), ElementsAre("0: 0-0x2"));
}

TEST_F(ShareFetchTest, ACancelledFetchAcquiresNothing) {
  StartWaiting(FetchOf(0, {0}))->Cancel();
  Append(0);
  EXPECT_THAT(Shown(Fetch(FetchOf(0, {0}, "b"))), ElementsAre("0: 0-0x1"));
}

TEST_F(ShareFetchTest, AFetchThatOutlivesItsSessionKeepsNoRecords) {
  StartWaiting(FetchOf(0, {0}));
  const std::shared_ptr<FakeSink> waiting = sink_;
  Fetch(FetchOf(kCloseShareSessionEpoch));
  sink_ = waiting;
  Append(0);
  EXPECT_EQ(Answer<ShareFetchResponse>(2).error_code, ErrorCode::kShareSessionNotFound);
  EXPECT_THAT(Shown(Fetch(FetchOf(0, {0}, "b"))), ElementsAre("0: 0-0x2"));
}

TEST_F(ShareFetchTest, ClosingAppliesTheAcknowledgementsBeforeItReleasesTheRest) {
  Append(0, 2);
  Fetch(FetchOf(0, {0}));
  kafka::ShareAcknowledgeRequest message;
  message.group_id = "g";
  message.member_id = "a";
  message.share_session_epoch = kCloseShareSessionEpoch;
  message.topics.push_back({topic_id_, {{0, {{1, 1, {1}}}}}});
  const auto response = Ask<kafka::ShareAcknowledgeResponse>(message, 1);
  EXPECT_EQ(response.responses.at(0).partitions.at(0).error_code, ErrorCode::kNone);
  EXPECT_THAT(Shown(Fetch(FetchOf(0, {0}, "b"))), ElementsAre("0: 0-0x2"));
}

TEST_F(ShareFetchTest, TheSessionLimitIsReportedAfterTheWait) {
  for (const char* member : {"b", "c", "d"}) Fetch(FetchOf(0, {}, member));
  StartWaiting(FetchOf(0))->Cancel();
  EXPECT_EQ(home_.timers(), 0U);
  StartWaiting(FetchOf(0));
  home_.RunFor(Millis(kLongWaitMs));
  EXPECT_EQ(Answer<ShareFetchResponse>(2).error_code, ErrorCode::kShareSessionLimitReached);
}

TEST_F(ShareFetchTest, ARequestWithTooManyPartitionsIsInvalid) {
  const std::vector<int32_t> partitions(ShareSessions::kPartitionsMax + 1);
  EXPECT_EQ(Fetch(FetchOf(0, partitions)).error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(Describe(partitions).error_code, ErrorCode::kInvalidRequest);
}

TEST_F(ShareFetchTest, ARelayedRequestCannotOpenASession) {
  sinks_are_connections_ = false;
  EXPECT_EQ(Fetch(FetchOf(0, {0})).error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(share_sessions_->size(), 0U);
}

TEST_F(ShareFetchTest, TheBrokerLimitsTheBytesOfAResponse) {
  Append(0, 5);
  broker_.config_.fetch_max_bytes = 2500;
  EXPECT_THAT(Shown(Fetch(FetchOf(0, {0}))), ElementsAre("0: 0-1x1"));
  const MemoryBudget::Charge all = memory_->answers.ChargeAnyway(memory_->answers.bytes_max());
  EXPECT_THAT(Shown(Fetch(FetchOf(1))), ElementsAre("0: 2-2x1"));
}

TEST_F(ShareFetchTest, AClientOverItsQuotaGetsItsAcquiredRecordsButNoFurtherOnes) {
  broker_.quota_manager.SetQuotas({{{{"client-id", "test"}}, {{"consumer_byte_rate", 50}}}});
  Append(0, 3);
  const auto first = Fetch(FetchOf(0, {0}));
  EXPECT_THAT(Shown(first), ElementsAre("0: 0-0x1"));
  EXPECT_GT(first.throttle_time_ms, 0);
  const auto second = Fetch(FetchAfter(1, 0, AcknowledgeType::kRelease));
  EXPECT_THAT(Shown(second), ElementsAre("0:"));
  EXPECT_GT(second.throttle_time_ms, 0);
  broker_.quota_manager.SetQuotas({});
  EXPECT_THAT(Shown(Fetch(FetchOf(2))), ElementsAre("0: 0-0x2 1-2x1"));
}

TEST_F(ShareFetchTest, AWaitingFetchLosesItsRecordsWithItsRights) {
  broker_.EnableAuthorizer();
  const Acl on_group = AllowRead(AclResource::Group("g"));
  const Acl on_topic = AllowRead(AclResource::Topic("t"));
  StartWaiting(FetchOf(0, {0}));
  broker_.RemoveAcl(on_topic);
  Append(0);
  EXPECT_THAT(Shown(Answer<ShareFetchResponse>(2)), ElementsAre("0: TOPIC_AUTHORIZATION_FAILED"));
  EXPECT_THAT(Shown(Fetch(FetchOf(1))), ElementsAre("0: TOPIC_AUTHORIZATION_FAILED"));
  broker_.AddAcl(on_topic);
  EXPECT_THAT(Shown(Fetch(FetchOf(2))), ElementsAre("0: 0-0x2"));
  StartWaiting(FetchOf(3));
  broker_.RemoveAcl(on_group);
  Append(0);
  const auto denied = Answer<ShareFetchResponse>(2);
  EXPECT_EQ(denied.error_code, ErrorCode::kGroupAuthorizationFailed);
  EXPECT_THAT(denied.responses, IsEmpty());
}

TEST_F(ShareFetchTest, DescribesTheWindowsThatItLeads) {
  Append(0, 2);
  Fetch(FetchOf(0, {0}));
  const auto response = Describe({1, 7, 0});
  ASSERT_THAT(response.windows, SizeIs(3));
  EXPECT_EQ(response.windows[0].start_offset, -1);
  EXPECT_NE(response.windows[1].error_code, ErrorCode::kNone);
  const auto& window = response.windows[2];
  EXPECT_EQ(window.end_offset, 2);
  EXPECT_EQ(window.record_locks_max, 2000);
  EXPECT_THAT(window.state_counts, ElementsAre(0, 2, 0, 0, 0));
  EXPECT_EQ(window.ranges.at(0).member_id, "a");
  EXPECT_EQ(window.ranges.at(0).lock_remaining_ms, 30'000);
  broker_.states[{"t", 0}].leader = NodeId(2);
  EXPECT_EQ(Describe({0}).windows.at(0).error_code, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(ShareFetchTest, ADescriptionOfVeryManyWindowsHasOnlyCounts) {
  Append(0);
  Fetch(FetchOf(0, {0}));
  const auto response = Describe(std::vector<int32_t>(10'001, 0));
  EXPECT_THAT(response.windows.back().state_counts, ElementsAre(0, 1, 0, 0, 0));
  EXPECT_THAT(response.windows.back().ranges, IsEmpty());
}

}  // namespace
}  // namespace garam
