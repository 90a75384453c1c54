#include "common/background/budget.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

class BackgroundBudgetTest : public ::testing::Test {
 protected:
  static constexpr size_t kMiB = 1 << 20;
  static constexpr NodeId kPeer{2};
  static constexpr BackgroundWork kCopy = BackgroundWork::kCopy;

  double RateOfNextInterval() { return budget_.Rate(now_ += RateControl::kInterval); }

  MonoTime now_{std::chrono::seconds(1000)};
  BackgroundBudget budget_{kMiB};
};

TEST_F(BackgroundBudgetTest, AStepBeginsWhenTheRateHasPaidForTheEarlierOnes) {
  budget_.OnProducerWrite(0, Millis(1), now_);
  ASSERT_EQ(RateOfNextInterval(), kMiB);
  EXPECT_EQ(budget_.Reserve(kCopy, kMiB / 4, kNoNode, now_), now_);
  EXPECT_EQ(budget_.Reserve(kCopy, kMiB / 2, kNoNode, now_), now_ + Millis(250));
  EXPECT_EQ(budget_.Reserve(kCopy, 1, kNoNode, now_), now_ + Millis(750));
}

TEST_F(BackgroundBudgetTest, TheLimitEndsAfterProducersHaveStopped) {
  budget_.OnProducerWrite(kMiB, Millis(1), now_);
  EXPECT_DOUBLE_EQ(RateOfNextInterval(), 11 * kMiB);
  EXPECT_GE(budget_.Rate(now_ + std::chrono::hours(1)), RateControl::kUnlimited);
}

TEST_F(BackgroundBudgetTest, OnlyAPeerThatHasRecentlyReceivedBytesLowersTheRate) {
  budget_.Reserve(kCopy, kMiB, kPeer, now_);
  budget_.OnPeerHasSlowWrites(NodeId(3), now_);
  EXPECT_EQ(RateOfNextInterval(), RateControl::kUnlimited);
  budget_.OnPeerHasSlowWrites(kPeer, now_ += Millis(500));
  EXPECT_EQ(RateOfNextInterval(), RateControl::kUnlimited);
  budget_.Reserve(kCopy, kMiB, kPeer, now_);
  budget_.OnPeerHasSlowWrites(kPeer, now_);
  EXPECT_DOUBLE_EQ(RateOfNextInterval(), 5 * kMiB);
  EXPECT_FALSE(budget_.HasSlowWrites(now_)) << "a peer's report is not passed on";
}

// The usual latency is unknown, and must not be learned beside background work.
TEST_F(BackgroundBudgetTest, AReceivedCatchUpIsBackgroundWork) {
  for (const size_t received : {kMiB, kMiB, size_t{0}, size_t{0}}) {
    budget_.OnCatchUpReceived(received, now_);
    budget_.OnProducerWrite(0, Millis(1), now_);
    now_ += RateControl::kInterval;
    if (received > 0) {
      EXPECT_TRUE(budget_.HasSlowWrites(now_));
    }
  }
  EXPECT_FALSE(budget_.HasSlowWrites(now_));
}

}  // namespace
}  // namespace garam
