#include "common/escape.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/logging.h"

namespace garam {
namespace {

TEST(EscapeTest, PrintableTextStaysAsItIs) {
  const std::string text = "가람 😀 é \\x41 \"a\"";
  EXPECT_EQ(EscapeInvalidUtf8(text), text);
  EXPECT_EQ(EscapeControls(text), text);
  EXPECT_EQ(EscapeSerializedJson(text), text);
}

TEST(EscapeTest, EachByteThatIsNotUtf8IsShown) {
  EXPECT_EQ(EscapeInvalidUtf8("\xC1\xD6z\n"), "\\xc1\\xd6z\n");
  EXPECT_EQ(EscapeInvalidUtf8("\xEA\xB0"), R"(\xea\xb0)") << "cut short";
  EXPECT_EQ(EscapeInvalidUtf8("\xED\xA0\x80"), R"(\xed\xa0\x80)") << "a surrogate";
  EXPECT_EQ(EscapeInvalidUtf8("\xC0\x80"), R"(\xc0\x80)") << "overlong";
}

TEST(EscapeTest, ControlCharactersAreShownUnlessTheyAreKept) {
  EXPECT_EQ(EscapeControls("\x1b[2J\r\n\t\x7f\xC2\x9B\x9B"), R"(\x1b[2J\r\n\t\x7f\xc2\x9b\x9b)");
  EXPECT_EQ(EscapeControls(std::string("\0\r\n", 3), "\n"), "\\x00\\r\n");
}

TEST(EscapeTest, SerializedJsonBecomesValid) {
  EXPECT_EQ(EscapeSerializedJson("[\"\xC1\",\"\x7f\xC2\x9B\"]"), R"(["\\xc1","\u007f\u009b"])");
}

TEST(EscapeTest, ALogLineIsOneLineOfUtf8) {
  testing::internal::CaptureStderr();
  LogError("group {}", "a\n\x1b[2J\xC1");
  EXPECT_THAT(testing::internal::GetCapturedStderr(),
              testing::EndsWith("group a\\n\\x1b[2J\\xc1\n"));
}

}  // namespace
}  // namespace garam
