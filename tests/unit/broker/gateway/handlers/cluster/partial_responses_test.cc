#include "common/types/partial_responses.h"

#include <gtest/gtest.h>

#include <utility>

namespace garam {
namespace {

TEST(PartialResponsesTest, RespondsAfterTheLastPart) {
  int sum = 0;
  int responded_with = 0;
  PartialResponses parts([&] { responded_with = sum; });
  const auto add = [&sum](int part) { sum += part; };
  parts.Expect(add)(1);  // Completes before the other parts are requested.
  auto second = parts.Expect(add);
  auto third = parts.Expect(add);
  parts.AllRequested();
  third(20);
  EXPECT_EQ(responded_with, 0);
  second(300);
  EXPECT_EQ(responded_with, 321);
}

TEST(PartialResponsesTest, RespondsImmediatelyWithoutParts) {
  bool responded = false;
  PartialResponses([&] { responded = true; }).AllRequested();
  EXPECT_TRUE(responded);
}

}  // namespace
}  // namespace garam
