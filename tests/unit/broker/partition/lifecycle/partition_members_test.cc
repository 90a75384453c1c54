#include "broker/partition/lifecycle/partition_members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace garam {
namespace {

// A partition on brokers 1 to 3 that has just been recovered from broker 1.
class PartitionMembersTest : public ::testing::Test {
 protected:
  static constexpr LogIndex kRecoveredAt{40};
  static constexpr Term kFirstTerm{100'005};

  PartitionMembersTest() {
    for (int32_t node = 1; node <= 3; ++node) {
      partition_.replicas.push_back(ReplicaOn(node, kRecoveredAt));
      before_.voters.push_back(VoterOf(ReplicaOn(node, LogIndex(0))));
    }
    partition_.target = partition_.replicas;
    partition_.wish = kRecoveredAt;
    partition_.recovery = PartitionRecovery{kRecoveredAt, kFirstTerm, NodeId(1)};
    state_.hard_state = {Term(5), NodeId(2), Incarnation(12)};
    state_.last_index = LogIndex(10);
    state_.terms.Append(Term(5), LogIndex(1), Offset(0));
    state_.configurations.push_back({LogIndex(3), before_});
  }

  static ReplicaImage ReplicaOn(int32_t node, LogIndex since) {
    return {NodeId(node), Incarnation(static_cast<uint64_t>(10 + node)), since};
  }
  static raft::Member VoterOf(const ReplicaImage& replica) {
    return {replica.node, MemberIdOf(replica), raft::MemberRole::kVoter};
  }
  const ReplicaImage& leader() const { return partition_.replicas[0]; }
  const raft::Configuration& latest() const { return state_.configurations.back().configuration; }

  PartitionImage partition_;
  raft::Configuration before_;
  raft::InitialState state_;
};

TEST_F(PartitionMembersTest, ARecoveryChangesTheMemberIdOfEveryReplica) {
  EXPECT_EQ(MemberIdOf(ReplicaOn(1, LogIndex(0))), Incarnation(11));
  EXPECT_NE(MemberIdOf(leader()), Incarnation(11));
  EXPECT_NE(MemberIdOf(leader()), MemberIdOf(ReplicaOn(1, kRecoveredAt + 1)));
}

TEST_F(PartitionMembersTest, OnlyTheReplicasThatTheRecoveryMadeInheritALog) {
  EXPECT_TRUE(InheritsLog(partition_, partition_.replicas[1]));
  EXPECT_FALSE(LeadsRecovery(partition_, partition_.replicas[1]));
  EXPECT_TRUE(LeadsRecovery(partition_, leader()));
  const ReplicaImage added_later = ReplicaOn(1, kRecoveredAt + 5);
  EXPECT_FALSE(InheritsLog(partition_, added_later));
  EXPECT_FALSE(LeadsRecovery(partition_, added_later));
}

TEST_F(PartitionMembersTest, TheRecoveryEndsOnceTheOtherReplicasHaveJoined) {
  EXPECT_TRUE(WantedBy(partition_).recovering);
  EXPECT_EQ(WantedBy(partition_).voters.size(), 3U);
  partition_.recovery->leader = kNoNode;
  EXPECT_FALSE(WantedBy(partition_).recovering);
  EXPECT_FALSE(LeadsRecovery(partition_, leader()));
  EXPECT_TRUE(InheritsLog(partition_, leader()));
}

TEST_F(PartitionMembersTest, TheChosenReplicaStartsAloneJustBeforeTheFirstTerm) {
  StartRecovery(partition_, leader(), state_);
  EXPECT_THAT(latest().voters, ::testing::ElementsAre(VoterOf(leader())));
  EXPECT_EQ(state_.hard_state, (HardState{kFirstTerm - 1, kNoNode, Incarnation(0)}));
}

TEST_F(PartitionMembersTest, ARestartBeforeTheFirstConfigurationKeepsTheTermAndTheVote) {
  const HardState voted{kFirstTerm, NodeId(1), MemberIdOf(leader())};
  state_.hard_state = voted;
  StartRecovery(partition_, leader(), state_);
  EXPECT_THAT(latest().voters, ::testing::ElementsAre(VoterOf(leader())));
  EXPECT_EQ(state_.hard_state, voted);
}

TEST_F(PartitionMembersTest, ARestartAfterAPromotionKeepsTheOtherVoters) {
  raft::Configuration promoted;
  promoted.voters = {VoterOf(leader()), VoterOf(partition_.replicas[1])};
  state_.hard_state.term = kFirstTerm;
  state_.terms.Append(kFirstTerm, LogIndex(8), Offset(5));
  state_.configurations.push_back({LogIndex(9), promoted});
  StartRecovery(partition_, leader(), state_);
  EXPECT_EQ(latest(), promoted);
}

TEST_F(PartitionMembersTest, AReplicaTakesItsOwnPlaceOnlyIfTheGroupHasNoOtherMember) {
  partition_ = PartitionImage{.replicas = {ReplicaOn(1, kRecoveredAt)}};
  TakeOwnPlace(partition_, leader(), NodeId(1), state_);
  EXPECT_EQ(latest(), before_);
  state_.configurations.back().configuration.voters.resize(1);
  TakeOwnPlace(partition_, leader(), NodeId(1), state_);
  EXPECT_THAT(latest().voters, ::testing::ElementsAre(VoterOf(leader())));
}

TEST_F(PartitionMembersTest, ANewMemberHasNoVotersUnlessItsLogWasDamaged) {
  EXPECT_TRUE(FoundersFor(partition_, leader(), /*damaged=*/false).empty());
  EXPECT_EQ(FoundersFor(partition_, leader(), /*damaged=*/true).voters.size(), 3U);
}

}  // namespace
}  // namespace garam
