#include "broker/cluster/nodes/leader_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

LeaderState State(uint64_t group, int32_t term, int32_t leader, uint64_t isr_version,
                  std::vector<NodeId> isr = {NodeId(1), NodeId(2)}) {
  return {RaftGroupId(group), Term(term), NodeId(leader), isr_version, std::move(isr)};
}

TEST(LeaderTableTest, ANewerTermOrIsrVersionWins) {
  LeaderTable table;
  EXPECT_TRUE(table.Merge(State(7, 3, 1, 1)));
  EXPECT_FALSE(table.Merge(State(7, 2, 2, 9)));
  EXPECT_FALSE(table.Merge(State(7, 3, 1, 1)));
  EXPECT_TRUE(table.Merge(State(7, 3, 1, 2, {NodeId(1)})));
  EXPECT_THAT(table.Get(RaftGroupId(7)).isr, ElementsAre(NodeId(1)));
  EXPECT_TRUE(table.Merge(State(7, 4, 2, 0)));
  EXPECT_EQ(table.Get(RaftGroupId(7)).leader, NodeId(2));
}

TEST(LeaderTableTest, ALeaderlessTermKeepsTheIsrOnRecord) {
  LeaderTable table;
  table.Merge(State(7, 3, 1, 1));
  EXPECT_TRUE(table.Merge(State(7, 4, -1, 0, {})));
  EXPECT_EQ(table.Get(RaftGroupId(7)).leader, kNoNode);
  EXPECT_THAT(table.Get(RaftGroupId(7)).isr, ElementsAre(NodeId(1), NodeId(2)));
}

// A member that is out of its group may be in a term that the group never comes to.
TEST(LeaderTableTest, ATermWithoutALeaderIsNoMoreThanADoubt) {
  LeaderTable table;
  table.Merge(State(7, 3, 1, 1));
  table.Merge(State(7, 5, -1, 0, {}));
  EXPECT_EQ(table.Get(RaftGroupId(7)).term, Term(3)) << "no leader has told clients of another";
  EXPECT_FALSE(table.Merge(State(7, 3, 1, 2))) << "it was under way before";
  EXPECT_FALSE(table.Merge(State(7, 4, 2, 0)));
  EXPECT_EQ(table.Get(RaftGroupId(7)).leader, kNoNode);
  EXPECT_THAT(table.Replace(NodeId(1), {{State(7, 3, 1, 2)}, {}}), ElementsAre(RaftGroupId(7)));
  EXPECT_EQ(table.Get(RaftGroupId(7)).leader, NodeId(1));
  EXPECT_FALSE(table.Merge(State(7, 3, -1, 0, {})));
  EXPECT_TRUE(table.Merge(State(7, 5, -1, 0, {})));
  EXPECT_TRUE(table.Merge(State(7, 5, 2, 0)));
  EXPECT_EQ(table.Get(RaftGroupId(7)).leader, NodeId(2));
}

TEST(LeaderTableTest, TwoTablesThatAgreeHaveEqualDigests) {
  LeaderTable mine;
  LeaderTable theirs;
  mine.Merge(State(7, 3, 1, 1));
  mine.Merge(State(8, 5, 1, 4));
  theirs.Merge(State(8, 4, 1, 2));
  theirs.Merge(State(8, 5, 1, 4));
  theirs.Merge(State(7, 3, 1, 1));
  EXPECT_EQ(mine.DigestsOf(NodeId(1)), theirs.DigestsOf(NodeId(1)));
  theirs.Merge(State(7, 3, 1, 2));
  EXPECT_NE(mine.DigestsOf(NodeId(1)), theirs.DigestsOf(NodeId(1)));
}

