#include "raft/adaptive_timeout.h"

#include "gtest/gtest.h"

namespace garam::raft {
namespace {

class AdaptiveTimeoutTest : public ::testing::Test {
 protected:
  void ReceiveHeartbeats(Duration gap, int count) {
    for (int i = 0; i < count; ++i) {
      now_ += gap;
      timeout_.RecordGap(gap, now_);
    }
  }

  MonoTime now_{std::chrono::hours(1)};
  AdaptiveTimeout timeout_{Timing{}};
};

TEST_F(AdaptiveTimeoutTest, PunctualHeartbeatsKeepTheConfiguredTimeout) {
  EXPECT_EQ(timeout_.silence_max(), Millis(400));
  ReceiveHeartbeats(Millis(100), 50);
  EXPECT_EQ(timeout_.silence_max(), Millis(400));
}

TEST_F(AdaptiveTimeoutTest, ALateHeartbeatScalesTheTimeout) {
  ReceiveHeartbeats(Millis(100), 5);
  ReceiveHeartbeats(Millis(200), 1);
  ReceiveHeartbeats(Millis(100), 5);
  EXPECT_EQ(timeout_.silence_max(), Millis(800));
}

TEST_F(AdaptiveTimeoutTest, TheTimeoutIsCapped) {
  ReceiveHeartbeats(Millis(900), 1);
  EXPECT_EQ(timeout_.silence_max(), Millis(1200));
}

TEST_F(AdaptiveTimeoutTest, AGapAboveTheCapIsIgnored) {
  ReceiveHeartbeats(Millis(100), 5);
  ReceiveHeartbeats(Millis(1500), 1);
  EXPECT_EQ(timeout_.silence_max(), Millis(400));
}

TEST_F(AdaptiveTimeoutTest, ForgetsLateHeartbeatsAfterTwoMinutes) {
  ReceiveHeartbeats(Millis(250), 1);
  ReceiveHeartbeats(Millis(100), 590);
  EXPECT_EQ(timeout_.silence_max(), Millis(1000)) << "a minute ago";
  ReceiveHeartbeats(Millis(100), 1200);
  EXPECT_EQ(timeout_.silence_max(), Millis(400));
}

TEST_F(AdaptiveTimeoutTest, NeverFallsBelowTheConfiguredTimeout) {
  Timing timing;
  timing.suspect_after = Millis(2000);
  AdaptiveTimeout timeout(timing);
  EXPECT_EQ(timeout.silence_max(), Millis(2000));
  timeout.RecordGap(Millis(900), now_);
  EXPECT_EQ(timeout.silence_max(), Millis(2000));
}

}  // namespace
}  // namespace garam::raft
