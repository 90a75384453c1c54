#include "common/crc32c.h"

#include <gtest/gtest.h>

#include <string>

namespace garam {
namespace {

TEST(Crc32cTest, MatchesTheCheckValueOfRfc3720) {
  EXPECT_EQ(Crc32c("123456789"), 0xE3069283u);
  EXPECT_EQ(Crc32c(std::string(32, '\0')), 0x8A9136AAu);
}

TEST(Crc32cTest, ContinuesFromASeed) {
  EXPECT_EQ(Crc32c("56789", Crc32c("1234")), Crc32c("123456789"));
  EXPECT_EQ(Crc32c(""), 0u);
}

TEST(Crc32cTest, JoinedChecksumsEqualThatOfTheWhole) {
  std::string whole;
  for (int i = 0; i < 20'000; ++i) whole += std::to_string(i);
  const std::string_view bytes = whole;
  for (const size_t cut : {size_t{0}, size_t{1}, size_t{4097}, bytes.size() - 1, bytes.size()}) {
    EXPECT_EQ(
        JoinCrc32c(Crc32c(bytes.substr(0, cut)), Crc32c(bytes.substr(cut)), bytes.size() - cut),
        Crc32c(bytes))
        << cut;
  }
}

}  // namespace
}  // namespace garam
