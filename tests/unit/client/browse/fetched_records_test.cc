#include "client/browse/fetched_records.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "client/browse/binary_headers.h"
#include "client/browse/writer.h"
#include "common/records/compression.h"
#include "common/records/transaction_marker.h"

namespace garam::browse {
namespace {

using testing::ElementsAre;

std::string StoredAt(int64_t offset, std::string batch, Compression codec = Compression::kNone) {
  PatchRecordBatch(batch.data(), Offset(offset), Term(0));
  if (codec == Compression::kNone) return batch;
  const std::string records = Compress(codec, RecordBatchView(batch.data()).records());
  batch.resize(RecordBatchView::kHeaderBytes);
  batch += records;
  StoreBigEndian<uint16_t>(batch.data() + RecordBatchView::kAttributesAt,
                           static_cast<uint16_t>(codec));
  SealBatch(batch);
  return batch;
}

std::string TransactionalAt(int64_t offset, int64_t producer_id) {
  const Contents contents;
  return StoredAt(offset, BuildBatch({&contents, 1}, 0, {{producer_id, 0, 0}, "id"}));
}

std::string MarkerAt(int64_t offset, int64_t producer_id, TransactionResult result) {
  const Bytes marker = EncodeMarker({.producer_id = producer_id, .result = result}, 0);
  return StoredAt(offset, std::string(marker.view()));
}

std::vector<Record> RecordsIn(const Fetched& fetched, int64_t from = 0, int64_t to = 100) {
  std::vector<Record> records;
  const auto visited = VisitFetched(fetched, {0, from, to}, INT64_MAX, [&](const Record& record) {
    records.push_back(record);
    return true;
  });
  EXPECT_TRUE(visited.ok()) << visited.status();
  return records;
}

std::vector<TransactionState> TransactionStatesIn(const Fetched& fetched) {
  std::vector<TransactionState> states;
  for (const Record& record : RecordsIn(fetched)) states.push_back(record.transaction);
  return states;
}

TEST(FetchedRecordsTest, ReadsWhatWasBuiltWithEveryCodec) {
  const std::vector<Contents> written = {
      {"skipped", std::string(200'000, 's'), {}},
      {"", std::nullopt, {{"a", "1"}, {"a", std::nullopt}, {"", ""}}},
      {std::nullopt, std::string(200'000, 'v'), {}},
      {"after the range", "", {}}};
  using enum Compression;
  for (const Compression codec : {kNone, kGzip, kSnappy, kLz4, kZstd}) {
    const std::string batch = StoredAt(10, BuildBatch(written, 77), codec);
    const std::vector<Record> records = RecordsIn({batch}, 11, 13);
    ASSERT_EQ(records.size(), 2);
    EXPECT_TRUE(records[0].contents == written[1]);
    EXPECT_TRUE(records[1].contents == written[2]);
    EXPECT_EQ(records[1].offset, 12);
    EXPECT_EQ(records[1].timestamp_ms, 77);
  }
}

TEST(FetchedRecordsTest, SkipsTheContentsOfOversizedRecords) {
  const std::vector<Contents> written = {{"k", std::string(kRecordBytesMax, '\0'), {}},
                                         {"k", "v", std::vector<Header>(kRecordHeadersMax + 1)},
                                         {"k", "last", {}}};
  const std::string batch = StoredAt(0, BuildBatch(written, 0), Compression::kZstd);
  const std::vector<Record> records = RecordsIn({batch});
  ASSERT_EQ(records.size(), 3);
  EXPECT_TRUE(records[0].is_too_large && records[0].contents == Contents());
  EXPECT_TRUE(records[1].is_too_large && records[1].contents == Contents());
  EXPECT_TRUE(!records[2].is_too_large && records[2].contents == written[2]);
}

TEST(FetchedRecordsTest, StopsBetweenBatchesAtTheByteLimitAndBeforeAnIncompleteBatch) {
  const std::vector<Contents> written(2, {"k", std::string(100, 'v'), {}});
  std::string batches;
  for (const int64_t offset : {0, 5, 7}) batches += StoredAt(offset, BuildBatch(written, 0));
  batches.pop_back();
  const auto all = [](const Record&) { return true; };
  EXPECT_EQ(VisitFetched({batches}, {0, 0, 100}, 1, all)->next, 2);
  EXPECT_EQ(VisitFetched({batches}, {0, 0, 100}, 1000, all)->next, 7);
  EXPECT_EQ(VisitFetched({batches}, {0, 2, 4}, 1000, all)->next, 4);
  EXPECT_EQ(VisitFetched({batches}, {0, 0, 100}, 1000, [](const Record&) { return false; })->next,
            1);
}

TEST(FetchedRecordsTest, DamagedRecordsAreErrorsOrOtherRecords) {
  const std::vector<Contents> written(2, {"key", "value", {{"name", "value"}}});
  const std::string good = BuildBatch(written, 0);
  int errors = 0;
  for (size_t at = RecordBatchView::kHeaderBytes; at < good.size(); ++at) {
    for (const char byte : {'\x01', '\x7e', '\xff'}) {
      std::string batch = good;
      batch[at] = byte;
      SealBatch(batch);
      const auto visited = VisitFetched({batch}, {0, 0, 2}, 1000, [](const Record& record) {
        EXPECT_TRUE(record.offset == 0 || record.offset == 1);
        return true;
      });
      if (!visited.ok()) ++errors;
    }
  }
  EXPECT_GT(errors, 20);
}

TEST(FetchedRecordsTest, FindsTheStatesOfInterleavedTransactions) {
  using enum TransactionState;
  const std::string batches = TransactionalAt(0, 1) + TransactionalAt(1, 2) +
                              MarkerAt(2, 1, TransactionResult::kAbort) + TransactionalAt(3, 1) +
                              MarkerAt(4, 1, TransactionResult::kCommit);
  EXPECT_THAT(TransactionStatesIn({batches, std::vector<client::AbortedStart>{{1, 0}}}),
              ElementsAre(kAborted, kCommitted, kNone, kCommitted, kNone));
  EXPECT_THAT(TransactionStatesIn({batches}),
              ElementsAre(kAborted, kOpen, kNone, kCommitted, kNone));
}

TEST(BinaryHeadersTest, DecodesOnlyKnownNamesWithTheirLengths) {
  using namespace std::string_literals;
  EXPECT_EQ(BinaryNumberOf({"kafka_dlt-original-partition", "\0\0\1\2"s}), 258);
  EXPECT_EQ(BinaryNumberOf({"x-original-offset", "\0\x20\0\0\0\0\0\1"s}), 9007199254740993);
  EXPECT_EQ(BinaryNumberOf({"kafka_original-timestamp", std::string(8, '\xff')}), -1);
  EXPECT_EQ(BinaryNumberOf({"retry_topic-attempts", "\3"}), 3);
  EXPECT_EQ(BinaryNumberOf({"retry_topic-backoff-timestamp", "\1\0\0\0\0\0"s}), int64_t{1} << 40);
  EXPECT_EQ(BinaryNumberOf({"kafka_dlt-original-offset", "\0\0\0\1"s}), std::nullopt);
  EXPECT_EQ(BinaryNumberOf({"x-original-offset", "12345678"}), std::nullopt);
  EXPECT_EQ(BinaryNumberOf({"original-partition", "\0\0\0\1"s}), std::nullopt);
  EXPECT_EQ(BinaryNumberOf({"retry_topic-attempts", std::nullopt}), std::nullopt);
}

}  // namespace
}  // namespace garam::browse
