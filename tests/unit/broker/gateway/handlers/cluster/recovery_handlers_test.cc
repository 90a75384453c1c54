// The handlers on a broker that has lost the majority of its partitions' replicas.
#include <gmock/gmock.h>

#include "coordinator/metadata/controller/replica_view.h"
#include "proto/kafka/describe_read_only_partitions.h"
#include "proto/kafka/elect_leaders.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/recover_cluster.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// Brokers 2 and 3 are down, and broker 1 has reported a log of each Raft group in `reported_`.
class RecoveryHandlersTest : public HandlerFixture {
 protected:
  RecoveryHandlersTest() {
    StartNewCluster(3);
    topic_ = Create({.name = "t",
                     .num_partitions = -1,
                     .replication_factor = -1,
                     .assignments = {{0, {NodeId(1), NodeId(2), NodeId(3)}},
                                     {1, {NodeId(2), NodeId(3), NodeId(1)}}}});
    UseImage();
    broker_.live = broker_.replicas.available = {NodeId(1)};
    reported_ = {kMetadataGroup, topic_->partitions[0].group, topic_->partitions[1].group};
    broker_.replicas.leader = [this](RaftGroupId group) {
      return std::pair(led_.contains(group) ? NodeId(1) : kNoNode, Term(5));
    };
    broker_.replicas.reports = [this](RaftGroupId group) {
      LeaderlessReports reports;
      if (!reported_.contains(group)) return reports;
      LeaderlessReplica& report = reports[NodeId(1)];
      report.last_index = LogIndex(9);
      report.end_offset = Offset(70);
      report.was_leader = group == topic_->partitions[0].group;
      return reports;
    };
  }

  void MakeReadOnly(std::string_view topic, int32_t partition) {
    PartitionState& state = broker_.states[{std::string(topic), partition}];
    state.read_only_at = NodeId(1);
    state.leader_epoch = Term(5);
    state.isr = {NodeId(1)};
  }
  static kafka::RecoverClusterRequest Losing(std::vector<int32_t> brokers, bool execute) {
    kafka::RecoverClusterRequest message;
    message.lost_brokers = std::move(brokers);
    message.execute = execute;
    message.timeout_ms = 1000;
    return message;
  }
  static kafka::ElectLeadersRequest UncleanElection() {
    kafka::ElectLeadersRequest message;
    message.election_type = 1;
    auto& topic = message.topic_partitions.emplace().emplace_back();
    topic.topic = "t";
    topic.partitions = {0};
    return message;
  }

  std::shared_ptr<const TopicImage> topic_;
  std::set<RaftGroupId> reported_;
  std::set<RaftGroupId> led_;
};

TEST_F(RecoveryHandlersTest, MetadataNamesTheReadOnlyReplicaAsTheLeader) {
  MakeReadOnly("t", 0);
  kafka::MetadataRequest message;
  message.topics->emplace_back().name = "t";
  const auto response = Ask<kafka::MetadataResponse>(message, 12);
  const auto& partitions = response.topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(partitions.at(0).leader_id, 1);
  EXPECT_EQ(partitions.at(0).leader_epoch, 5);
  EXPECT_THAT(partitions.at(0).isr_nodes, ElementsAre(1));
  EXPECT_EQ(partitions.at(1).error_code, ErrorCode::kLeaderNotAvailable);
}

TEST_F(RecoveryHandlersTest, AReadOnlyReplicaCoordinatesGroupsButNotTransactions) {
  for (const std::string_view topic : {kOffsetsTopic, kTransactionsTopic}) {
    Create({.name = std::string(topic), .num_partitions = 1});
    MakeReadOnly(topic, 0);
  }
  broker_.SetImage(image_);
  kafka::FindCoordinatorRequest message;
  message.key = "name";
  EXPECT_EQ(Ask<kafka::FindCoordinatorResponse>(message, 3).node_id, 1);
  message.key_type = 1;
  EXPECT_EQ(Ask<kafka::FindCoordinatorResponse>(message, 3).error_code,
            ErrorCode::kCoordinatorNotAvailable);
}

