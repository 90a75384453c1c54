#include "common/alarm.h"

#include <gtest/gtest.h>

#include <optional>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

TEST(Alarm, FiresOnceAtTheEarliestTime) {
  FakeClock clock;
  FakeExecutor executor(clock);
  int fired = 0;
  Alarm alarm(executor, [&fired] { ++fired; });
  const MonoTime start = clock.Mono();
  alarm.ArmNoLaterThan(start + Millis(30));
  alarm.ArmNoLaterThan(start + Millis(10));
  alarm.ArmNoLaterThan(start + Millis(20));
  executor.RunFor(Millis(9));
  EXPECT_EQ(fired, 0);
  executor.RunFor(Millis(1));
  EXPECT_EQ(fired, 1);
  EXPECT_FALSE(alarm.set());
  executor.RunFor(Millis(100));
  EXPECT_EQ(fired, 1);
}

TEST(Alarm, DoesNotFireWhenCancelledOrDestroyed) {
  FakeClock clock;
  FakeExecutor executor(clock);
  int fired = 0;
  std::optional<Alarm> alarm;
  alarm.emplace(executor, [&fired] { ++fired; });
  alarm->ArmNoLaterThan(clock.Mono() + Millis(10));
  alarm->Cancel();
  executor.RunFor(Millis(10));
  alarm->ArmNoLaterThan(clock.Mono() + Millis(10));
  alarm.reset();
  executor.RunFor(Millis(10));
  EXPECT_EQ(fired, 0);
}

}  // namespace
}  // namespace garam
