// The handlers that call the coordinator of a share group: cluster level, rights, audit and lag.
#include <gmock/gmock.h>

#include "proto/kafka/alter_share_group_offsets.h"
#include "proto/kafka/delete_share_group_offsets.h"
#include "proto/kafka/describe_share_group_offsets.h"
#include "proto/kafka/share_group_describe.h"
#include "proto/kafka/share_group_heartbeat.h"
#include "tests/unit/broker/gateway/handlers/security/access_fixture.h"

namespace garam {
namespace {

class ShareGroupHandlersTest : public AccessFixture {
 protected:
  using Code = kafka::ErrorCode;
  using Offsets = kafka::DescribeShareGroupOffsetsResponse;
  static constexpr AclResource kWorkers = AclResource::Group("workers");
  static constexpr AclResource kJobs = AclResource::Topic("t");

  void SetUp() override {
    AccessFixture::SetUp();
    topics_.Set("t", 2);
    LogInAs("admin");
  }

  kafka::ShareGroupHeartbeatResponse JoinWorkers() {
    kafka::ShareGroupHeartbeatRequest message;
    message.group_id = kWorkers.name;
    message.member_id = "m";
    message.subscribed_topic_names = {kJobs.name};
    return Ask<kafka::ShareGroupHeartbeatResponse>(message, 1);
  }
  kafka::ShareGroupDescribeResponse::DescribedGroup DescribeWorkers() {
    kafka::ShareGroupDescribeRequest message;
    message.group_ids = {kWorkers.name};
    return Ask<kafka::ShareGroupDescribeResponse>(message, 1).groups.at(0);
  }
  // Sets the start offset of both partitions.
  kafka::AlterShareGroupOffsetsResponse Alter(int64_t start, std::string_view topic = kJobs.name) {
    const kafka::AlterShareGroupOffsetsRequest message{kWorkers.name,
                                                       {{topic, {{0, start}, {1, start}}}}};
    return Ask<kafka::AlterShareGroupOffsetsResponse>(message, 0);
  }
  kafka::DeleteShareGroupOffsetsResponse DeleteOffsets() {
    const kafka::DeleteShareGroupOffsetsRequest message{kWorkers.name,
                                                        {{"missing"}, {kJobs.name}, {kJobs.name}}};
    return Ask<kafka::DeleteShareGroupOffsetsResponse>(message, 0);
  }
  Offsets::DescribeShareGroupOffsetsResponseGroup DescribeAllOffsets(int16_t version = 1) {
    kafka::DescribeShareGroupOffsetsRequest message;
    message.groups.assign(2, {kWorkers.name, std::nullopt});
    const auto response = Ask<Offsets>(message, version);
    EXPECT_EQ(response.groups.size(), 1U) << "a repeated group is described once";
    return response.groups.at(0);
  }
};

TEST_F(ShareGroupHandlersTest, NothingIsStoredBeforeTheClusterLevelIsRaised) {
  broker_.change_error = MakeError(Errc::kTimedOut, "no controller");
  EXPECT_EQ(JoinWorkers().error_code, Code::kCoordinatorNotAvailable);
  EXPECT_EQ(Alter(5).error_code, Code::kCoordinatorNotAvailable);
  EXPECT_EQ(groups_.store().Find("workers"), nullptr);
  broker_.change_error = absl::OkStatus();
  broker_.feature_updates.clear();
  EXPECT_EQ(JoinWorkers().assignment.value().topic_partitions.at(0).partitions.size(), 2U);
  Apply(PlanFeatureUpdates(*image_, broker_.feature_updates));
  EXPECT_EQ(ClusterLevelOf(*image_), kShareGroupsLevel);
}

TEST_F(ShareGroupHandlersTest, AResetOfUnknownPartitionsCreatesNoGroup) {
  const auto response = Alter(5, "missing");
  EXPECT_EQ(response.responses.at(0).partitions.at(1).error_code, Code::kUnknownTopicOrPartition);
  EXPECT_EQ(DescribeWorkers().error_code, Code::kGroupIdNotFound);
}

TEST_F(ShareGroupHandlersTest, TheLagLeavesOutFinishedRecordsAndIsNeverNegative) {
  ASSERT_EQ(Alter(5).error_code, Code::kNone);
  const SharePartitionKey key{"workers", image_->FindTopic("t")->id, 0};
  const ShareState state{Offset(6),
                         {{Offset(7), Offset(8), DeliveryState::kAcknowledged, 1},
                          {Offset(9), Offset(9), DeliveryState::kArchiving, 1}}};
  groups_.shares().LoadState(key, {Term(3), 1}, [](const auto&) {});
  groups_.shares().StoreState(key, {Term(3), 1}, 1, state, [](const auto&) {});
  Settle();
  broker_.share_backend.end_offsets = {{{"t", 0}, Offset(20)}, {{"t", 1}, Offset(2)}};
  const auto partitions = DescribeAllOffsets().topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).start_offset, 6);
  EXPECT_EQ(partitions.at(0).leader_epoch, 3);
  EXPECT_EQ(partitions.at(0).lag, 12);
  EXPECT_EQ(partitions.at(1).lag, 0);
}

