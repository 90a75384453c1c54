// Elections after which the leader appends no no-op (CoreOptions::may_omit_noop).
#include "tests/unit/raft/core_fixture.h"

namespace garam::raft {
namespace {

using ::testing::ElementsAre;

class OmittedNoopTest : public CoreTest {
 protected:
  // A leads. B is the first to succeed it.
  void MakeIdle(int nodes = 3) {
    ClusterOptions options;
    options.nodes = nodes;
    options.adjust = [](CoreOptions& core) {
      core.may_omit_noop = true;
      core.preferred = kB;
    };
    MakeLed(options);
  }
  void Commit(NodeId leader, const std::string& payload) {
    ASSERT_TRUE(cluster().Propose(leader, payload).ok());
    cluster().RunFor(Millis(50));
  }
  void KillA() {
    cluster().Crash(kA, Cluster::Loss::kProcess);
    cluster().AnnounceDown(kA);
    cluster().RunFor(Millis(30));
    ASSERT_EQ(cluster().Leader(), kB);
  }
  // A has an entry that no other replica has received.
  void KillAWithAnUnsentEntry() {
    Commit(kA, "committed");
    cluster().Isolate(kA);
    Commit(kA, "unsent");
    KillA();
    cluster().Rejoin(kA);
  }
};

TEST_F(OmittedNoopTest, ANewGroupKeepsAnEmptyLog) {
  MakeIdle();
  EXPECT_TRUE(core(kA).confirmed());
  for (const NodeId node : cluster().ids()) EXPECT_EQ(core(node).last_index(), LogIndex(0));
  EXPECT_EQ(core(kC).leader(), kA);
}

TEST_F(OmittedNoopTest, TheSuccessorInAnIdleGroupKnowsTheCommitIndexAtOnce) {
  MakeIdle();
  Commit(kA, "a");
  KillA();
  EXPECT_TRUE(core(kB).confirmed());
  EXPECT_EQ(core(kB).last_index(), LogIndex(2));
  EXPECT_EQ(core(kB).commit_index(), LogIndex(2));
  Commit(kB, "b");
  EXPECT_EQ(core(kC).commit_index(), LogIndex(4));
}

TEST_F(OmittedNoopTest, OnlyTheFirstBatchOfATermFollowsANoop) {
  MakeIdle();
  EXPECT_EQ(cluster().Propose(kA, "a").value(), LogIndex(2));
  EXPECT_EQ(cluster().Propose(kA, "b").value(), LogIndex(3));
  EXPECT_EQ(core(kA).tail().Copy(LogIndex(1), 1).front().kind, EntryKind::kNoop);
}

TEST_F(OmittedNoopTest, RepeatedTransfersLeaveTheLogUnchanged) {
  MakeIdle();
  Commit(kA, "a");
  for (const NodeId next : {kB, kC, kA}) {
    cluster().Do(cluster().Leader(),
                 [&](Core& old) { EXPECT_TRUE(old.Transfer(next, now()).ok()); });
    cluster().RunFor(Millis(50));
    ASSERT_EQ(cluster().Leader(), next);
    EXPECT_EQ(core(next).last_index(), LogIndex(2));
  }
}

TEST_F(OmittedNoopTest, ASuccessorThatHasMissedTheCommitAppendsANoop) {
  MakeIdle();
  ASSERT_TRUE(cluster().Propose(kA, "a").ok());
  cluster().Run();
  ASSERT_EQ(core(kB).commit_index(), LogIndex(0));
  KillA();
  EXPECT_TRUE(core(kB).has_entry_of_term());
  EXPECT_EQ(core(kB).commit_index(), LogIndex(3));
}

TEST_F(OmittedNoopTest, ASuccessorAppendsANoopIfAnotherTermCameBetween) {
  MakeIdle();
  Commit(kA, "a");
  const Term between = core(kA).term() + 1;
  cluster().Step(kB, kC, VoteReply{between, /*pre=*/false, /*granted=*/false});
  KillA();
  EXPECT_GT(core(kB).term(), between);
  EXPECT_TRUE(core(kB).has_entry_of_term());
}

TEST_F(OmittedNoopTest, AReturningReplicaDropsTheEntriesThatTheLeaderLacks) {
  MakeIdle();
  KillAWithAnUnsentEntry();
  ASSERT_FALSE(core(kB).has_entry_of_term());
  cluster().Restart(kA);
  ASSERT_EQ(core(kA).last_index(), LogIndex(3));
  cluster().AnnounceRestarted(kA);
  cluster().AnnounceUp(kA);
  cluster().RunFor(Millis(50));
  EXPECT_THAT(cluster().Payloads(kA), ElementsAre("committed"));
}

// Otherwise A could still be elected, and commit the entry that B has told a client it lacks.
TEST_F(OmittedNoopTest, TheLeadershipIsConfirmedOnlyWithACommittedEntryOfTheTerm) {
  MakeIdle();
  KillAWithAnUnsentEntry();
  cluster().HoldDisk(kC, true);
  cluster().Do(kB, [&](Core& b) { EXPECT_TRUE(b.AskStillLeader(now()).ok()); });
  cluster().Run();
  EXPECT_TRUE(core(kB).has_entry_of_term());
  ASSERT_EQ(core(kB).commit_index(), LogIndex(2));
  // C has responded to the question, but has not stored the no-op.
  EXPECT_EQ(core(kB).progress().at(kC).round, 1u);
  EXPECT_EQ(cluster().confirmed_round(kB), 0u);
  cluster().HoldDisk(kC, false);
  cluster().FinishDurable(kC);
  cluster().Run();
  EXPECT_EQ(cluster().confirmed_round(kB), 1u);
}

TEST_F(OmittedNoopTest, AMembershipChangeNeedsACommittedEntryOfTheTerm) {
  MakeIdle();
  const LogEntry change{LogIndex(0), Term(0), EntryKind::kConfiguration,
                        Bytes::Take(core(kA).configuration().Encode())};
  EXPECT_FALSE(core(kA).Propose(core(kA).term(), {change}, now()).ok());
  Commit(kA, "a");
  EXPECT_TRUE(core(kA).Propose(core(kA).term(), {change}, now()).ok());
}

TEST_F(OmittedNoopTest, TheOnlyReplicaCommitsItsLogAtARestartWithoutAWrite) {
  MakeIdle(1);
  ASSERT_EQ(core(kA).last_index(), LogIndex(1)) << "the first election appends a no-op";
  cluster().Crash(kA, Cluster::Loss::kPower);
  cluster().Restart(kA);
  cluster().RunFor(Millis(50));
  EXPECT_TRUE(core(kA).confirmed());
  EXPECT_EQ(core(kA).last_index(), LogIndex(1));
  EXPECT_EQ(core(kA).commit_index(), LogIndex(1));
}

TEST_F(OmittedNoopTest, AFormerLeaderWithoutAnEntryKnowsThatItHasLed) {
  MakeIdle();
  cluster().AnnounceDown(kB);
  cluster().AnnounceDown(kC);
  cluster().RunFor(Millis(1000));
  ASSERT_FALSE(core(kA).is_leader());
  EXPECT_TRUE(core(kA).has_led_term());
  EXPECT_FALSE(core(kB).has_led_term());
}

}  // namespace
}  // namespace garam::raft
