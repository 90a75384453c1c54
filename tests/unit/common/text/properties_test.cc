#include "common/text/properties.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "common/status.h"

namespace garam {
namespace {

using testing::ElementsAre;
using testing::Pair;

std::string ParseError(std::string_view text) {
  const auto properties = ParseProperties(text);
  EXPECT_FALSE(properties.ok()) << text;
  return std::string(properties.status().message());
}

std::vector<std::pair<std::string, std::string>> Parse(std::string_view text) {
  std::vector<std::pair<std::string, std::string>> pairs;
  const auto properties = ParseProperties(text);
  EXPECT_TRUE(properties.ok()) << properties.status();
  for (const Property& property : *properties) pairs.emplace_back(property.key, property.value);
  return pairs;
}

TEST(PropertiesTest, SeparatorsAreEqualsColonAndBlank) {
  EXPECT_THAT(
      Parse("a=1\nb: 2\nc 3\n d = 4 \ne"),
      ElementsAre(Pair("a", "1"), Pair("b", "2"), Pair("c", "3"), Pair("d", "4 "), Pair("e", "")));
}

TEST(PropertiesTest, CommentsAndEmptyLinesAreSkipped) {
  EXPECT_THAT(Parse("# one\n\n  ! two\r\na=1\r\n#"), ElementsAre(Pair("a", "1")));
}

TEST(PropertiesTest, AValueMayHoldSeparators) {
  EXPECT_THAT(Parse("listeners=PLAINTEXT://h:1,B://h:2"),
              ElementsAre(Pair("listeners", "PLAINTEXT://h:1,B://h:2")));
}

TEST(PropertiesTest, ABackslashContinuesTheLine) {
  EXPECT_THAT(Parse("a=1,\\\n   2\nb=3\\"), ElementsAre(Pair("a", "1,2"), Pair("b", "3")));
}

TEST(PropertiesTest, EscapesAreDecoded) {
  EXPECT_THAT(Parse("a\\=b=c\\td\\u00e9\\\\"), ElementsAre(Pair("a=b", "c\td\xc3\xa9\\")));
}

TEST(PropertiesTest, ACharacterBeyond16BitsIsTwoEscapes) {
  EXPECT_THAT(Parse("a=\\uD83D\\uDE00!"), ElementsAre(Pair("a", "😀!")));
}

TEST(PropertiesTest, AnInvalidEscapeIsReportedWithItsLine) {
  for (const char* value : {"\\u12", "\\u12x4", "\\u", "\\uD83D", "\\uD83D\\u0041", "\\uDE00"}) {
    EXPECT_EQ(ParseError(std::string("a=1\nb=") + value),
              "line 2: \\u needs the four hexadecimal digits of a character");
  }
}

TEST(PropertiesTest, AContinuationLineSkipsLeadingBlanksAndIsNeverAComment) {
  EXPECT_THAT(Parse("a=1\\\r\n\t #2\r\nb\\\n=3\n"), ElementsAre(Pair("a", "1#2"), Pair("b", "3")));
}

TEST(PropertiesTest, TextOfAnotherCodePageMattersOutsideComments) {
  const std::string korean = "\xBC\xAD\xBF\xEF";  // "Seoul" as Windows saves it in Korea.
  EXPECT_THAT(Parse("# " + korean + "\na=1"), ElementsAre(Pair("a", "1")));
  EXPECT_THAT(Parse("a=" + korean), ElementsAre(Pair("a", korean))) << "the caller checks values";
  const std::string path = testing::TempDir() + std::to_string(getpid()) + ".properties";
  std::ofstream(path) << "# " << korean << "\nclient.id=f\xFCr\\u00e9\nb=für";
  EXPECT_EQ(ReadProperties(path)->front().value, "füré");
  EXPECT_EQ(ReadProperties(path)->back().value, "für");
  unlink(path.c_str());
  EXPECT_EQ(ParseError(korean + "=1"), "line 1: the byte 0xbc is not UTF-8: save it as UTF-8");
}

// Each is the same file, as an editor or a shell of some system writes it.
TEST(PropertiesTest, EncodingAndLineEndingsDoNotChangeTheResult) {
  using std::string_literals::operator""s;
  const std::pair<const char*, std::string> kSaved[] = {
      {"as typed", "# 서울\nnode.id=1\nbroker.rack=a\n"},
      {"with a byte-order mark", "\xEF\xBB\xBFnode.id=1\nbroker.rack=a\n"},
      {"as UTF-16",
       "\xFF\xFEn\0o\0d\0e\0.\0i\0d\0=\0001\0\r\0\n\0"
       "b\0r\0o\0k\0e\0r\0.\0r\0a\0c\0k\0=\0a\0"s},
      {"with CR LF", "# x\r\n\r\nnode.id=1\r\nbroker.rack=a\r\n"},
      {"with CR", "# x\rnode.id=1\rbroker.rack=a\r"},
      {"with both", "# x\r\nnode.id=1\nbroker.rack=a\r\n"},
      {"without a last line end", "node.id=1\nbroker.rack=a"},
      {"with blank lines", "node.id=1\n   \n\t\nbroker.rack=a\n\n\n"},
      {"with a comment of code page 949", "# \xBC\xAD\xBF\xEF\nnode.id=1\nbroker.rack=a\n"},
      // The character's second byte is a backslash, which must not continue the comment.
      {"with a comment of code page 932", "# \x83\x5C\nnode.id=1\nbroker.rack=a\n"},
      {"with a comment of code page 1252", "# caf\xE9\nnode.id=1\nbroker.rack=a\n"},
  };
  for (const auto& [how, bytes] : kSaved) {
    EXPECT_THAT(Parse(bytes), ElementsAre(Pair("node.id", "1"), Pair("broker.rack", "a"))) << how;
  }
}

TEST(PropertiesTest, AFileThatCannotBeReadIsNamed) {
  const auto none = ReadProperties("/does/not/exist.properties");
  EXPECT_EQ(none.status().message(),
            "cannot read /does/not/exist.properties: No such file or directory");
}

TEST(PropertiesTest, LinesAreCountedFromOne) {
  const auto properties = ParseProperties("# x\na=1\\\n2\nb=2");
  EXPECT_EQ((*properties)[0].line, 2);
  EXPECT_EQ((*properties)[1].line, 4);
}

}  // namespace
}  // namespace garam
