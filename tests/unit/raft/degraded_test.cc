// Tests of leadership on degraded nodes.
#include "tests/unit/raft/core_fixture.h"

namespace garam::raft {
namespace {

class DegradedTest : public CoreTest {
 protected:
  void Announce(NodeId node, Degradation degradation,
                const std::vector<NodeId>& to = {kA, kB, kC}) {
    for (const NodeId told : to) {
      cluster().Do(told, [&](Core& core) { core.NodeDegraded(node, degradation, now()); });
    }
  }
  void Hang(NodeId node) {
    cluster().HoldDisk(node, true);
    Announce(node, Degradation::kHungDisk);
  }
  bool Commits() {
    const NodeId leader = cluster().Leader();
    if (leader == kNoNode) return false;
    const absl::StatusOr<LogIndex> index = cluster().Propose(leader, "x");
    cluster().RunFor(Millis(50));
    return index.ok() && core(leader).commit_index() >= *index;
  }
};

TEST_F(DegradedTest, ALeaderResignsWithoutItsDisk) {
  MakeLed();
  cluster().HoldDisk(kA, true);
  ASSERT_TRUE(Commits());
  Announce(kA, Degradation::kHungDisk);
  cluster().RunFor(Millis(10));
  EXPECT_FALSE(core(kA).is_leader());
  EXPECT_TRUE(Commits());
}

TEST_F(DegradedTest, AHungNodeCatchesUpWithAControllerWhoseTermItCannotStore) {
  MakeLed({.adjust = [](CoreOptions& options) { options.group = kMetadataGroup; },
           .configuration = {}});
  cluster().HoldDisk(kC, true);
  cluster().Isolate(kC);
  ASSERT_TRUE(Commits());
  cluster().Do(kA, [&](Core& a) { EXPECT_TRUE(a.Transfer(kB, now()).ok()); });
  cluster().RunFor(Millis(50));
  ASSERT_EQ(cluster().Leader(), kB);
  cluster().Rejoin(kC);
  ASSERT_TRUE(Commits());
  cluster().Do(kB, [](Core& b) { b.TrimTail(0); });
  Announce(kC, Degradation::kHungDisk);
  ASSERT_TRUE(Commits());
  EXPECT_EQ(core(kC).commit_index(), core(kB).commit_index());

  cluster().Do(kB, [&](Core& b) { b.SendFailed(kC, now()); });
  ASSERT_TRUE(Commits());
  cluster().RunFor(Millis(2000));
  EXPECT_EQ(core(kC).commit_index(), core(kB).commit_index());
}

TEST_F(DegradedTest, OnlyAHungNodeReportsAGapInItsMetadataBeforeItHasStoredTheTerm) {
  Make({.adjust = [](CoreOptions& options) { options.group = kMetadataGroup; },
        .configuration = {}});
  cluster().HoldDisk(kC, true);
  const Append beyond_log{Term(5), 1, LogIndex(9), Term(5), LogIndex(0), {}};
  cluster().Step(kC, kA, beyond_log);
  EXPECT_THAT(Sent<AppendReply>(kC, kA), ::testing::IsEmpty());
  Announce(kC, Degradation::kHungDisk);
  cluster().Step(kC, kA, beyond_log);
  EXPECT_THAT(Sent<AppendReply>(kC, kA),
              ::testing::ElementsAre(::testing::Field(&AppendReply::rejected, true)));
}

TEST_F(DegradedTest, FollowersReplaceAHungLeaderThatDoesNotResign) {
  MakeLed();
  cluster().Isolate(kA);
  Announce(kA, Degradation::kHungDisk, {kB, kC});
  cluster().RunFor(Millis(1100));
  EXPECT_NE(cluster().Leader(), kA);
  EXPECT_TRUE(Commits());
}

TEST_F(DegradedTest, AHungLeaderStaysUntilTheOthersAreAMajority) {
  MakeLed();
  cluster().Isolate(kC);
  cluster().AnnounceSuspect(kC);
  cluster().HoldDisk(kA, true);
  Announce(kA, Degradation::kHungDisk, {kA, kB});
  cluster().ClearSent();
  cluster().RunFor(Millis(5000));
  EXPECT_THAT(cluster().sent(), ::testing::IsEmpty());
  cluster().Rejoin(kC);
  cluster().AnnounceUp(kC);
  cluster().RunFor(Millis(1000));
  EXPECT_NE(cluster().Leader(), kA);
  EXPECT_TRUE(Commits());
}

TEST_F(DegradedTest, TheSuccessorIsNotDegradedItself) {
  for (const NodeId other : {kB, kC}) {
    MakeLed();
    Announce(other, Degradation::kNetwork);
    Announce(kA, Degradation::kNetwork);
    const Term before = core(kA).term();
    cluster().RunFor(Millis(5000));
    EXPECT_EQ(cluster().Leader(), other == kB ? kC : kB);
    EXPECT_EQ(core(kA).term(), before + 1);
  }
}

TEST_F(DegradedTest, ASlowReplicaWithTheOnlyCompleteLogLeadsUntilTheOthersAreAMajority) {
  MakeLed();
  Announce(kB, Degradation::kSlowDisk);
  cluster().Isolate(kC);
  ASSERT_TRUE(Commits());
  cluster().Crash(kA, Cluster::Loss::kProcess);
  cluster().Rejoin(kC);
  cluster().AnnounceDown(kA);
  cluster().RunFor(Millis(3000));
  EXPECT_EQ(cluster().Leader(), kB);
  EXPECT_TRUE(Commits());
  cluster().Restart(kA);
  cluster().AnnounceUp(kA);
  cluster().RunFor(Millis(3000));
  EXPECT_NE(cluster().Leader(), kB);
  EXPECT_TRUE(Commits());
}

TEST_F(DegradedTest, AGroupSleepsAgainWhenItsLeaderRecovers) {
  MakeLed();
  Announce(kA, Degradation::kHungDisk);
  Announce(kA, Degradation::kNone);
  for (const NodeId node : {kA, kB, kC}) EXPECT_FALSE(core(node).NextDeadline().has_value());
}

TEST_F(DegradedTest, TheRepliesThatWaitForAHungDiskAreBounded) {
  MakeLed();
  Hang(kA);
  cluster().RunFor(std::chrono::minutes(5));
  cluster().ClearSent();
  cluster().FinishHardState(kA);
  EXPECT_LE(Sent<AppendReply>(kA, cluster().Leader()).size(), 40U);
}

TEST_F(DegradedTest, AHungLeaderStaysWhileWritesBeforeFsyncNeedIt) {
  const auto set_min_isr = [this](size_t min_isr) {
    for (const NodeId node : {kA, kB, kC}) {
      cluster().Do(node, [min_isr](Core& each) { each.SetMinIsr(min_isr); });
    }
  };
  for (const Stage stage : {Stage::kWritten, Stage::kDurable}) {
    ClusterOptions options;
    options.stage = stage;
    MakeLed(options);
    set_min_isr(3);
    Announce(kA, Degradation::kHungDisk);
    cluster().RunFor(Millis(5000));
    EXPECT_EQ(cluster().Leader() == kA, stage == Stage::kWritten);
    set_min_isr(2);
    cluster().RunFor(Millis(2000));
    EXPECT_NE(cluster().Leader(), kA);
    EXPECT_TRUE(Commits());
  }
}

TEST_F(DegradedTest, OneOfTwoReplicasReplacesALeaderThatReceivesNothing) {
  ClusterOptions options;
  options.nodes = 2;
  options.witness = true;
  MakeLed(options);
  cluster().filter = [](const Envelope& envelope) { return envelope.to != kA; };
  for (const NodeId silent : {kB, cluster().witness()}) {
    cluster().Do(kA, [&](Core& a) { a.NodeSuspect(silent, now()); });
    cluster().RunFor(Millis(100));
  }
  cluster().RunFor(Millis(1000));
  cluster().AnnounceSuspect(kA);
  cluster().RunFor(Millis(2000));
  EXPECT_EQ(cluster().Leader(), kB);
  EXPECT_TRUE(Commits());
}

TEST_F(DegradedTest, AnElectionWaitsForASlowWitness) {
  ClusterOptions options;
  options.nodes = 2;
  options.witness = true;
  MakeLed(options);
  cluster().message_delay = [this](const Envelope& envelope) {
    const auto* reply = std::get_if<WitnessVoteReply>(&envelope.message);
    return envelope.from == cluster().witness() && reply != nullptr && !reply->pre ? Millis(700)
                                                                                   : Millis(1);
  };
  cluster().Crash(kA, Cluster::Loss::kProcess);
  cluster().AnnounceDown(kA);
  cluster().RunFor(Millis(3000));
  EXPECT_EQ(cluster().Leader(), kB);
}

}  // namespace
}  // namespace garam::raft
