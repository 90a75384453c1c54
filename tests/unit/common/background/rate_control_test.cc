#include "common/background/rate_control.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace garam {
namespace {

class RateControlTest : public ::testing::Test {
 protected:
  static constexpr double kRateMin = 16e6;
  static constexpr Duration kUsual = Millis(1);

  // Ends an interval in which background work has moved `used` bytes per second.
  void EndInterval(Duration latency, double used, int64_t writes = 10) {
    control_.EndInterval({.background_bytes = static_cast<int64_t>(used / 10),
                          .writes = writes,
                          .write_time = writes * latency});
  }
  // Lets the control learn the usual latency, and raise the rate to about 87 times its minimum.
  double RaiseRate() {
    EndInterval(kUsual, 0);
    for (int i = 0; i < 20; ++i) EndInterval(kUsual, control_.rate());
    return control_.rate();
  }

  RateControl control_{kRateMin};
};

TEST_F(RateControlTest, HasNoLimitWithoutProducers) {
  for (int i = 0; i < 3; ++i) control_.EndInterval({.background_bytes = 1 << 30});
  EXPECT_EQ(control_.rate(), RateControl::kUnlimited);
  EXPECT_FALSE(control_.has_slow_writes());
}

TEST_F(RateControlTest, HalvesTheUsedRateAfterSlowWritesAndRaisesItByAQuarter) {
  const double rate = RaiseRate();
  EndInterval(2 * kUsual, rate);
  EXPECT_TRUE(control_.has_slow_writes());
  EXPECT_NEAR(control_.rate(), rate / 2, 100);
  EndInterval(2 * kUsual, rate / 8);
  EXPECT_NEAR(control_.rate(), rate / 16, 100);
  EndInterval(kUsual * 3 / 2, control_.rate());
  EXPECT_FALSE(control_.has_slow_writes());
  EXPECT_NEAR(control_.rate(), 1.25 * rate / 16, 100);
}

TEST_F(RateControlTest, ForgetsARateThatIsNotUsedBesideProducers) {
  RaiseRate();
  for (int i = 0; i < 20; ++i) EndInterval(kUsual, 0);
  EXPECT_EQ(control_.rate(), 2 * kRateMin);
}

TEST_F(RateControlTest, RaisesARateThatOnlySomeIntervalsUse) {
  for (int i = 0; i < 20; ++i) EndInterval(kUsual, i % 4 == 1 ? 4 * control_.rate() : 0);
  EXPECT_GT(control_.rate(), 10 * kRateMin);
}

TEST_F(RateControlTest, ASingleWriteLowersTheRateOnlyIfItIsVerySlow) {
  const double rate = RaiseRate();
  for (int i = 0; i < 20; ++i) EndInterval(i % 3 == 0 ? 2 * kUsual : kUsual, rate, /*writes=*/1);
  EXPECT_GT(control_.rate(), rate);
  EndInterval(20 * kUsual, rate, /*writes=*/1);
  EXPECT_LT(control_.rate(), rate);
}

TEST_F(RateControlTest, DoublesTheRateOnceProducersStop) {
  EndInterval(kUsual, 0);
  control_.EndInterval({});
  EXPECT_EQ(control_.rate(), 2 * kRateMin);
  for (int i = 0; i < 12; ++i) control_.EndInterval({});
  EXPECT_EQ(control_.rate(), RateControl::kUnlimited);
}

TEST_F(RateControlTest, KeepsTheMinimumPlusTwiceTheProducersRate) {
  RaiseRate();
  for (int i = 0; i < 30; ++i) control_.EndInterval({.slows_peer = true});
  EXPECT_EQ(control_.rate(), kRateMin);
  for (int i = 0; i < 30; ++i) {
    control_.EndInterval({.producer_bytes = 5'000'000, .slows_peer = true});
  }
  EXPECT_NEAR(control_.rate(), kRateMin + 100e6, 100);
}

TEST_F(RateControlTest, AcceptsALatencyThatBackgroundWorkDoesNotCause) {
  const double rate = RaiseRate();
  for (int i = 0; i < 50; ++i) EndInterval(10 * kUsual, control_.rate());
  EXPECT_FALSE(control_.has_slow_writes());
  EXPECT_GT(control_.rate(), rate);
}

TEST_F(RateControlTest, DoesNotLearnItsFirstLatencyDuringAFastCopy) {
  for (int i = 0; i < 12; ++i) {
    const double used = std::min(control_.rate(), 4e9);
    EndInterval(Micros(1000 + static_cast<int64_t>(used / 1e5)), used);
  }
  EndInterval(2 * kUsual, control_.rate());
  EXPECT_TRUE(control_.has_slow_writes());
}

TEST_F(RateControlTest, OneLongStallDoesNotHideSlowWrites) {
  RaiseRate();
  EndInterval(Millis(5000), 0);
  EndInterval(3 * kUsual, 0);
  EXPECT_TRUE(control_.has_slow_writes());
}

// The disk moves at most 400 MB/s, and each 100 MB/s adds the usual latency to every write.
TEST_F(RateControlTest, EndlessBackgroundWorkDoesNotTakeEverMoreOfADisk) {
  constexpr int kIntervals = 6000;
  double sum = 0;
  for (int i = 0; i < kIntervals; ++i) {
    const double used = std::min(control_.rate(), 400e6);
    if (i >= 10) {
      ASSERT_LT(used, 125e6) << "interval " << i;
    }
    EndInterval(std::chrono::duration_cast<Duration>(kUsual * (1 + used / 100e6)), used);
    sum += used;
  }
  EXPECT_GT(sum / kIntervals, 3 * kRateMin);
}

}  // namespace
}  // namespace garam
