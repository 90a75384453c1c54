// The loss of a majority, with complete brokers on fakes: read-only partitions and recovery.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "common/testing/status_matchers.h"
#include "coordinator/metadata/controller/recovery.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class MajorityLossTest : public ::testing::Test {
 protected:
  static constexpr NodeId kOne{1}, kTwo{2}, kThree{3};

  explicit MajorityLossTest(int nodes = 3) : cluster_(nodes) {}

  void StartWithRecords(int records, std::map<std::string, std::string> configs = {}) {
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("t", std::move(configs)));
    for (int i = 0; i < records; ++i) ASSERT_EQ(Write(), Offset(i));
    Pass(2000);
  }
  void Pass(int ms) {
    const MonoTime end = cluster_.clock().Mono() + Millis(ms);
    cluster_.RunUntil([&] { return cluster_.clock().Mono() >= end; }, ms + 1);
  }
  std::optional<Offset> Write() {
    std::optional<Offset> acked;
    std::optional<Errc> failure;
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") != kNoNode; }));
    EXPECT_TRUE(cluster_.Produce("t", "record", &acked, &failure));
    EXPECT_TRUE(cluster_.RunUntil([&] { return acked || failure.has_value(); }, 40'000));
    return acked;
  }
  PartitionState StateAt(NodeId node) {
    const auto topic = cluster_.core(node).image()->FindTopic("t");
    return topic == nullptr ? PartitionState() : cluster_.core(node).StateOf(*topic, 0);
  }
  bool BecomesReadOnlyAt(NodeId node) {
    return cluster_.RunUntil([&] { return StateAt(node).read_only_at == node; });
  }
  absl::StatusOr<ReadResult> ReadAt(NodeId node, int64_t from) {
    std::optional<absl::StatusOr<ReadResult>> result;
    ReadSpec spec;
    spec.from = Offset(from);
    spec.bytes_max = 1 << 20;
    cluster_.PartitionOn(node, "t")->Read(spec, [&](auto read) { result = std::move(read); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return *result;
  }
  void LoseDisk(NodeId node) {
    if (cluster_.running(node)) cluster_.Kill(node);
    cluster_.files(node).Wipe();
    cluster_.LoseRows(node);
  }
  template <class Request>
  AnswerTo<Request> Ask(NodeId node, Request request) {
    std::optional<AnswerTo<Request>> result;
    cluster_.core(node).AskController(std::move(request), cluster_.clock().Mono() + Millis(15'000),
                                      0, [&](auto answer) { result = std::move(answer); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return *result;
  }
  absl::Status Fence(NodeId asked, const std::set<NodeId>& lost) {
    Pass(5000);
    BrokerCore& core = cluster_.core(asked);
    ASSIGN_OR_RETURN(FenceBrokers request, PlanFencing(*core.image(), lost, core.replica_view()));
    return Ask(asked, std::move(request));
  }
  bool HasInSyncReplicas(size_t replicas) {
    return cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == replicas; }, 60'000);
  }

  TestCluster cluster_;
};

TEST_F(MajorityLossTest, TheSurvivorServesReadsAndRejectsWrites) {
  StartWithRecords(3);
  const Term epoch = StateAt(kOne).leader_epoch;
  cluster_.Kill(kTwo);
  cluster_.Kill(kThree);
  ASSERT_TRUE(BecomesReadOnlyAt(kOne));
  EXPECT_EQ(StateAt(kOne).leader, kNoNode);
  EXPECT_EQ(StateAt(kOne).leader_epoch, epoch);
  EXPECT_THAT(StateAt(kOne).isr, ElementsAre(kOne));
  EXPECT_THAT(ReadAt(kOne, 0)->batches, SizeIs(3));
  for (const Acks acks : {Acks::kNone, Acks::kLeader, Acks::kAll}) {
    absl::Status status;
    BatchBuilder builder;
    builder.records = {TestRecord{"rejected"}};
    cluster_.PartitionOn(kOne, "t")->Produce(builder.Build(), acks, MonoTime::max(),
                                             [&](const auto& result) { status = result.status(); });
    EXPECT_THAT(status, FailsWith(Errc::kNotEnoughReplicas));
    EXPECT_THAT(std::string(status.message()), HasSubstr("brokers 2 and 3 are down"));
  }
  cluster_.Start(kTwo);
  EXPECT_EQ(Write(), Offset(3));
  EXPECT_FALSE(cluster_.PartitionOn(kOne, "t")->read_only());
}

TEST_F(MajorityLossTest, AConsumerThatIsAheadKeepsItsPosition) {
  StartWithRecords(3);
  const Term epoch = StateAt(kOne).leader_epoch;
  cluster_.Kill(kTwo);
  cluster_.Kill(kThree);
  ASSERT_TRUE(BecomesReadOnlyAt(kOne));
  const absl::StatusOr<ReadResult> read = ReadAt(kOne, 10);
  ASSERT_THAT(read, IsOk());
  EXPECT_THAT(read->batches, IsEmpty());
  EXPECT_GE(cluster_.PartitionOn(kOne, "t")->EndOfEpoch(epoch, epoch)->end_offset, Offset(10));
}

TEST_F(MajorityLossTest, ARestartedSurvivorServesOnlyWhatWasCommitted) {
  StartWithRecords(3);
  const NodeId leader = cluster_.LeaderOf("t");
  for (const NodeId node : {kOne, kTwo, kThree}) {
    if (node != leader) cluster_.Kill(node);
  }
  std::optional<Offset> acked;
  ASSERT_TRUE(cluster_.Produce("t", "never committed", &acked));
  Pass(2000);
  cluster_.Kill(leader);
  cluster_.Start(leader);
  ASSERT_TRUE(BecomesReadOnlyAt(leader));
  EXPECT_THAT(ReadAt(leader, 0)->batches, SizeIs(3));
  EXPECT_EQ(ReadAt(leader, 0)->high_watermark, Offset(3));
}

TEST_F(MajorityLossTest, AnEmptiedBrokerThatComesAndGoesDoesNotPostponeARecovery) {
  StartWithRecords(3);
  LoseDisk(kTwo);
  LoseDisk(kThree);
  // The survivor checks once a second, so every other check finds the broker.
  for (int round = 0; round < 8; ++round) {
    cluster_.Start(kTwo);
    Pass(1000);
    cluster_.Kill(kTwo);
    Pass(1000);
  }
  EXPECT_TRUE(cluster_.core(kOne).replica_view().is_settled);
}

TEST_F(MajorityLossTest, BrokersWithEmptyDisksAreNoMajority) {
  StartWithRecords(3);
  LoseDisk(kTwo);
  LoseDisk(kThree);
  cluster_.StartAll();
  ASSERT_TRUE(BecomesReadOnlyAt(kOne));
  EXPECT_THAT(ReadAt(kOne, 0)->batches, SizeIs(3));
  ASSERT_THAT(Fence(kOne, {kTwo, kThree}), IsOk());
  ASSERT_TRUE(HasInSyncReplicas(3));
  EXPECT_EQ(Write(), Offset(3));
}

TEST_F(MajorityLossTest, TheSettingTurnsReadsOff) {
  cluster_.adjust = [](BrokerConfig& config) { config.read_only_enable = false; };
  StartWithRecords(1);
  cluster_.Kill(kTwo);
  cluster_.Kill(kThree);
  Pass(6000);
  EXPECT_EQ(StateAt(kOne).serving(), kNoNode);
  EXPECT_THAT(ReadAt(kOne, 0), FailsWith(Errc::kNotLeader));
  EXPECT_THAT(Fence(kOne, {kTwo, kThree}), IsOk());
  EXPECT_EQ(Write(), Offset(1));
}

TEST_F(MajorityLossTest, ARecoveredClusterRestoresItsReplicasAsBrokersJoin) {
  StartWithRecords(3, {{"min.insync.replicas", "2"}});
  const int64_t next_producer_id = cluster_.core(kThree).image()->next_producer_id();
  LoseDisk(kOne);
  LoseDisk(kTwo);
  EXPECT_THAT(Fence(kThree, {kOne}), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(Fence(kThree, {kOne, kTwo, kThree}), FailsWith(Errc::kInvalidRequest));
  ASSERT_THAT(Fence(kThree, {kOne, kTwo}), IsOk());
  EXPECT_GT(cluster_.core(kThree).image()->next_producer_id(), next_producer_id);
  EXPECT_EQ(Write(), Offset(3));
  cluster_.Start(kOne);
  ASSERT_TRUE(HasInSyncReplicas(2));
  EXPECT_THAT(Fence(kThree, {kOne, kTwo}), IsOk()) << "a repeated request changes nothing";
  cluster_.Start(kTwo);
  ASSERT_TRUE(HasInSyncReplicas(3));
  ASSERT_TRUE(cluster_.RunUntil([&] {
    return cluster_.MetadataMembers().voters.size() == 3 && cluster_.ReplicasOf("t").size() == 3;
  }));
  cluster_.Kill(kThree);
  EXPECT_EQ(Write(), Offset(4));
  EXPECT_THAT(cluster_.ReadAll("t"), SizeIs(5));
}

TEST_F(MajorityLossTest, ASuccessorIsNotTheControllerUntilItsTermIsStored) {
  StartWithRecords(3);
  LoseDisk(kTwo);
  LoseDisk(kThree);
  Pass(5000);
  BrokerCore& core = cluster_.core(kOne);
  cluster_.StallDisk(kOne, cluster_.clock().Mono() + Millis(1000));
  core.AskController(*PlanFencing(*core.image(), {kTwo, kThree}, core.replica_view()),
                     MonoTime::max(), 0, [](const absl::Status&) {});
  Pass(900);
  EXPECT_EQ(core.controller(), kNoNode);
  EXPECT_TRUE(cluster_.RunUntil([&] { return core.controller() == kOne; }));
}

class InterruptedRecoveryTest : public MajorityLossTest,
                                public ::testing::WithParamInterface<int> {};

TEST_P(InterruptedRecoveryTest, APowerLossAtAnyStepLosesNothing) {
  StartWithRecords(3);
  LoseDisk(kTwo);
  LoseDisk(kThree);
  Pass(5000);
  BrokerCore& core = cluster_.core(kOne);
  core.AskController(*PlanFencing(*core.image(), {kTwo, kThree}, core.replica_view()),
                     MonoTime::max(), 0, [](const absl::Status&) {});
  for (int work = 0; work < GetParam();) work += cluster_.Step() != TestCluster::Stepped::kClock;
  cluster_.PowerLoss(kOne);
  cluster_.Start(kOne);
  ASSERT_THAT(Fence(kOne, {kTwo, kThree}), IsOk());
  EXPECT_EQ(Write(), Offset(3));
}

INSTANTIATE_TEST_SUITE_P(Steps, InterruptedRecoveryTest, ::testing::Range(1, 200, 4));

// The metadata group keeps its majority when two brokers fail.
class FiveBrokersTest : public MajorityLossTest {
 protected:
  FiveBrokersTest() : MajorityLossTest(5) {}

  // Leaves the replica `survivor_`, which lacks the last of four records, as the only live one.
  void LeaveAStaleReplica(std::map<std::string, std::string> configs = {}) {
    StartWithRecords(3, std::move(configs));
    replicas_ = cluster_.ReplicasOf("t");
    survivor_ = replicas_[2];
    cluster_.Kill(survivor_);
    ASSERT_EQ(Write(), Offset(3));
    Pass(2000);
    cluster_.Kill(replicas_[0]);
    cluster_.Start(survivor_);
    cluster_.Kill(replicas_[1]);
  }
  RaftGroupId Group() {
    return cluster_.core(survivor_).image()->FindTopic("t")->partitions[0].group;
  }

  std::vector<NodeId> replicas_;
  NodeId survivor_;
};

TEST_F(FiveBrokersTest, ABrokerWithoutAReplicaNamesTheReadOnlyOne) {
  LeaveAStaleReplica();
  for (int32_t id = 1; id <= 5; ++id) {
    if (!cluster_.running(NodeId(id))) continue;
    EXPECT_TRUE(cluster_.RunUntil([&] { return StateAt(NodeId(id)).read_only_at == survivor_; }));
  }
}

TEST_F(FiveBrokersTest, AnUncleanElectionKeepsTheAssignmentAndOverridesReturningReplicas) {
  LeaveAStaleReplica();
  ASSERT_TRUE(BecomesReadOnlyAt(survivor_));
  EXPECT_THAT(Ask(survivor_, RecoverPartitions{{Group()}}),
              Each(FailsWith(Errc::kNotEnoughReplicas)));
  EXPECT_THAT(Ask(survivor_, RecoverPartitions{{Group()}, /*ignore_down=*/true}), Each(IsOk()));
  EXPECT_EQ(Write(), Offset(3));
  EXPECT_EQ(StateAt(survivor_).replicas, replicas_);
  const std::map<Offset, std::string> records = cluster_.ReadAll("t");
  cluster_.Start(replicas_[0]);
  ASSERT_TRUE(HasInSyncReplicas(2));
  cluster_.Start(replicas_[1]);
  ASSERT_TRUE(HasInSyncReplicas(3));
  Pass(1000);
  cluster_.Kill(survivor_);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") != kNoNode; }));
  EXPECT_EQ(cluster_.ReadAll("t"), records);
}

TEST_F(FiveBrokersTest, TheTopicSettingElectsWithoutAMajority) {
  LeaveAStaleReplica({{"unclean.leader.election.enable", "true"}});
  EXPECT_EQ(Write(), Offset(3));
}

TEST_F(FiveBrokersTest, TheOtherReplicasKeepTheirLogsIfTheElectedOneIsLost) {
  LeaveAStaleReplica({{"unclean.leader.election.enable", "true"}});
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") == survivor_; }));
  LoseDisk(survivor_);
  cluster_.Start(replicas_[0]);
  cluster_.Start(replicas_[1]);
  Pass(10'000);
  EXPECT_EQ(Write(), Offset(4));
}

TEST_F(FiveBrokersTest, AnElectedReplicaOfACancelledMoveLeavesAfterTheOthersHaveItsRecords) {
  const NodeId unfinished(5);
  survivor_ = NodeId(4);
  StartWithRecords(3);
  ASSERT_TRUE(cluster_.Move("t", {kOne, kTwo}));
  cluster_.Kill(unfinished);
  ASSERT_THAT(Ask(kThree, MoveReplicas{{{"t", 0, {{survivor_, unfinished}}}}}), Each(IsOk()));
  Pass(5000);
  cluster_.Kill(kOne);
  cluster_.Kill(kTwo);
  cluster_.Start(unfinished);
  Pass(5000);
  ASSERT_THAT(Ask(kThree, RecoverPartitions{{Group()}, /*ignore_down=*/true}), Each(IsOk()));
  ASSERT_EQ(Write(), Offset(3));
  ASSERT_EQ(cluster_.LeaderOf("t"), survivor_);
  const std::map<Offset, std::string> records = cluster_.ReadAll("t");
  cluster_.Start(kOne);
  Pass(10'000);
  EXPECT_THAT(cluster_.ReplicasOf("t"), ElementsAre(kOne, kTwo, survivor_));
  cluster_.Start(kTwo);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.SegmentsOf(survivor_, "t").empty(); }));
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.ReplicasOf("t").size() == 2; }));
  ASSERT_TRUE(HasInSyncReplicas(2));
  EXPECT_THAT(cluster_.ReplicasOf("t"), ElementsAre(kOne, kTwo));
  EXPECT_EQ(cluster_.ReadAll("t"), records);
}

TEST_F(FiveBrokersTest, ALeaderWhoseFollowersHaveEmptyDisksBecomesReadOnly) {
  StartWithRecords(3);
  const NodeId leader = cluster_.LeaderOf("t");
  for (const NodeId node : cluster_.ReplicasOf("t")) {
    if (node != leader) LoseDisk(node);
  }
  cluster_.StartAll();
  ASSERT_TRUE(BecomesReadOnlyAt(leader));
  survivor_ = leader;
  EXPECT_THAT(Ask(leader, RecoverPartitions{{Group()}}), Each(IsOk()));
  ASSERT_TRUE(HasInSyncReplicas(3));
  EXPECT_EQ(Write(), Offset(3));
}

TEST_F(FiveBrokersTest, APartitionThatKeptItsMajorityGetsAnotherReplica) {
  StartWithRecords(3);
  const std::vector<NodeId> before = cluster_.ReplicasOf("t");
  LoseDisk(before[0]);
  ASSERT_THAT(Fence(before[1], {before[0]}), IsOk());
  ASSERT_TRUE(HasInSyncReplicas(3));
  EXPECT_LT(StateAt(before[1]).leader_epoch, Term(100));
  EXPECT_EQ(Write(), Offset(3));
}

TEST_F(FiveBrokersTest, APartitionWithoutSurvivorsStartsEmptyOnlyOnRequest) {
  StartWithRecords(3);
  const std::vector<NodeId> lost = cluster_.ReplicasOf("t");
  for (const NodeId node : lost) LoseDisk(node);
  for (survivor_ = NodeId(1); !cluster_.running(survivor_);)
    survivor_ = NodeId(survivor_.value() + 1);
  ASSERT_THAT(Fence(survivor_, {lost.begin(), lost.end()}), IsOk());
  EXPECT_THAT(Ask(survivor_, RecoverPartitions{{Group()}}),
              Each(FailsWith(Errc::kNotEnoughReplicas)));
  EXPECT_THAT(Ask(survivor_, RecoverPartitions{.groups = {Group()}, .allow_empty = true}),
              Each(IsOk()));
  EXPECT_EQ(Write(), Offset(0));
  EXPECT_TRUE(HasInSyncReplicas(2));
}

}  // namespace
}  // namespace garam
