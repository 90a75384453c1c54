#include "common/lifetime.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>

namespace garam {
namespace {

TEST(LifetimeTest, GuardPassesMoveOnlyArgumentsWhileTheOwnerLives) {
  const Lifetime lifetime;
  int received = 0;
  auto callback = lifetime.Guard([&](std::unique_ptr<int> value) { received = *value; });
  callback(std::make_unique<int>(7));
  EXPECT_EQ(received, 7);
}

TEST(LifetimeTest, GuardDropsTheCallAfterTheOwnerIsDestroyed) {
  std::optional<Lifetime> lifetime(std::in_place);
  int calls = 0;
  auto callback = lifetime->Guard([&] { ++calls; });
  callback();
  lifetime.reset();
  callback();
  EXPECT_EQ(calls, 1);
}

TEST(LifetimeTest, EndAffectsEarlierAndLaterTokens) {
  Lifetime lifetime;
  const Lifetime::Token earlier = lifetime.token();
  EXPECT_FALSE(earlier.ended());
  lifetime.End();
  EXPECT_TRUE(lifetime.ended());
  EXPECT_TRUE(earlier.ended());
  EXPECT_TRUE(lifetime.token().ended());
}

}  // namespace
}  // namespace garam
