#include "common/records/record_stream.h"

#include <gtest/gtest.h>

#include "common/status.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam {
namespace {

std::vector<RecordHead> HeadsOf(const std::string& batch) {
  std::vector<RecordHead> heads;
  const absl::Status status = ForEachRecordHead(batch, [&](const RecordHead& head) {
    heads.push_back(head);
    return true;
  });
  EXPECT_TRUE(status.ok()) << status;
  return heads;
}

// Keys and values both smaller and larger than the stream's buffer.
TEST(RecordStreamTest, ReadsTheHeadsOfRecordsOfAnySize) {
  BatchBuilder builder;
  builder.records.clear();
  for (const size_t size : {1, 30'000, 33'000, 70'000, 5, 400'000}) {
    builder.records.push_back(
        {.value = std::string(size, 'v'), .timestamp_delta_ms = static_cast<int64_t>(size)});
    builder.records.push_back({.value = "v", .key = std::string(size, 'k')});
    builder.records.push_back({.key = std::string(size, 'k'), .tombstone = true});
  }
  for (const Compression codec : {Compression::kNone, Compression::kGzip, Compression::kSnappy,
                                  Compression::kLz4, Compression::kZstd}) {
    builder.codec = codec;
    const std::string batch = builder.String();
    const std::vector<RecordHead> heads = HeadsOf(batch);
    ASSERT_EQ(heads.size(), builder.records.size());
    size_t at = 0;
    std::string scratch;
    const absl::Status walked = ForEachRecordFields(batch, scratch, [&](const RecordFields& whole) {
      const RecordHead& head = heads[at++];
      EXPECT_EQ(head.body_bytes, whole.body_bytes);
      EXPECT_EQ(head.timestamp_delta_ms, whole.timestamp_delta_ms);
      EXPECT_EQ(head.offset_delta, whole.offset_delta);
      EXPECT_EQ(head.has_key, whole.has_key);
      return true;
    });
    EXPECT_TRUE(walked.ok()) << walked;
  }
}

TEST(RecordStreamTest, ALargeRecordWithInconsistentLengthsIsCorrupt) {
  BatchBuilder builder;
  builder.records = {{.value = std::string(100'000, 'v'), .key = "k"}};
  const std::string valid = builder.String();
  constexpr size_t kLengthBytes = 3;
  const size_t key_length_at = RecordBatchView::kHeaderBytes + kLengthBytes + 3;
  ASSERT_EQ(valid[key_length_at], 2);
  for (const char length : {char{4}, char{3}, char{0}, '\x7e'}) {
    std::string bad = valid;
    bad[key_length_at] = length;
    const absl::Status status = ForEachRecordHead(bad, [](const RecordHead&) { return true; });
    EXPECT_EQ(ErrcOf(status), Errc::kCorruptRecord) << static_cast<int>(length);
  }
}

}  // namespace
}  // namespace garam
