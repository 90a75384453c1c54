#include "coordinator/metadata/controller/recovery_watch.h"

#include <cstdint>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/metadata/controller/drain.h"
#include "raft/limits.h"
#include "tests/unit/coordinator/metadata/controller/recovery_fixture.h"

namespace garam {
namespace {

class RecoveryWatchTest : public RecoveryFixture {
 protected:
  size_t ApplyAll(const std::vector<std::string>& commands) {
    for (const std::string& command : commands) EXPECT_THAT(Apply(command).outcome, IsOk());
    return commands.size();
  }
  size_t ApplyAll(const RecoveryWatch::Plan& plan) {
    EXPECT_THAT(plan.error, IsOk());
    return ApplyAll(plan.commands);
  }
  size_t RemoveFenced() { return ApplyAll(watch_.RemoveFenced(*image_, View())); }
  size_t RestoreReplicas() { return ApplyAll(watch_.RestoreReplicas(*image_, live_, random_)); }
  size_t KeepReturned() { return ApplyAll(watch_.KeepReturned(*image_)); }
  size_t ElectUncleanly() { return ApplyAll(watch_.ElectUncleanly(*image_, {group_}, View())); }

  RecoveryWatch watch_;
};

TEST_F(RecoveryWatchTest, APartitionWithALeaderMovesToItsRemainingReplicasAndGrowsAgain) {
  leaders_[group_] = {NodeId(1), Term(2)};
  EXPECT_EQ(RemoveFenced(), 0U);
  Fence({3});
  EXPECT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({1, 2}));
  EXPECT_FALSE(partition().recovery.has_value());
  EXPECT_EQ(RemoveFenced(), 0U);
  EXPECT_EQ(RestoreReplicas(), 0U);
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 1U);
  Arrive();
  EXPECT_EQ(partition().replicas.size(), 3U);
  EXPECT_EQ(partition().replicas_wanted, 0U);
  EXPECT_EQ(image_->short_of_replicas().size(), 0U);
}

TEST_F(RecoveryWatchTest, ALeaderWithHalfOfTheReplicasRestartsThePartitionWithoutLoss) {
  group_ =
      Create({.name = "four", .assignments = {{.partition = 0, .replicas = Ids({1, 2, 4, 5})}}})
          ->partitions[0]
          .group;
  leaders_[group_] = {NodeId(2), Term(2)};
  Fence({4, 5});
  ASSERT_EQ(RemoveFenced(), 1U);
  ASSERT_TRUE(partition().recovery.has_value());
  EXPECT_EQ(partition().recovery->leader, NodeId(2));
  EXPECT_EQ(partition().recovery->term, Term(2) + raft::kLosslessRecoveryTermStep);
  EXPECT_EQ(NodesOf(partition().replicas), Ids({1, 2}));
}

TEST_F(RecoveryWatchTest, APartitionWithoutALeaderWaitsForEveryRemainingReplica) {
  Fence({3});
  Report(group_, 1, 2, 10);
  EXPECT_EQ(RemoveFenced(), 0U);
  Stop({2});
  EXPECT_EQ(RemoveFenced(), 0U);
  live_.insert(NodeId(2));
  Report(group_, 2, 2, 11);
  EXPECT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(partition().recovery->leader, NodeId(2));
  EXPECT_EQ(RemoveFenced(), 0U);
}

TEST_F(RecoveryWatchTest, APartitionWithoutSurvivorsStaysOffline) {
  Fence({1, 2, 3});
  EXPECT_EQ(RemoveFenced(), 0U);
}

TEST_F(RecoveryWatchTest, APlanningErrorIsReportedOnceAndThePartitionIsTriedAgain) {
  Fence({1, 2});
  Report(group_, 3, std::numeric_limits<int32_t>::max(), 10);
  const RecoveryWatch::Plan plan = watch_.RemoveFenced(*image_, View());
  EXPECT_THAT(plan.commands, testing::IsEmpty());
  EXPECT_EQ(plan.error.message(),
            "cannot recover partition t-0: the leader epoch is too high for another recovery");
  EXPECT_EQ(RemoveFenced(), 0U);
  Report(group_, 3, 2, 10);
  EXPECT_EQ(RemoveFenced(), 1U);
}

