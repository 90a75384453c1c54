#include "client/backup/batches.h"

#include <gmock/gmock.h>

#include "client/backup/live_keys.h"
#include "client/backup/log_sample.h"
#include "common/records/marker_placeholder.h"
#include "common/records/record_cursor.h"
#include "common/records/restore.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

constexpr int64_t kBaseTimeMs = 1'700'000'000'000;

// Each record's value is its offset, and its timestamp is that many ms after kBaseTimeMs.
BatchBuilder RecordsAt(int64_t base, const std::vector<int32_t>& deltas) {
  BatchBuilder builder;
  builder.base_offset = base;
  builder.leader_epoch = 4;
  builder.records.clear();
  for (const int32_t delta : deltas) {
    builder.records.push_back({std::to_string(base + delta), "key", base + delta, delta});
  }
  builder.last_offset_delta = deltas.back();
  return builder;
}

std::string OfProducer(int64_t producer, int64_t offset, uint16_t attributes) {
  BatchBuilder builder = RecordsAt(offset, {0});
  builder.producer_id = producer;
  builder.producer_epoch = 1;
  builder.base_sequence = 5;
  builder.more_attributes = attributes;
  return builder.String();
}
std::string InTransaction(int64_t producer, int64_t offset) {
  return OfProducer(producer, offset, RecordBatchView::kTransactionalBit);
}
std::string MarkerOf(int64_t producer, int64_t offset) {
  return OfProducer(producer, offset,
                    RecordBatchView::kTransactionalBit | RecordBatchView::kControlBit);
}

// Also checks that the broker accepts the batches, and that the records are unchanged.
std::vector<int64_t> OffsetsIn(const Chunk& chunk) {
  std::vector<int64_t> offsets;
  std::string scratch;
  const auto add_batch = [&](const RecordBatchView& batch) {
    EXPECT_THAT(FirstBatchOf(batch.bytes()), IsOk());
    EXPECT_THAT(CheckRestoredBatch(batch), IsOk());
    return ForEachRecordFields(batch.bytes(), scratch, [&](const RecordFields& record) {
      offsets.push_back(batch.base_offset().value() + record.offset_delta);
      EXPECT_EQ(record.value, std::to_string(offsets.back()));
      EXPECT_EQ(TimestampOf(batch, record), kBaseTimeMs + offsets.back());
      return true;
    });
  };
  EXPECT_THAT(ForEachBatch(chunk, add_batch), IsOk());
  EXPECT_EQ(chunk.records, std::ssize(offsets));
  return offsets;
}

TEST(CommittedChunkTest, DropsMarkersAndOnlyTheAbortedTransactionsOfAProducer) {
  const std::string fetched = InTransaction(7, 0) + MarkerOf(7, 1) +  // Committed.
                              InTransaction(7, 2) + InTransaction(8, 3) + OfProducer(9, 4, 0) +
                              MarkerOf(8, 5) + InTransaction(7, 6) + MarkerOf(7, 7) +  // Aborted.
                              InTransaction(7, 8) + MarkerOf(7, 9) +                   // Committed.
                              InTransaction(7, 10) + MarkerOf(7, 11);                  // Aborted.
  Position position;
  const auto chunk = CommittedChunk(fetched, {{7, 10}, {7, 2}}, 100, position);
  ASSERT_THAT(chunk, IsOk());
  EXPECT_THAT(OffsetsIn(*chunk), ElementsAre(0, 3, 4, 8));
  EXPECT_EQ(chunk->to, 12);
  EXPECT_EQ(position, (Position{12, 4}));
}

TEST(CommittedChunkTest, DropsATransactionThatBeganBeforeThePosition) {
  Position position{50};
  const auto chunk = CommittedChunk(InTransaction(7, 50), {{7, 3}}, 100, position);
  EXPECT_THAT(OffsetsIn(*chunk), IsEmpty());
  EXPECT_EQ(position.offset, 51);
}

