#include "cli/garam/table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

namespace garam::cli {
namespace {

Table Example() {
  Table table({"name", "in_sync", "size_bytes"});
  table.Add({"orders-of-the-day", boost::json::array{1, 2}, 12});
  table.Add({"가람", nullptr, 3456});
  return table;
}

TEST(GaramTableTest, AlignsByDisplayWidth) {
  EXPECT_EQ(Example().Text({}),
            "NAME               IN-SYNC  SIZE-BYTES\n"
            "orders-of-the-day  1,2              12\n"
            "가람               -              3456\n");
}

TEST(GaramTableTest, ShortensTheWidestForANarrowTerminal) {
  EXPECT_EQ(Example().Text({.columns = 32}),
            "NAME         IN-SYNC  SIZE-BYTES\n"
            "orders-of-…  1,2              12\n"
            "가람         -              3456\n");
}

TEST(GaramTableTest, NumbersAreNotTruncated) {
  EXPECT_THAT(Example().Text({.columns = 5}), testing::HasSubstr("  3456\n"));
}

TEST(GaramTableTest, ColoursAreForTerminals) {
  Table table({"state"});
  table.Add({{"down", Colour::kBad}});
  EXPECT_EQ(table.Text({}), "STATE\ndown\n");
  EXPECT_EQ(table.Text({.columns = 80, .has_colour = true}),
            "\x1b[1mSTATE\x1b[0m\n\x1b[31mdown\x1b[0m\n");
}

TEST(GaramTableTest, JsonHasAnObjectForEachRow) {
  EXPECT_EQ(boost::json::serialize(Example().Json()),
            R"([{"name":"orders-of-the-day","in_sync":[1,2],"size_bytes":12},)"
            R"({"name":"가람","in_sync":null,"size_bytes":3456}])");
}

TEST(GaramTerminalTest, ShortensByColumnsNotByBytes) {
  EXPECT_EQ(WidthOf("가람 a"), 6u);
  EXPECT_EQ(Shorten("가람가람", 8), "가람가람");
  EXPECT_EQ(Shorten("가람가람", 6), "가람…");
  EXPECT_EQ(Shorten("a\xff", 1), "…");
}

}  // namespace
}  // namespace garam::cli
