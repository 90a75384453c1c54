#include "broker/partition/log_offsets.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/batch_builder.h"

namespace garam {
namespace {

class LogOffsetsTest : public ::testing::Test {
 protected:
  LogOffsetsTest() { offsets_.Open(Offset(0), LogIndex(0), Offset(0)); }

  // One record at this index and offset.
  static LogEntry Record(int64_t index, int64_t offset) {
    BatchBuilder batch;
    batch.base_offset = offset;
    return {LogIndex(index), Term(1), EntryKind::kBatch, batch.Build()};
  }

  LogOffsets offsets_;
};

TEST_F(LogOffsetsTest, TheHighWatermarkFollowsTheCommit) {
  const LogEntry first = Record(2, 0);
  const LogEntry second = Record(3, 1);
  offsets_.OnAppended({{LogIndex(1), Term(1), EntryKind::kNoop, Bytes()}, first, second});
  EXPECT_EQ(offsets_.next(), Offset(2));
  EXPECT_EQ(offsets_.OnCommitted(LogIndex(1)), 0U);
  EXPECT_EQ(offsets_.high_watermark(), Offset(0));
  EXPECT_EQ(offsets_.OnCommitted(LogIndex(2)), first.bytes.size());
  EXPECT_EQ(offsets_.high_watermark(), Offset(1));
  EXPECT_EQ(offsets_.OnCommitted(LogIndex(2)), 0U);
  EXPECT_EQ(offsets_.OnCommitted(LogIndex(9)), second.bytes.size());
  EXPECT_EQ(offsets_.high_watermark(), Offset(2));
}

TEST_F(LogOffsetsTest, OffsetsOfTruncatedRecordsAreReused) {
  offsets_.OnAppended({Record(1, 0), Record(2, 1), Record(3, 2)});
  offsets_.OnTruncated(LogIndex(2), Offset(1));
  EXPECT_EQ(offsets_.next(), Offset(1));
  offsets_.OnAppended({Record(2, 1)});
  offsets_.OnCommitted(LogIndex(3));
  EXPECT_EQ(offsets_.high_watermark(), Offset(2));
}

TEST_F(LogOffsetsTest, ALogThatIsTruncatedAboveItsStoredCommitPointIsVisibleToItsEnd) {
  offsets_.Open(Offset(0), LogIndex(8), Offset(17));
  offsets_.AddBoundary(LogIndex(5), Offset(12));
  offsets_.OnTruncated(LogIndex(8), Offset(15));
  offsets_.OnCommitted(LogIndex(7));
  EXPECT_EQ(offsets_.high_watermark(), Offset(15));
}

TEST_F(LogOffsetsTest, OffsetsOfProposalsAreFreeWhenTheLeadershipEnds) {
  offsets_.OnAppended({Record(1, 0)});
  offsets_.OnProposed(Offset(5));
  EXPECT_EQ(offsets_.next(), Offset(5));
  EXPECT_EQ(offsets_.appended(), Offset(1));
  offsets_.DropProposed();
  EXPECT_EQ(offsets_.next(), Offset(1));
}

TEST_F(LogOffsetsTest, ACopiedLogIsVisibleOnceItsEndIsCommitted) {
  offsets_.OnAppended({Record(1, 0)});
  offsets_.Replace(LogIndex(40), Offset(30));
  EXPECT_EQ(offsets_.high_watermark(), Offset(0));
  EXPECT_EQ(offsets_.OnCommitted(LogIndex(40)), 1U);
  EXPECT_EQ(offsets_.high_watermark(), Offset(30));
}

TEST_F(LogOffsetsTest, ACopyOfAShorterHistoryLowersTheHighWatermark) {
  offsets_.OnAppended({Record(1, 0), Record(2, 1)});
  offsets_.OnCommitted(LogIndex(2));
  offsets_.Replace(LogIndex(40), Offset(1));
  offsets_.OnCommitted(LogIndex(40));
  EXPECT_EQ(offsets_.high_watermark(), Offset(1));
  EXPECT_EQ(offsets_.high_watermark_index(), LogIndex(40));
}

}  // namespace
}  // namespace garam
