#include "broker/app/command_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

absl::StatusOr<CommandLine> ParseWords(std::vector<std::string> words) {
  words.insert(words.begin(), "garamd");
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  return ParseCommandLine(static_cast<int>(words.size()), arguments.data());
}

TEST(CommandLineTest, ReadsTheFileAndTheSettings) {
  const auto line = ParseWords({"--set", "a=1", "b=2", "--config", "x.properties", "--set=c=3"});
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_EQ(line->action, CommandLine::Action::kRun);
  EXPECT_EQ(line->file, "x.properties");
  EXPECT_THAT(line->sets, ElementsAre("a=1", "b=2", "c=3"));
}

TEST(CommandLineTest, AllOptionsAreOptional) {
  const auto line = ParseWords({});
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_EQ(line->action, CommandLine::Action::kRun);
  EXPECT_THAT(line->file, IsEmpty());
  EXPECT_THAT(line->sets, IsEmpty());
}

TEST(CommandLineTest, AcceptsAbbreviations) {
  const auto line = ParseWords({"--conf=x.properties", "--s", "a=1", "b=2", "--m"});
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_EQ(line->action, CommandLine::Action::kShowMetrics);
  EXPECT_EQ(line->file, "x.properties");
  EXPECT_THAT(line->sets, ElementsAre("a=1", "b=2"));
}

TEST(CommandLineTest, HelpAndVersionIgnoreLaterArguments) {
  EXPECT_EQ(ParseWords({"-h", "--foo"})->action, CommandLine::Action::kShowHelp);
  EXPECT_EQ(ParseWords({"--help"})->action, CommandLine::Action::kShowHelp);
  EXPECT_EQ(ParseWords({"--version"})->action, CommandLine::Action::kShowVersion);
}

TEST(CommandLineTest, ErrorsNameTheArgument) {
  const auto error = [](std::vector<std::string> words) {
    return std::string(ParseWords(std::move(words)).status().message());
  };
  EXPECT_THAT(error({"--foo"}), HasSubstr("--foo"));
  EXPECT_THAT(error({"--set", "a=1", "-xh"}), HasSubstr("-x"));
  EXPECT_THAT(error({"server.properties"}), HasSubstr("server.properties"));
  EXPECT_THAT(error({"--config", "a", "b"}), HasSubstr("unexpected argument 'b'"));
  EXPECT_THAT(error({"--config"}), HasSubstr("--config needs a value"));
  EXPECT_THAT(error({"--", "a"}), HasSubstr("unexpected argument 'a'"));
}

}  // namespace
}  // namespace garam
