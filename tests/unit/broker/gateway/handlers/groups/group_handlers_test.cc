// Who belongs to a group, and what is told of groups.
#include "common/types/group_partition.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/heartbeat.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/leave_group.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/sync_group.h"
#include "tests/unit/broker/gateway/handlers/groups/group_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::ElementsAre;
using ::testing::SizeIs;
using ::testing::StartsWith;

using GroupHandlersTest = GroupFixture;

TEST_F(GroupHandlersTest, TheCoordinatorIsWhoeverLeadsThePartitionOfTheGroup) {
  kafka::FindCoordinatorRequest one;
  one.key = "g";
  for (int16_t version = 0; version <= 3; ++version) {
    const auto response = Ask<kafka::FindCoordinatorResponse>(one, version);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    EXPECT_EQ(response.node_id, 1);
  }
  kafka::FindCoordinatorRequest many;
  many.coordinator_keys = {"g", "", "g"};
  const auto response = Ask<kafka::FindCoordinatorResponse>(many, 4);
  ASSERT_THAT(response.coordinators, SizeIs(2));
  EXPECT_EQ(response.coordinators[0].node_id, 1);
  // Offsets may be committed for a group without a name.
  EXPECT_EQ(response.coordinators[1].node_id, 1);
}

TEST_F(GroupHandlersTest, WithoutALeaderThereIsNoCoordinatorYet) {
  broker_.states.clear();
  kafka::FindCoordinatorRequest one;
  one.key = "g";
  const auto response = Ask<kafka::FindCoordinatorResponse>(one, 3);
  EXPECT_EQ(response.error_code, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(response.node_id, -1);
}

TEST_F(GroupHandlersTest, WhoeverAsksFirstHasTheTopicMade) {
  broker_.SetImage(MetadataImage::Empty());
  kafka::FindCoordinatorRequest one;
  one.key = "g";
  EXPECT_EQ(Ask<kafka::FindCoordinatorResponse>(one, 3).error_code,
            ErrorCode::kCoordinatorNotAvailable);
  EXPECT_THAT(broker_.created, SizeIs(0)) << "there is no controller";
  broker_.controller_node = NodeId(1);
  EXPECT_EQ(Ask<kafka::FindCoordinatorResponse>(one, 3).error_code,
            ErrorCode::kCoordinatorNotAvailable);
  ASSERT_THAT(broker_.created, SizeIs(1));
  EXPECT_EQ(broker_.created[0].name, kOffsetsTopic);
}

TEST_F(GroupHandlersTest, AMemberJoinsSyncsBeatsAndLeavesInEveryVersion) {
  for (int16_t version = 0; version <= 9; ++version) {
    std::string member;
    if (version >= 4) {
      const auto told = Ask<kafka::JoinGroupResponse>(JoinMessage(), version);
      EXPECT_EQ(told.error_code, ErrorCode::kMemberIdRequired);
      EXPECT_THAT(told.member_id, StartsWith("test-"));
      member = told.member_id;
    }
    const auto joined = Ask<kafka::JoinGroupResponse>(JoinMessage(member), version);
    EXPECT_EQ(joined.error_code, ErrorCode::kNone);
    EXPECT_EQ(joined.leader, joined.member_id);
    EXPECT_EQ(joined.protocol_name, "range");
    ASSERT_THAT(joined.members, SizeIs(1));
    EXPECT_EQ(joined.members[0].metadata.view(), "m");

    kafka::HeartbeatRequest beat;
    beat.group_id = "g";
    beat.generation_id = joined.generation_id;
    beat.member_id = joined.member_id;
    EXPECT_EQ(Ask<kafka::HeartbeatResponse>(beat, std::min<int16_t>(version, 4)).error_code,
              ErrorCode::kNone);
    kafka::LeaveGroupRequest leave;
    leave.group_id = "g";
    const auto leave_version = std::min<int16_t>(version, 5);
    if (leave_version < 3) {
      leave.member_id = joined.member_id;
    } else {
      leave.members.emplace_back().member_id = joined.member_id;
    }
    const auto left = Ask<kafka::LeaveGroupResponse>(leave, leave_version);
    EXPECT_EQ(left.error_code, ErrorCode::kNone);
    if (leave_version >= 3) {
      EXPECT_EQ(left.members[0].error_code, ErrorCode::kNone);
    }
  }
}

TEST_F(GroupHandlersTest, AnotherBrokersGroupsAreRefused) {
  groups_.Resign();
  broker_.states[{std::string(kOffsetsTopic), 0}].leader = NodeId(2);
  EXPECT_EQ(Ask<kafka::JoinGroupResponse>(JoinMessage(), 3).error_code, ErrorCode::kNotCoordinator);
  kafka::SyncGroupRequest sync;
  sync.group_id = "g";
  EXPECT_EQ(Ask<kafka::SyncGroupResponse>(sync, 3).error_code, ErrorCode::kNotCoordinator);
  EXPECT_EQ(Commit(CommitMessage(1), 7), ErrorCode::kNotCoordinator);
  EXPECT_THAT(Ask<kafka::ListGroupsResponse>(kafka::ListGroupsRequest(), 4).groups, SizeIs(0));
  broker_.partitions.clear();
  EXPECT_EQ(Ask<kafka::JoinGroupResponse>(JoinMessage(), 3).error_code, ErrorCode::kNotCoordinator);
}

TEST_F(GroupHandlersTest, AListOfGroupsIsCompleteOrAnError) {
  ASSERT_EQ(Commit(CommitMessage(1), 7), ErrorCode::kNone);
  groups_.Resign();
  const auto await = [this] {
    for (int i = 0; i < 200; ++i) {
      Settle();
      clock_.Advance(Millis(5));
    }
    return Answer<kafka::ListGroupsResponse>(4);
  };
  Send(kafka::ListGroupsRequest(), 4);
  EXPECT_EQ(await().error_code, ErrorCode::kCoordinatorLoadInProgress);
  Send(kafka::ListGroupsRequest(), 4);
  Settle();
  groups_.Lead();
  EXPECT_THAT(await().groups, SizeIs(1));
}

TEST_F(GroupHandlersTest, GroupsAreListedDescribedAndDeleted) {
  const std::string member = Join();
  kafka::ListGroupsRequest list;
  list.states_filter = {"stable"};
  const auto listed = Ask<kafka::ListGroupsResponse>(list, 5);
  ASSERT_THAT(listed.groups, SizeIs(1));
  EXPECT_EQ(listed.groups[0].group_type, "classic");
  list.states_filter = {"Empty"};
  EXPECT_THAT(Ask<kafka::ListGroupsResponse>(list, 5).groups, SizeIs(0));

  kafka::DescribeGroupsRequest describe;
  describe.groups = {"g", "none"};
  const auto described = Ask<kafka::DescribeGroupsResponse>(describe, 5);
  ASSERT_THAT(described.groups, SizeIs(2));
  EXPECT_EQ(described.groups[0].group_state, "Stable");
  EXPECT_EQ(described.groups[0].members[0].member_id, member);
  EXPECT_EQ(described.groups[0].members[0].client_host, "/127.0.0.1");
  EXPECT_EQ(described.groups[1].group_state, "Dead");
  EXPECT_EQ(described.groups[1].error_code, ErrorCode::kNone);
  EXPECT_EQ(described.groups[0].authorized_operations, INT32_MIN);
  describe.include_authorized_operations = true;
  EXPECT_EQ(Ask<kafka::DescribeGroupsResponse>(describe, 5).groups[1].authorized_operations, 3400);
  EXPECT_EQ(Ask<kafka::DescribeGroupsResponse>(describe, 6).groups[1].authorized_operations,
            INT32_MIN);
  EXPECT_EQ(Ask<kafka::DescribeGroupsResponse>(describe, 6).groups[1].error_code,
            ErrorCode::kGroupIdNotFound);

  kafka::DeleteGroupsRequest remove;
  remove.groups_names = {"g", "none"};
  const auto removed = Ask<kafka::DeleteGroupsResponse>(remove, 2);
  EXPECT_EQ(removed.results[0].error_code, ErrorCode::kNonEmptyGroup);
  EXPECT_EQ(removed.results[1].error_code, ErrorCode::kGroupIdNotFound);
}

TEST_F(GroupHandlersTest, AConsumerJoinsStaysAndLeavesInEveryVersion) {
  topics_.Set("t", 2);
  for (int16_t version = 0; version <= 1; ++version) {
    auto message = HeartbeatMessage(0);
    if (version == 0) message.member_id = "";  // The broker names it.
    const auto joined = Ask<kafka::ConsumerGroupHeartbeatResponse>(message, version);
    EXPECT_EQ(joined.error_code, ErrorCode::kNone);
    EXPECT_EQ(joined.heartbeat_interval_ms, 5000);
    ASSERT_TRUE(joined.assignment.has_value());
    ASSERT_THAT(joined.assignment->topic_partitions, SizeIs(1));
    EXPECT_EQ(joined.assignment->topic_partitions[0].topic_id, topics_.IdOf("t"));
    EXPECT_THAT(joined.assignment->topic_partitions[0].partitions, ElementsAre(0, 1));
    auto next = HeartbeatMessage(joined.member_epoch);
    next.member_id = *joined.member_id;
    const auto stays = Ask<kafka::ConsumerGroupHeartbeatResponse>(next, version);
    EXPECT_EQ(stays.error_code, ErrorCode::kNone);
    EXPECT_FALSE(stays.assignment.has_value());
    next.member_epoch = -1;
    const auto left = Ask<kafka::ConsumerGroupHeartbeatResponse>(next, version);
    EXPECT_EQ(left.error_code, ErrorCode::kNone);
    EXPECT_EQ(left.member_epoch, -1);
  }
}

TEST_F(GroupHandlersTest, HeartbeatsThatSayNothingSensibleAreRefusedWithAReason) {
  auto nobody = HeartbeatMessage(0);
  nobody.member_id = "";
  const auto refused = Ask<kafka::ConsumerGroupHeartbeatResponse>(nobody, 1);
  EXPECT_EQ(refused.error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(refused.error_message, "MemberId can't be empty.");
  auto assignor = HeartbeatMessage(0);
  assignor.server_assignor = "best";
  EXPECT_EQ(Ask<kafka::ConsumerGroupHeartbeatResponse>(assignor, 1).error_code,
            ErrorCode::kUnsupportedAssignor);
  auto regex = HeartbeatMessage(0);
  regex.subscribed_topic_regex = "[";
  EXPECT_EQ(Ask<kafka::ConsumerGroupHeartbeatResponse>(regex, 1).error_code,
            ErrorCode::kInvalidRegularExpression);
  EXPECT_EQ(Ask<kafka::ConsumerGroupHeartbeatResponse>(HeartbeatMessage(3), 1).error_code,
            ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(JoinConsumers().error_code, ErrorCode::kNone);
  EXPECT_EQ(Ask<kafka::ConsumerGroupHeartbeatResponse>(HeartbeatMessage(3), 1).error_code,
            ErrorCode::kFencedMemberEpoch);
  groups_.Resign();
  EXPECT_EQ(JoinConsumers().error_code, ErrorCode::kNotCoordinator);
}

TEST_F(GroupHandlersTest, ConsumerGroupsAreDescribedAsWhatTheyAre) {
  EXPECT_EQ(DescribeConsumers("g").error_code, ErrorCode::kGroupIdNotFound);
  JoinConsumers();
  const auto group = DescribeConsumers("g");
  EXPECT_EQ(group.error_code, ErrorCode::kNone);
  EXPECT_EQ(group.group_state, "Stable");
  EXPECT_EQ(group.group_epoch, 1);
  EXPECT_EQ(group.assignment_epoch, 1);
  EXPECT_EQ(group.assignor_name, "uniform");
  EXPECT_EQ(group.authorized_operations, 3400);
  ASSERT_THAT(group.members, SizeIs(1));
  const auto& member = group.members[0];
  EXPECT_EQ(member.member_id, "m");
  EXPECT_EQ(member.client_id, "test");
  EXPECT_EQ(member.client_host, "/127.0.0.1");
  EXPECT_THAT(member.subscribed_topic_names, ElementsAre("t"));
  EXPECT_EQ(member.subscribed_topic_regex, "");
  EXPECT_EQ(member.member_type, 1);
  EXPECT_EQ(member.assignment.topic_partitions.at(0).topic_name, "t");
  EXPECT_THAT(member.target_assignment.topic_partitions.at(0).partitions, ElementsAre(0, 1));

  kafka::DescribeGroupsRequest classic;
  classic.groups = {"g"};
  EXPECT_EQ(Ask<kafka::DescribeGroupsResponse>(classic, 5).groups[0].group_state, "Dead");
  EXPECT_EQ(Ask<kafka::DescribeGroupsResponse>(classic, 6).groups[0].error_code,
            ErrorCode::kGroupIdNotFound);
  kafka::ListGroupsRequest list;
  list.types_filter = {"Consumer"};
  list.states_filter = {"stable"};
  const auto listed = Ask<kafka::ListGroupsResponse>(list, 5);
  ASSERT_THAT(listed.groups, SizeIs(1));
  EXPECT_EQ(listed.groups[0].group_type, "consumer");
  EXPECT_EQ(listed.groups[0].protocol_type, "consumer");
}

TEST_F(GroupHandlersTest, IdempotentProducersGetIds) {
  kafka::InitProducerIdRequest message;
  message.transactional_id.reset();
  for (int16_t version = 0; version <= 5; ++version) {
    const auto response = Ask<kafka::InitProducerIdResponse>(message, version);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    EXPECT_EQ(response.producer_id, 4000);
    EXPECT_EQ(response.producer_epoch, 0);
  }
  message.producer_epoch = 3;
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 3).error_code, ErrorCode::kInvalidRequest);
  message.producer_epoch = -1;
  // The others make Java's idempotent producers look for a coordinator, which they do not have.
  broker_.new_producer_id = MakeError(Errc::kTimedOut, "nobody answers");
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 2).error_code,
            ErrorCode::kCoordinatorLoadInProgress);
}

TEST(GroupPartitionTest, IsThatOfEveryRelease) {
  EXPECT_EQ(GroupPartition("g1", 50), 42);
  EXPECT_EQ(GroupPartition("my-group", 50), 36);  // The hash is negative, and Kafka gives 12.
  EXPECT_EQ(GroupPartition("그룹", 50), 19);
  EXPECT_EQ(GroupPartition("😀x", 50), 39);  // Two units of UTF-16.
  EXPECT_EQ(GroupPartition("", 50), 0);
}

}  // namespace
}  // namespace garam
