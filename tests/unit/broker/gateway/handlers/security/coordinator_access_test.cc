// Users with some rights: groups and transactions.
#include <gmock/gmock.h>

#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/streams_group_describe.h"
#include "proto/kafka/streams_group_heartbeat.h"
#include "tests/unit/broker/gateway/handlers/security/access_fixture.h"
#include "tests/unit/broker/gateway/handlers/security/api_samples.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class CoordinatorAccessTest : public AccessFixture {
 protected:
  static constexpr AclResource kTopic = AclResource::Topic(kRealTopic);
  static constexpr AclResource kGroup = AclResource::Group(kRealGroup);
  static constexpr AclResource kId = AclResource::TransactionalId(kRealId);

  ErrorCode JoinWithRegex(std::string_view member, std::string_view expression) {
    kafka::ConsumerGroupHeartbeatRequest message = HeartbeatMessage(0);
    message.member_id = member;
    message.subscribed_topic_names = std::nullopt;
    message.subscribed_topic_regex = expression;
    return Ask<kafka::ConsumerGroupHeartbeatResponse>(message, 1).error_code;
  }
  // The topics in the target assignment of the group "g".
  std::set<std::string> TargetTopics() {
    std::set<std::string> names;
    const ConsumerGroupDescription group = groups_.DescribeConsumers("g").value();
    for (const auto& member : group.members) {
      for (const auto& topic : member.target) names.insert(topic.name);
    }
    return names;
  }
  // On a broker, a change of the ACLs raises the version of the topics.
  void RaiseTopicsVersion() { topics_.Set("unrelated", 1); }

  kafka::StreamsGroupHeartbeatResponse JoinStreams() {
    kafka::StreamsGroupHeartbeatRequest message;
    message.group_id = "g";
    message.member_id = "m";
    message.rebalance_timeout_ms = 60'000;
    message.active_tasks.emplace();
    message.standby_tasks.emplace();
    message.warmup_tasks.emplace();
    auto& part = message.topology.emplace().subtopologies.emplace_back();
    part.source_topics = {kRealTopic};
    part.state_changelog_topics.emplace_back().name = "changelog-a";
    part.state_changelog_topics.emplace_back().name = "changelog-b";
    return Ask<kafka::StreamsGroupHeartbeatResponse>(message, 0);
  }
};

