#include "cli/shared/subcommands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Type = Option::Type;

constexpr Option kSubcommandOptions[] = {
    {"command-config", "A file.", Type::kText},
    {"bootstrap-server", "Brokers.", Type::kText},
    {"bootstrap-controller", "Controllers.", Type::kText},
};
constexpr Option kRemove[] = {
    {.name = "id", .help = "Which.", .type = Type::kInteger, .is_required = true, .letter = 'i'},
    {.name = "tag", .help = "Any.", .type = Type::kText, .is_repeatable = true},
    {.name = "set",
     .help = "Some.",
     .type = Type::kText,
     .is_repeatable = true,
     .takes_several = true},
    {"dry-run", "Only say so."},
};
constexpr Subcommand kSubcommands[] = {{"list", "Lists."}, {"remove", "Removes.", kRemove}};
constexpr SubcommandSyntax kSubcommandSyntax{"tool", "Does things.", kSubcommandOptions,
                                             kSubcommands};

std::string SubcommandErrorOf(const std::vector<std::string>& arguments) {
  return std::string(ParseSubcommand(kSubcommandSyntax, arguments).status().message());
}

TEST(Subcommands, HaveOptionsOfTheirOwn) {
  const auto options = ParseSubcommand(kSubcommandSyntax, {"--bootstrap-server=a:1", "remove", "-i",
                                                           "-3", "--tag", "x", "--tag=y", "--dry"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_THAT(options->words(), ElementsAre("remove"));
  EXPECT_EQ(options->Text("bootstrap-server"), "a:1");
  EXPECT_EQ(options->Number("id"), -3);
  EXPECT_THAT(options->Texts("tag"), ElementsAre("x", "y"));
  EXPECT_TRUE(options->Has("dry-run"));
}

TEST(Subcommands, TakeSeveralValuesWhereAnOptionHasThem) {
  const auto options = ParseSubcommand(
      kSubcommandSyntax,
      {"--bootstrap-server=a:1", "remove", "--set", "a=1", "b=2", "--id", "3", "--set=c"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_THAT(options->Texts("set"), ElementsAre("a=1", "b=2", "c"));
  EXPECT_EQ(options->Number("id"), 3);
}

TEST(Subcommands, ErrorsMatchKafka) {
  EXPECT_EQ(SubcommandErrorOf({}), "too few arguments");
  EXPECT_EQ(SubcommandErrorOf({"nonsense"}),
            "invalid choice: 'nonsense' (choose from 'list', 'remove')");
  EXPECT_EQ(SubcommandErrorOf({"--odd", "list"}), "unrecognized arguments: '--odd'");
  EXPECT_EQ(SubcommandErrorOf({"--bootstrap", "a"}),
            "ambiguous option: --bootstrap could match --bootstrap-server, --bootstrap-controller");
  EXPECT_EQ(SubcommandErrorOf({"list"}),
            "one of the arguments --bootstrap-server --bootstrap-controller is required");
  EXPECT_EQ(SubcommandErrorOf({"--bootstrap-server", "a", "--bootstrap-controller", "b", "list"}),
            "argument --bootstrap-controller: not allowed with argument --bootstrap-server");
  EXPECT_EQ(SubcommandErrorOf({"--bootstrap-server", "a", "remove"}),
            "argument --id/-i is required");
  EXPECT_EQ(SubcommandErrorOf({"--bootstrap-server", "a", "remove", "-i"}),
            "argument --id/-i: expected one argument");
  EXPECT_EQ(SubcommandErrorOf({"--bootstrap-server", "a", "remove", "--id", "x"}),
            "argument --id: could not convert 'x' to Integer (For input string: \"x\")");
}

TEST(Subcommands, HelpComesBeforeErrors) {
  EXPECT_TRUE(ParseSubcommand(kSubcommandSyntax, {"--help"})->Has("help"));
  EXPECT_THAT(ParseSubcommand(kSubcommandSyntax, {"remove", "-h"})->words(), ElementsAre("remove"));
  EXPECT_THAT(kSubcommandSyntax.Help(nullptr),
              HasSubstr("remove                                   Removes."));
  EXPECT_THAT(kSubcommandSyntax.Help(kSubcommandSyntax.Find("remove")), HasSubstr("-i, --id ID "));
}

}  // namespace
}  // namespace garam::cli
