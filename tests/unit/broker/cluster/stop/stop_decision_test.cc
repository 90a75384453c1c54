#include "broker/cluster/stop/stop_decision.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "broker/cluster/stop/catch_up_watch.h"

namespace garam {
namespace {

class StopDecisionTest : public ::testing::Test {
 protected:
  using State = StopDecision::NodeState;

  StopDecisionTest() {
    for (int node = 1; node <= 6; ++node)
      nodes_[NodeId(node)] = {State::kAvailable, Incarnation(1)};
    Place({1, 2, 3});
  }

  static std::vector<ReplicaImage> Replicas(const std::vector<int>& nodes) {
    std::vector<ReplicaImage> replicas;
    for (const int node : nodes) replicas.push_back({NodeId(node), Incarnation(1)});
    return replicas;
  }
  // All of them are in sync, and the first one leads.
  void Place(const std::vector<int>& nodes) {
    partition_.replicas = Replicas(nodes);
    SetIsr(nodes);
  }
  void SetIsr(const std::vector<int>& nodes) {
    state_ = {RaftGroupId(1), Term(1), NodeId(nodes.front()), 1, {}};
    for (const int node : nodes) state_.isr.emplace_back(node);
  }
  void SetWitness(int node) { partition_.witness = Replicas({node}).front(); }
  void Set(int node, State state) { nodes_[NodeId(node)].state = state; }
  void Fill(int node) { nodes_[NodeId(node)].has_full_disk = true; }
  void Wipe(int node) { nodes_[NodeId(node)].incarnation = Incarnation(2); }
  // The controller has registered the new data directory.
  void Repair(int node) {
    partition_.target = partition_.replicas;
    for (ReplicaImage& replica : partition_.target) {
      if (replica.node == NodeId(node)) replica = {replica.node, Incarnation(2), LogIndex(9)};
    }
  }

  static std::string TextOf(const StopVerdict& verdict) {
    if (verdict.blocking.count > 0) return verdict.blocking.examples[0].reason;
    if (verdict.unprotected.count > 0) return "never: " + verdict.unprotected.examples[0].reason;
    return verdict.unknown.empty() ? "yes" : "unknown";
  }
  std::string Decide(int node) const {
    StopDecision decision(NodeId(node), nodes_);
    decision.AddPartition("orders", 3, partition_, min_isr_, state_, reports_);
    return TextOf(decision.verdict());
  }
  // The voters have the metadata log up to these indexes, and 1000 is committed.
  std::string DecideMetadata(int node, const std::map<int, int64_t>& last_indexes) const {
    QuorumState quorum{NodeId(1), Term(1), LogIndex(1000)};
    std::vector<FormationVoter> voters;
    for (const auto& [voter, last] : last_indexes) {
      quorum.members.push_back({NodeId(voter), Incarnation(1), true, LogIndex(last)});
      voters.push_back({NodeId(voter), nodes_.at(NodeId(voter)).incarnation});
    }
    quorum.members.push_back({NodeId(6), Incarnation(1), false, LogIndex(1000)});
    StopDecision decision(NodeId(node), nodes_);
    decision.AddMetadata(voters, quorum);
    return TextOf(decision.verdict());
  }
  bool CaughtUp(int node) const { return HasCaughtUp(NodeId(node), partition_, state_); }