TEST(CommittedChunkTest, StopsAtTheEndAndBeforeAnIncompleteBatch) {
  const std::string first = RecordsAt(0, {0, 1}).String();
  const std::string second = RecordsAt(9, {0}).String();
  for (size_t kept = 0; kept < second.size(); ++kept) {
    Position position;
    EXPECT_EQ(CommittedChunk(first + second.substr(0, kept), {}, 100, position)->to, 2);
  }
  Position position;
  EXPECT_THAT(OffsetsIn(*CommittedChunk(first + second, {}, 5, position)), ElementsAre(0, 1));
  EXPECT_EQ(position, (Position{5, -1}));
}

TEST(CommittedChunkTest, LeavesOutTheDeletedRecordsOfTheFirstBatchInEveryCodec) {
  for (const Compression codec : {Compression::kNone, Compression::kGzip, Compression::kSnappy,
                                  Compression::kLz4, Compression::kZstd}) {
    BatchBuilder builder = RecordsAt(10, {0, 1, 70, 200});
    builder.codec = codec;
    Position position{12};
    const auto chunk = CommittedChunk(builder.String(), {}, 1000, position);
    EXPECT_THAT(OffsetsIn(*chunk), ElementsAre(80, 210));
    const RecordBatchView batch(chunk->batches.data());
    EXPECT_EQ(batch.base_offset(), Offset(12));
    EXPECT_EQ(batch.codec_bits(), static_cast<uint8_t>(codec));
  }
}

TEST(CommittedChunkTest, RejectsDamagedBatchesAndOldFormats) {
  std::string batch = RecordsAt(0, {0}).String();
  batch.back() ^= 1;
  Position position;
  EXPECT_THAT(CommittedChunk(batch, {}, 9, position), FailsWith(Errc::kCorruptRecord));
  batch[16] = 1;
  EXPECT_THAT(CommittedChunk(batch, {}, 9, position), FailsWith(Errc::kInvalidRecord));
}

Chunk ChunkOfFetch(const std::string& fetched, int64_t end = 100) {
  Position position;
  return *CommittedChunk(fetched, {{7, 0}}, end, position);
}

TEST(CommittedChunkTest, KeepsTheTimeOfAMarkerAlsoWhenTheChunkIsCut) {
  const std::string marker = MarkerOf(7, 1);
  Chunk chunk = ChunkOfFetch(InTransaction(7, 0) + marker);
  ASSERT_THAT(CutChunk(chunk, 1, 0), IsOk());
  EXPECT_EQ(chunk.batches,
            MarkerPlaceholder(Offset(1), RecordBatchView(marker.data()).max_timestamp_ms()));
}

TEST(CommittedChunkTest, TellsCompactionFromAbortedRecords) {
  EXPECT_FALSE(ChunkOfFetch(InTransaction(7, 0) + MarkerOf(7, 1)).is_compacted);
  EXPECT_TRUE(ChunkOfFetch(RecordsAt(0, {0, 2}).String()).is_compacted);
  EXPECT_TRUE(ChunkOfFetch(RecordsAt(1, {0}).String()).is_compacted);
  EXPECT_TRUE(ChunkOfFetch(RecordsAt(9, {0}).String(), /*end=*/5).is_compacted);
}

// Each letter is a key, at the offset of its index.
Chunk ChunkOfKeys(int32_t partition, const std::string& keys) {
  BatchBuilder builder;
  builder.records.clear();
  for (const char key : keys) builder.records.push_back({"value", std::string(1, key)});
  return {.partition = partition, .batches = builder.String()};
}

