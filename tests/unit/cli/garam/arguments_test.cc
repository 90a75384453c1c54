#include "cli/garam/arguments.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/garam/advice.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr Option kOptions[] = {
    {.name = "count", .help = "", .type = Option::Type::kInteger, .value = "COUNT", .letter = 'c'},
    {.name = "set", .help = "", .type = Option::Type::kText, .is_repeatable = true},
};
constexpr Action kPots[] = {
    {.name = "fill", .words = "POT...", .options = kOptions},
    {.name = "move", .words = "POT [PLACE]"},
};
constexpr Action kAlone[] = {{.name = ""}};
constexpr Area kAreas[] = {{.name = "pot", .actions = kPots}, {.name = "look", .actions = kAlone}};

absl::StatusOr<Line> Parse(const std::vector<std::string>& words) {
  return ParseLine(kAreas, words);
}

// What is wrong, and what to do about it.
std::string ErrorOf(const std::vector<std::string>& words) {
  const absl::Status status = Parse(words).status();
  return std::string(status.message()) + " | " + AdviceFor(status);
}

TEST(GaramLineTest, OptionsStandAnywhere) {
  const auto line = Parse({"-b", "x:1", "pot", "fill", "a", "-c", "3", "b", "--json"});
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_EQ(line->action->name, "fill");
  EXPECT_THAT(line->options.words(), ElementsAre("a", "b"));
  EXPECT_EQ(line->options.Text("brokers"), "x:1");
  EXPECT_EQ(line->options.Number("count"), 3);
  EXPECT_TRUE(line->options.Has("json"));
}

TEST(GaramLineTest, ValuesStandBehindOrWithin) {
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"pot", "fill", "a", "--count", "-3"},
                                             {"pot", "fill", "a", "--count=-3"},
                                             {"pot", "fill", "a", "-c-3"},
                                             {"pot", "fill", "a", "-c=-3"}}) {
    const auto line = Parse(words);
    ASSERT_TRUE(line.ok()) << line.status();
    EXPECT_EQ(line->options.Number("count"), -3);
  }
}

TEST(GaramLineTest, TheLastValueCountsUnlessAllDo) {
  const auto line = Parse({"pot", "fill", "a", "-c1", "-c2", "--set=x", "--set=y"});
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_EQ(line->options.Number("count"), 2);
  EXPECT_THAT(line->options.Texts("set"), ElementsAre("x", "y"));
}

TEST(GaramLineTest, BehindTwoDashesThereAreNoOptions) {
  const auto line = Parse({"pot", "fill", "--", "--json", "--"});
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_THAT(line->options.words(), ElementsAre("--json", "--"));
}

TEST(GaramLineTest, AnAreaMayBeTheWholeCommand) {
  const auto line = Parse({"look"});
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_EQ(line->action, &kAlone[0]);
}

TEST(GaramLineTest, HelpAsksForNoWords) {
  EXPECT_TRUE(Parse({"pot", "fill", "--help"}).ok());
  EXPECT_TRUE(Parse({"-h"}).ok());
}

TEST(GaramLineTest, ErrorsSayWhatToDo) {
  EXPECT_EQ(ErrorOf({"pto"}), "there is no command 'pto' | Did you mean 'pot'?");
  EXPECT_EQ(ErrorOf({"kafka-topic"}),
            "there is no command 'kafka-topic' | Did you mean 'kafka-topics'?");
  EXPECT_EQ(ErrorOf({"pot", "fil"}), "there is no command pot 'fil' | Did you mean 'fill'?");
  EXPECT_EQ(ErrorOf({"pot", "empty"}),
            "there is no command pot 'empty' | `garam pot --help` shows what there is.");
  EXPECT_EQ(ErrorOf({"pot", "fill", "a", "--cuont=3"}),
            "there is no option '--cuont' | Did you mean '--count'?");
  EXPECT_EQ(ErrorOf({"pot", "fill", "a", "-c"}), "--count needs a value | Write --count COUNT.");
  EXPECT_THAT(ErrorOf({"pot", "fill", "a", "-c", "x"}), HasSubstr("a whole number, not 'x'"));
}

TEST(GaramLineTest, WordsAreCounted) {
  EXPECT_EQ(ErrorOf({"pot", "fill"}),
            "POT is missing | `garam pot fill --help` shows what there is.");
  EXPECT_TRUE(Parse({"pot", "move", "a"}).ok());
  EXPECT_TRUE(Parse({"pot", "move", "a", "b"}).ok());
  EXPECT_THAT(ErrorOf({"pot", "move", "a", "b", "c"}), HasSubstr("more words than"));
}

}  // namespace
}  // namespace garam::cli
