#include "broker/app/shutdown_wait.h"

#include <gtest/gtest.h>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

class ShutdownWaitTest : public ::testing::Test {
 protected:
  // The number of the check that ends the wait, or 0 if none of 100 does.
  int ChecksUntilOver(Duration limit, bool second_loop_runs) {
    ShutdownWait wait(clock_, {&first_, &second_}, limit);
    for (int check = 1; check <= 100; ++check) {
      first_.RunReady();
      if (second_loop_runs) second_.RunReady();
      clock_.Advance(wait.next_check() - clock_.Mono());
      if (wait.IsOver()) return check;
    }
    return 0;
  }

  FakeClock clock_;
  FakeExecutor first_{clock_};
  FakeExecutor second_{clock_};
};

TEST_F(ShutdownWaitTest, LastsUntilItsLimit) {
  EXPECT_EQ(ChecksUntilOver(kForever, true), 0);
  EXPECT_EQ(ChecksUntilOver(Millis(20'500), true), 21);
}

TEST_F(ShutdownWaitTest, EndsWhenAnyEventLoopHangs) {
  EXPECT_EQ(ChecksUntilOver(kForever, false), 10);
}

TEST_F(ShutdownWaitTest, APauseOfTheWholeProcessIsNoHang) {
  ShutdownWait wait(clock_, {&first_}, kForever);
  clock_.Advance(Millis(600'000));
  EXPECT_FALSE(wait.IsOver());
}

}  // namespace
}  // namespace garam
