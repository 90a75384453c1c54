#include "common/background/scheduler.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

class BackgroundSchedulerTest : public ::testing::Test {
 protected:
  static constexpr size_t kRateMin = 1 << 20;

  // Adds one step for each character of `names`.
  void Add(BackgroundWork work, size_t bytes, const std::string& names) {
    for (const char name : names) {
      scheduler_->Run({work, bytes, owner_.token(), [this, name] { ran_ += name; }});
    }
  }
  // A peer's report keeps the rate at its minimum for the next interval.
  std::string RunLimitedInterval() {
    budget_.Reserve(BackgroundWork::kScrubbing, 0, NodeId(2), clock_.Mono());
    budget_.OnPeerHasSlowWrites(NodeId(2), clock_.Mono());
    return RunFor(RateControl::kInterval);
  }
  // The names of the steps that run in that time.
  std::string RunFor(Duration time) {
    executor_.RunFor(time);
    return std::exchange(ran_, {});
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  BackgroundBudget budget_{kRateMin};
  std::optional<BackgroundScheduler> scheduler_{std::in_place, budget_, executor_, clock_};
  Lifetime owner_;
  std::string ran_;
};

TEST_F(BackgroundSchedulerTest, RunsAStepLaterAndWhenTheBudgetAllowsIt) {
  RunLimitedInterval();
  Add(BackgroundWork::kCopy, kRateMin / 4, "ab");
  EXPECT_EQ(ran_, "");
  EXPECT_EQ(RunFor(Millis(249)), "a");
  EXPECT_EQ(RunFor(Millis(1)), "b");
}

TEST_F(BackgroundSchedulerTest, KindsOfWorkGetEqualSharesOfTheBytes) {
  RunLimitedInterval();
  Add(BackgroundWork::kCopy, kRateMin / 16, std::string(200, 'a'));
  Add(BackgroundWork::kCompaction, kRateMin / 4, std::string(200, 'b'));
  std::string ran;
  for (int i = 0; i < 100; ++i) ran += RunLimitedInterval();
  EXPECT_NEAR(static_cast<double>(std::ranges::count(ran, 'a')), 80, 3);
  EXPECT_NEAR(static_cast<double>(std::ranges::count(ran, 'b')), 20, 2);
}

TEST_F(BackgroundSchedulerTest, AStepWhoseOwnerHasEndedDoesNotRunAndTakesNoBytes) {
  RunLimitedInterval();
  Lifetime ended;
  for (const size_t bytes : {size_t{0}, kRateMin}) {
    scheduler_->Run({BackgroundWork::kCopy, bytes, ended.token(), [this] { ran_ += 'x'; }});
  }
  Add(BackgroundWork::kCopy, 1, "a");
  ended.End();
  EXPECT_EQ(RunFor(Duration(0)), "a");
}

TEST_F(BackgroundSchedulerTest, AStepMayAddTheNextOne) {
  scheduler_->Run({BackgroundWork::kDeletion, 1000, owner_.token(),
                   [this] { Add(BackgroundWork::kDeletion, 1000, "ab"); }});
  EXPECT_EQ(RunFor(Millis(1)), "ab");
}

TEST_F(BackgroundSchedulerTest, NoStepRunsAfterItsDestruction) {
  Add(BackgroundWork::kCopy, 1000, "ab");
  scheduler_.reset();
  EXPECT_EQ(RunFor(Millis(1)), "");
}

}  // namespace
}  // namespace garam
