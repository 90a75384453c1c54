#include "broker/security/fair_pool.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

TEST(FairPoolTest, AddressesTakeTurnsAndEachKeepsItsOrder) {
  FakeBlockingPool threads;
  FairPool pool(threads);
  std::string order;
  const auto submit = [&](const char* address, char job) {
    pool.For(address).Submit([&order, job] { order += job; });
  };
  for (const char job : {'a', 'b', 'c', 'd'}) submit("10.0.0.1", job);
  threads.RunOne();
  for (const char job : {'X', 'Y'}) submit("10.0.0.2", job);
  threads.RunAll();
  submit("10.0.0.1", 'e');
  threads.RunAll();
  EXPECT_EQ(order, "abXcYde");
}

TEST(FairPoolTest, UnderOverloadTheNewestJobRunsFirst) {
  constexpr size_t kJobs = 4 * FairPool::kInOrderMax;
  for (const bool one_address : {true, false}) {
    FakeBlockingPool threads;
    FairPool pool(threads);
    std::vector<size_t> order;
    for (size_t job = 0; job < kJobs; ++job) {
      pool.For(std::to_string(one_address ? 0 : job)).Submit([&order, job] {
        order.push_back(job);
      });
    }
    threads.RunAll();
    ASSERT_EQ(order.size(), kJobs);
    EXPECT_GT(order.front(), kJobs / 2) << one_address;
  }
}

}  // namespace
}  // namespace garam
