// The bounds that the replicas of a shard share: TailMemory, CatchUpWindows and CopySlots.
#include <gtest/gtest.h>

#include "broker/replica/catch_up_windows.h"
#include "broker/replica/copy_slots.h"
#include "broker/replica/tail_memory.h"
#include "common/testing/fake_executor.h"

namespace garam {
namespace {

class TailMemoryTest : public ::testing::Test {
 protected:
  static constexpr RaftGroupId kOne{1};
  static constexpr RaftGroupId kTwo{2};

  TailMemory memory_{{.written_bytes_max = 100, .unwritten_bytes_max = 100}};
};

TEST_F(TailMemoryTest, LeadersThatWaitForTheDiskAreAdmittedInOrder) {
  const TailMemory::Usage full{.proposed_bytes = 100};
  memory_.Update(kOne, {}, full);
  EXPECT_FALSE(memory_.AdmitProposal(kTwo, {}));
  EXPECT_TRUE(memory_.AdmitAppend(kTwo)) << "followers have their own limit";
  EXPECT_EQ(memory_.TakeNextWaiting(), std::nullopt);
  memory_.Update(kOne, full, {.written_bytes = 100});
  EXPECT_FALSE(memory_.AdmitProposal(kOne, {}));
  EXPECT_EQ(memory_.TakeNextWaiting(), kTwo);
  EXPECT_TRUE(memory_.AdmitProposal(kTwo, {}));
  EXPECT_EQ(memory_.TakeNextWaiting(), kOne);
}

TEST_F(TailMemoryTest, ManyUncommittedEntriesStopOnlyThePartitionThatHasThem) {
  const TailMemory::Usage stalled{.uncommitted_entries = TailMemory::kUncommittedEntriesMax};
  memory_.Update(kOne, {}, stalled);
  EXPECT_FALSE(memory_.AdmitProposal(kOne, stalled));
  EXPECT_TRUE(memory_.AdmitProposal(kTwo, {.uncommitted_entries = 5}));
}

class CatchUpWindowsTest : public ::testing::Test {
 protected:
  static constexpr NodeId kSlow{2};
  static constexpr NodeId kFast{3};

  // Group 1 has filled the window of kSlow, and group 2 waits.
  CatchUpWindowsTest() {
    Enqueue(1, kSlow);
    Enqueue(2, kSlow);
    const CatchUpWindows::Read read = windows_.BeginRead().value();
    windows_.EndRead(read);
    windows_.OnSent(read, LogIndex(9), 100, now_);
    progress_[kSlow].inflight.push_back({LogIndex(9), 100});
  }
  void Enqueue(uint64_t group, NodeId follower,
               CatchUpWindows::Priority priority = CatchUpWindows::Priority::kNormal) {
    windows_.Enqueue({RaftGroupId(group), {follower, LogIndex(1), 100}}, priority);
  }
  // The group whose read begins next; 0 if none does.
  uint64_t NextGroup() {
    windows_.Release(RaftGroupId(1), progress_, now_);
    const std::optional<CatchUpWindows::Read> read = windows_.BeginRead();
    return read ? read->group.value() : 0;
  }

  MonoTime now_{};
  std::map<NodeId, raft::Progress> progress_;
  CatchUpWindows windows_{100};
};

TEST_F(CatchUpWindowsTest, AFullWindowDelaysOnlyItsOwnFollowerUntilItAcknowledges) {
  Enqueue(3, kFast);
  EXPECT_EQ(NextGroup(), 3u);
  EXPECT_EQ(NextGroup(), 0u);
  progress_[kSlow].inflight.clear();
  EXPECT_EQ(NextGroup(), 2u);
}

TEST_F(CatchUpWindowsTest, AReplicaThatNeverRespondsLeavesTheWindowToOthers) {
  now_ += CatchUpWindows::kOccupiesMax;
  EXPECT_EQ(NextGroup(), 2u);
}

TEST_F(CatchUpWindowsTest, AReadThatACommitWaitsForGoesFirst) {
  Enqueue(3, kSlow, CatchUpWindows::Priority::kUrgent);
  progress_.clear();
  EXPECT_EQ(NextGroup(), 3u);
  EXPECT_EQ(NextGroup(), 0u) << "a read that has not ended occupies the window";
}

TEST(CopySlotsTest, EachSourceHasItsOwnSlots) {
  FakeClock clock;
  FakeExecutor executor(clock);
  CopySlots slots(executor);
  size_t granted = 0;
  for (int i = 0; i < 10; ++i) slots.Acquire(NodeId(1), [&granted] { ++granted; });
  slots.Acquire(NodeId(2), [&granted] { ++granted; });
  executor.RunReady();
  EXPECT_EQ(granted, CopySlots::kSlotsPerSource + 1);
  slots.Release(NodeId(1));
  executor.RunReady();
  EXPECT_EQ(granted, CopySlots::kSlotsPerSource + 2);
}

}  // namespace
}  // namespace garam
