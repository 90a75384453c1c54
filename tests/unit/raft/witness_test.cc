// Groups with a witness: raft/witness.h and raft/replication_set.cc.
#include "raft/witness.h"

#include "common/types/unclean_election.h"
#include "raft/limits.h"
#include "tests/unit/raft/core_fixture.h"

namespace garam::raft {
namespace {

using ::testing::ElementsAre;

constexpr Incarnation kSelf{9};

WitnessVoteRequest Request(int term, int last_term, int configuration, std::vector<NodeId> voters) {
  WitnessVoteRequest request;
  request.term = Term(term);
  request.incarnation = Incarnation(101);
  request.to = kSelf;
  request.last_term = Term(last_term);
  request.configuration_index = LogIndex(configuration);
  request.voters = std::move(voters);
  return request;
}

bool Grants(Witness& witness, NodeId from, const WitnessVoteRequest& request) {
  const std::optional<Message> response = witness.Step(from, request);
  return response && std::get<WitnessVoteReply>(*response).granted;
}

TEST(WitnessTest, VotesOnceInATerm) {
  Witness witness(kSelf, {});
  EXPECT_TRUE(Grants(witness, NodeId(1), Request(3, 2, 0, {NodeId(1)})));
  EXPECT_FALSE(Grants(witness, NodeId(2), Request(3, 2, 0, {NodeId(2)})));
  EXPECT_TRUE(Grants(witness, NodeId(1), Request(3, 2, 0, {NodeId(1)}))) << "a retry";
  EXPECT_TRUE(Grants(witness, NodeId(2), Request(4, 2, 0, {NodeId(2)})));
}

TEST(WitnessTest, APreVoteChangesNothing) {
  Witness witness(kSelf, {});
  WitnessVoteRequest request = Request(3, 2, 0, {NodeId(1)});
  request.pre = true;
  EXPECT_TRUE(Grants(witness, NodeId(1), request));
  EXPECT_EQ(witness.state(), WitnessState());
}

TEST(WitnessTest, AnExcludedReplicaNeedsANewerConfigurationToBeElected) {
  Witness witness(kSelf, {});
  ASSERT_TRUE(witness.Step(NodeId(1), WitnessUpdate{Term(3), kSelf, LogIndex(7), {NodeId(2)}}));
  EXPECT_FALSE(Grants(witness, NodeId(2), Request(4, 3, 6, {NodeId(2)})));
  EXPECT_FALSE(Grants(witness, NodeId(2), Request(4, 3, 7, {NodeId(2)})));
  EXPECT_TRUE(Grants(witness, NodeId(2), Request(4, 3, 8, {NodeId(2)})));
  EXPECT_TRUE(Grants(witness, NodeId(1), Request(5, 3, 7, {NodeId(1)})));
}

TEST(WitnessTest, ADelayedUpdateDoesNotOverwriteANewerOne) {
  Witness witness(kSelf, {});
  ASSERT_TRUE(witness.Step(NodeId(1), WitnessUpdate{Term(3), kSelf, LogIndex(9), {NodeId(2)}}));
  ASSERT_TRUE(witness.Step(NodeId(1), WitnessUpdate{Term(3), kSelf, LogIndex(7), {NodeId(4)}}));
  EXPECT_EQ(witness.state().told_index, LogIndex(9));
  EXPECT_THAT(witness.state().excluded, ElementsAre(NodeId(2)));
}

TEST(WitnessTest, ADeposedLeaderLearnsTheNewTerm) {
  Witness witness(kSelf, {});
  ASSERT_TRUE(Grants(witness, NodeId(2), Request(4, 3, 0, {NodeId(2)})));
  const auto response = witness.Step(NodeId(1), WitnessUpdate{Term(3), kSelf, LogIndex(9), {}});
  ASSERT_TRUE(response);
  EXPECT_EQ(std::get<WitnessUpdateReply>(*response).term, Term(4));
  EXPECT_EQ(witness.state().told_index, LogIndex(0));
}

TEST(WitnessTest, IgnoresMessagesForAnEarlierIncarnation) {
  Witness witness(Incarnation(10), {});
  EXPECT_FALSE(witness.Step(NodeId(1), Request(3, 2, 0, {NodeId(1)})));
}

class WithWitnessTest : public CoreTest {
 protected:
  void MakeTwo(bool unclean = false) {
    ClusterOptions options;
    options.nodes = 2;
    options.witness = true;
    options.adjust = [unclean](CoreOptions& core) { core.unclean_election = unclean; };
    MakeLed(options);
    cluster().ClearSent();
  }
  void Kill(NodeId node) {
    cluster().Crash(node, Cluster::Loss::kProcess);
    cluster().AnnounceDown(node);
    cluster().RunFor(Millis(300));
  }
  void Revive(NodeId node) {
    cluster().Restart(node);
    cluster().AnnounceRestarted(node);
    cluster().RunFor(Millis(1500));
  }
  LogIndex Write(NodeId node) {
    const auto index = cluster().Propose(node, "x");
    EXPECT_TRUE(index.ok()) << index.status();
    cluster().RunFor(Millis(50));
    return index.value_or(LogIndex(0));
  }
  bool CommitsAWrite(NodeId node) {
    const LogIndex written = Write(node);
    return core(node).commit_index() == written;
  }
  size_t MessagesToWitness() {
    return static_cast<size_t>(
        std::count_if(cluster().sent().begin(), cluster().sent().end(),
                      [](const Envelope& envelope) { return IsForWitness(envelope.message); }));
  }
};

TEST_F(WithWitnessTest, TheWitnessGetsNoMessagesWhileBothReplicasAreUp) {
  MakeTwo();
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(CommitsAWrite(kA));
  EXPECT_EQ(MessagesToWitness(), 0U);
}

TEST_F(WithWitnessTest, TheLeaderCommitsAfterTheFollowerDies) {
  MakeTwo();
  Kill(kB);
  EXPECT_FALSE(core(kA).InReplicationSet(kB));
  cluster().ClearSent();
  EXPECT_TRUE(CommitsAWrite(kA));
  EXPECT_EQ(MessagesToWitness(), 0U) << "the witness needs only one update";
}

TEST_F(WithWitnessTest, TheFollowerTakesOverAfterTheLeaderDies) {
  MakeTwo();
  Write(kA);
  Kill(kA);
  ASSERT_TRUE(core(kB).is_leader());
  EXPECT_TRUE(CommitsAWrite(kB));
}

TEST_F(WithWitnessTest, AReplicaThatLacksRecordsIsNotElected) {
  MakeTwo();
  Kill(kB);
  Write(kA);
  Kill(kA);
  Revive(kB);
  EXPECT_FALSE(core(kB).is_leader());
  EXPECT_TRUE(core(kB).lacks_records());
  Revive(kA);
  EXPECT_EQ(cluster().Leader(), kA);
  EXPECT_FALSE(core(kB).lacks_records());
}

TEST_F(WithWitnessTest, ACaughtUpReplicaRejoinsTheReplicationSet) {
  MakeTwo();
  Kill(kB);
  const LogIndex written = Write(kA);
  Revive(kB);
  EXPECT_TRUE(core(kA).InReplicationSet(kB));
  EXPECT_GE(core(kB).commit_index(), written);
  Kill(kA);
  EXPECT_TRUE(core(kB).is_leader());
}

TEST_F(WithWitnessTest, TheWitnessMayFailAfterItHasStoredTheSet) {
  MakeTwo();
  Kill(kB);
  cluster().StopWitness();
  cluster().AnnounceDown(cluster().witness());
  cluster().RunFor(Millis(2000));
  ASSERT_TRUE(core(kA).is_leader());
  EXPECT_TRUE(CommitsAWrite(kA));
}

TEST_F(WithWitnessTest, ACompleteReplicaIsElectedCleanlyEvenIfUncleanIsAllowed) {
  MakeTwo(/*unclean=*/true);
  Write(kA);
  Kill(kA);
  ASSERT_TRUE(core(kB).is_leader());
  EXPECT_FALSE(core(kB).elected_uncleanly());
  EXPECT_FALSE(LossBetween(Term(1), core(kB).last_term()));
}

TEST_F(WithWitnessTest, AnUncleanElectionElectsTheSurvivingReplica) {
  MakeTwo(/*unclean=*/true);
  Kill(kB);
  Kill(kA);
  Revive(kB);
  EXPECT_FALSE(core(kB).is_leader()) << "A may only be late";
  cluster().AnnounceDown(kA);
  cluster().RunFor(Millis(1500));
  EXPECT_TRUE(core(kB).is_leader());
  EXPECT_TRUE(core(kB).elected_uncleanly());
  EXPECT_TRUE(LossBetween(Term(1), core(kB).last_term()));
  EXPECT_FALSE(cluster().oracle().violations().empty()) << "the records that only A had are lost";
  cluster_.reset();
}

TEST_F(WithWitnessTest, ARequestForAnUncleanElectionThatFailedDoesNotTakeEffectLater) {
  MakeTwo();
  Kill(kB);
  Kill(kA);
  Revive(kB);
  cluster().Do(kB, [this](Core& core) { core.RequestUncleanElection(cluster().now()); });
  cluster().RunFor(kUncleanRequestDuration);
  cluster().AnnounceDown(kA);
  cluster().RunFor(Millis(1500));
  EXPECT_FALSE(core(kB).is_leader());
}

TEST_F(WithWitnessTest, ALaggingReplicaIsExcludedUntilItHasCaughtUp) {
  MakeTwo();
  cluster().HoldDisk(kB, true);
  Write(kA);
  EXPECT_LT(core(kA).commit_index(), core(kA).last_index());
  cluster().Do(kA, [&](Core& a) { a.Exclude(kB, now()); });
  cluster().RunFor(Millis(50));
  EXPECT_EQ(core(kA).commit_index(), core(kA).last_index());
  EXPECT_FALSE(core(kA).InReplicationSet(kB));
  cluster().HoldDisk(kB, false);
  cluster().RunFor(Millis(50));
  EXPECT_TRUE(core(kA).InReplicationSet(kB));
}

TEST_F(WithWitnessTest, FourReplicasSurviveTheLossOfTwo) {
  ClusterOptions options;
  options.nodes = 4;
  options.witness = true;
  MakeLed(options);
  Kill(kD);
  Kill(kA);
  const NodeId leader = cluster().Leader();
  ASSERT_NE(leader, kNoNode);
  EXPECT_TRUE(CommitsAWrite(leader));
}

}  // namespace
}  // namespace garam::raft
