#include "broker/records/response_sizer.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

constexpr size_t kLimitNearby = 2 << 20;

ResponseSizer SizerWith(std::optional<Micros> round_trip) {
  return ResponseSizer([round_trip] { return round_trip; });
}

TEST(ResponseSizerTest, OnlyALargeResponseThatIsReadQuicklyShowsAFastConsumer) {
  const MonoTime start = MonoTime() + Millis(1000);
  ResponseSizer sizer = SizerWith(Micros(0));
  EXPECT_EQ(sizer.LimitFor(4, start), SIZE_MAX);
  sizer.OnResponse(start, 2'000'000);
  EXPECT_EQ(sizer.LimitFor(4, start + Millis(10)), kLimitNearby);
  EXPECT_EQ(sizer.LimitFor(4, start + Millis(11)), SIZE_MAX);
  sizer.OnResponse(start, 100'000);
  EXPECT_EQ(sizer.LimitFor(4, start), SIZE_MAX);
}

TEST(ResponseSizerTest, NoPartitionWaitsForMoreThanSixteenResponses) {
  ResponseSizer sizer = SizerWith(Micros(0));
  int full = 0;
  for (int i = 0; i < 32; ++i) {
    sizer.OnResponse(MonoTime(), 2'000'000);
    full += sizer.LimitFor(32, MonoTime()) == SIZE_MAX ? 1 : 0;
    EXPECT_EQ(sizer.LimitFor(33, MonoTime()), SIZE_MAX);
  }
  EXPECT_EQ(full, 2);
}

TEST(ResponseSizerTest, TheLimitGrowsWithTheRoundTrip) {
  const auto limit_with = [](std::optional<Micros> round_trip) {
    ResponseSizer sizer = SizerWith(round_trip);
    sizer.OnResponse(MonoTime(), 2'000'000);
    return sizer.LimitFor(1, MonoTime());
  };
  EXPECT_EQ(limit_with(Micros(1000)), 100'000'000U);
  EXPECT_EQ(limit_with(std::nullopt), SIZE_MAX);
}

}  // namespace
}  // namespace garam
