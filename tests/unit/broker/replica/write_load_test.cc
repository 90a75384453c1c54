#include "broker/replica/write_load.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

class WriteLoadTest : public ::testing::Test {
 protected:
  // Counts the writes, and moves to the start of the next interval.
  void WriteForAnInterval(size_t writes) {
    for (size_t i = 0; i < writes; ++i) load_.Count(now_);
    now_ += WriteLoad::kInterval;
  }

  MonoTime now_{std::chrono::seconds(1000)};
  WriteLoad load_;
};

TEST_F(WriteLoadTest, WritesOfDifferentIntervalsDoNotAddUp) {
  for (int i = 0; i < 3; ++i) {
    WriteForAnInterval(WriteLoad::kHighWrites - 1);
    EXPECT_FALSE(load_.IsHigh(now_));
  }
}

TEST_F(WriteLoadTest, IsHighUntilAnIntervalHasHadFewWrites) {
  for (int i = 0; i < 3; ++i) {
    WriteForAnInterval(WriteLoad::kHighWrites);
    EXPECT_TRUE(load_.IsHigh(now_ + WriteLoad::kInterval - Millis(1)));
  }
  WriteForAnInterval(1);
  EXPECT_FALSE(load_.IsHigh(now_));
}

}  // namespace
}  // namespace garam
