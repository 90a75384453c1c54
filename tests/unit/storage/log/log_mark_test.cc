// A log whose durable mark RocksDB refuses to store.
#include <algorithm>
#include <cerrno>

#include "tests/unit/storage/log/log_fixture.h"

namespace garam::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;

class RefusedMarkTest : public LogFixture {
 protected:
  // Stores a mark that covers entry 1, and refuses all later marks but those of a truncation.
  void SetUp() override {
    Open();
    Append("a");
    clock_.Advance(MarkWriter::kInterval);
    kv_.SetFaults([this](const KvBatch& batch, bool sync) {
      const std::string key = GroupKey('m', log_->identity().group);
      if (sync || !std::ranges::contains(batch.changes(), key, &KvBatch::Change::key)) return 0;
      refused_.push_back(batch);
      return ENOSPC;
    });
  }
  // Ends the first segment with entries 2 and 3.
  void WriteConfigurationAndRoll() {
    Write({Private(EntryKind::kConfiguration, "one"), Private(EntryKind::kRoll)});
  }
  void DropFirstSegment() {
    log_->OnCommitted(LogIndex(3));
    log_->DropBefore(LogIndex(4));
    Settle();
  }
  void WaitForRetry() {
    home_.RunFor(MarkWriter::kInterval);
    Settle();
  }
  void ExpectConfigurationAfterCrash() {
    Crash();
    Open();
    EXPECT_THAT(log_->configurations(), ElementsAre(ConfigurationRow{LogIndex(2), "one"}));
  }

  std::vector<KvBatch> refused_;
};

TEST_F(RefusedMarkTest, KeepsTheSegmentWithTheOnlyCopyOfAConfiguration) {
  WriteConfigurationAndRoll();
  Settle();
  DropFirstSegment();
  EXPECT_EQ(log_->first_index(), LogIndex(1));
  ExpectConfigurationAfterCrash();
}

TEST_F(RefusedMarkTest, KeepsTheSegmentAfterATruncationAboveTheMarkThatAJobWasWriting) {
  WriteConfigurationAndRoll();
  Write({Batch("b")});
  Write({}, LogIndex(4));
  Settle();
  DropFirstSegment();
  EXPECT_EQ(log_->first_index(), LogIndex(1));
  ExpectConfigurationAfterCrash();
}

TEST_F(RefusedMarkTest, DoesNotHoldWritesOrAllowCompaction) {
  WriteConfigurationAndRoll();
  Settle();
  log_->OnCommitted(LogIndex(3));
  Append("b");
  EXPECT_EQ(observer_.durable, seq_);
  EXPECT_EQ(observer_.held, 0);
  EXPECT_THAT(log_->SealedSegments(), SizeIs(0));
}

TEST_F(RefusedMarkTest, IsRetriedOncePerIntervalUntilItIsStored) {
  WriteConfigurationAndRoll();
  Settle();
  DropFirstSegment();
  refused_.clear();
  WaitForRetry();
  WaitForRetry();
  EXPECT_THAT(refused_, SizeIs(2));
  kv_.SetFaults(nullptr);
  WaitForRetry();
  EXPECT_EQ(log_->first_index(), LogIndex(4));
  ExpectConfigurationAfterCrash();
}

TEST_F(RefusedMarkTest, IsNotRetriedAfterClose) {
  WriteConfigurationAndRoll();
  Settle();
  DropFirstSegment();
  Close();
  refused_.clear();
  WaitForRetry();
  EXPECT_THAT(refused_, SizeIs(0));
}

TEST_F(RefusedMarkTest, IsLoweredByATruncationBecauseRocksDbMayHaveIt) {
  Append("b");
  ASSERT_THAT(refused_, SizeIs(1));
  ASSERT_TRUE(kv_.Write(refused_.front(), /*sync=*/true).ok());
  Write({}, LogIndex(2));
  Settle();
  Crash();
  ASSERT_NO_FATAL_FAILURE(Open());
  EXPECT_THAT(Payloads(), ElementsAre("a"));
}

}  // namespace
}  // namespace garam::storage