TEST(LiveKeysTest, FindsEachMissingKeyWithLittleMemory) {
  const std::string all = "abcdefghijkl";
  const auto keeps_deleted = [&](const std::string& in_source, int64_t source_start) {
    LiveKeys keys(3, 2);
    do {
      for (int32_t i = 0; i < 3; ++i) {
        EXPECT_TRUE(!keys.Covers(i) || keys.AddCopied(ChunkOfKeys(i, all)).ok());
      }
      EXPECT_TRUE(
          keys.RemoveThoseInSource({.partition = 2, .to = source_start, .is_deleted = true}).ok());
      for (int32_t i = 0; i < 3; ++i) {
        EXPECT_TRUE(!keys.Covers(i) ||
                    keys.RemoveThoseInSource(ChunkOfKeys(i, i == 2 ? in_source : all)).ok());
      }
      if (keys.HasDeletedKey()) return true;
    } while (keys.NextRange());
    return false;
  };
  EXPECT_FALSE(keeps_deleted(all, 0));
  for (size_t i = 0; i < all.size(); ++i) {
    EXPECT_EQ(keeps_deleted(std::string(all).erase(i, 1), 2), i >= 2) << i;
  }
}

TEST(LogSampleTest, AllowsCompactedRecordsButNoDifferentOrAbortedOnes) {
  const auto sample = [](const std::string& fetched) {
    LogSample made;
    EXPECT_THAT(made.Add(ChunkOfFetch(fetched)), IsOk());
    return made;
  };
  BatchBuilder builder = RecordsAt(0, {0, 1});
  const LogSample copy = sample(builder.String());
  EXPECT_TRUE(copy.Matches(sample(RecordsAt(1, {0}).String())));
  EXPECT_FALSE(copy.Matches(sample(InTransaction(7, 0) + RecordsAt(1, {0}).String())));
  builder.records[1].value = "other";
  EXPECT_FALSE(copy.Matches(sample(builder.String())));
}

TEST(CutChunkTest, EndsAtTheFirstLaterRecordAndResumesThere) {
  const Chunk whole{.to = 30,
                    .records = 6,
                    .batches = RecordsAt(0, {0, 1}).String() + RecordsAt(5, {0, 2, 4}).String() +
                               RecordsAt(20, {0}).String()};
  Chunk chunk = whole;
  EXPECT_TRUE(*CutChunk(chunk, 1, kBaseTimeMs + 7));
  EXPECT_THAT(OffsetsIn(chunk), ElementsAre(1, 5, 7));
  EXPECT_EQ(chunk.from, 1);
  EXPECT_EQ(chunk.to, 9);
  chunk = whole;
  EXPECT_TRUE(*CutChunk(chunk, 9, kBaseTimeMs + 7));
  EXPECT_EQ(chunk.from, chunk.to);
  chunk = whole;
  EXPECT_FALSE(*CutChunk(chunk, 0, kBaseTimeMs + 20));
  EXPECT_EQ(chunk.batches, whole.batches);
  EXPECT_EQ(chunk.to, 30);
}

TEST(ForEachBatchAndGapTest, CoversEveryOffsetWithBatchesThatTheBrokerAccepts) {
  constexpr int64_t kFar = kBatchOffsetsMax + 10;
  const Chunk chunk{.from = 3, .to = kFar + 5, .batches = RecordsAt(kFar, {0}).String()};
  std::vector<std::pair<int64_t, int64_t>> ranges;
  const auto add_range = [&](std::string_view bytes) -> absl::Status {
    ASSIGN_OR_RETURN(const RecordBatchView batch, FirstBatchOf(bytes));
    EXPECT_EQ(batch.max_timestamp_ms(), kBaseTimeMs + kFar);
    ranges.emplace_back(batch.base_offset().value(), batch.next_offset().value());
    return CheckRestoredBatch(batch);
  };
  EXPECT_THAT(ForEachBatchAndGap(chunk, add_range), IsOk());
  EXPECT_THAT(ranges, ElementsAre(Pair(3, kFar - 7), Pair(kFar - 7, kFar), Pair(kFar, kFar + 1),
                                  Pair(kFar + 1, kFar + 5)));
}

}  // namespace
}  // namespace garam::backup
