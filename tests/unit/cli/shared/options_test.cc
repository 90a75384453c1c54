#include "cli/shared/options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam::cli {
namespace {

using testing::ElementsAre;
using Type = Option::Type;

constexpr Option kTopicOptions[] = {
    {"list", "Lists them."},
    {"topic", "The topic.", Type::kText, "name"},
    {"config", "A setting.", Type::kText, "name=value", true},
    {"partitions", "How many.", Type::kInteger, "count"},
    {.name = "state",
     .help = "Its state.",
     .type = Type::kText,
     .value = "name",
     .is_value_optional = true},
};
constexpr Syntax kSyntax{"Does things.", kTopicOptions};

std::string OptionsErrorOf(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Options> options = Options::Parse(kSyntax, arguments);
  return std::string((options.ok() ? options->Check() : options.status()).message());
}

TEST(Options, TakeValuesInEachForm) {
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"--topic", "-a=b", "--list"},
        {"--topic=-a=b", "--list=yes"},
        {"-topic", "-a=b", "-list"}}) {
    const auto options = Options::Parse(kSyntax, arguments);
    ASSERT_TRUE(options.ok()) << options.status();
    EXPECT_EQ(options->Text("topic"), "-a=b");
    EXPECT_TRUE(options->Has("list"));
    EXPECT_FALSE(options->Has("config"));
    EXPECT_EQ(options->Text("config"), std::nullopt);
  }
}

TEST(Options, AValueMayBeOptional) {
  for (const auto& [arguments, value] :
       {std::pair<std::vector<std::string>, std::optional<std::string>>{{"--state", "a"}, "a"},
        {{"--state=a", "--list"}, "a"},
        {{"--state", "--list"}, {}},
        {{"--state"}, {}}}) {
    const auto options = Options::Parse(kSyntax, arguments);
    ASSERT_TRUE(options.ok()) << options.status();
    EXPECT_TRUE(options->Has("state"));
    EXPECT_EQ(options->Text("state"), value);
  }
}

TEST(Options, KeepsPositionalArguments) {
  const auto options = Options::Parse(kSyntax, {"a", "--list", "b", "--", "--topic"});
  ASSERT_TRUE(options.ok());
  EXPECT_THAT(options->words(), ElementsAre("a", "b", "--topic"));
}

TEST(Options, OnlySomeMayBeRepeated) {
  const auto options = Options::Parse(kSyntax, {"--config", "a", "--config=b"});
  ASSERT_TRUE(options.ok());
  EXPECT_TRUE(options->Check().ok());
  EXPECT_THAT(options->Texts("config"), ElementsAre("a", "b"));
  EXPECT_EQ(OptionsErrorOf({"--topic", "a", "--topic", "a"}),
            "Found multiple arguments for option topic, but you asked for only one");
}

TEST(Options, ErrorsMatchKafka) {
  EXPECT_EQ(OptionsErrorOf({"--tpoic", "a"}), "tpoic is not a recognized option");
  EXPECT_EQ(OptionsErrorOf({"--top", "a"}), "top is not a recognized option");
  EXPECT_EQ(OptionsErrorOf({"--topic"}), "Option topic requires an argument");
}

TEST(Options, NumbersMustBeIntegers) {
  for (const std::string text : {"x", "", "1.5", "3 ", "2147483648"}) {
    EXPECT_EQ(OptionsErrorOf({"--partitions", text}),
              "Cannot parse argument '" + text + "' of option partitions");
  }
  const auto options = Options::Parse(kSyntax, {"--partitions", "+3"});
  EXPECT_TRUE(options->Check().ok());
  EXPECT_EQ(options->Number("partitions"), 3);
}

TEST(Options, CheckCoversOnlyTheNamedOptions) {
  const auto options = Options::Parse(kSyntax, {"--partitions", "x", "--topic", "a"});
  EXPECT_TRUE(options->Check({"topic"}).ok());
  EXPECT_FALSE(options->Check({"partitions"}).ok());
}

TEST(Usage, HasARowForEachOptionByName) {
  EXPECT_EQ(kSyntax.Usage(),
            "Option                                   Description\n"
            "------                                   -----------\n"
            "--config <String: name=value>            A setting.\n"
            "--help                                   Print usage information.\n"
            "--list                                   Lists them.\n"
            "--partitions <Integer: count>            How many.\n"
            "--state [String: name]                   Its state.\n"
            "--topic <String: name>                   The topic.\n"
            "--version                                Display the version.\n");
}

TEST(Usage, BreaksLongLinesAtSpaces) {
  const std::string words = "word word word word word word word word word word word word word";
  const Option option{"a-name", words, Type::kText, words};
  const std::string usage = Syntax{"", std::span(&option, 1)}.Usage();
  EXPECT_THAT(usage, testing::HasSubstr("\n--a-name <String: word word word word    word"));
  for (size_t at = 0; at < usage.size();) {
    const size_t end = usage.find('\n', at);
    EXPECT_LE(end - at, 100u);
    at = end + 1;
  }
}

}  // namespace
}  // namespace garam::cli