TEST_F(RecoveryHandlersTest, ListsReadOnlyPartitionsAndUnavailableBrokers) {
  MakeReadOnly("t", 1);
  kafka::DescribeReadOnlyPartitionsRequest message;
  for (const auto& topics : std::vector<std::vector<std::string_view>>{{}, {"t", "none", "t"}}) {
    message.topics = topics;
    const auto response = Ask<kafka::DescribeReadOnlyPartitionsResponse>(message, 0);
    EXPECT_THAT(response.unavailable_brokers, ElementsAre(2, 3));
    ASSERT_THAT(response.topics, SizeIs(1));
    EXPECT_EQ(response.topics[0].name, "t");
    EXPECT_THAT(response.topics[0].partitions, ElementsAre(1));
  }
  message.topics = {"none"};
  EXPECT_THAT(Ask<kafka::DescribeReadOnlyPartitionsResponse>(message, 0).topics, IsEmpty());
}

TEST_F(RecoveryHandlersTest, MetadataMayBeStaleUntilTheBrokerHasCaughtUpWithAController) {
  const kafka::DescribeReadOnlyPartitionsRequest message;
  broker_.controller_node = kNoNode;
  EXPECT_TRUE(Ask<kafka::DescribeReadOnlyPartitionsResponse>(message, 0).may_be_stale);
  broker_.controller_node = NodeId(2);
  EXPECT_FALSE(Ask<kafka::DescribeReadOnlyPartitionsResponse>(message, 0).may_be_stale);
  broker_.catching_up = true;
  EXPECT_TRUE(Ask<kafka::DescribeReadOnlyPartitionsResponse>(message, 0).may_be_stale);
}

TEST_F(RecoveryHandlersTest, ManyPartitionsAreListedInSeveralSteps) {
  Create({.name = "wide", .num_partitions = 1200});
  broker_.SetImage(image_);
  for (int32_t i = 0; i < 1200; ++i) MakeReadOnly("wide", i);
  Send(kafka::DescribeReadOnlyPartitionsRequest(), 0);
  EXPECT_FALSE(sink_->finished);
  EXPECT_THAT(Answer<kafka::DescribeReadOnlyPartitionsResponse>(0).topics.at(0).partitions,
              SizeIs(1200));
}

TEST_F(RecoveryHandlersTest, AnUncleanElectionWithoutAMajorityNeedsAController) {
  const auto response = Ask<kafka::ElectLeadersResponse>(UncleanElection(), 2);
  const auto& result = response.replica_election_results.at(0).partition_result.at(0);
  EXPECT_EQ(result.error_code, ErrorCode::kEligibleLeadersNotAvailable);
  EXPECT_THAT(result.error_message.value_or(""), HasSubstr("garam cluster recover"));
  EXPECT_THAT(broker_.recovered, IsEmpty());
}

TEST_F(RecoveryHandlersTest, TheControllerElectsOneOfThreeReplicas) {
  broker_.controller_node = NodeId(1);
  Send(UncleanElection(), 2);
  Settle();
  EXPECT_FALSE(sink_->finished);
  EXPECT_THAT(broker_.recovered, ElementsAre(topic_->partitions[0].group));
  EXPECT_THAT(broker_.unclean_elections, IsEmpty());
  broker_.states[{"t", 0}].leader = NodeId(1);
  clock_.Advance(Millis(5));
  const auto response = Answer<kafka::ElectLeadersResponse>(2);
  EXPECT_EQ(response.replica_election_results.at(0).partition_result.at(0).error_code,
            ErrorCode::kNone);
}

