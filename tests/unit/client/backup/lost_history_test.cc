#include "client/backup/tiered/lost_history.h"

#include <gtest/gtest.h>

namespace garam::backup {
namespace {

using Offsets = std::map<std::string, int64_t>;

// The log starts at offset 5, and an unclean election has truncated it to 30.
Offsets LoweredInSnapshotOf(int32_t snapshot_epoch) {
  Partition partition;
  partition.end.offset = 40;
  partition.end.leader_epoch = snapshot_epoch;
  partition.groups["without-epoch"].offset = 35;
  partition.share_starts["queue"] = 36;
  return ForgetLostOffsets(
      TermRows({{Term(1), LogIndex(1), Offset(5)}, {Term(4001), LogIndex(9), Offset(30)}}),
      partition);
}

TEST(LostHistoryTest, ASnapshotFromBeforeALossAppliesUpToTheTruncation) {
  EXPECT_EQ(LoweredInSnapshotOf(1), (Offsets{{"queue", 30}, {"without-epoch", 30}}));
}

TEST(LostHistoryTest, ASnapshotFromBetweenTwoLossesAppliesToNoRecord) {
  EXPECT_EQ(LoweredInSnapshotOf(2001), (Offsets{{"queue", 5}, {"without-epoch", 5}}));
}

TEST(LostHistoryTest, ASnapshotFromAfterALossIsKept) {
  EXPECT_EQ(LoweredInSnapshotOf(4001), Offsets());
}

}  // namespace
}  // namespace garam::backup
