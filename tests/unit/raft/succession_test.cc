// Which replica becomes the next leader.
#include "tests/unit/raft/core_fixture.h"

namespace garam::raft {
namespace {

class SuccessionTest : public CoreTest {
 protected:
  void AnnounceStarted(NodeId node, Duration ago) {
    for (NodeId observer : cluster().ids()) {
      if (cluster().alive(observer)) core(observer).NodeStarted(node, now() - ago);
    }
  }
  // Kills A and returns the next leader.
  NodeId SuccessorOfA() {
    cluster().Crash(kA, Cluster::Loss::kProcess);
    cluster().AnnounceDown(kA);
    cluster().RunFor(Millis(30));
    return cluster().Leader();
  }
  void MakeLedPreferring(NodeId preferred) {
    ClusterOptions options;
    options.adjust = [preferred](CoreOptions& core) { core.preferred = preferred; };
    MakeLed(options);
    cluster().RunFor(std::chrono::hours(1));
  }
};

TEST_F(SuccessionTest, ARecentlyRestartedReplicaRanksLast) {
  MakeLedPreferring(kC);
  AnnounceStarted(kC, std::chrono::seconds(6));
  EXPECT_EQ(SuccessorOfA(), kB);
}

TEST_F(SuccessionTest, AReplicaStartedLongAgoOrWithTheOthersKeepsItsRank) {
  MakeLedPreferring(kC);
  AnnounceStarted(kC, std::chrono::minutes(2));
  EXPECT_EQ(SuccessorOfA(), kC);
  MakeLedPreferring(kC);
  AnnounceStarted(kB, std::chrono::seconds(7));
  AnnounceStarted(kC, std::chrono::seconds(6));
  EXPECT_EQ(SuccessorOfA(), kC);
}

TEST_F(SuccessionTest, ATransferAvoidsARecentlyRestartedReplica) {
  MakeLedPreferring(kC);
  AnnounceStarted(kC, std::chrono::seconds(6));
  cluster().Do(kA, [&](Core& a) { EXPECT_TRUE(a.Transfer(kNoNode, now()).ok()); });
  cluster().Run();
  EXPECT_EQ(cluster().Leader(), kB);
}

TEST_F(SuccessionTest, AVoterThatLearnsOfTheLossLateStillGrantsThePreVote) {
  MakeLedPreferring(kB);
  cluster().Crash(kA, Cluster::Loss::kProcess);
  cluster().Do(kB, [&](Core& b) { b.NodeDown(kA, now()); });
  cluster().RunFor(Millis(10));
  ASSERT_EQ(core(kB).role(), Role::kPreCandidate);
  cluster().Do(kC, [&](Core& c) { c.NodeDown(kA, now()); });
  cluster().Run();
  EXPECT_EQ(cluster().Leader(), kB);
}

TEST_F(SuccessionTest, AReplicaWithALongerLogDoesNotWaitForItsTurn) {
  MakeLedPreferring(kB);
  cluster().Cut(kA, kB);
  ASSERT_TRUE(cluster().Propose(kA, "only on A and C").ok());
  cluster().Run();
  EXPECT_EQ(SuccessorOfA(), kC);
}

TEST_F(SuccessionTest, PreVotesThatCrossDoNotSplitTheVote) {
  MakeLedPreferring(kB);
  const Term before = core(kA).term();
  cluster().message_delay = [](const Envelope&) { return Millis(5); };
  cluster().Crash(kA, Cluster::Loss::kProcess);
  cluster().AnnounceDown(kA);
  for (const NodeId node : {kC, kB}) cluster().Do(node, [&](Core& one) { one.Campaign(now()); });
  cluster().RunFor(Millis(50));
  EXPECT_EQ(cluster().Leader(), kB);
  EXPECT_EQ(core(kB).term(), before + 1);
}

TEST_F(SuccessionTest, AReplicaYieldsOnlyOnceToACandidateThatCannotWin) {
  MakeLedPreferring(kB);
  cluster().Crash(kA, Cluster::Loss::kProcess);
  cluster().filter = [](const Envelope& envelope) {
    const auto* reply = std::get_if<VoteReply>(&envelope.message);
    return envelope.to != kB || reply == nullptr;
  };
  cluster().AnnounceDown(kA);
  for (int round = 0; round < 16; ++round) {
    cluster().Do(kB, [&](Core& b) { b.Campaign(now()); });
    cluster().RunFor(Millis(50));
  }
  EXPECT_EQ(cluster().Leader(), kC);
}

TEST_F(SuccessionTest, ALeaderIsElectedWhenResponsesTakeLongerThanTheElectionTimeout) {
  MakeLedPreferring(kB);
  cluster().message_delay = [](const Envelope&) { return Millis(1500); };
  cluster().Crash(kA, Cluster::Loss::kProcess);
  cluster().AnnounceDown(kA);
  cluster().RunFor(std::chrono::seconds(20));
  EXPECT_NE(cluster().Leader(), kNoNode);
}

}  // namespace
}  // namespace garam::raft