  std::map<NodeId, StopDecision::Node> nodes_;
  PartitionImage partition_;
  LeaderState state_;
  StopDecision::Reports reports_;
  size_t min_isr_ = 1;
};

TEST_F(StopDecisionTest, OnlyTheLaggingReplicaOfThreeCanStop) {
  EXPECT_EQ(Decide(1), "yes");
  SetIsr({1, 2});
  EXPECT_EQ(Decide(1), "broker 3 is not in sync");
  EXPECT_EQ(Decide(3), "yes");
  EXPECT_EQ(Decide(4), "yes");
}

TEST_F(StopDecisionTest, AMemberOfTheIsrCountsOnlyIfItsNodeIsAvailable) {
  const std::map<State, std::string> reasons{{State::kDown, "broker 3 is down"},
                                             {State::kStopping, "broker 3 is stopping"},
                                             {State::kHung, "broker 3 has a hung disk"},
                                             {State::kJustStarted, "broker 3 has just started"}};
  for (const auto& [state, reason] : reasons) {
    Set(3, state);
    EXPECT_EQ(Decide(1), reason);
  }
  nodes_.erase(NodeId(3));
  EXPECT_EQ(Decide(1), "broker 3 is down");
}

TEST_F(StopDecisionTest, AReplicaOnALostDiskDoesNotCountAlthoughTheIsrListsIt) {
  Wipe(3);
  EXPECT_EQ(Decide(1), "broker 3 is still copying it");
  Repair(3);
  EXPECT_EQ(Decide(1), "broker 3 is still copying it");
  EXPECT_EQ(Decide(3), "yes");
}

TEST_F(StopDecisionTest, FiveReplicasNeedAMajorityAndMinInSyncReplicas) {
  Place({1, 2, 3, 4, 5});
  SetIsr({1, 2, 3, 4});
  EXPECT_EQ(Decide(1), "yes");
  min_isr_ = 4;
  EXPECT_EQ(Decide(1), "broker 5 is not in sync");
  min_isr_ = 1;
  Set(4, State::kStopping);
  EXPECT_EQ(Decide(1), "broker 4 is stopping");
}

TEST_F(StopDecisionTest, AWitnessVotesButIsNoInSyncReplica) {
  Place({1, 2});
  SetWitness(3);
  for (const int node : {1, 2, 3}) EXPECT_EQ(Decide(node), "yes");
  min_isr_ = 2;
  EXPECT_EQ(Decide(1), "never: min.insync.replicas needs all of its 2 replicas");
  EXPECT_EQ(Decide(3), "yes");
  min_isr_ = 1;
  Set(3, State::kDown);
  EXPECT_EQ(Decide(1), "broker 3 is down");
  Set(3, State::kAvailable);
  SetIsr({1});
  EXPECT_EQ(Decide(1), "broker 2 is not in sync");
  EXPECT_EQ(Decide(2), "yes");
  EXPECT_EQ(Decide(3), "broker 2 is not in sync");
}

TEST_F(StopDecisionTest, AWitnessThatHasLostItsDiskDoesNotVote) {
  Place({1, 2});
  SetWitness(3);
  Wipe(3);
  EXPECT_NE(Decide(1), "yes");
}

TEST_F(StopDecisionTest, SomePartitionsNeverTolerateAStop) {
  min_isr_ = 5;
  EXPECT_EQ(Decide(1), "never: min.insync.replicas needs all of its 3 replicas");
  min_isr_ = 1;
  Place({1, 2});
  EXPECT_EQ(Decide(1), "never: it has two replicas and no witness");
  Place({1});
  state_.leader = kNoNode;
  EXPECT_EQ(Decide(1), "never: it has only one replica");
  EXPECT_EQ(Decide(2), "yes");
}

TEST_F(StopDecisionTest, APartitionThatNeedsAllReplicasStillKeepsItsMajority) {
  min_isr_ = 3;
  Set(3, State::kStopping);
  EXPECT_EQ(Decide(1), "broker 3 is stopping");
  Place({1, 2});
  SetWitness(4);
  SetIsr({1});
  EXPECT_EQ(Decide(1), "broker 2 is not in sync");
  EXPECT_EQ(Decide(2), "never: min.insync.replicas needs all of its 2 replicas");
}

TEST_F(StopDecisionTest, AFailedReplicaDoesNotWaitForARebuildThatNeedsIt) {
  Wipe(3);
  Repair(3);
  state_.leader = kNoNode;
  EXPECT_EQ(Decide(2), "it has no leader");
  reports_.has_failed = true;
  EXPECT_EQ(Decide(2), "yes");
  Set(3, State::kDown);
  EXPECT_EQ(Decide(2), "yes");
}

TEST_F(StopDecisionTest, AWitnessIsNeededAlthoughItsFormerReplicaHasFailed) {
  Place({1, 3});
  SetWitness(2);
  reports_.has_failed = true;
  EXPECT_EQ(Decide(2), "yes");
  Set(3, State::kDown);
  EXPECT_EQ(Decide(2), "broker 3 is down");
}

TEST_F(StopDecisionTest, TheRemainingMembersMustReachEachOther) {
  nodes_[NodeId(1)].unreached = {NodeId(2), NodeId(5)};
  EXPECT_EQ(Decide(3), "broker 1 cannot reach another replica");
  EXPECT_EQ(DecideMetadata(3, {{1, 1000}, {2, 1000}, {3, 1000}}),
            "broker 1 cannot reach another replica");
  EXPECT_EQ(Decide(1), "yes");
  EXPECT_EQ(Decide(2), "yes");
  Place({1, 3});
  SetWitness(5);
  EXPECT_EQ(Decide(3), "broker 1 cannot reach another replica");
}

TEST_F(StopDecisionTest, AFullDiskCountsOnlyForAnotherReplicaOnAFullDisk) {
  Fill(2);
  EXPECT_EQ(Decide(3), "broker 2 has a full disk");
  Fill(3);
  EXPECT_EQ(Decide(3), "yes");
  Place({1, 2});
  SetWitness(3);
  EXPECT_EQ(Decide(3), "broker 2 has a full disk");
  EXPECT_EQ(Decide(2), "yes");
}

TEST_F(StopDecisionTest, ReplicasOnFullDisksTakeTurnsInsteadOfWaitingForEachOther) {
  Fill(2);
  Fill(3);
  SetIsr({1});
  EXPECT_EQ(Decide(2), "broker 3 is not in sync");
  reports_.has_failed = true;
  EXPECT_EQ(Decide(2), "yes");
  state_.leader = kNoNode;
  EXPECT_EQ(Decide(2), "yes");
  Set(3, State::kStopping);
  EXPECT_EQ(Decide(2), "broker 3 is stopping");
}

TEST_F(StopDecisionTest, OnlyLostDisksMakeAPartitionOfflineForGood) {
  const std::string offline =
      "never: it is offline, because the disks of too many replicas are lost";
  state_.leader = kNoNode;
  reports_.leaderless = {{NodeId(1), {}}, {NodeId(2), {}}};
  Wipe(3);
  EXPECT_EQ(Decide(1), "it has no leader");
  Set(2, State::kDown);
  EXPECT_EQ(Decide(1), "it has no leader");
  Wipe(2);
  EXPECT_EQ(Decide(1), offline);
  reports_.leaderless[NodeId(1)].wants_unclean_election = true;
  EXPECT_EQ(Decide(1), "it has no leader");
  reports_.leaderless.clear();
  EXPECT_EQ(Decide(1), "it has no leader");

  partition_.replicas = Replicas({1, 3});
  SetWitness(4);
  reports_.leaderless = {{NodeId(1), {}}};
  EXPECT_EQ(Decide(1), offline);
  Set(4, State::kDown);
  EXPECT_EQ(Decide(1), "it has no leader");
}

TEST_F(StopDecisionTest, AMoveNeedsBothItsOldAndItsNewVoters) {
  partition_.target = Replicas({1, 4, 5});
  EXPECT_EQ(Decide(1), "yes");
  Set(5, State::kDown);
  EXPECT_EQ(Decide(1), "broker 5 is down");
  EXPECT_EQ(Decide(4), "broker 5 is down");
  EXPECT_EQ(Decide(2), "yes");
  Set(5, State::kAvailable);
  SetIsr({1, 2, 4, 5});
  EXPECT_EQ(Decide(2), "broker 3 is not in sync");
}

TEST_F(StopDecisionTest, TheEndOfAMoveIsWorthWaitingFor) {
  Place({1});
  partition_.target = Replicas({1, 2, 3});
  EXPECT_EQ(Decide(1), "broker 1 is needed until the reassignment has finished");
  // The old voters have another witness, which the metadata no longer names.
  Place({1, 2});
  partition_.target = Replicas({1, 4});
  SetWitness(5);
  EXPECT_EQ(Decide(2), "broker 2 is needed until the reassignment has finished");
}

TEST_F(StopDecisionTest, VotersOfAnAbandonedMoveBlockAllMembers) {
  partition_.leaving = Replicas({4});
  EXPECT_EQ(Decide(1), "yes");
  SetIsr({1, 2, 3, 4});
  EXPECT_EQ(Decide(1), "its replicas are changing");
  EXPECT_EQ(Decide(4), "its replicas are changing");
}

TEST_F(StopDecisionTest, TheIsrOfAnEarlierLeaderProvesNothing) {
  state_.isr_version = 0;
  EXPECT_EQ(Decide(1), "unknown");
  EXPECT_EQ(Decide(4), "yes");
  state_.leader = kNoNode;
  EXPECT_EQ(Decide(1), "it has no leader");
}

TEST_F(StopDecisionTest, TheMetadataNeedsAMajorityOfCurrentVoters) {
  const std::map<int, int64_t> current{{1, 1000}, {2, 1000}, {3, 990}};
  EXPECT_EQ(DecideMetadata(1, current), "yes");
  EXPECT_EQ(DecideMetadata(1, {{1, 1000}, {2, 1000}, {3, 10}}), "broker 3 is not in sync");
  EXPECT_EQ(DecideMetadata(1, {{1, 1000}, {2, 1000}}), "never: it has only two voters");
  EXPECT_EQ(DecideMetadata(1, {{1, 1000}}), "never: it has only one voter");
  Wipe(3);
  nodes_[NodeId(3)].is_controller = true;
  EXPECT_EQ(DecideMetadata(1, current), "controller 3 is still copying it");
  EXPECT_EQ(DecideMetadata(6, current), "yes");
}

TEST_F(StopDecisionTest, CountsAllPartitionsAndKeepsAFewExamples) {
  SetIsr({1, 3});
  StopDecision decision(NodeId(1), nodes_);
  for (int32_t i = 0; i < 1000; ++i) decision.AddPartition("orders", i, partition_, 1, state_, {});
  const StopVerdict& verdict = decision.verdict();
  EXPECT_EQ(verdict.blocking.count, 1000u);
  ASSERT_EQ(verdict.blocking.examples.size(), StopObstacles::kExamplesMax);
  EXPECT_EQ(verdict.blocking.examples[3].Text(), "orders-3: broker 2 is not in sync");
  EXPECT_EQ(verdict.Answer(/*allows_unprotected=*/true), StopAnswer::kNo);
}

TEST_F(StopDecisionTest, AReplicaHasCaughtUpOnceALiveLeaderListsItsCurrentDisk) {
  EXPECT_TRUE(CaughtUp(3));
  state_.isr_version = 0;
  EXPECT_FALSE(CaughtUp(3));
  EXPECT_TRUE(CaughtUp(1));
  SetIsr({1, 2});
  EXPECT_FALSE(CaughtUp(3));
  SetIsr({1, 2, 3});
  Repair(3);
  EXPECT_FALSE(CaughtUp(3));
  state_.leader = kNoNode;
  EXPECT_FALSE(CaughtUp(2));
}

TEST_F(StopDecisionTest, AReassignedReplicaNeedNotCatchUpButARestoredOneMust) {
  SetIsr({1, 2});
  partition_.target = Replicas({1, 2, 4});
  EXPECT_TRUE(CaughtUp(3));
  EXPECT_TRUE(CaughtUp(4));
  Place({1, 2});
  partition_.replicas_wanted = 3;
  EXPECT_FALSE(CaughtUp(4));
}

}  // namespace
}  // namespace garam
