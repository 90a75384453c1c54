#include "broker/cluster/change_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam {
namespace {

using testing::ElementsAre;
using testing::EndsWith;

TEST(ChangeLogTest, PartitionsWithTheSameChangeShareALine) {
  ChangeLog log;
  EXPECT_TRUE(log.Add("elected", "a-0"));
  EXPECT_FALSE(log.Add("left", "a-0"));
  log.Add("elected", "b-1");
  log.Add("elected", "a-0");
  EXPECT_THAT(log.TakeLines(), ElementsAre("elected: a-0, b-1", "left: a-0"));
  EXPECT_TRUE(log.Add("left", "b-1"));
}

TEST(ChangeLogTest, EachFurtherPartitionIsCountedOnce) {
  ChangeLog log;
  for (int i = 0; i < 20'000; ++i) log.Add("elected", "t-" + std::to_string(i % 10'000));
  EXPECT_THAT(log.TakeLines(), ElementsAre(EndsWith("t-8, t-9 and 9990 more partitions")));
}

}  // namespace
}  // namespace garam