TEST_F(RecoveryWatchTest, EachPartitionsPlanningErrorIsReported) {
  const std::shared_ptr<const TopicImage> other =
      Create({.name = "u", .assignments = {{.partition = 0, .replicas = Ids({1, 2, 3})}}});
  Fence({1, 2});
  Report(group_, 3, std::numeric_limits<int32_t>::max(), 10);
  Report(other->partitions[0].group, 3, std::numeric_limits<int32_t>::max(), 10);
  EXPECT_THAT(watch_.RemoveFenced(*image_, View()).error.ToString(), testing::HasSubstr("t-0"));
  EXPECT_THAT(watch_.RemoveFenced(*image_, View()).error.ToString(), testing::HasSubstr("u-0"));
  EXPECT_THAT(watch_.RemoveFenced(*image_, View()).error, IsOk());
}

TEST_F(RecoveryWatchTest, AnUncleanElectionReportsAPlanningError) {
  Stop({1, 2});
  Report(group_, 3, std::numeric_limits<int32_t>::max(), 10);
  EXPECT_THAT(watch_.ElectUncleanly(*image_, {group_}, View()).error,
              FailsWith(Errc::kInvalidRequest));
}

TEST_F(RecoveryWatchTest, ADataDirectoryThatReturnsKeepsItsReplica) {
  const std::vector<ReplicaImage> replicas = partition().replicas;
  Stop({2});
  Rejoin(2);
  EXPECT_EQ(KeepReturned(), 0U);
  Stop({2});
  Register(BrokerOf(2));
  const LogIndex wish = partition().wish;
  EXPECT_EQ(KeepReturned(), 1U);
  EXPECT_EQ(partition().target, replicas);
  EXPECT_THAT(partition().leaving, testing::IsEmpty());
  EXPECT_GT(partition().wish, wish);
  EXPECT_EQ(KeepReturned(), 0U);
}

TEST_F(RecoveryWatchTest, ADataDirectoryThatReturnsAfterItsReplacementGetsANewReplica) {
  Stop({2});
  Rejoin(2);
  Arrive();
  Stop({2});
  Register(BrokerOf(2));
  EXPECT_EQ(KeepReturned(), 0U);
  EXPECT_EQ(partition().target[1].since, image_->applied_index());
}

TEST_F(RecoveryWatchTest, ReturnedReplicasAreKeptInSeveralCalls) {
  TopicSpec spec{.name = "many"};
  for (size_t i = 0; i < RecoveryWatch::kCommandsMax; ++i) {
    spec.assignments.push_back({.partition = static_cast<int32_t>(i), .replicas = Ids({2})});
  }
  Create(spec);
  Stop({2});
  Rejoin(2);
  Stop({2});
  Register(BrokerOf(2));
  EXPECT_EQ(KeepReturned(), RecoveryWatch::kCommandsMax);
  EXPECT_EQ(KeepReturned(), 1U);
  EXPECT_EQ(KeepReturned(), 0U);
}

TEST_F(RecoveryWatchTest, ANewControllerContinuesTheWork) {
  Fence({1, 2});
  EXPECT_EQ(RemoveFenced(), 0U);
  watch_.Reset();
  Report(group_, 3, 2, 10);
  EXPECT_EQ(RemoveFenced(), 1U);
}

TEST_F(RecoveryWatchTest, OneCallReturnsALimitedNumberOfCommands) {
  constexpr size_t kPartitions = RecoveryWatch::kCommandsMax + 20;
  TopicSpec spec{.name = "many"};
  for (size_t i = 0; i < kPartitions; ++i) {
    spec.assignments.push_back({.partition = static_cast<int32_t>(i), .replicas = Ids({1, 2, 4})});
  }
  const std::shared_ptr<const TopicImage> topic = Create(spec);
  for (const PartitionImage& each : topic->partitions) leaders_[each.group] = {NodeId(1), Term(1)};
  Fence({4});
  EXPECT_EQ(RemoveFenced(), RecoveryWatch::kCommandsMax);
  EXPECT_EQ(RemoveFenced(), 20U);
  EXPECT_EQ(RemoveFenced(), 0U);
}