TEST_F(RecoveryHandlersTest, APlanNamesTheSurvivorsAndChangesNothing) {
  const auto plan = Ask<kafka::RecoverClusterResponse>(Losing({2, 3}, false), 0);
  EXPECT_EQ(plan.error_code, ErrorCode::kNone);
  EXPECT_THAT(plan.fenced_brokers, ElementsAre(2, 3));
  EXPECT_EQ(plan.metadata_survivor, 1);
  ASSERT_THAT(plan.partitions, SizeIs(2));
  EXPECT_EQ(plan.partitions[0].survivor, 1);
  EXPECT_EQ(plan.partitions[0].end_offset, 70);
  EXPECT_TRUE(plan.partitions[0].was_leader);
  EXPECT_FALSE(plan.partitions[1].was_leader);
  EXPECT_THAT(broker_.fenced, IsEmpty());
  EXPECT_THAT(broker_.recovered, IsEmpty());
}

TEST_F(RecoveryHandlersTest, EveryBrokerMustBeRunningOrLostButNotBoth) {
  const auto refusal = [this](std::vector<int32_t> lost) {
    const auto response = Ask<kafka::RecoverClusterResponse>(Losing(std::move(lost), true), 0);
    EXPECT_EQ(response.error_code, ErrorCode::kInvalidRequest);
    return response.error_message.value_or("");
  };
  EXPECT_THAT(refusal({2}), HasSubstr("broker 3 is down"));
  EXPECT_THAT(refusal({1, 2, 3}), HasSubstr("broker 1 is running"));
  EXPECT_THAT(refusal({2, 3, 9}), HasSubstr("broker 9 is not a member"));
  EXPECT_THAT(broker_.fenced, IsEmpty());
}

TEST_F(RecoveryHandlersTest, NothingIsFencedUntilAllReplicasHaveReported) {
  reported_.erase(topic_->partitions[1].group);
  const auto response = Ask<kafka::RecoverClusterResponse>(Losing({2, 3}, true), 0);
  EXPECT_EQ(response.error_code, ErrorCode::kLeaderNotAvailable);
  EXPECT_THAT(broker_.fenced, IsEmpty());
}

TEST_F(RecoveryHandlersTest, ARecoveryRespondsWhenEveryPartitionHasALeader) {
  Send(Losing({2, 3}, true), 0);
  Settle();
  EXPECT_THAT(broker_.fenced, SizeIs(2));
  EXPECT_THAT(broker_.recovered, SizeIs(2));
  EXPECT_FALSE(sink_->finished);
  led_ = reported_;
  clock_.Advance(Millis(5));
  EXPECT_EQ(Answer<kafka::RecoverClusterResponse>(0).error_code, ErrorCode::kNone);
}

TEST_F(RecoveryHandlersTest, ARecoveryWithoutLeadersTimesOut) {
  Send(Losing({2, 3}, true), 0);
  Settle();
  clock_.Advance(Millis(1000));
  EXPECT_EQ(Answer<kafka::RecoverClusterResponse>(0).error_code, ErrorCode::kRequestTimedOut);
}

TEST_F(RecoveryHandlersTest, APartitionWithoutASurvivorStartsEmptyOnlyOnRequest) {
  led_ = {topic_->partitions[0].group};
  reported_.erase(topic_->partitions[1].group);
  broker_.replicas.has_failed = [](NodeId, RaftGroupId) { return true; };
  auto message = Losing({2, 3}, true);
  const auto response = Ask<kafka::RecoverClusterResponse>(message, 0);
  EXPECT_TRUE(response.partitions.at(0).has_leader);
  EXPECT_EQ(response.partitions.at(1).survivor, -1);
  EXPECT_THAT(broker_.recovered, IsEmpty());
  message.allow_empty = true;
  Send(message, 0);
  Settle();
  EXPECT_THAT(broker_.recovered, ElementsAre(topic_->partitions[1].group));
  clock_.Advance(Millis(1000));
  Settle();
}

}  // namespace
}  // namespace garam
