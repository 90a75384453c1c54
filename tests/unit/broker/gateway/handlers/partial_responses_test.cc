#include "common/partial_responses.h"

#include <gtest/gtest.h>

#include <utility>

namespace garam {
namespace {

TEST(PartialAnswersTest, AnswersWithTheLastPart) {
  int sum = 0;
  int answered_with = 0;
  PartialResponses parts([&] { answered_with = sum; });
  const auto add = [&sum](int part) { sum += part; };
  parts.Expect(add)(1);  // At once, before the others are asked for.
  auto second = parts.Expect(add);
  auto third = parts.Expect(add);
  parts.AllRequested();
  third(20);
  EXPECT_EQ(answered_with, 0);
  second(300);
  EXPECT_EQ(answered_with, 321);
}

TEST(PartialAnswersTest, AnswersAtOnceWhenNothingIsAskedFor) {
  bool answered = false;
  PartialResponses([&] { answered = true; }).AllRequested();
  EXPECT_TRUE(answered);
}

}  // namespace
}  // namespace garam
