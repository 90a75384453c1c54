#include "broker/partition/leadership.h"

#include "tests/unit/broker/partition/partition_fixture.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class LeadershipTest : public PartitionFixture {
 protected:
  raft::WantedMembers Wanted(uint64_t version) {
    return {version, {{kSelf, core_options_.incarnation, raft::MemberRole::kVoter}}};
  }
};

TEST_F(LeadershipTest, AnnouncesTheIsrOnceItsFirstEntryIsCommitted) {
  Lead();
  ASSERT_FALSE(announced_.empty());
  EXPECT_EQ(announced_.front().isr_version, 0U);
  EXPECT_EQ(announced_.back().leader, kSelf);
  EXPECT_GT(announced_.back().isr_version, 0U);
  EXPECT_THAT(announced_.back().isr, ElementsAre(kSelf));
  EXPECT_EQ(leadership_.confirmed_term(), context_.replica.core().term());
}

TEST_F(LeadershipTest, ReportsTheTargetMembersOnce) {
  Lead();
  EXPECT_THAT(members_reported_, IsEmpty());
  leadership_.SetWanted(Wanted(5), kSelf);
  for (int iteration = 0; iteration < 3; ++iteration) {
    context_.replica.MarkDirty();
    Settle(home_, pool_);
  }
  EXPECT_THAT(members_reported_, ElementsAre(LogIndex(5)));
}

TEST_F(LeadershipTest, ALeaderThatCannotAppendLeavesTheIsr) {
  Lead();
  EXPECT_TRUE(leadership_.HasMinIsr());
  const uint64_t version = announced_.back().isr_version;
  leadership_.SetCanAppend(kSelf, false);
  OnProgress();
  EXPECT_FALSE(leadership_.HasMinIsr());
  EXPECT_GT(announced_.back().isr_version, version);
  EXPECT_THAT(announced_.back().isr, IsEmpty());
}

TEST_F(LeadershipTest, BelowTheMinimumIsrANewLeaderWaitsForASlowFollowerButNotForAHungOne) {
  const NodeId slow(2);
  const NodeId hung(3);
  const auto config = std::make_shared<TopicConfig>();
  config->min_insync_replicas = 3;
  context_.config = config;
  leadership_.SetReplicationFactor(3);
  Open({{slow, Incarnation(12), raft::MemberRole::kVoter},
        {hung, Incarnation(13), raft::MemberRole::kVoter}});
  shard_.NodeDegraded(slow, raft::Degradation::kSlowDisk);
  shard_.NodeDegraded(hung, raft::Degradation::kHungDisk);
  context_.replica.core().Campaign(clock_.Mono());
  for (const bool pre : {true, false}) {
    context_.replica.Step(slow, raft::VoteReply{Term(1), pre, true});
    Settle(home_, pool_);
  }
  ASSERT_TRUE(leadership_.leading());
  EXPECT_TRUE(leadership_.isr().CanAppend(slow));
  EXPECT_FALSE(leadership_.isr().CanAppend(hung));
}

TEST_F(LeadershipTest, StepsDownOnceAnOutgoingVoterThatItNeedsRunsWithAnotherDirectory) {
  const NodeId outgoing(2);
  core_options_.may_omit_noop = true;
  Open({{outgoing, Incarnation(12), raft::MemberRole::kVoter}});
  context_.replica.core().Campaign(clock_.Mono());
  for (const bool pre : {true, false}) {
    context_.replica.Step(outgoing, raft::VoteReply{Term(1), pre, true});
    Settle(home_, pool_);
  }
  raft::WantedMembers wanted = Wanted(5);
  wanted.outgoing = {{outgoing, Incarnation(12), Incarnation(12)}};
  leadership_.SetWanted(wanted, kSelf);
  OnProgress();
  Settle(home_, pool_);
  ASSERT_TRUE(leadership_.confirmed());
  directory_state_ = DirectoryState::kLost;
  OnProgress();
  Settle(home_, pool_);
  EXPECT_FALSE(leadership_.leading());
}

TEST_F(LeadershipTest, AnOnlyVoterLeavesAJointConfigurationOnlyOnceItIsSynced) {
  const auto config = std::make_shared<TopicConfig>();
  config->flush_messages = config->flush_ms = 1'000'000;
  context_.config = config;
  core_options_.stage = raft::Stage::kWritten;
  Lead();
  const raft::Core& core = context_.replica.core();
  // This joint configuration names no other voter, so it commits without a response.
  raft::Configuration joint;
  joint.version = 5;
  joint.voters = joint.outgoing = core.configuration().voters;
  leadership_.SetWanted(Wanted(4), kSelf);
  context_.replica.MarkDirty();
  Settle(home_, pool_);
  const LogEntry entry{LogIndex(0), core.term(), EntryKind::kConfiguration,
                       Bytes::Take(joint.Encode())};
  const absl::StatusOr<LogIndex> index = context_.replica.Propose(core.term(), {entry});
  ASSERT_TRUE(index.ok()) << index.status();
  leadership_.SetWanted(Wanted(5), kSelf);
  home_.RunReady();  // The sync waits on the pool.
  ASSERT_GE(core.commit_index(), *index);
  ASSERT_LT(core.durable_index(), *index);
  EXPECT_TRUE(core.configuration().joint());
  Settle(home_, pool_);
  EXPECT_FALSE(core.configuration().joint());
}

}  // namespace
}  // namespace garam
