#include "broker/records/batch_validation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/crc32c.h"
#include "common/records/record_batch.h"
#include "common/records/record_cursor.h"
#include "common/status.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::SizeIs;

constexpr int64_t kNow = 1'700'000'000'000;

class BatchValidationTest : public ::testing::Test {
 protected:
  // Wherever it is judged, the verdict is the same.
  BatchVerdict Validate(const Bytes& batch) {
    const Bytes copy = Bytes::Copy(batch.view());
    BatchVerdict verdict = ValidateBatch(batch, BatchRules{topic_, version_, kNow});
    size_t left = kDecompressedBytesMax;
    const std::optional<BatchVerdict> small =
        ValidateSmallBatch(copy, BatchRules{topic_, version_, kNow}, left);
    EXPECT_EQ(small.has_value(), !verdict.repacked);
    if (small) {
      EXPECT_EQ(small->status.ok(), verdict.status.ok()) << small->status << verdict.status;
      EXPECT_EQ(small->record_errors.size(), verdict.record_errors.size());
      EXPECT_EQ(copy.view(), batch.view());
    }
    return verdict;
  }
  std::optional<Errc> Refusal(const Bytes& batch) { return ErrorIn(Validate(batch).status); }
  std::optional<Errc> Refusal() { return Refusal(builder_.Build()); }
  absl::Status Check() { return Validate(builder_.Build()).status; }

  void ThreeRecords() { builder_.records = {{.value = "a"}, {.value = "b"}, {.value = "c"}}; }

  TopicConfig topic_;
  int16_t version_ = 9;
  BatchBuilder builder_;
};

TEST_F(BatchValidationTest, LetsASoundBatchOfEveryCodecThrough) {
  ThreeRecords();
  for (const Compression codec : {Compression::kNone, Compression::kGzip, Compression::kSnappy,
                                  Compression::kLz4, Compression::kZstd}) {
    builder_.codec = codec;
    EXPECT_TRUE(Check().ok()) << static_cast<int>(codec) << Check();
  }
  builder_.codec = Compression::kSnappy;
  builder_.snappy_raw = true;
  EXPECT_TRUE(Check().ok());
}

TEST_F(BatchValidationTest, LeavesTheBytesOfASoundBatchAlone) {
  builder_.codec = Compression::kZstd;
  const Bytes batch = builder_.Build();
  const std::string before(batch.view());
  ASSERT_TRUE(Validate(batch).status.ok());
  EXPECT_EQ(batch.view(), before);
}

TEST_F(BatchValidationTest, RefusesNoBytesAtAll) {
  EXPECT_EQ(Refusal(Bytes()), Errc::kInvalidRecord);
}

TEST_F(BatchValidationTest, RefusesATornBatch) {
  const std::string whole = builder_.String();
  for (size_t size = 1; size < whole.size(); ++size)
    EXPECT_EQ(Refusal(Bytes::Copy(std::string_view(whole).substr(0, size))), Errc::kCorruptRecord);
}

TEST_F(BatchValidationTest, RefusesTwoBatches) {
  EXPECT_EQ(Refusal(Bytes::Take(builder_.String() + builder_.String())), Errc::kInvalidRecord);
}

TEST_F(BatchValidationTest, RefusesOldMagicAsInvalidAndUnknownMagicAsCorrupt) {
  builder_.magic = 1;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
  builder_.magic = 3;
  EXPECT_EQ(Refusal(), Errc::kCorruptRecord);
}

TEST_F(BatchValidationTest, RefusesAWrongCrc) {
  std::string bytes = builder_.String();
  bytes.back() ^= 1;
  EXPECT_EQ(Refusal(Bytes::Take(bytes)), Errc::kCorruptRecord);
}

TEST_F(BatchValidationTest, DoesNotMindWhatLiesOutsideTheCrc) {
  builder_.base_offset = 77;
  builder_.leader_epoch = 9;
  EXPECT_TRUE(Check().ok());
}

TEST_F(BatchValidationTest, RefusesABatchOverMaxMessageBytesByItsCompressedSize) {
  builder_.records = {{.value = std::string(5000, 'x')}};
  topic_.max_message_bytes = 1000;
  EXPECT_EQ(Refusal(), Errc::kRecordTooLarge);
  builder_.codec = Compression::kZstd;
  EXPECT_TRUE(Check().ok());
}

TEST_F(BatchValidationTest, RefusesABatchOverTheSegmentSize) {
  topic_.segment_bytes = 50;
  EXPECT_EQ(Refusal(), Errc::kBatchOverSegment);
}

TEST_F(BatchValidationTest, RefusesRecordCountsThatContradict) {
  ThreeRecords();
  builder_.last_offset_delta = 1;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
  builder_.last_offset_delta = 3;
  builder_.record_count = 4;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord) << "fewer records than the header says";
  builder_.last_offset_delta = 1;
  builder_.record_count = 2;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord) << "more records than the header says";
  builder_.last_offset_delta = -1;
  builder_.record_count = 0;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
}

