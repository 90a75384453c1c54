#include "client/backup/tiered/lost_history.h"

#include <gtest/gtest.h>

namespace garam::backup {
namespace {

// The log starts at offset 5, and an unclean election has truncated it to 30.
Partition SnapshotAfterForgetting(int32_t snapshot_epoch) {
  Partition partition;
  partition.end.offset = 40;
  partition.end.leader_epoch = snapshot_epoch;
  partition.groups["without-epoch"].offset = 35;
  partition.share_starts["queue"] = 36;
  ForgetLostOffsets(
      TermRows({{Term(1), LogIndex(1), Offset(5)}, {Term(4001), LogIndex(9), Offset(30)}}),
      partition);
  return partition;
}

TEST(LostHistoryTest, ASnapshotFromBeforeALossAppliesUpToTheTruncation) {
  const Partition partition = SnapshotAfterForgetting(1);
  EXPECT_EQ(partition.groups.at("without-epoch").offset, 30);
  EXPECT_EQ(partition.share_starts.at("queue"), 30);
}

TEST(LostHistoryTest, ASnapshotFromBetweenTwoLossesAppliesToNoRecord) {
  const Partition partition = SnapshotAfterForgetting(2001);
  EXPECT_EQ(partition.groups.at("without-epoch").offset, 5);
  EXPECT_EQ(partition.share_starts.at("queue"), 5);
}

TEST(LostHistoryTest, ASnapshotFromAfterALossIsKept) {
  EXPECT_EQ(SnapshotAfterForgetting(4001).groups.at("without-epoch").offset, 35);
}

}  // namespace
}  // namespace garam::backup
