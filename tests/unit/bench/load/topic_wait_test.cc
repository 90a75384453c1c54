#include "bench/load/topic_wait.h"

#include <gtest/gtest.h>

namespace garam::experiment {
namespace {

// A healthy partition, and one with this leader and ISR.
async::TopicState TopicWith(int32_t leader, std::vector<int32_t> isr) {
  return {.name = "t",
          .partitions = {{.leader = 1, .replicas = {1, 2}, .isr = {1, 2}},
                         {.leader = leader, .replicas = {1, 2, 3}, .isr = std::move(isr)}}};
}

TEST(TopicWaitTest, NeedsALeaderOtherThanTheAbsentBroker) {
  EXPECT_TRUE(ShowsGoal(TopicWith(2, {2, 3}), TopicGoal::kLeaders, 3));
  EXPECT_FALSE(ShowsGoal(TopicWith(3, {2, 3}), TopicGoal::kLeaders, 3));
  EXPECT_FALSE(ShowsGoal(TopicWith(-1, {2, 3}), TopicGoal::kLeaders, 3));
  EXPECT_FALSE(ShowsGoal({}, TopicGoal::kLeaders, 3));
}

TEST(TopicWaitTest, ChecksTheIsr) {
  EXPECT_TRUE(ShowsGoal(TopicWith(2, {1, 2}), TopicGoal::kShrunk, 3));
  EXPECT_FALSE(ShowsGoal(TopicWith(2, {2, 3}), TopicGoal::kShrunk, 3));
  EXPECT_TRUE(ShowsGoal(TopicWith(2, {1, 2, 3}), TopicGoal::kInSync, -1));
  EXPECT_FALSE(ShowsGoal(TopicWith(2, {1, 2}), TopicGoal::kInSync, -1));
}

}  // namespace
}  // namespace garam::experiment