TEST_F(BatchValidationTest, RefusesDeltasThatAreNotDenseAlsoInsideCompression) {
  ThreeRecords();
  builder_.records[1].offset_delta = 2;
  for (const Compression codec : {Compression::kNone, Compression::kLz4}) {
    builder_.codec = codec;
    EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
  }
}

TEST_F(BatchValidationTest, RefusesBytesBehindTheLastRecord) {
  builder_.after_records = "x";
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
}

TEST_F(BatchValidationTest, RefusesAControlBatch) {
  builder_.more_attributes = 0x20;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
}

TEST_F(BatchValidationTest, RefusesATransactionalBatch) {
  builder_.more_attributes = 0x10;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
}

TEST_F(BatchValidationTest, RefusesAProducerIdWithoutASequence) {
  builder_.producer_id = 5;
  builder_.producer_epoch = 0;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
  builder_.base_sequence = 0;
  EXPECT_TRUE(Check().ok());
}

TEST_F(BatchValidationTest, RefusesAnUnknownCodec) {
  builder_.more_attributes = 5;
  EXPECT_EQ(Refusal(), Errc::kCorruptRecord);
}

TEST_F(BatchValidationTest, RefusesBytesThatAreNotWhatTheCodecSays) {
  for (const Compression codec :
       {Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd}) {
    builder_.codec = codec;
    builder_.packed = "\xff\xff\xff\xff nonsense";
    EXPECT_EQ(Refusal(), Errc::kCorruptRecord) << static_cast<int>(codec);
  }
}

TEST_F(BatchValidationTest, RefusesZstdBeforeProduceSeven) {
  builder_.codec = Compression::kZstd;
  version_ = 6;
  EXPECT_EQ(Refusal(), Errc::kUnsupportedCompression);
  version_ = 7;
  EXPECT_TRUE(Check().ok());
}

TEST_F(BatchValidationTest, RefusesTimestampsOutsideTheWindowAndNamesTheRecords) {
  ThreeRecords();
  topic_.message_timestamp_before_max_ms = 1000;
  builder_.records[0].timestamp_delta_ms = -2000;
  builder_.records[2].timestamp_delta_ms = topic_.message_timestamp_after_max_ms + 1;
  const BatchVerdict verdict = Validate(builder_.Build());
  EXPECT_EQ(ErrcOf(verdict.status), Errc::kInvalidTimestamp);
  EXPECT_THAT(verdict.record_errors,
              ElementsAre(Field(&RecordError::index, 0), Field(&RecordError::index, 2)));
}

TEST_F(BatchValidationTest, TakesRecordsWithoutATimestamp) {
  topic_.message_timestamp_before_max_ms = 1000;
  builder_.base_timestamp_ms = -1;
  EXPECT_TRUE(Check().ok());
}

TEST_F(BatchValidationTest, CorrectsAMaxTimestampThatLies) {
  builder_.max_timestamp_ms = kNow + 999;
  const Bytes batch = builder_.Build();
  ASSERT_TRUE(Validate(batch).status.ok());
  const RecordBatchView view(batch.data());
  EXPECT_EQ(view.max_timestamp_ms(), kNow);
  EXPECT_EQ(view.crc(), Crc32c(view.checked_bytes()));
}

TEST_F(BatchValidationTest, LogAppendTimeSetsBitAndTimeAndCrc) {
  topic_.message_timestamp_type = TimestampType::kLogAppendTime;
  builder_.base_timestamp_ms = 5;
  const Bytes batch = builder_.Build();
  ASSERT_TRUE(Validate(batch).status.ok());
  const RecordBatchView view(batch.data());
  EXPECT_TRUE(view.log_append_time());
  EXPECT_EQ(view.max_timestamp_ms(), kNow);
  EXPECT_EQ(view.crc(), Crc32c(view.checked_bytes()));
}

TEST_F(BatchValidationTest, RefusesRecordsWithoutAKeyOnACompactedTopic) {
  topic_.cleanup_compact = true;
  ThreeRecords();
  builder_.records[1].key = "k";
  const BatchVerdict verdict = Validate(builder_.Build());
  EXPECT_EQ(ErrcOf(verdict.status), Errc::kInvalidRecord);
  EXPECT_THAT(verdict.record_errors,
              ElementsAre(Field(&RecordError::index, 0), Field(&RecordError::index, 2)));
}

TEST_F(BatchValidationTest, NamesOnlySoManyBadRecords) {
  topic_.cleanup_compact = true;
  builder_.records.assign(5000, TestRecord{});
  EXPECT_THAT(Validate(builder_.Build()).record_errors, SizeIs(100));
}

TEST_F(BatchValidationTest, RefusesLinkedLz4BlocksAsNobodyShouldTryAgain) {
  builder_.codec = Compression::kLz4;
  std::string frame = Compress(Compression::kLz4, "text");
  frame[4] = static_cast<char>(frame[4] & ~0x20);
  builder_.packed = frame;
  EXPECT_EQ(Refusal(), Errc::kUnknown);
}

