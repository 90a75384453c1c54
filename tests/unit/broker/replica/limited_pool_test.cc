#include "broker/replica/limited_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

using ::testing::ElementsAre;

TEST(LimitedPoolTest, PassesOnFewJobsAtATimeInOrder) {
  FakeBlockingPool behind;
  LimitedPool pool(behind, 2);
  std::vector<int> ran;
  for (int i = 0; i < 5; ++i) pool.Submit([&ran, i] { ran.push_back(i); });
  EXPECT_EQ(behind.pending(), 2U);
  behind.RunOne(1);
  EXPECT_EQ(behind.pending(), 2U);
  behind.RunAll();
  EXPECT_THAT(ran, ElementsAre(1, 0, 2, 3, 4));
  pool.Submit([&ran] { ran.push_back(5); });
  EXPECT_EQ(behind.pending(), 1U) << "a slot is free again";
}

}  // namespace
}  // namespace garam
