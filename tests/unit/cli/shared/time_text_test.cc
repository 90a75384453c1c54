#include "cli/shared/time_text.h"

#include <gtest/gtest.h>

namespace garam::cli {
namespace {

TEST(TimeTextTest, MillisecondsHaveThreeDigits) {
  EXPECT_EQ(UtcTimeText("%FT%T.%fZ", 1'700'000'000'007), "2023-11-14T22:13:20.007Z");
}

TEST(TimeTextTest, ATimeBefore1970CountsFromThePreviousSecond) {
  EXPECT_EQ(UtcTimeText("%FT%T.%f", -1), "1969-12-31T23:59:59.999");
  EXPECT_EQ(UtcTimeText("%FT%T.%f", -1000), "1969-12-31T23:59:59.000");
}

TEST(TimeTextTest, EveryTimestampOfARecordHasAText) {
  EXPECT_EQ(UtcTimeText("%Y-%m-%d %T.%f", INT64_MAX), "292278994-08-17 07:12:55.807");
  EXPECT_EQ(UtcTimeText("%Y-%m-%d %T.%f", INT64_MIN), "-292275055-05-16 16:47:04.192");
}

}  // namespace
}  // namespace garam::cli
