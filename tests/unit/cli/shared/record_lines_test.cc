#include "cli/shared/record_lines.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <sstream>

#include "common/testing/status_matchers.h"

namespace garam::cli {
namespace {

using client::Header;
using client::Record;
using testing::ElementsAre;
using testing::IsEmpty;

std::vector<std::string> Split(const std::string& text) {
  std::istringstream in(text);
  LineSplitter splitter(in);
  std::vector<std::string> lines;
  for (std::string line; splitter.Next(line);) lines.push_back(line);
  return lines;
}

TEST(LineSplitter, AcceptsEveryLineEnding) {
  EXPECT_THAT(Split("a\nb\r\nc\rd"), ElementsAre("a", "b", "c", "d"));
  EXPECT_THAT(Split("\n\r\n\r\r\n"), ElementsAre("", "", "", ""));
  EXPECT_THAT(Split(""), IsEmpty());
}

TEST(LineSplitter, ALineOrItsEndingMaySpanTwoReads) {
  for (size_t bytes = 8189; bytes <= 8193; ++bytes) {
    const std::string line(bytes, 'x');
    EXPECT_THAT(Split(line + "\r\nb\r\n"), ElementsAre(line, "b"));
    EXPECT_THAT(Split(line + "\r\n"), ElementsAre(line));
  }
}

TEST(LineSplitter, KeepsAllOtherBytes) {
  const std::string bytes("\0\xff\x80 한글\x1a", 10);
  EXPECT_THAT(Split(bytes + "\n"), ElementsAre(bytes));
}

absl::StatusOr<std::vector<std::string>> SplitAfterMark(const std::string& bytes) {
  std::istringstream in(bytes);
  LineSplitter splitter(in);
  RETURN_IF_ERROR(splitter.ReadByteOrderMark());
  std::vector<std::string> lines;
  for (std::string line; splitter.Next(line);) lines.push_back(line);
  return lines;
}

TEST(LineSplitter, AReadErrorDiscardsTheIncompleteLine) {
  struct FailingAtTheEnd final : std::stringbuf {
    using std::stringbuf::stringbuf;
    int_type underflow() override { throw std::ios_base::failure("read"); }
  } input("whole\npart");
  std::istream in(&input);
  LineSplitter splitter(in);
  std::string line;
  EXPECT_TRUE(splitter.Next(line));
  EXPECT_FALSE(splitter.Next(line));
  EXPECT_TRUE(absl::IsDataLoss(splitter.status()));
}

TEST(LineSplitter, DecodesByTheByteOrderMark) {
  // U+0A0D holds the bytes of both line ends in UTF-16.
  for (const std::string& bytes :
       {std::string("\xEF\xBB\xBFk\r\n\u0A0D"), std::string("\xFF\xFEk\0\r\0\n\0\r\n", 10),
        std::string("\xFE\xFF\0k\0\n\n\r", 8)}) {
    EXPECT_THAT(SplitAfterMark(bytes).value(), ElementsAre("k", "\u0A0D"));
  }
  EXPECT_THAT(SplitAfterMark("\xEF\xBB\xBF").value(), IsEmpty());
  EXPECT_THAT(SplitAfterMark("\xFF\xFEk"), FailsWith(Errc::kInvalidConfig));
}

TEST(LineSplitter, KeepsBytesThatOnlyBeginLikeAMark) {
  for (const std::string& line : {std::string("\xEF\xBB"), std::string("\xEF\xBC\x81"),
                                  std::string("\xFF"), std::string("\0k", 2)}) {
    EXPECT_THAT(SplitAfterMark(line).value(), ElementsAre(line));
    EXPECT_THAT(SplitAfterMark(line + "\n" + line).value(), ElementsAre(line, line));
  }
}

TEST(LineSplitter, DoesNotReadAheadAfterACarriageReturn) {
  std::stringstream in;
  in << "a\r";
  LineSplitter splitter(in);
  std::string line;
  ASSERT_TRUE(splitter.Next(line));
  EXPECT_EQ(line, "a");
  in << "\nb\n";
  ASSERT_TRUE(splitter.Next(line));
  EXPECT_EQ(line, "b");
}

class LineParserTest : public testing::Test {
 protected:
  // The record's bytes remain valid until the test ends.
  Record Parse(const client::Properties& properties, const std::string& line) {
    absl::StatusOr<LineParser> parser = LineParser::Make(properties);
    EXPECT_TRUE(parser.ok()) << parser.status();
    const absl::StatusOr<Record> record = parser->Parse(lines_.emplace_back(line));
    EXPECT_TRUE(record.ok()) << record.status();
    return *record;
  }

