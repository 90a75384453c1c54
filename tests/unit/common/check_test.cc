#include "common/check.h"

#include <gtest/gtest.h>

#include "common/logging.h"

namespace garam {
namespace {

TEST(CheckTest, EvaluatesTheConditionOnceAndTheMessageNever) {
  int conditions = 0;
  int messages = 0;
  GARAM_CHECK(++conditions > 0, "{}", ++messages);
  EXPECT_EQ(conditions, 1);
  EXPECT_EQ(messages, 0);
}

TEST(CheckDeathTest, ReportsTheConditionAndItsValuesEvenIfTheLogIsOff) {
  const auto violate = [](int commit, int last) {
    SetLogLevel(LogLevel::kOff);
    GARAM_CHECK(commit <= last, "commit {}, last {}", commit, last);
  };
  EXPECT_DEATH(violate(3, 2), "check_test.cc:.*`commit <= last` does not hold: commit 3, last 2");
}

}  // namespace
}  // namespace garam
