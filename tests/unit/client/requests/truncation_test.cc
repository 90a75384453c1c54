#include "client/requests/truncation.h"

#include <gtest/gtest.h>

#include <vector>

#include "raft/limits.h"

namespace garam::client {
namespace {

// The log starts at offset 5. An unclean election has truncated it to 30, and another to 50.
const std::vector<EpochStart> kEpochs{{1, 5}, {2, 20}, {2002, 30}, {2003, 40}, {8003, 50}};

TEST(LowerToTruncationTest, AnOffsetIsLoweredToTheFirstTruncationAfterItsEpoch) {
  EXPECT_EQ(LowerToTruncation(kEpochs, 60, 1), 30);
  EXPECT_EQ(LowerToTruncation(kEpochs, 25, 1), 25);
  EXPECT_EQ(LowerToTruncation(kEpochs, 60, 3), 30);
  EXPECT_EQ(LowerToTruncation(kEpochs, 60, 2002), 50);
  EXPECT_EQ(LowerToTruncation(kEpochs, 60, 8003), 60);
}

TEST(LowerToTruncationTest, AnOffsetWithoutAnEpochIsKept) {
  EXPECT_EQ(LowerToTruncation(kEpochs, 60, 0), 60);
  EXPECT_EQ(LowerToTruncation(kEpochs, 60, -1), 60);
}

TEST(LowerToTruncationTest, AnOffsetOfAHistoryThatTheLogNeverHadBecomesTheLogStartOffset) {
  EXPECT_EQ(LowerToTruncation(kEpochs, 45, 5003), 5);
}

TEST(LowerToTruncationTest, ARecoveryWithoutALossKeepsTheOffset) {
  const std::vector<EpochStart> epochs{{1, 5}, {1 + raft::kLosslessRecoveryTermStep, 30}};
  EXPECT_EQ(LowerToTruncation(epochs, 60, 1), 60);
}

}  // namespace
}  // namespace garam::client
