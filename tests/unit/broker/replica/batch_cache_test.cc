#include "broker/replica/batch_cache.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

Bytes BytesOfSize(size_t size) { return Bytes::Copy(std::string(size, 'x')); }

TEST(BatchCacheTest, ReadsWholeBatchesFromTheOneThatHoldsTheOffset) {
  BatchCache cache(1000);
  PartitionTail tail(cache);
  tail.Add(Offset(0), Offset(10), BytesOfSize(100));
  tail.Add(Offset(10), Offset(12), BytesOfSize(50));
  tail.Add(Offset(12), Offset(13), BytesOfSize(25));
  size_t bytes = 0;
  EXPECT_EQ(tail.Read(Offset(11), Offset(13), 1000, true, &bytes).size(), 2u);
  EXPECT_EQ(bytes, 75u);
  bytes = 0;
  EXPECT_EQ(tail.Read(Offset(5), Offset(12), 120, true, &bytes).size(), 1u);
  EXPECT_EQ(tail.Read(Offset(5), Offset(12), 10, true, &bytes).size(), 1u);
  EXPECT_EQ(tail.Read(Offset(5), Offset(12), 10, false, &bytes).size(), 0u);
}

TEST(BatchCacheTest, KnowsTheSizeOfEveryRead) {
  BatchCache cache(10'000);
  PartitionTail tail(cache);
  for (int64_t i = 0; i < 6; ++i)
    tail.Add(Offset(2 * i), Offset(2 * i + 2), BytesOfSize(static_cast<size_t>(1 + i)));
  tail.DropBefore(Offset(2));
  for (Offset end(5); end < Offset(14); ++end) {
    for (size_t bytes_max = 0; bytes_max < 25; ++bytes_max) {
      for (const bool whole : {false, true}) {
        size_t bytes = 0;
        tail.Read(Offset(5), end, bytes_max, whole, &bytes);
        EXPECT_EQ(tail.BytesToRead(Offset(5), end, bytes_max, whole), bytes);
      }
    }
  }
}

TEST(BatchCacheTest, NeverReturnsABatchThatEndsAboveTheLimit) {
  BatchCache cache(1000);
  PartitionTail tail(cache);
  tail.Add(Offset(0), Offset(10), BytesOfSize(100));
  size_t bytes = 0;
  EXPECT_TRUE(tail.Read(Offset(0), Offset(9), 1000, true, &bytes).empty());
}

TEST(BatchCacheTest, TheOldestBatchOfAnyPartitionGoesFirst) {
  BatchCache cache(250 + 2 * BatchCache::kBatchOverheadBytes);
  PartitionTail a(cache);
  PartitionTail b(cache);
  a.Add(Offset(0), Offset(1), BytesOfSize(100));
  b.Add(Offset(0), Offset(1), BytesOfSize(100));
  b.Add(Offset(1), Offset(2), BytesOfSize(100));
  EXPECT_FALSE(a.Covers(Offset(0)));
  EXPECT_TRUE(b.Covers(Offset(0)));
  EXPECT_EQ(cache.bytes(), 200u);
}

TEST(BatchCacheTest, TinyBatchesCountWithTheirOverhead) {
  BatchCache cache(10 * (1 + BatchCache::kBatchOverheadBytes));
  PartitionTail tail(cache);
  for (int64_t base = 0; base < 100; ++base)
    tail.Add(Offset(base), Offset(base + 1), BytesOfSize(1));
  EXPECT_FALSE(tail.Covers(Offset(89)));
  EXPECT_TRUE(tail.Covers(Offset(90)));
}

TEST(BatchCacheTest, TruncationAndGapsDropWhatIsNoLongerTrue) {
  BatchCache cache(1000);
  PartitionTail tail(cache);
  tail.Add(Offset(0), Offset(1), BytesOfSize(100));
  tail.Add(Offset(1), Offset(2), BytesOfSize(100));
  tail.TruncateTo(Offset(1));
  EXPECT_FALSE(tail.Covers(Offset(1)));
  tail.Add(Offset(5), Offset(6), BytesOfSize(10));
  EXPECT_FALSE(tail.Covers(Offset(0)));
  EXPECT_TRUE(tail.Covers(Offset(5)));
  EXPECT_EQ(cache.bytes(), 10u);
}

TEST(BatchCacheTest, WhatTheLogHasReplacedGoesAndTheRestStays) {
  BatchCache cache(1000);
  PartitionTail tail(cache);
  for (int i = 0; i < 3; ++i) tail.Add(Offset(i), Offset(i + 1), BytesOfSize(100));
  tail.DropBefore(Offset(2));
  EXPECT_FALSE(tail.Covers(Offset(0)));
  EXPECT_FALSE(tail.Covers(Offset(1)));
  EXPECT_TRUE(tail.Covers(Offset(2)));
  EXPECT_EQ(cache.bytes(), 100u);
}

TEST(BatchCacheTest, ADeletedPartitionLeavesNothingBehind) {
  BatchCache cache(150 + BatchCache::kBatchOverheadBytes);
  {
    PartitionTail gone(cache);
    gone.Add(Offset(0), Offset(1), BytesOfSize(100));
  }
  EXPECT_EQ(cache.bytes(), 0u);
  PartitionTail tail(cache);
  tail.Add(Offset(0), Offset(1), BytesOfSize(100));
  tail.Add(Offset(1), Offset(2), BytesOfSize(100));
  EXPECT_EQ(cache.bytes(), 100u);
}

}  // namespace
}  // namespace garam