TEST_F(RecoveryWatchTest, ReplicasAreAddedAsBrokersBecomeAvailable) {
  Fence({1, 2});
  Stop({4, 5});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 0U);
  EXPECT_EQ(CountRestorable(*image_, live_), 0U);
  live_.insert(NodeId(4));
  EXPECT_EQ(CountRestorable(*image_, live_), 1U);
  EXPECT_EQ(RestoreReplicas(), 1U);
  EXPECT_EQ(CountRestorable(*image_, live_), 0U);
  Arrive();
  EXPECT_EQ(NodesOf(partition().replicas), Ids({3, 4}));
  EXPECT_EQ(partition().replicas_wanted, 3U);
  Rejoin(1);
  EXPECT_EQ(RestoreReplicas(), 1U);
  Arrive();
  EXPECT_EQ(NodesOf(partition().replicas), Ids({3, 4, 1}));
  EXPECT_EQ(partition().replicas_wanted, 0U);
}

TEST_F(RecoveryWatchTest, ARunningBrokerIsNotDrainedWhileTheRestorationCouldRefillIt) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  const auto drain = [this] {
    const ControllerDefaults defaults;
    ControllerTurn turn{
        image_, live_, defaults, random_, [](const std::string&) { return absl::OkStatus(); },
        {},     {}};
    const MoveSpec move{.topic = "t", .replicas = Ids({4}), .keeps_factor = true};
    return MoveReplicas{{move}}.Plan(turn)->front();
  };
  EXPECT_EQ(ErrcOf(drain()), Errc::kInvalidReplicationFactor);
  Stop({3});
  EXPECT_THAT(drain(), IsOk());
}

TEST_F(RecoveryWatchTest, AnEmptyBrokerIsNotDrainedWhileTheRestorationCouldFillIt) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  const auto drain = [this] { return PlanDrain(*image_, live_, NodeId(4), random_).status(); };
  EXPECT_THAT(drain(), FailsWith(Errc::kInvalidReplicationFactor));
  EXPECT_TRUE(absl::IsUnavailable(drain()));
  Stop({4});
  EXPECT_THAT(drain(), IsOk());
  Rejoin(1);
  Arrive();
  ASSERT_EQ(RestoreReplicas(), 1U);
  live_.insert(NodeId(4));
  EXPECT_THAT(drain(), IsOk());
}

TEST_F(RecoveryWatchTest, AMoveToTheInterimFactorIsRejectedUntilItCanEndTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  const auto reassign = [this] {
    const auto propose = [this](const std::string& command) { return Apply(command).outcome; };
    ControllerTurn turn{image_, live_, defaults_, random_, propose, {}, {}};
    return MoveReplicas{{MoveSpec{.topic = "t", .replicas = Ids({4})}}}.Plan(turn)->front();
  };
  EXPECT_THAT(reassign(), FailsWith(Errc::kInvalidReplicationFactor));
  ASSERT_EQ(RestoreReplicas(), 1U);
  EXPECT_THAT(reassign(), IsOk());
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 0U);
  EXPECT_EQ(NodesOf(partition().replicas), Ids({4}));
}

TEST_F(RecoveryWatchTest, AReassignmentToAnotherSizeEndsTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  Apply(PlanMove(*image_, {.topic = "t", .partition = 0, .replicas = Ids({3, 4})}, live_));
  Arrive();
  EXPECT_EQ(partition().replicas_wanted, 0U);
  EXPECT_EQ(RestoreReplicas(), 0U);
}

TEST_F(RecoveryWatchTest, AReassignmentThatDropsTheNewReplicasEndsTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  ASSERT_EQ(RestoreReplicas(), 1U);
  Apply(PlanMove(*image_, {.topic = "t", .partition = 0, .replicas = Ids({3})}, live_));
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 0U);
}

TEST_F(RecoveryWatchTest, AReassignmentOfTheSameSizeContinuesTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  Stop({5});
  ASSERT_EQ(RestoreReplicas(), 1U);
  std::vector<NodeId> reversed = NodesOf(partition().target);
  std::ranges::reverse(reversed);
  ASSERT_EQ(reversed.size(), 2U);
  Apply(PlanMove(*image_, {.topic = "t", .partition = 0, .replicas = reversed}, live_));
  EXPECT_EQ(partition().replicas_wanted, 3U);
}

TEST_F(RecoveryWatchTest, AnUncleanElectionNeedsAReportAndNoLeader) {
  Stop({1, 2});
  EXPECT_EQ(ElectUncleanly(), 0U);
  Report(group_, 3, 2, 10);
  leaders_[group_] = {NodeId(1), Term(3)};
  EXPECT_EQ(ElectUncleanly(), 0U);
  leaders_[group_].first = kNoNode;
  EXPECT_EQ(ElectUncleanly(), 1U);
  EXPECT_EQ(ElectUncleanly(), 0U) << "the report is that of the earlier member";
}

