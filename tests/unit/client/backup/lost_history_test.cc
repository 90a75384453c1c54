#include "client/backup/tiered/lost_history.h"

#include <gtest/gtest.h>

namespace garam::backup {
namespace {

using Offsets = std::map<std::string, int64_t>;

Partition SnapshotOf(int32_t snapshot_epoch) {
  Partition partition;
  partition.start_offset = 5;
  partition.end.offset = 40;
  partition.end.leader_epoch = snapshot_epoch;
  partition.groups["without-epoch"].offset = 35;
  partition.share_starts["queue"] = 36;
  return partition;
}

// An unclean election has truncated the log to 30.
Offsets LoweredInSnapshotOf(int32_t snapshot_epoch) {
  Partition partition = SnapshotOf(snapshot_epoch);
  return ForgetLostOffsets(
      {.term = Term(4001), .start = Offset(5)},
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

TEST(LostHistoryTest, WithoutTheEpochsALossAfterTheSnapshotMovesGroupsToTheLogStartOffset) {
  const auto lowered = [](int32_t snapshot_epoch, int32_t marker_epoch, int64_t start = 7) {
    Partition partition = SnapshotOf(snapshot_epoch);
    return ForgetLostOffsets({.term = Term(marker_epoch), .start = Offset(start)}, std::nullopt,
                             partition);
  };
  EXPECT_EQ(lowered(1, 2003), (Offsets{{"queue", 5}, {"without-epoch", 5}}));
  EXPECT_EQ(lowered(1, 2003, 0), (Offsets{{"queue", 0}, {"without-epoch", 0}})) << "a new log";
  EXPECT_EQ(lowered(1, 3), Offsets()) << "ordinary elections";
  EXPECT_EQ(lowered(2003, 1), Offsets()) << "the snapshot follows the loss";
}

}  // namespace
}  // namespace garam::backup