  static std::string ErrorOf(const client::Properties& properties, const std::string& line) {
    absl::StatusOr<LineParser> parser = LineParser::Make(properties);
    if (!parser.ok()) return std::string(parser.status().message());
    return std::string(parser->Parse(line).status().message());
  }

 private:
  std::list<std::string> lines_;
};

TEST_F(LineParserTest, TakesAWholeLineForTheValue) {
  const Record record = Parse({}, "a\tb:c,d");
  EXPECT_EQ(record.key, std::nullopt);
  EXPECT_EQ(record.value, "a\tb:c,d");
  EXPECT_THAT(record.headers, IsEmpty());
  EXPECT_EQ(Parse({}, "").value, "");
}

TEST_F(LineParserTest, SplitsOffAKey) {
  const Record record = Parse({{"parse.key", " TRUE "}, {"key.separator", "::"}}, "열쇠::값::x");
  EXPECT_EQ(record.key, "열쇠");
  EXPECT_EQ(record.value, "값::x");
  EXPECT_EQ(Parse({{"parse.key", "true"}}, "\tv").key, "");
}

TEST_F(LineParserTest, SplitsOffHeaders) {
  const client::Properties properties = {{"parse.key", "true"}, {"parse.headers", "true"}};
  const Record record = Parse(properties, "h1:v1,h2:a:b,h3:,\tk\tv");
  EXPECT_THAT(record.headers,
              ElementsAre(Header{"h1", "v1"}, Header{"h2", "a:b"}, Header{"h3", ""}));
  EXPECT_EQ(record.key, "k");
  EXPECT_EQ(record.value, "v");
}

TEST_F(LineParserTest, ReadsAMarkerForNull) {
  const client::Properties properties = {
      {"parse.key", "true"}, {"parse.headers", "true"}, {"null.marker", "NIL"}};
  const Record record = Parse(properties, "h:NIL\tNIL\tNIL");
  EXPECT_THAT(record.headers, ElementsAre(Header{"h", std::nullopt}));
  EXPECT_EQ(record.key, std::nullopt);
  EXPECT_EQ(record.value, std::nullopt);
  EXPECT_THAT(Parse(properties, "NIL\tk\tv").headers, IsEmpty());
  EXPECT_THAT(ErrorOf(properties, "NIL:v\tk\tv"),
              testing::HasSubstr("'NIL' as they can't be null"));
}

TEST_F(LineParserTest, ReportsAMissingField) {
  EXPECT_EQ(ErrorOf({{"parse.key", "true"}}, "abc"),
            "No key separator found on line number 1: 'abc'");
  EXPECT_EQ(ErrorOf({{"parse.headers", "true"}}, "abc"),
            "No headers delimiter found on line number 1: 'abc'");
  EXPECT_EQ(ErrorOf({{"parse.headers", "true"}}, "a\tb"),
            "No header key separator found in pair 'a' on line number 1");
}

TEST_F(LineParserTest, AcceptsMissingFieldsWhenErrorsAreIgnored) {
  const client::Properties properties = {
      {"parse.key", "true"}, {"parse.headers", "true"}, {"ignore.error", "true"}};
  EXPECT_EQ(Parse(properties, "abc").value, "abc");
  const Record record = Parse(properties, "h\tabc");
  EXPECT_THAT(record.headers, ElementsAre(Header{"h", std::nullopt}));
  EXPECT_EQ(record.key, std::nullopt);
  EXPECT_EQ(record.value, "abc");
}

TEST_F(LineParserTest, RefusesSeparatorsThatAreTheSame) {
  EXPECT_EQ(ErrorOf({{"headers.delimiter", ","}}, ""),
            "headers.delimiter and headers.separator may not be equal");
  EXPECT_EQ(ErrorOf({{"headers.key.separator", ","}}, ""),
            "headers.separator and headers.key.separator may not be equal");
  EXPECT_EQ(ErrorOf({{"null.marker", "\t"}}, ""), "null.marker and key.separator may not be equal");
  EXPECT_EQ(ErrorOf({{"null.marker", ","}}, ""),
            "null.marker and headers.separator may not be equal");
}

}  // namespace
}  // namespace garam::cli
