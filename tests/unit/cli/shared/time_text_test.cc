#include "cli/shared/time_text.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>
#include <optional>

namespace garam::cli {
namespace {

// Sets TZ until the end of the scope.
class ScopedTimeZone {
 public:
  explicit ScopedTimeZone(const char* rule) {
    if (const char* previous = std::getenv("TZ")) previous_ = previous;
    Set(rule);
  }
  ScopedTimeZone(const ScopedTimeZone&) = delete;
  ScopedTimeZone& operator=(const ScopedTimeZone&) = delete;
  ~ScopedTimeZone() { Set(previous_ ? previous_->c_str() : nullptr); }

 private:
  static void Set(const char* rule) {
    EXPECT_EQ(rule == nullptr ? unsetenv("TZ") : setenv("TZ", rule, 1), 0);
    tzset();
  }

  std::optional<std::string> previous_;
};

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

TEST(TimeTextTest, OnlyTheLocalTimeFollowsTheTimeZone) {
  const ScopedTimeZone zone("KST-9");
  EXPECT_EQ(LocalTimeText("%FT%T.%f%z", 1'700'000'000'007), "2023-11-15T07:13:20.007+0900");
  EXPECT_EQ(UtcTimeText("%FT%T.%f%z", 1'700'000'000'007), "2023-11-14T22:13:20.007+0000");
}

TEST(TimeTextTest, TheOffsetIsThatOfTheFormattedTime) {
  const ScopedTimeZone zone("EST5EDT,M3.2.0,M11.1.0");
  constexpr int64_t kEndOfDaylightSavingMs = 1'699'164'000'000;
  EXPECT_EQ(LocalTimeText("%T.%f%z", kEndOfDaylightSavingMs - 1), "01:59:59.999-0400");
  EXPECT_EQ(LocalTimeText("%T.%f%z", kEndOfDaylightSavingMs), "01:00:00.000-0500");
}

}  // namespace
}  // namespace garam::cli
