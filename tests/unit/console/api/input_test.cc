#include "console/api/input.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

namespace garam::console {
namespace {

using testing::ElementsAre;

TEST(ConsoleInputTest, NumbersAreExact) {
  const auto json = boost::json::parse(
      R"({"text": "9007199254740993", "number": 9007199254740993, "real": 1.5})");
  const Input input(json);
  EXPECT_EQ(*input.Required<int64_t>("text"), 9007199254740993);
  EXPECT_EQ(*input.Required<int64_t>("number"), 9007199254740993);
  EXPECT_EQ(input.Required<int32_t>("number").status().message(),
            "number must be a 32-bit integer");
  EXPECT_EQ(input.Required<int64_t>("real").status().message(), "real must be a 64-bit integer");
}

TEST(ConsoleInputTest, NullCountsAsAbsent) {
  const auto json = boost::json::parse(R"({"key": null, "flag": "true"})");
  const Input input(json);
  EXPECT_EQ(*input.Optional<std::string>("key"), std::nullopt);
  EXPECT_EQ(*input.Or<int32_t>("key", 7), 7);
  EXPECT_EQ(input.Required<std::string>("key").status().message(), "key is required");
  EXPECT_TRUE(*input.Or("flag", false));
}

TEST(ConsoleInputTest, AnErrorNamesThePathOfItsMember) {
  const auto json = boost::json::parse(R"({"one": "3", "moves": [{"to": [1]}, {"to": [2, "x"]}]})");
  const Input input(json);
  EXPECT_THAT(*input.List<int32_t>("one"), ElementsAre(3));
  const std::vector<Input> moves = *input.List<Input>("moves");
  EXPECT_THAT(*moves[0].List<int32_t>("to"), ElementsAre(1));
  EXPECT_EQ(moves[1].List<int32_t>("to").status().message(),
            "moves[1].to[1] must be a 32-bit integer");
}

}  // namespace
}  // namespace garam::console
