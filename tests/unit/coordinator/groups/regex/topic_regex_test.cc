#include "coordinator/groups/regex/topic_regex.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam {
namespace {

TEST(TopicRegex, ReportsErrorsWithKafkasMessages) {
  for (const auto& [expression, fault] : {std::pair<std::string, std::string>{"orders-.*", ""},
                                          {"(a", "missing closing )"},
                                          {"[a", "missing closing ]"},
                                          {"*", "missing argument to repetition operator"},
                                          {"a**", "invalid nested repetition operator"},
                                          {"a{2000}", "invalid repeat count"},
                                          {"a\\", "trailing backslash at end of expression"},
                                          {"(?=a)", "invalid or unsupported Perl syntax"},
                                          {"(?P<a", "invalid named capture"},
                                          {"\\8", "invalid escape sequence"},
                                          {"[b-a]", "invalid character class range"}}) {
    EXPECT_EQ(TopicRegex::Fault(expression), fault) << expression;
    EXPECT_EQ(TopicRegex::Compile(expression).ok(), fault.empty()) << expression;
  }
  EXPECT_THAT(std::string(TopicRegex::Compile("(a").status().message()),
              testing::HasSubstr("`(a` is not a valid regular expression: missing closing )."));
}

TEST(TopicRegex, RefusesExpressionsThatTakeLongToCompile) {
  const auto compile = [](const std::string& part, int times) {
    std::string expression;
    for (int i = 0; i < times; ++i) expression += part;
    return TopicRegex::Compile(expression).status();
  };
  for (const char* costly : {"\\pL", "[\\P{Lu}]", "a{0,1000}", "a{1000,}"}) {
    EXPECT_NE(compile(costly, 3000).message().find("too many"), std::string::npos) << costly;
    EXPECT_TRUE(compile(costly, 3).ok()) << costly;
  }
  for (const char* cheap : {"\\\\p", "\\{1000}", "\\x{3000}", "a{2}"}) {
    EXPECT_TRUE(compile(cheap, 200).ok()) << cheap;
  }
}

}  // namespace
}  // namespace garam
