#include "broker/partition/lifecycle/bounded_starts.h"

#include <gtest/gtest.h>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

class BoundedStartsTest : public testing::Test {
 protected:
  BoundedStartsTest() {
    for (int i = 0; i < 3; ++i) starts_.Add([this] { ++started_; });
  }

  // Reports the end of an operation that the event loop noticed `delay` late.
  void FinishLate(Duration delay) { starts_.DoneAndPause(clock_.Mono() - delay); }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  BoundedStarts starts_{executor_, clock_, 2};
  int started_ = 0;
};

TEST_F(BoundedStartsTest, StartsTheNextOperationWhenOneIsDone) {
  EXPECT_EQ(started_, 2);
  starts_.Done();
  EXPECT_EQ(started_, 3);
}

TEST_F(BoundedStartsTest, DoesNotPauseOnAnIdleMachine) {
  FinishLate(std::chrono::microseconds(100));
  EXPECT_EQ(started_, 3);
}

TEST_F(BoundedStartsTest, PausesInProportionToTheDelayOfTheEventLoop) {
  FinishLate(std::chrono::milliseconds(2));
  executor_.RunFor(std::chrono::milliseconds(15));
  EXPECT_EQ(started_, 2);
  executor_.RunFor(std::chrono::milliseconds(1));
  EXPECT_EQ(started_, 3);
}

TEST_F(BoundedStartsTest, MakesProgressOnAnOverloadedMachine) {
  FinishLate(std::chrono::seconds(10));
  executor_.RunFor(BoundedStarts::kPauseMax);
  EXPECT_EQ(started_, 3);
}

}  // namespace
}  // namespace garam
