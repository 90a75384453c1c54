#include "client/async/leader_router.h"

#include <gtest/gtest.h>

namespace garam::async {
namespace {

constexpr Leader kCurrentLeader{.broker = 1, .epoch = 5};

TEST(LeaderRouterTest, FollowsAHintUnlessItIsOlderOrNamesTheCurrentLeader) {
  EXPECT_TRUE(FollowsHint(kCurrentLeader, {2, 6}));
  EXPECT_TRUE(FollowsHint(kCurrentLeader, {2, 5}));
  EXPECT_FALSE(FollowsHint(kCurrentLeader, {2, 4}));
  EXPECT_FALSE(FollowsHint(kCurrentLeader, {1, 5}));
  EXPECT_FALSE(FollowsHint(kCurrentLeader, {-1, 6}));
}

TEST(LeaderRouterTest, DoesNotReturnToACutOffBrokerAfterFindingTheNewLeader) {
  // The channel has guessed the new leader, which rejects the old epoch and names itself.
  const Leader hint{.broker = 1, .epoch = 6};
  EXPECT_TRUE(FollowsHint(kCurrentLeader, hint));
  EXPECT_FALSE(FollowsMetadata(hint, {3, 5}, /*is_in_doubt=*/true));
}

TEST(LeaderRouterTest, MovesToAReadOnlyReplicaOnlyIfItsOwnBrokerIsInDoubt) {
  EXPECT_TRUE(FollowsMetadata(kCurrentLeader, {3, 5}, /*is_in_doubt=*/true));
  EXPECT_FALSE(FollowsMetadata(kCurrentLeader, {3, 5}, /*is_in_doubt=*/false));
}

TEST(LeaderRouterTest, FollowsMetadataWithANewerEpochAndALeader) {
  EXPECT_TRUE(FollowsMetadata(kCurrentLeader, {2, 6}, /*is_in_doubt=*/false));
  EXPECT_FALSE(FollowsMetadata(kCurrentLeader, {-1, 6}, /*is_in_doubt=*/true));
}

}  // namespace
}  // namespace garam::async
