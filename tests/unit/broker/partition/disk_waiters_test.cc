#include "broker/partition/disk_waiters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/status/statusor.h"

namespace garam {
namespace {

TEST(DiskWaitersTest, EachCompletionRunsOnce) {
  DiskWaiters waiters;
  std::vector<int> results;
  const auto record = [&results](const absl::StatusOr<int>& result) {
    results.push_back(result.value_or(-1));
  };
  const auto early = waiters.Track(record);
  const auto late = waiters.Track(record);
  early(1);
  waiters.FailAll(absl::UnavailableError("the disk hangs"));
  late(2);
  EXPECT_THAT(results, ::testing::ElementsAre(1, -1));
}

}  // namespace
}  // namespace garam
