#include "common/text/text_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "common/status.h"

namespace garam {
namespace {

// "topic,가,😀" and a second line.
constexpr char16_t kUnits[] = u"topic,가,😀\r\nb\r\n";
constexpr char kText[] = "topic,가,😀\nb\n";

std::string Utf16(std::u16string_view units, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : units) {
    const char low = static_cast<char>(unit & 0xff);
    const char high = static_cast<char>(unit >> 8);
    bytes += big_endian ? high : low;
    bytes += big_endian ? low : high;
  }
  return bytes;
}

std::string Decoded(std::string_view bytes) {
  const absl::StatusOr<std::string> text = DecodeText(bytes);
  EXPECT_TRUE(text.ok()) << text.status();
  return text.value_or("");
}

std::string DecodeError(std::string_view bytes) {
  const absl::StatusOr<std::string> text = DecodeText(bytes);
  EXPECT_FALSE(text.ok());
  EXPECT_EQ(ErrcOf(text.status()), Errc::kInvalidConfig);
  return std::string(text.status().message());
}

TEST(TextFileTest, EveryUnicodeFormIsTheSameText) {
  EXPECT_EQ(Decoded("topic,가,😀\r\nb\r\n"), kText);
  EXPECT_EQ(Decoded("\xEF\xBB\xBFtopic,가,😀\r\nb\r\n"), kText);
  EXPECT_EQ(Decoded("topic,가,😀\rb\r"), kText);
  for (const bool big_endian : {false, true}) {
    EXPECT_EQ(Decoded(Utf16(kUnits, big_endian)), kText);
    EXPECT_EQ(Decoded(Utf16(std::u16string(u"\uFEFF") + kUnits, big_endian)), kText);
  }
}

TEST(TextFileTest, EmptyInputIsEmptyText) {
  EXPECT_EQ(Decoded(""), "");
  EXPECT_EQ(Decoded("\xEF\xBB\xBF"), "");
  EXPECT_EQ(Decoded("\xFF\xFE"), "");
}

TEST(TextFileTest, AnEmptyLineStaysALine) { EXPECT_EQ(Decoded("a\r\n\r\n\n\rb"), "a\n\n\n\nb"); }

TEST(TextFileTest, AnotherEncodingIsRejectedWithItsLine) {
  EXPECT_EQ(DecodeError("a\r\nb\r\n\xBC\xAD\xBF\xEF\r\n"),
            "line 3: the byte 0xbc is not UTF-8: save it as UTF-8");
  EXPECT_EQ(DecodeError("a\n\xEA\xB0"), "line 2: the byte 0xea is not UTF-8: save it as UTF-8");
}

TEST(TextFileTest, BinaryDataIsRejectedWithItsLine) {
  using std::string_literals::operator""s;
  EXPECT_EQ(DecodeError("ab\nc\0d"s), "line 2: a zero byte: this is not a text file");
  EXPECT_EQ(DecodeError("\xFF\xFE\0\0a\0\0\0"s), "line 1: a zero byte: this is not a text file");
  const std::string incomplete = "incomplete UTF-16 character: save the file as UTF-8";
  EXPECT_EQ(DecodeError("\xFF\xFE"
                        "a\0\n\0b"s),
            "line 2: " + incomplete);
  EXPECT_EQ(DecodeError(Utf16(u"\uFEFFa\r\n" + std::u16string(1, 0xD83D) + u"b", false)),
            "line 2: " + incomplete);
}

TEST(TextFileTest, InvalidUtf8IsReplacedByteByByte) {
  EXPECT_EQ(ReplaceInvalidUtf8("가😀a"), "가😀a");
  EXPECT_EQ(ReplaceInvalidUtf8("\xBC\xAD!"), "\uFFFD\uFFFD!");
  EXPECT_EQ(ReplaceInvalidUtf8("\xEA\xB0"), "\uFFFD\uFFFD");
  EXPECT_EQ(ReplaceInvalidUtf8("\xC3z"), "\uFFFDz");
}

TEST(TextFileTest, AFileIsNamedInItsErrors) {
  const std::string directory = testing::TempDir();
  const std::string path = directory + "/garam_text_file_test.csv";
  std::ofstream(path, std::ios::binary) << "a\r\n\xBC\xAD";
  EXPECT_EQ(ReadTextFile(path).status().message(),
            path + " line 2: the byte 0xbc is not UTF-8: save it as UTF-8");
  std::ofstream(path, std::ios::binary) << "";
  EXPECT_EQ(*ReadTextFile(path), "");
  std::filesystem::remove(path);
  EXPECT_EQ(ReadTextFile(path).status().message(),
            "cannot read " + path + ": No such file or directory");
  EXPECT_EQ(ReadTextFile(directory).status().message(),
            "cannot read " + directory + ": Is a directory");
}

}  // namespace
}  // namespace garam