TEST_F(ShareGroupHandlersTest, OnlyTheLagNeedsThePartitionsLeader) {
  ASSERT_EQ(Alter(5).error_code, Code::kNone);
  const auto with_lag = DescribeAllOffsets().topics.at(0).partitions.at(0);
  EXPECT_EQ(with_lag.error_code, Code::kNotLeaderOrFollower);
  EXPECT_EQ(with_lag.lag, -1);
  EXPECT_EQ(DescribeAllOffsets(0).topics.at(0).partitions.at(0).error_code, Code::kNone);
}

TEST_F(ShareGroupHandlersTest, MembersAndDescriptionsNeedDescribeOnTheTopics) {
  LogInAs("alice");
  Grant(AclOperation::kRead, kWorkers);
  EXPECT_EQ(JoinWorkers().error_code, Code::kTopicAuthorizationFailed);
  Grant(AclOperation::kDescribe, kJobs);
  EXPECT_EQ(JoinWorkers().error_code, Code::kNone);
  EXPECT_EQ(DescribeWorkers().members.at(0).assignment.topic_partitions.at(0).topic_name, "t");
  Revoke(AclOperation::kDescribe, kJobs);
  EXPECT_EQ(DescribeWorkers().error_code, Code::kTopicAuthorizationFailed);
}

TEST_F(ShareGroupHandlersTest, OffsetsOfAHiddenTopicAreDeniedByNameAndLeftOutOfLists) {
  ASSERT_EQ(Alter(5).error_code, Code::kNone);
  LogInAs("alice");
  Grant(AclOperation::kDescribe, kWorkers);
  EXPECT_THAT(DescribeAllOffsets().topics, ::testing::IsEmpty());
  kafka::DescribeShareGroupOffsetsRequest message;
  message.groups.emplace_back().group_id = kWorkers.name;
  message.groups[0].topics->push_back({kJobs.name, {0}});
  const auto topic = Ask<Offsets>(message, 1).groups.at(0).topics.at(0);
  EXPECT_TRUE(topic.topic_id.IsZero());
  EXPECT_EQ(topic.partitions.at(0).error_code, Code::kTopicAuthorizationFailed);
  EXPECT_EQ(topic.partitions.at(0).start_offset, -1);
}

TEST_F(ShareGroupHandlersTest, ChangingOffsetsNeedsReadOnTheTopic) {
  ASSERT_EQ(Alter(5).error_code, Code::kNone);
  LogInAs("alice");
  Grant(AclOperation::kRead, kWorkers);
  Grant(AclOperation::kDescribe, kJobs);
  EXPECT_EQ(Alter(7).responses.at(0).partitions.at(0).error_code, Code::kTopicAuthorizationFailed);
  EXPECT_EQ(DeleteOffsets().error_code, Code::kGroupAuthorizationFailed);
  Grant(AclOperation::kDelete, kWorkers);
  EXPECT_EQ(DeleteOffsets().responses.at(1).error_code, Code::kTopicAuthorizationFailed);
  EXPECT_EQ(DescribeAllOffsets().topics.at(0).partitions.at(0).start_offset, 5);
  Grant(AclOperation::kRead, kJobs);
  const auto deleted = DeleteOffsets().responses;
  ASSERT_EQ(deleted.size(), 2U);
  EXPECT_EQ(deleted[1].error_code, Code::kNone);
  EXPECT_THAT(DescribeAllOffsets().topics, ::testing::IsEmpty());
}

TEST_F(ShareGroupHandlersTest, ChangesOfOffsetsAreAudited) {
  SetLogLevel(LogLevel::kInfo);
  ::testing::internal::CaptureStderr();
  Alter(5);
  DeleteOffsets();
  const std::string log = ::testing::internal::GetCapturedStderr();
  EXPECT_THAT(log, ::testing::HasSubstr(
                       "reset the offsets of share group workers for topic t, partitions 0,1"));
  EXPECT_THAT(log, ::testing::HasSubstr("deleted the offsets of share group workers for topic t"));
  EXPECT_THAT(log, ::testing::Not(::testing::HasSubstr("missing")));
}

}  // namespace
}  // namespace garam
