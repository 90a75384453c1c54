#include "client/producer/batch.h"

#include <gmock/gmock.h>

#include "common/records/record_cursor.h"

namespace garam::producer {
namespace {

TEST(ProducerBatchTest, EncodesItsRecordsWithEveryCodec) {
  const std::string large(300, 'x');
  const std::pair<client::Record, int64_t> records[] = {
      {{.key = "k", .value = large, .headers = {{"h", std::nullopt}}}, 1000},
      {{.value = ""}, 1200},
      {{.key = large}, 999}};
  Batch batch;
  std::string scratch;
  for (const auto& [record, time_ms] : records) {
    const EncodedRecord encoded = EncodedRecord::Of(record, {{}, time_ms}, scratch);
    EXPECT_EQ(encoded.key(), record.key);
    const size_t expected_bytes = batch.size_bytes() + batch.BytesOf(encoded);
    batch.Append(encoded);
    EXPECT_EQ(batch.size_bytes(), expected_bytes);
  }
  for (const Compression codec : {Compression::kNone, Compression::kGzip, Compression::kSnappy,
                                  Compression::kLz4, Compression::kZstd}) {
    const Bytes bytes = batch.Encode({7, 2, 40}, /*is_transactional=*/true, DefaultPacking(codec));
    const RecordBatchView view(bytes.data());
    ASSERT_EQ(view.size_bytes(), bytes.size());
    EXPECT_EQ(view.crc(), Crc32c(view.checked_bytes()));
    EXPECT_EQ(view.codec_bits(), static_cast<uint8_t>(codec));
    EXPECT_TRUE(view.transactional());
    EXPECT_EQ(view.base_sequence(), 40);
    EXPECT_EQ(view.max_timestamp_ms(), 1200);
    int32_t count = 0;
    const auto check = [&](const RecordFields& fields) {
      const auto& [record, time_ms] = records[count];
      EXPECT_EQ(fields.offset_delta, count++);
      EXPECT_EQ(fields.has_key, record.key.has_value());
      EXPECT_EQ(fields.value, record.value);
      EXPECT_EQ(TimestampOf(view, fields), time_ms);
      return true;
    };
    EXPECT_TRUE(ForEachRecordFields(bytes.view(), scratch, check).ok());
    EXPECT_EQ(count, 3);
  }
}

}  // namespace
}  // namespace garam::producer
