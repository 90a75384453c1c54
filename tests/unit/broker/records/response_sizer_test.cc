#include "broker/records/response_sizer.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

TEST(ResponseSizerTest, OnlyALargeResponseThatIsReadQuicklyShowsAFastConsumer) {
  const MonoTime start = MonoTime() + Millis(1000);
  ResponseSizer sizer;
  EXPECT_FALSE(sizer.IsFast(start));
  sizer.OnResponse(start, 2'000'000);
  EXPECT_TRUE(sizer.IsFast(start + Millis(10)));
  EXPECT_FALSE(sizer.IsFast(start + Millis(11)));
  sizer.OnResponse(start, 100'000);
  EXPECT_FALSE(sizer.IsFast(start));
}

TEST(ResponseSizerTest, TheLimitGrowsWithTheRoundTrip) {
  EXPECT_EQ(ResponseSizer::LimitFor(Micros(0)), 2U << 20);
  EXPECT_EQ(ResponseSizer::LimitFor(Micros(1000)), 100'000'000U);
}

}  // namespace
}  // namespace garam