// The partition on brokers 1 to 3 loses brokers during a move.
class InterruptedMoveTest : public RecoveryWatchTest {
 protected:
  void Move(const std::vector<int32_t>& nodes) {
    Apply(PlanMove(*image_, {.topic = "t", .partition = 0, .replicas = Ids(nodes)}, live_));
  }
  // One letter for each broker.
  void SetRacks(const std::string& racks) {
    int32_t node = 0;
    for (const char rack : racks) {
      BrokerImage broker = NewBroker(++node);
      broker.rack = std::string(1, rack);
      Register(broker);
    }
  }
  // Elects `node` while every other broker is down, and then starts them again.
  void Elect(int32_t node) {
    const std::set<NodeId> all = std::exchange(live_, {NodeId(node)});
    Report(group_, node, 2, 10).since = partition().Find(NodeId(node), DiskOf(node).second)->since;
    ASSERT_EQ(ElectUncleanly(), 1U);
    live_ = all;
  }
  // The replicas once the controller has nothing left to do.
  std::vector<NodeId> Settle() {
    for (int step = 0; step < 5; ++step) {
      RestoreReplicas();
      Arrive();
    }
    EXPECT_THAT(partition().target, testing::IsEmpty());
    EXPECT_EQ(partition().replicas_wanted, 0U);
    return NodesOf(partition().replicas);
  }
};

TEST_F(InterruptedMoveTest, ANewReplicaThatIsElectedLeavesOnceAllOthersHaveCaughtUp) {
  Move({1, 4, 3});
  Elect(4);
  EXPECT_EQ(NodesOf(partition().target), Ids({1, 2, 3, 4}));
  Arrive();
  EXPECT_EQ(NodesOf(partition().replicas), Ids({1, 2, 3, 4}));
  EXPECT_EQ(Settle(), Ids({1, 2, 3}));
}

TEST_F(InterruptedMoveTest, AnElectedReplicaOfAnAbandonedMoveLeavesAgain) {
  Move({1, 4, 3});
  Move({1, 5, 3});
  Elect(4);
  EXPECT_EQ(Settle(), Ids({1, 2, 3}));
}

TEST_F(InterruptedMoveTest, AReplicaThatHasStoppedAgainLeavesInsteadOfALiveOne) {
  SetRacks("abccc");
  Move({1, 4, 3});
  Elect(4);
  Stop({1});
  EXPECT_EQ(Settle(), Ids({2, 3, 4}));
}

TEST_F(InterruptedMoveTest, AReplicaWhoseDiskIsFullOrHangsLeavesInsteadOfAHealthyOne) {
  Move({1, 4, 3});
  Elect(4);
  Move({1, 2, 3, 5});
  Elect(5);
  const auto propose = [this](const std::string& command) { return Apply(command).outcome; };
  ControllerTurn turn{image_, live_, defaults_, random_, propose, {}, {}};
  turn.replicas.full = {NodeId(1)};
  turn.replicas.hung = {NodeId(2)};
  ASSERT_THAT((MembersReached{group_, partition().wish}.Plan(turn)), IsOk());
  EXPECT_EQ(Settle(), Ids({3, 4, 5}));
}

TEST_F(InterruptedMoveTest, TheSurplusReplicaStaysIfAnotherIsFencedDuringItsRemoval) {
  Move({1, 4, 3});
  Elect(4);
  Arrive();
  leaders_[group_] = {NodeId(4), partition().recovery->term};
  Fence({1});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({2, 3, 4}));
}

TEST_F(InterruptedMoveTest, TheRemovalOfTheSurplusKeepsEveryRack) {
  SetRacks("aabcc");
  Move({1, 4, 3});
  Elect(4);
  EXPECT_EQ(Settle(), Ids({1, 3, 4}));
}

TEST_F(InterruptedMoveTest, ASecondElectionKeepsTheSurplusReplicaAndTheFactor) {
  Move({1, 4, 3});
  Elect(4);
  Elect(2);
  Arrive();
  Elect(4);
  EXPECT_EQ(NodesOf(partition().target), Ids({1, 2, 3, 4}));
  EXPECT_EQ(Settle(), Ids({1, 2, 3}));
}

TEST_F(InterruptedMoveTest, TheSurplusReplicaReplacesOneThatIsFenced) {
  Move({1, 4, 3});
  Elect(4);
  leaders_[group_] = {NodeId(4), partition().recovery->term};
  Fence({1});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(Settle(), Ids({2, 3, 4}));
}

