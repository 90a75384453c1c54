#include "cli/shared/topic_filter.h"

#include <gtest/gtest.h>

namespace garam::cli {
namespace {

bool Matches(const std::string& expression, const std::string& topic) {
  return TopicFilter::Compile(expression)->Matches(topic);
}

TEST(TopicFilter, MatchesWholeNames) {
  EXPECT_TRUE(Matches("order.*", "orders"));
  EXPECT_FALSE(Matches("order", "orders"));
  EXPECT_FALSE(Matches("rders", "orders"));
  EXPECT_FALSE(Matches("a|b", "ab"));
}

TEST(TopicFilter, ReadsListsBlanksAndQuotesAsKafka) {
  EXPECT_TRUE(Matches("\"a, b\"", "b"));
  EXPECT_TRUE(Matches("'a,b'", "a"));
  EXPECT_FALSE(Matches("a,b", "a,b"));
  EXPECT_TRUE(Matches("", ""));
}

TEST(TopicFilter, TakesAPatternAsItIs) {
  EXPECT_TRUE(TopicFilter::CompilePattern("a{1,2}")->Matches("aa"));
  EXPECT_FALSE(TopicFilter::CompilePattern("a,b")->Matches("a"));
}

TEST(TopicFilter, LooksAheadAsJava) {
  EXPECT_TRUE(Matches("(?!__).*", "orders"));
  EXPECT_FALSE(Matches("(?!__).*", "__consumer_offsets"));
}

TEST(TopicFilter, RejectsAnInvalidRegex) {
  EXPECT_EQ(TopicFilter::Compile("(a, b").status().message(), "(a|b is an invalid regex.");
}

}  // namespace
}  // namespace garam::cli
