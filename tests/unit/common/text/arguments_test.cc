#include "common/text/arguments.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>

#include "common/testing/status_matchers.h"

namespace garam {
namespace {

// A program with every kind of option, and optionally two subcommands.
struct ExampleProgram {
  explicit ExampleProgram(bool has_subcommands = false) {
    parser.Bind({"topic", "TOPIC", "The topic.", 't'}, topic);
    parser.Bind({"seed", "SEED", "The seed."}, seed);
    parser.Bind({"set", "KEY=VALUE", "A setting."}, settings);
    parser.Bind({"json", "", "Print JSON.", 'j'}, json);
    parser.Bind({"stats", "", "Print statistics.", 's'}, stats);
    parser.Add({"acks", "ACKS", "Only all."}, [](const std::string& value) {
      return value == "all" ? absl::OkStatus() : absl::OutOfRangeError("expected all");
    });
    if (!has_subcommands) return;
    parser.AddSubcommand("produce", "Write records.", [this] {
      rate = 100;
      parser.Bind({"rate", "RATE", "Requests per second."}, rate);
    });
    parser.AddSubcommand("create", "Create the topic.", [this] {
      parser.Bind({"replicas", "COUNT", "The replication factor."}, replicas);
    });
  }

  absl::Status Parse(const std::vector<std::string>& arguments) { return parser.Parse(arguments); }
  std::string ErrorAndHint(const std::vector<std::string>& arguments) {
    const absl::Status status = Parse(arguments);
    return std::string(status.message()) + " | " + parser.Hint();
  }
  std::optional<int> Main(std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), "/bin/tool");
    return parser.ParseMain(static_cast<int>(arguments.size()), arguments.data());
  }

  ArgumentParser parser{"tool", "Does things."};
  std::string topic;
  uint64_t seed = 0;
  std::vector<std::string> settings;
  bool json = false;
  bool stats = false;
  double rate = 0;
  int16_t replicas = 0;
};

TEST(ArgumentParserTest, AcceptsEveryFormOfValue) {
  for (const std::vector<std::string>& arguments : std::vector<std::vector<std::string>>{
           {"--topic", "-a=b"}, {"--topic=-a=b"}, {"-t", "-a=b"}, {"-t-a=b"}, {"-t=-a=b"}}) {
    ExampleProgram program;
    ASSERT_THAT(program.Parse(arguments), IsOk());
    EXPECT_EQ(program.topic, "-a=b");
  }
}

TEST(ArgumentParserTest, ParsesNumbersOfTheTargetType) {
  ExampleProgram program(true);
  ASSERT_THAT(program.Parse({"--seed", "18446744073709551615", "produce", "--rate=2.5e3"}), IsOk());
  EXPECT_EQ(program.seed, UINT64_MAX);
  EXPECT_EQ(program.rate, 2500);
  ExampleProgram other(true);
  ASSERT_THAT(other.Parse({"--seed=0x10", "create", "--replicas", "-1"}), IsOk());
  EXPECT_EQ(other.seed, 16u);
  EXPECT_EQ(other.replicas, -1);
}

TEST(ArgumentParserTest, RejectsMalformedAndOverflowingNumbers) {
  for (const std::string value : {"", "x", "1.5", "-1", "3 ", "0x+1", "18446744073709551616"}) {
    EXPECT_THAT(ExampleProgram().ErrorAndHint({"--seed", value}),
                testing::StartsWith("invalid value '" + value + "' for --seed"));
  }
  EXPECT_FALSE(ExampleProgram(true).Parse({"create", "--replicas=32768"}).ok());
  EXPECT_FALSE(ExampleProgram(true).Parse({"produce", "--rate=fast"}).ok());
}

TEST(ArgumentParserTest, AFlagMayHaveABooleanValue) {
  ExampleProgram program;
  ASSERT_THAT(program.Parse({"--json"}), IsOk());
  EXPECT_TRUE(program.json);
  ExampleProgram other;
  ASSERT_THAT(other.Parse({"--json", "--json=false"}), IsOk());
  EXPECT_FALSE(other.json);
  EXPECT_FALSE(ExampleProgram().Parse({"--json=perhaps"}).ok());
}

TEST(ArgumentParserTest, ShortFlagsMayBeCombined) {
  for (const std::string argument : {"-js", "-sj", "-jjs"}) {
    ExampleProgram program;
    ASSERT_THAT(program.Parse({argument}), IsOk());
    EXPECT_TRUE(program.json && program.stats) << argument;
  }
}

TEST(ArgumentParserTest, TheLastOfCombinedOptionsMayHaveAValue) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{{"-jt", "s"}, {"-jts"}, {"-jt=s"}}) {
    ExampleProgram program;
    ASSERT_THAT(program.Parse(arguments), IsOk());
    EXPECT_TRUE(program.json);
    EXPECT_FALSE(program.stats);
    EXPECT_EQ(program.topic, "s");
  }
}

TEST(ArgumentParserTest, TheNameOrValueOfAFlagIsNotACombination) {
  ExampleProgram program;
  ASSERT_THAT(program.Parse({"-stats", "-json", "-j=true", "-jfalse"}), IsOk());
  EXPECT_TRUE(program.stats);
  EXPECT_FALSE(program.json);
  EXPECT_EQ(program.topic, "");
}

