#include "broker/records/response_sizer.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

TEST(ResponseSizerTest, OnlyALargeResponseThatIsReadQuicklyShowsAFastConsumer) {
  const MonoTime start = MonoTime() + Millis(1000);
  ResponseSizer sizer;
  EXPECT_FALSE(sizer.ShouldLimit(4, start));
  sizer.OnResponse(start, 2'000'000);
  EXPECT_TRUE(sizer.ShouldLimit(4, start + Millis(10)));
  EXPECT_FALSE(sizer.ShouldLimit(4, start + Millis(11)));
  sizer.OnResponse(start, 100'000);
  EXPECT_FALSE(sizer.ShouldLimit(4, start));
}

TEST(ResponseSizerTest, NoPartitionWaitsForMoreThanSixteenResponses) {
  ResponseSizer sizer;
  int full = 0;
  for (int i = 0; i < 32; ++i) {
    sizer.OnResponse(MonoTime(), 2'000'000);
    full += sizer.ShouldLimit(32, MonoTime()) ? 0 : 1;
    EXPECT_FALSE(sizer.ShouldLimit(33, MonoTime()));
  }
  EXPECT_EQ(full, 2);
}

TEST(ResponseSizerTest, TheLimitGrowsWithTheRoundTrip) {
  EXPECT_EQ(ResponseSizer::LimitFor(Micros(0)), 2U << 20);
  EXPECT_EQ(ResponseSizer::LimitFor(Micros(1000)), 100'000'000U);
}

}  // namespace
}  // namespace garam