TEST_F(BatchValidationTest, ARecordHasALimitOnceItIsUnpacked) {
  builder_.records = {{.value = "a"}, {.value = std::string(1000, 'x')}};
  topic_.max_decompressed_message_bytes = 1010;
  builder_.codec = Compression::kZstd;
  EXPECT_TRUE(Check().ok()) << Check() << "all of them may have more";
  topic_.max_decompressed_message_bytes = 1009;
  EXPECT_EQ(Refusal(), Errc::kInvalidRecord);
  builder_.codec = Compression::kNone;
  EXPECT_TRUE(Check().ok()) << "it is about what is compressed";
}

TEST_F(BatchValidationTest, ABatchHasALimitOnceItIsUnpacked) {
  builder_.codec = Compression::kZstd;
  builder_.packed = Compress(Compression::kZstd, std::string((128 << 20) + 1, '\0'));
  builder_.records = {{.value = std::string(10, 'x')}};
  const Bytes batch = builder_.Build();
  EXPECT_FALSE(ValidateBatch(batch, BatchRules{topic_, version_, kNow}).status.ok());
}

TEST_F(BatchValidationTest, LeavesToOthersWhatUnpacksToMuch) {
  builder_.codec = Compression::kZstd;
  builder_.records = {{.value = std::string(1000, 'x')}};
  const BatchRules rules{topic_, version_, kNow};
  size_t left = 2500;
  EXPECT_TRUE(ValidateSmallBatch(builder_.Build(), rules, left)->status.ok());
  EXPECT_TRUE(ValidateSmallBatch(builder_.Build(), rules, left)->status.ok());
  EXPECT_GT(left, 0U);
  EXPECT_FALSE(ValidateSmallBatch(builder_.Build(), rules, left)) << "that was enough in all";
  EXPECT_EQ(left, 0U);
  builder_.codec = Compression::kNone;
  EXPECT_TRUE(ValidateSmallBatch(builder_.Build(), rules, left)->status.ok());
}

TEST_F(BatchValidationTest, PacksAsTheTopicWantsIt) {
  ThreeRecords();
  builder_.producer_id = 5;
  builder_.producer_epoch = 1;
  builder_.base_sequence = 7;
  const std::string plain(RecordBatchView(builder_.Build().data()).records());
  for (const Compression from : {Compression::kNone, Compression::kSnappy, Compression::kZstd}) {
    for (const Compression to : {Compression::kNone, Compression::kGzip, Compression::kSnappy,
                                 Compression::kLz4, Compression::kZstd}) {
      builder_.codec = from;
      topic_.compression = to;
      const Bytes batch = builder_.Build();
      const BatchVerdict verdict = Validate(batch);
      ASSERT_TRUE(verdict.status.ok()) << verdict.status;
      EXPECT_EQ(verdict.repacked.has_value(), from != to);
      if (from == to) continue;
      const RecordBatchView before(batch.data());
      const RecordBatchView after(verdict.repacked->data());
      EXPECT_EQ(after.size_bytes(), verdict.repacked->size());
      EXPECT_EQ(after.codec_bits(), static_cast<uint8_t>(to));
      EXPECT_EQ(after.crc(), Crc32c(after.checked_bytes()));
      // Counts, times, producer and sequence.
      constexpr size_t kBehindAttributes = 23;
      EXPECT_EQ(verdict.repacked->view().substr(kBehindAttributes, 38),
                batch.view().substr(kBehindAttributes, 38));
      EXPECT_EQ(after.producer_id(), before.producer_id());
      std::string scratch;
      EXPECT_EQ(*PlainRecords(verdict.repacked->view(), scratch), plain);
    }
  }
}

TEST_F(BatchValidationTest, WhatIsPackedAnewMustBeSmallEnoughToo) {
  builder_.records = {{.value = std::string(5000, 'x')}};
  builder_.codec = Compression::kGzip;
  topic_.max_message_bytes = 1000;
  topic_.compression = Compression::kZstd;
  EXPECT_TRUE(Check().ok());
  topic_.compression = Compression::kNone;
  const BatchVerdict verdict = ValidateBatch(builder_.Build(), BatchRules{topic_, version_, kNow});
  EXPECT_EQ(ErrcOf(verdict.status), Errc::kRecordTooLarge);
}

TEST_F(BatchValidationTest, SurvivesAnyDamageBehindARightCrc) {
  ThreeRecords();
  for (const Compression codec : {Compression::kNone, Compression::kSnappy, Compression::kZstd}) {
    builder_.codec = codec;
    const std::string sound = builder_.String();
    for (size_t at = RecordBatchView::kCrcStart; at < sound.size(); ++at) {
      for (const int flip : {0x01, 0x80, 0xff}) {
        std::string bytes = sound;
        bytes[at] = static_cast<char>(bytes[at] ^ flip);
        StoreBigEndian<uint32_t>(bytes.data() + 17, Crc32c(std::string_view(bytes).substr(21)));
        (void)Validate(Bytes::Take(bytes));
      }
    }
  }
}

}  // namespace
}  // namespace garam
