#include "broker/partition/tiering/read_ahead.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

TEST(ReadAheadTest, TheWindowGrowsOnlyForAReaderThatWaits) {
  EXPECT_EQ(NextReadAhead(0, Millis(10), /*has_next_arrived=*/false), 4U);
  EXPECT_EQ(NextReadAhead(4, Millis(10), /*has_next_arrived=*/true), 4U);
  EXPECT_EQ(NextReadAhead(4, Millis(10), /*has_next_arrived=*/false), 24U);
}

TEST(ReadAheadTest, ASlowReaderWhoseNextBlockHasExpiredGetsNoWindow) {
  EXPECT_EQ(NextReadAhead(24, Millis(30'000), /*has_next_arrived=*/false), 0U);
}

}  // namespace
}  // namespace garam
