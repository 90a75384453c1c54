#include "client/async/batch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/crc32c.h"
#include "common/records/record_cursor.h"

namespace garam::async {
namespace {

TEST(BatchTest, BuildsAValidBatch) {
  const std::string bytes = BatchOf({{"7", "seven"}, {std::nullopt, ""}}, 1234, {42, 3, 7});
  const RecordBatchView batch(bytes.data());
  EXPECT_EQ(batch.size_bytes(), bytes.size());
  EXPECT_EQ(batch.crc(), Crc32c(batch.checked_bytes()));
  EXPECT_EQ(batch.record_count(), 2);
  EXPECT_EQ(batch.last_offset_delta(), 1);
  EXPECT_EQ(batch.max_timestamp_ms(), 1234);
  EXPECT_EQ(batch.producer_id(), 42);
  EXPECT_EQ(batch.producer_epoch(), 3);
  EXPECT_EQ(batch.base_sequence(), 7);
  std::string scratch;
  std::vector<std::string> seen;
  ASSERT_TRUE(ForEachRecordFields(bytes, scratch, [&](const RecordFields& record) {
                seen.push_back(std::string(record.has_key ? record.key : "-") + "=" +
                               std::string(*record.value));
                return true;
              }).ok());
  EXPECT_THAT(seen, testing::ElementsAre("7=seven", "-="));
}

}  // namespace
}  // namespace garam::async