TEST_F(CoordinatorAccessTest, TheIdIsCheckedFirstThenTheGroupThenTheTopicThenItsExistence) {
  const auto commit = [this] {
    kafka::TxnOffsetCommitRequest message = TxnCommitMessage(5);
    message.topics[0].name = "missing";
    return Ask<kafka::TxnOffsetCommitResponse>(message, 3).topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(commit(), kIdDenied);
  Grant(AclOperation::kWrite, AclResource::TransactionalId("orders"));
  EXPECT_EQ(commit(), kGroupDenied);
  Grant(AclOperation::kRead, AclResource::Group("g"));
  EXPECT_EQ(commit(), kTopicDenied);
  Grant(AclOperation::kRead, AclResource::Topic("missing"));
  EXPECT_EQ(commit(), ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(CoordinatorAccessTest, ACommitByTopicIdIsCheckedByTheName) {
  Grant(AclOperation::kRead, AclResource::Group("g"));
  EXPECT_EQ(Commit(CommitMessage(5), 10), kTopicDenied);
  Grant(AclOperation::kRead, AclResource::Topic("t"));
  EXPECT_EQ(Commit(CommitMessage(5), 10), ErrorCode::kNone);
}

TEST_F(CoordinatorAccessTest, OffsetsOfHiddenTopicsAreDeniedByNameAndLeftOutOfLists) {
  Grant(AclOperation::kDescribe, kGroup);
  kafka::OffsetFetchRequest all;
  all.groups.emplace_back().group_id = kRealGroup;
  kafka::OffsetFetchRequest named = all;
  all.groups[0].topics = std::nullopt;
  named.groups[0].topics->push_back({kRealTopic, partition_->topic_id(), {0}});
  for (int16_t version = 8; version <= 10; ++version) {
    EXPECT_THAT(Ask<kafka::OffsetFetchResponse>(all, version).groups.at(0).topics, IsEmpty());
    const auto response = Ask<kafka::OffsetFetchResponse>(named, version);
    EXPECT_EQ(response.groups.at(0).topics.at(0).partitions.at(0).error_code, kTopicDenied);
    EXPECT_EQ(response.groups.at(0).topics.at(0).partitions.at(0).committed_offset, -1);
  }
  kafka::OffsetFetchRequest old;
  old.group_id = kRealGroup;
  old.topics->push_back({kRealTopic, {0}});
  EXPECT_THAT(ErrorsOfResponse(Ask<kafka::OffsetFetchResponse>(old, 7)), ElementsAre(kTopicDenied));
  old.topics = std::nullopt;
  EXPECT_THAT(Ask<kafka::OffsetFetchResponse>(old, 7).topics, IsEmpty());
  Grant(AclOperation::kDescribe, kTopic);
  EXPECT_THAT(Ask<kafka::OffsetFetchResponse>(old, 7).topics, SizeIs(1));
  EXPECT_THAT(Ask<kafka::OffsetFetchResponse>(all, 10).groups.at(0).topics, SizeIs(1));
}

TEST_F(CoordinatorAccessTest, DeletingAnOffsetNeedsReadOnItsTopic) {
  Grant(AclOperation::kDelete, kGroup);
  kafka::OffsetDeleteRequest message;
  message.group_id = kRealGroup;
  message.topics.emplace_back().name = kRealTopic;
  message.topics[0].partitions.emplace_back();
  EXPECT_THAT(ErrorsOfResponse(Ask<kafka::OffsetDeleteResponse>(message, 0)),
              ElementsAre(kTopicDenied));
  Grant(AclOperation::kRead, kTopic);
  EXPECT_THAT(ErrorsOfResponse(Ask<kafka::OffsetDeleteResponse>(message, 0)), IsEmpty());
}

TEST_F(CoordinatorAccessTest, AGroupIsListedWithDescribeOnItOrOnTheCluster) {
  const auto listed = [this] {
    return Ask<kafka::ListGroupsResponse>(kafka::ListGroupsRequest(), 5).groups.size();
  };
  Grant(AclOperation::kDescribe, kGroup);
  EXPECT_EQ(listed(), 1U);
  Revoke(AclOperation::kDescribe, kGroup);
  EXPECT_EQ(listed(), 0U);
  Grant(AclOperation::kDescribe, AclResource::Cluster());
  EXPECT_EQ(listed(), 1U);
}

TEST_F(CoordinatorAccessTest, AConsumerGroupNeedsDescribeOnItsTopics) {
  Grant(AclOperation::kRead, AclResource::Group("g"));
  EXPECT_EQ(JoinConsumers().error_code, kTopicDenied);
  Grant(AclOperation::kDescribe, AclResource::Topic("t"));
  EXPECT_EQ(JoinConsumers().error_code, ErrorCode::kNone);
  EXPECT_EQ(DescribeConsumers("g").authorized_operations, (1 << 3) | (1 << 8));
  Revoke(AclOperation::kDescribe, AclResource::Topic("t"));
  const auto hidden = DescribeConsumers("g");
  EXPECT_EQ(hidden.error_code, kTopicDenied);
  EXPECT_THAT(hidden.members, IsEmpty());
}

TEST_F(CoordinatorAccessTest, ARegularExpressionFollowsTheSubscribersAcls) {
  topics_.Set("red-1", 1);
  topics_.Set("red-2", 1);
  Grant(AclOperation::kRead, AclResource::Group("g"));
  Grant(AclOperation::kDescribe, AclResource::Topic("red-1"));
  ASSERT_EQ(JoinWithRegex("m", "red-.*"), ErrorCode::kNone);
  EXPECT_THAT(TargetTopics(), ElementsAre("red-1"));
  Revoke(AclOperation::kDescribe, AclResource::Topic("red-1"));
  Grant(AclOperation::kDescribe, AclResource::Topic("red-2"));
  RaiseTopicsVersion();
  ASSERT_EQ(JoinWithRegex("m", "red-.*"), ErrorCode::kNone);
  EXPECT_THAT(TargetTopics(), ElementsAre("red-2"));
}

TEST_F(CoordinatorAccessTest, AnotherMembersRightsDoNotWidenARegularExpression) {
  topics_.Set("red-1", 1);
  Grant(AclOperation::kRead, AclResource::Group("g"));
  ASSERT_EQ(JoinWithRegex("m", "red-.*"), ErrorCode::kNone);
  RaiseTopicsVersion();
  LogInAs("admin");
  ASSERT_EQ(JoinWithRegex("other", "blue-.*"), ErrorCode::kNone);
  EXPECT_THAT(TargetTopics(), IsEmpty());
}

TEST_F(CoordinatorAccessTest, StreamsTopicsAreCreatedOnlyIfAllOfThemMayBe) {
  Grant(AclOperation::kRead, AclResource::Group("g"));
  Grant(AclOperation::kDescribe, kTopic);
  EXPECT_EQ(JoinStreams().error_code, kTopicDenied);
  EXPECT_EQ(broker_.controller_calls, 0U);
  Grant(AclOperation::kDescribe, AclResource::Topic("*"));
  Grant(AclOperation::kCreate, AclResource::Topic("changelog-a"));
  const auto response = JoinStreams();
  ASSERT_EQ(response.error_code, ErrorCode::kNone);
  EXPECT_THAT(*response.status,
              Contains(Field(&kafka::StreamsGroupHeartbeatResponse::Status::status_detail,
                             HasSubstr("Unauthorized to CREATE on topics changelog-b."))));
  EXPECT_THAT(broker_.created, IsEmpty());
  Grant(AclOperation::kCreate, AclResource::Topic("changelog-b"));
  JoinStreams();
  EXPECT_THAT(broker_.created, SizeIs(2));
}

TEST_F(CoordinatorAccessTest, AStreamsGroupIsHiddenIfOneOfItsTopicsIs) {
  LogInAs("admin");
  ASSERT_EQ(JoinStreams().error_code, ErrorCode::kNone);
  LogInAs("alice");
  Grant(AclOperation::kDescribe, AclResource::Group("g"));
  Grant(AclOperation::kDescribe, kTopic);
  kafka::StreamsGroupDescribeRequest message;
  message.group_ids = {"g"};
  const auto hidden = Ask<kafka::StreamsGroupDescribeResponse>(message, 0).groups.at(0);
  EXPECT_EQ(hidden.error_code, kTopicDenied);
  EXPECT_FALSE(hidden.topology.has_value());
  Grant(AclOperation::kDescribe, AclResource::Topic("*"));
  EXPECT_THAT(Ask<kafka::StreamsGroupDescribeResponse>(message, 0).groups.at(0).members, SizeIs(1));
}

TEST_F(CoordinatorAccessTest, OnlyAnAllowedKeyCreatesTheInternalTopic) {
  broker_.SetImage(MetadataImage::Empty());
  kafka::FindCoordinatorRequest message;
  message.coordinator_keys = {"a", "b"};
  EXPECT_THAT(ErrorsOfResponse(Ask<kafka::FindCoordinatorResponse>(message, 4)),
              ElementsAre(kGroupDenied));
  EXPECT_THAT(broker_.created, IsEmpty());
  Grant(AclOperation::kDescribe, AclResource::Group("b"));
  EXPECT_EQ(Ask<kafka::FindCoordinatorResponse>(message, 4).coordinators.at(0).error_code,
            kGroupDenied);
  EXPECT_THAT(broker_.created, SizeIs(1));
}

TEST_F(CoordinatorAccessTest, AnIdempotentProducerNeedsWriteOnSomeTopicOrIdempotentWrite) {
  kafka::InitProducerIdRequest message;
  message.transactional_id = std::nullopt;
  Grant(AclOperation::kWrite, AclResource::Topic("any"));
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 5).error_code, ErrorCode::kNone);
  Revoke(AclOperation::kWrite, AclResource::Topic("any"));
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 5).error_code, kClusterDenied);
  Grant(AclOperation::kIdempotentWrite, AclResource::Cluster());
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 5).error_code, ErrorCode::kNone);
}

