#include "client/admin/group_lag.h"

#include <gtest/gtest.h>

#include <string>

#include "client/admin/key_partition.h"
#include "common/records/batch_bytes.h"
#include "common/records/transaction_marker.h"

namespace garam::admin {
namespace {

std::string UnreadBatch(int64_t offset, size_t count, int64_t timestamp_ms) {
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  for (size_t i = 0; i < count; ++i) AppendRecord(batch, i, std::nullopt, "value");
  FinishBatch(batch, count, timestamp_ms);
  PatchRecordBatch(batch.data(), Offset(offset), Term(0));
  return batch;
}

std::string UnreadMarker(int64_t offset) {
  std::string batch(EncodeMarker({.producer_id = 1, .producer_epoch = 0}, 9).view());
  PatchRecordBatch(batch.data(), Offset(offset), Term(0));
  return batch;
}

TEST(FirstUnreadOf, IsTheFirstRecordAfterMarkers) {
  EXPECT_EQ(FirstUnreadOf(UnreadMarker(4) + UnreadBatch(5, 2, 70) + UnreadBatch(7, 1, 80), {4, 8}),
            FirstUnread{.timestamp_ms = 70});
}

TEST(FirstUnreadOf, SkipsTheRecordsThatCompactionLeftBeforeThePosition) {
  std::string compacted = UnreadBatch(0, 2, 60);
  StoreBigEndian<int32_t>(compacted.data() + RecordBatchView::kLastOffsetDeltaAt, 4);
  EXPECT_EQ(FirstUnreadOf(compacted + UnreadBatch(5, 1, 70), {1, 6}),
            FirstUnread{.timestamp_ms = 60});
  EXPECT_EQ(FirstUnreadOf(compacted + UnreadBatch(5, 1, 70), {2, 6}),
            FirstUnread{.timestamp_ms = 70});
}

TEST(FirstUnreadOf, IsOnlyMarkersIfTheyReachTheEnd) {
  const std::string markers = UnreadMarker(4) + UnreadMarker(5);
  EXPECT_EQ(FirstUnreadOf(markers, {4, 6}), FirstUnread{.is_only_markers = true});
  EXPECT_EQ(FirstUnreadOf(markers + UnreadBatch(6, 1, 70), {4, 6}),
            FirstUnread{.is_only_markers = true});
  EXPECT_EQ(FirstUnreadOf(markers, {4, 7}), std::nullopt);
}

TEST(FirstUnreadOf, IgnoresAnIncompleteBatch) {
  const std::string batch = UnreadBatch(0, 3, 70);
  for (size_t size = 0; size < batch.size(); ++size) {
    EXPECT_EQ(FirstUnreadOf(batch.substr(0, size), {0, 3}), std::nullopt) << size;
  }
}

TEST(FirstUnreadOf, HasNoTimeForARecordWithoutTimestamp) {
  EXPECT_EQ(FirstUnreadOf(UnreadBatch(0, 1, -1), {0, 1}), FirstUnread());
}

client::GroupProgress LagPosition(int32_t partition, int64_t offset, absl::StatusOr<int64_t> end) {
  return {{"t", partition}, nullptr, client::CommittedOffset{offset}, std::move(end)};
}

TEST(SumLag, AnOffsetBeyondTheEndDoesNotHideOtherLag) {
  const client::GroupProgress progress[] = {LagPosition(0, INT64_MAX, 5), LagPosition(1, 2, 5)};
  EXPECT_EQ(SumLag(progress, {}).records, 3);
}

TEST(SumLag, HasTheOldestTimestamp) {
  const client::GroupProgress progress[] = {LagPosition(0, 1, 5), LagPosition(1, 2, 5)};
  const UnreadByPosition unread = {{{{"t", 0}, 1}, {.timestamp_ms = 70}},
                                   {{{"t", 1}, 2}, {.timestamp_ms = 80}}};
  EXPECT_EQ(SumLag(progress, unread).OldestTimestamp(100), 70);
  EXPECT_EQ(SumLag(progress, {}).OldestTimestamp(100), std::nullopt);
}

TEST(SumLag, IsOnlyMarkersIfThatIsKnownOfEveryPartitionWithLag) {
  const UnreadByPosition unread = {{{{"t", 0}, 4}, {.is_only_markers = true}}};
  const auto with = [&](const client::GroupProgress& other) {
    return SumLag(std::vector{LagPosition(0, 4, 5), other}, unread);
  };
  EXPECT_TRUE(with(LagPosition(1, 5, 5)).is_only_markers);
  EXPECT_FALSE(with(LagPosition(1, 4, 5)).is_only_markers);
  const GroupLag partial = with(LagPosition(1, 5, absl::UnavailableError("no leader")));
  EXPECT_FALSE(partial.is_only_markers);
  EXPECT_TRUE(partial.is_partial);
  EXPECT_EQ(partial.records, 1);
}

TEST(KeyPartition, LibrdkafkaTreatsTheChecksumAsUnsigned) {
  // 0xcbf43926 is the check value of CRC-32.
  EXPECT_EQ(LibrdkafkaPartitionOfKey("123456789", 1000), static_cast<int32_t>(0xcbf43926U % 1000));
}

}  // namespace
}  // namespace garam::admin