TEST_F(InterruptedMoveTest, TheRepeatedMoveRemovesTheSurplusEvenIfItIsCancelled) {
  Move({1, 4, 3});
  Elect(4);
  Move({1, 4, 3});
  Apply(PlanMove(*image_, {.topic = "t", .partition = 0}, live_));
  EXPECT_EQ(Settle(), Ids({1, 2, 3}));
}

TEST_F(InterruptedMoveTest, AMoveToAnotherFactorReplacesTheRemovalOfTheSurplus) {
  Move({1, 4, 3});
  Elect(4);
  Move({1, 2, 3, 4, 5});
  EXPECT_EQ(Settle(), Ids({1, 2, 3, 4, 5}));
}

TEST_F(InterruptedMoveTest, ACancelledMoveDoesNotLowerTheFactor) {
  Move({3});
  Fence({1, 2});
  Elect(3);
  EXPECT_THAT(Settle(), testing::SizeIs(3));
}

TEST_F(InterruptedMoveTest, ACancelledMoveStillRaisesTheFactor) {
  Move({1, 2, 3, 4, 5});
  Elect(4);
  EXPECT_THAT(Settle(), testing::SizeIs(5));
}

TEST_F(InterruptedMoveTest, AMoveToAFencedBrokerLeavesARecoveringPartitionItsReplicas) {
  Elect(3);
  Move({4});
  leaders_[group_] = {NodeId(3), partition().recovery->term};
  Fence({4});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(Settle(), Ids({1, 2, 3}));
}

TEST_F(InterruptedMoveTest, OutgoingReplicasTakeThePlacesOfFencedOnes) {
  leaders_[group_] = {NodeId(1), Term(2)};
  Move({1, 4, 5});
  Fence({4, 5});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({1, 2, 3}));
}

TEST_F(InterruptedMoveTest, AnOutgoingReplicaThatCannotAppendTakesNoPlace) {
  leaders_[group_] = {NodeId(3), Term(2)};
  Move({3, 4, 5});
  failed_.insert(NodeId(1));
  Stop({2});
  Fence({5});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({3, 4}));
  EXPECT_EQ(partition().replicas_wanted, 3U);
}

TEST_F(InterruptedMoveTest, TheOutgoingReplicaOfTheFencedOnesRackTakesItsPlace) {
  SetRacks("abcbc");
  leaders_[group_] = {NodeId(1), Term(2)};
  Move({1, 4, 5});
  Fence({5});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({1, 4, 3}));
}

TEST_F(InterruptedMoveTest, OfTwoOutgoingReplicasTheLeaderStaysWhateverItsRack) {
  SetRacks("abbac");
  Move({1, 2});
  Arrive();
  leaders_[group_] = {NodeId(2), Term(2)};
  Move({3, 4});
  Fence({4});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({3, 2}));
}

TEST_F(InterruptedMoveTest, AnAbandonedMoveAppliesIfAllOtherReplicasAreFenced) {
  Register(NewBroker(6));
  leaders_[group_] = {NodeId(5), Term(2)};
  Move({4, 5});
  Move({6});
  Fence({1, 2, 3, 6});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({4, 5}));
}

TEST_F(InterruptedMoveTest, AnOutgoingReplicaWhoseDiskWasReplacedTakesNoPlace) {
  leaders_[group_] = {NodeId(1), Term(2)};
  Move({4});
  Stop({2});
  Rejoin(2);
  Fence({4});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({1, 3}));
  EXPECT_THAT(Settle(), testing::SizeIs(3));
}

TEST_F(InterruptedMoveTest, AMoveThatNamesAFencedBrokerDoesNotLowerTheFactor) {
  Elect(3);
  Move({3, 4});
  leaders_[group_] = {NodeId(3), partition().recovery->term};
  Fence({4});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(Settle(), Ids({3, 1, 2}));
}

TEST_F(InterruptedMoveTest, AMoveAwayFromAFailedReplicaContinuesDespiteTheSurplus) {
  Move({1, 4, 3});
  Elect(4);
  failed_.insert(NodeId(1));
  Move({4, 5, 3});
  leaders_[group_] = {NodeId(4), partition().recovery->term};
  Fence({3});
  ASSERT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(Settle(), Ids({4, 5, 2}));
}

}  // namespace
}  // namespace garam