TEST_F(CoordinatorAccessTest, OneDeniedTopicKeepsAllPartitionsOutOfTheTransaction) {
  Grant(AclOperation::kWrite, kId);
  Grant(AclOperation::kWrite, AclResource::Topic("t"));
  Grant(AclOperation::kWrite, AclResource::Topic(kOffsetsTopic));
  kafka::AddPartitionsToTxnRequest message;
  message.v3_and_below_transactional_id = kRealId;
  message.v3_and_below_producer_id = producer_.id;
  message.v3_and_below_producer_epoch = producer_.epoch;
  for (const std::string_view topic : {std::string_view("t"), kRealTopic, kOffsetsTopic}) {
    message.v3_and_below_topics.push_back({topic, {0}});
  }
  std::vector<ErrorCode> errors;
  const auto response = Ask<kafka::AddPartitionsToTxnResponse>(message, 3);
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    errors.push_back(topic.results_by_partition.at(0).partition_error_code);
  }
  EXPECT_THAT(errors, ElementsAre(ErrorCode::kOperationNotAttempted, kTopicDenied, kTopicDenied));
  EXPECT_THAT(transactions_.Describe(std::string(kRealId)).value()->partitions, SizeIs(1));
}

TEST_F(CoordinatorAccessTest, ATransactionShowsOnlyVisibleTopics) {
  Grant(AclOperation::kDescribe, kId);
  EXPECT_THAT(
      Ask<kafka::ListTransactionsResponse>(kafka::ListTransactionsRequest(), 2).transaction_states,
      SizeIs(1));
  kafka::DescribeTransactionsRequest message;
  message.transactional_ids = {kRealId};
  const auto topics = [&] {
    return Ask<kafka::DescribeTransactionsResponse>(message, 0).transaction_states.at(0).topics;
  };
  EXPECT_THAT(topics(), IsEmpty());
  Grant(AclOperation::kDescribe, kTopic);
  EXPECT_THAT(topics(), SizeIs(1));
}

}  // namespace
}  // namespace garam
