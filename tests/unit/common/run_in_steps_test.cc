#include "common/run_in_steps.h"

#include <gtest/gtest.h>

#include <string>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

TEST(RunInStepsTest, OtherTasksRunBetweenTheSteps) {
  FakeClock clock;
  FakeExecutor executor(clock);
  std::string order;
  RunInSteps(executor, [&order, left = 3]() mutable {
    order += 's';
    return --left > 0;
  });
  executor.Post([&order] { order += 't'; });
  EXPECT_EQ(order, "");
  executor.RunReady();
  EXPECT_EQ(order, "stss");
}

}  // namespace
}  // namespace garam