TEST(ArgumentParserTest, RejectsInvalidCombinations) {
  const auto error = [](const std::string& word) { return ExampleProgram().ErrorAndHint({word}); };
  EXPECT_THAT(error("-jsx=1"), testing::StartsWith("unknown option '-x' in '-jsx' |"));
  EXPECT_THAT(error("-j-stats"), testing::StartsWith("unknown option '--stats' in '-j-stats' |"));
  EXPECT_EQ(error("-jt"), "--topic needs a value | Use --topic TOPIC.");
}

TEST(ArgumentParserTest, StopIgnoresTheRestOfACombination) {
  ExampleProgram program;
  program.parser.Add({"quit", "", "", 'q'}, [&](const std::string&) {
    program.parser.Stop();
    return absl::OkStatus();
  });
  ASSERT_THAT(program.Parse({"-qjx"}), IsOk());
  EXPECT_FALSE(program.json);
}

TEST(ArgumentParserTest, AVectorCollectsAllValuesAndAScalarKeepsTheLast) {
  ExampleProgram program;
  ASSERT_THAT(program.Parse({"--set", "a=1", "b=2", "-tx", "--set=c=3", "d=4", "-ty"}), IsOk());
  EXPECT_THAT(program.settings, testing::ElementsAre("a=1", "b=2", "c=3", "d=4"));
  EXPECT_EQ(program.topic, "y");
}

TEST(ArgumentParserTest, ArgumentsAfterTwoDashesArePositional) {
  ExampleProgram program;
  std::vector<std::string> positional;
  program.parser.BindPositional(positional);
  ASSERT_THAT(program.Parse({"-", "--set", "a=1", "--", "--json", "--"}), IsOk());
  EXPECT_THAT(positional, testing::ElementsAre("-", "--json", "--"));
  EXPECT_THAT(program.settings, testing::ElementsAre("a=1"));
}

TEST(ArgumentParserTest, AbbreviationsMustBeAllowedAndUnambiguous) {
  EXPECT_FALSE(ExampleProgram().Parse({"--top=a"}).ok());
  ExampleProgram program;
  program.parser.AllowAbbreviations();
  EXPECT_FALSE(program.Parse({"--top=a", "--se=1"}).ok());
  EXPECT_EQ(program.topic, "a");
}

TEST(ArgumentParserTest, ASubcommandSetsDefaultsAndAddsOptions) {
  ExampleProgram program(true);
  ASSERT_THAT(program.Parse({"--json", "produce", "--topic", "create"}), IsOk());
  EXPECT_EQ(program.rate, 100);
  EXPECT_EQ(program.topic, "create");
  EXPECT_FALSE(ExampleProgram(true).Parse({"--rate=1", "produce"}).ok());
  EXPECT_FALSE(ExampleProgram(true).Parse({"create", "--rate=1"}).ok());
}

TEST(ArgumentParserTest, ALaterOptionHidesAnEarlierOne) {
  ExampleProgram program;
  std::string file;
  program.parser.Bind({"json", "FILE"}, file);
  ASSERT_THAT(program.Parse({"--json", "out.json"}), IsOk());
  EXPECT_EQ(file, "out.json");
  EXPECT_FALSE(program.json);
}

TEST(ArgumentParserTest, ErrorsHaveHints) {
  const auto error = [](const std::vector<std::string>& arguments) {
    return ExampleProgram(true).ErrorAndHint(arguments);
  };
  EXPECT_EQ(error({"--tpoic=a"}), "unknown option '--tpoic' | Did you mean '--topic'?");
  EXPECT_EQ(error({"craete"}), "unknown command 'craete' | Did you mean 'create'?");
  EXPECT_EQ(error({"-t"}), "--topic needs a value | Use --topic TOPIC.");
  EXPECT_EQ(error({"create", "produce"}),
            "unexpected argument 'produce' | Run `tool create --help` for usage.");
}

TEST(ArgumentParserTest, HelpDescribesTheSelectedSubcommand) {
  ExampleProgram program(true);
  EXPECT_THAT(program.parser.Help(),
              testing::StartsWith("Does things.\n\nUsage: tool COMMAND [OPTIONS]\n\nCommands:\n"
                                  "  produce  Write records.\n  create   Create the topic.\n\n"
                                  "Options:\n  -t, --topic TOPIC    The topic.\n"));
  ASSERT_THAT(program.Parse({"produce"}), IsOk());
  EXPECT_THAT(program.parser.Help(),
              testing::StartsWith("Write records.\n\nUsage: tool produce ["));
  EXPECT_THAT(program.parser.Help(), testing::HasSubstr("--rate RATE"));
}

TEST(ArgumentParserTest, MainGetsAnExitCodeUnlessItMayRun) {
  EXPECT_EQ(ExampleProgram().Main({}), std::nullopt);
  EXPECT_EQ(ExampleProgram(true).Main({"create"}), std::nullopt);
  EXPECT_EQ(ExampleProgram(true).Main({"-h", "--unknown"}), 0);
  EXPECT_EQ(ExampleProgram().Main({"--seed=x"}), 104);
  EXPECT_EQ(ExampleProgram().Main({"--acks=2"}), 105);
  EXPECT_EQ(ExampleProgram(true).Main({}), 106);
  EXPECT_EQ(ExampleProgram().Main({"--unknown"}), 109);
  EXPECT_EQ(ExampleProgram().Main({"--seed"}), 114);
}

}  // namespace
}  // namespace garam