TEST(LeaderTableTest, AFullExchangeRepairsLostPushesBothWays) {
  LeaderTable leader;
  leader.Merge(State(8, 5, 1, 4));
  LeaderTable follower;
  follower.Merge(State(7, 3, 1, 1));  // No longer led by node 1: that push was lost.
  leader.SetFailed(NodeId(1), RaftGroupId(9), AppendFailure::kOther);
  const FullState full = leader.FullStateOf(NodeId(1), follower.RangesOf(NodeId(1)));
  EXPECT_THAT(follower.Replace(NodeId(1), full), ElementsAre(RaftGroupId(8), RaftGroupId(7)));
  EXPECT_EQ(follower.Get(RaftGroupId(7)).leader, kNoNode);
  EXPECT_EQ(follower.DigestsOf(NodeId(1)), leader.DigestsOf(NodeId(1)));
  EXPECT_THAT(follower.FailedOf(NodeId(1)), ElementsAre(RaftGroupId(9)));
  EXPECT_THAT(follower.Replace(NodeId(1), full), IsEmpty());
}

TEST(LeaderTableTest, ANodeLacksSpaceWhileAReplicaFailsForThatCause) {
  const NodeId node(1);
  LeaderTable table;
  table.SetFailed(node, RaftGroupId(9), AppendFailure::kNoSpace);
  EXPECT_TRUE(table.LacksSpace(node));
  table.SetFailed(node, RaftGroupId(9), AppendFailure::kOther);
  EXPECT_FALSE(table.LacksSpace(node));
  EXPECT_THAT(table.FailedOf(node), ElementsAre(RaftGroupId(9)));
  table.SetFailed(node, RaftGroupId(9), AppendFailure::kNone);
  EXPECT_EQ(table.DigestsOf(node), LeaderTable().DigestsOf(node));
}

TEST(LeaderTableTest, AFullExchangeSendsOnlyTheRangesThatDiffer) {
  LeaderTable leader;
  LeaderTable follower;
  for (int group = 1; group <= 20'000; ++group) {
    leader.Merge(State(group, 1, 1, 1));
    follower.Merge(State(group, 1, 1, 1));
  }
  leader.Merge(State(5000, 1, 1, 2));
  leader.Resign(NodeId(1), RaftGroupId(9000), Term(1));
  follower.Merge(State(30'000, 1, 1, 1));  // The leader has no group in this range.
  const FullState full = leader.FullStateOf(NodeId(1), follower.RangesOf(NodeId(1)));
  EXPECT_LT(full.led.size(), 300u);
  EXPECT_THAT(follower.Replace(NodeId(1), full),
              ElementsAre(RaftGroupId(5000), RaftGroupId(9000), RaftGroupId(30'000)));
  EXPECT_EQ(follower.DigestsOf(NodeId(1)), leader.DigestsOf(NodeId(1)));
  EXPECT_THAT(leader.FullStateOf(NodeId(1), follower.RangesOf(NodeId(1))).led, IsEmpty());
}

TEST(LeaderTableTest, ALeaderMayResignWithinItsTerm) {
  LeaderTable table;
  table.Merge(State(7, 3, 1, 2));
  EXPECT_FALSE(table.Resign(NodeId(2), RaftGroupId(7), Term(3)));
  EXPECT_FALSE(table.Resign(NodeId(1), RaftGroupId(7), Term(2)));
  EXPECT_TRUE(table.Resign(NodeId(1), RaftGroupId(7), Term(3)));
  EXPECT_EQ(table.Get(RaftGroupId(7)).leader, kNoNode);
  EXPECT_EQ(table.DigestsOf(NodeId(1)), LeaderTable().DigestsOf(NodeId(1)));
  EXPECT_THAT(table.Get(RaftGroupId(7)).isr, ElementsAre(NodeId(1), NodeId(2)));
}

TEST(LeaderTableTest, ForgettingAGroupTakesItOutOfTheDigest) {
  LeaderTable table;
  HeartbeatDigests before = table.DigestsOf(NodeId(1));
  table.Merge(State(7, 3, 1, 1));
  table.Forget(RaftGroupId(7));
  EXPECT_EQ(table.DigestsOf(NodeId(1)), before);
}

}  // namespace
}  // namespace garam
