#include "raft/adaptive_timeout.h"

#include "gtest/gtest.h"

namespace garam::raft {
namespace {

class AdaptiveTimeoutTest : public ::testing::Test {
 protected:
  void Beats(Duration gap, int count) {
    for (int i = 0; i < count; ++i) {
      now_ += gap;
      patience_.Note(gap, now_);
    }
  }

  MonoTime now_{std::chrono::hours(1)};
  AdaptiveTimeout patience_{Timing{}};
};

TEST_F(AdaptiveTimeoutTest, HeartbeatsInTimeAllowTheSilenceThatIsConfigured) {
  EXPECT_EQ(patience_.silence_max(), Millis(400));
  Beats(Millis(100), 50);
  EXPECT_EQ(patience_.silence_max(), Millis(400));
}

TEST_F(AdaptiveTimeoutTest, OneLateHeartbeatAllowsAsManyOfItsKind) {
  Beats(Millis(100), 5);
  Beats(Millis(200), 1);
  Beats(Millis(100), 5);
  EXPECT_EQ(patience_.silence_max(), Millis(800));
}

TEST_F(AdaptiveTimeoutTest, HasAnEnd) {
  Beats(Millis(900), 1);
  EXPECT_EQ(patience_.silence_max(), Millis(1200));
}

TEST_F(AdaptiveTimeoutTest, APeerThatWasStoppedIsNoticedAsSoonTheNextTime) {
  Beats(Millis(100), 5);
  Beats(Millis(1500), 1);
  EXPECT_EQ(patience_.silence_max(), Millis(400));
}

TEST_F(AdaptiveTimeoutTest, ForgetsWhatWasLateMinutesAgo) {
  Beats(Millis(250), 1);
  Beats(Millis(100), 590);
  EXPECT_EQ(patience_.silence_max(), Millis(1000)) << "a minute ago";
  Beats(Millis(100), 1200);
  EXPECT_EQ(patience_.silence_max(), Millis(400));
}

TEST_F(AdaptiveTimeoutTest, NeverAllowsLessThanIsConfigured) {
  Timing timing;
  timing.suspect_after = Millis(2000);
  AdaptiveTimeout patience(timing);
  EXPECT_EQ(patience.silence_max(), Millis(2000));
  patience.Note(Millis(900), now_);
  EXPECT_EQ(patience.silence_max(), Millis(2000));
}

}  // namespace
}  // namespace garam::raft
