// Compaction over replicas: each keeps the last value of every key, none goes ahead of what the
// others have, and who was away copies what is left.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>

#include "broker/partition/lifecycle/data_partition.h"
#include "common/status.h"
#include "storage/format/frame.h"
#include "tests/unit/broker/test_cluster.h"
#include "tests/unit/storage/compaction/keyed_batch.h"

namespace garam {
namespace {

using storage::KeyedBatch;
using storage::SeenRecord;

class CompactionClusterTest : public ::testing::Test {
 protected:
  CompactionClusterTest() {
    cluster_.adjust = [](BrokerConfig& config) {
      config.cleaner.backoff = Millis(100);
      config.replica_lag_time_max = Millis(1000);
    };
    cluster_.StartAll();
  }
  void CreateTopic(const std::string& dirty_ratio_min = "0.01") {
    ASSERT_TRUE(cluster_.CreateTopic("t", {{"cleanup.policy", "compact"},
                                           {"segment.bytes", "1048576"},
                                           {"min.cleanable.dirty.ratio", dirty_ratio_min},
                                           {"delete.retention.ms", "500"}}));
  }
  // Three of them fill a segment.
  absl::StatusOr<Offset> Put(const std::string& key, bool tombstone = false,
                             int64_t producer_id = -1, int32_t sequence = -1) {
    KeyedBatch batch;
    batch.records = {{key, std::nullopt}};
    if (!tombstone) {
      batch.records[0].value = absl::StrCat(++written_, std::string(300'000, '.'));
    }
    batch.base_timestamp_ms = cluster_.clock().WallMs();
    batch.producer_id = producer_id;
    batch.base_sequence = sequence;
    std::optional<absl::StatusOr<ProduceResult>> result;
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") != kNoNode; }));
    cluster_.PartitionOn(cluster_.LeaderOf("t"), "t")
        ->Produce(batch.Build(), Acks::kAll, cluster_.clock().Mono() + Millis(30'000),
                  [&](absl::StatusOr<ProduceResult> put) { result = std::move(put); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    if (!result || !result->ok()) return absl::UnknownError("not produced");
    if (tombstone) {
      values_.erase(key);
    } else {
      values_[key] = *batch.records[0].value;
    }
    return (*result)->base_offset;
  }
  void Write(int updates) {
    for (int i = 0; i < updates; ++i) ASSERT_TRUE(Put(absl::StrCat("key", i % 3)).ok());
  }
  // What the node's disk holds.
  std::vector<SeenRecord> RecordsOn(NodeId node) {
    std::vector<SeenRecord> records;
    for (const std::string& path : cluster_.SegmentsOf(node, "t")) {
      const std::string content = cluster_.files(node).Content(path);
      std::string_view rest = content;
      storage::Frame frame;
      while (storage::PeekFrame(rest, true, &frame) == storage::FrameFound::kFrame) {
        if (frame.size > rest.size()) break;
        if (frame.batch) {
          for (SeenRecord& record : storage::RecordsOf(frame.view())) {
            records.push_back(std::move(record));
          }
        }
        rest.remove_prefix(frame.size);
      }
    }
    return records;
  }
  // The active segment is never compacted: a few more than there are keys may be left.
  bool Compacted(NodeId node) { return RecordsOn(node).size() <= values_.size() + 3; }
  void ExpectValues(NodeId node) {
    EXPECT_EQ(storage::ValuesOf(RecordsOn(node)), values_) << "node " << node.value();
  }
  // Looking at disks is slow: now and then is enough.
  bool Await(const std::function<bool()>& condition, int virtual_ms = 20'000) {
    int steps = 0;
    return cluster_.RunUntil([&] { return ++steps % 500 == 0 && condition(); }, virtual_ms);
  }
  NodeId NotLeading() { return NodeId(cluster_.LeaderOf("t").value() % 3 + 1); }

  TestCluster cluster_{3};
  int written_ = 0;
  std::map<std::string, std::string> values_;
};

TEST_F(CompactionClusterTest, AShorterDynamicBackoffAppliesAtOnceAndAfterARestart) {
  const auto restart = [this] {
    cluster_.PowerLoss();
    cluster_.StartAll();
  };
  cluster_.adjust = [](BrokerConfig& config) { config.cleaner.backoff = std::chrono::hours(1); };
  CreateTopic();
  restart();
  Write(12);
  ASSERT_TRUE(cluster_.Alter({.edits = {{"log.cleaner.backoff.ms", ConfigOp::kSet, "100"}}}).ok());
  EXPECT_TRUE(Await([this] { return Compacted(NodeId(1)); }));
  restart();
  Write(12);
  EXPECT_TRUE(Await([this] { return Compacted(NodeId(1)); }));
}

// It would have replaced a value that counts.
TEST_F(CompactionClusterTest, WhatWasAbortedGoesAndReplacesNothing) {
  CreateTopic();
  ASSERT_TRUE(Put("key0").ok());
  KeyedBatch batch;
  batch.records = {{"key0", "aborted"}};
  batch.base_timestamp_ms = cluster_.clock().WallMs();
  batch.producer_id = 5;
  batch.base_sequence = 0;
  batch.more_attributes = 0x10;
  const std::shared_ptr<Partition> leader = cluster_.PartitionOn(cluster_.LeaderOf("t"), "t");
  const MonoTime deadline = cluster_.clock().Mono() + Millis(30'000);
  leader->ProduceInTransaction(
      leader->EnterTransaction({batch.producer_id, 3}, 0), batch.Build(), Acks::kAll, deadline,
      [](const absl::StatusOr<ProduceResult>& put) { EXPECT_TRUE(put.ok()); });
  bool ended = false;
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(Put("key1").ok());
  for (int i = 0; i < 2000; ++i) cluster_.Step();
  EXPECT_GT(RecordsOn(cluster_.LeaderOf("t")).size(), 7U) << "it may still be committed";
  leader->EndTransaction({.producer_id = 5, .producer_epoch = 3, .coordinator_epoch = 1}, deadline,
                         [&ended](const absl::Status& status) { ended = status.ok(); });
  ASSERT_TRUE(cluster_.RunUntil([&] { return ended; }));
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(Put("key1").ok());
  for (int node = 1; node <= 3; ++node) {
    EXPECT_TRUE(Await([&] { return storage::ValuesOf(RecordsOn(NodeId(node))) == values_; }))
        << "on node " << node << " the marker goes as well";
  }
}

TEST_F(CompactionClusterTest, EveryReplicaIsLeftWithTheLastValues) {
  CreateTopic();
  Write(20);
  for (int node = 1; node <= 3; ++node) {
    EXPECT_TRUE(Await([&] { return Compacted(NodeId(node)); })) << "node " << node;
    ExpectValues(NodeId(node));
  }
  // The leader's memory has no more than its disk, where a batch without records may end a segment.
  std::map<Offset, std::string> seen = cluster_.ReadAll("t");
  std::erase_if(seen, [](const auto& batch) { return batch.second.empty(); });
  EXPECT_LE(seen.size(), values_.size() + 3);
  // Tombstones go as well, and what they have deleted stays away.
  ASSERT_TRUE(Put("key0", /*tombstone=*/true).ok());
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(Put("key1").ok());
  const auto gone = [this](NodeId node) {
    for (const SeenRecord& record : RecordsOn(node)) {
      if (record.key == "key0") return false;
    }
    return true;
  };
  for (int node = 1; node <= 3; ++node) {
    EXPECT_TRUE(Await([&] { return gone(NodeId(node)); })) << "node " << node;
    ExpectValues(NodeId(node));
  }
}

TEST_F(CompactionClusterTest, MonitorsSeeHowDirtyATopicIs) {
  CreateTopic("0.9");
  const auto dirt = [this] {
    Metrics own;
    Metrics whole;
    cluster_.core(cluster_.LeaderOf("t")).AddMetrics(own, whole);
    FakeBlockingPool pool;
    std::optional<std::string> page;
    own.Scrape(pool, [&](std::string text) { page = std::move(text); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return pool.RunAll() > 0 || page.has_value(); }));
    const std::string series = "\ngaram_compaction_dirty_ratio{topic=\"t\"} ";
    const size_t at = page->find(series);
    return at == std::string::npos ? -1 : std::stod(page->substr(at + series.size()));
  };
  Write(7);
  EXPECT_TRUE(Await([&] { return dirt() == 0; })) << "all sealed segments are clean";
  Write(4);
  EXPECT_TRUE(Await([&] { return dirt() > 0.4; }));
  EXPECT_LT(dirt(), 0.6) << "not enough for another pass";
}

TEST_F(CompactionClusterTest, NothingIsCompactedThatAMemberDoesNotHaveDurably) {
  CreateTopic();
  const NodeId slow = NotLeading();
  cluster_.StallDisk(slow, cluster_.clock().Mono() + Millis(8'000));
  Write(20);
  EXPECT_FALSE(Await([&] { return Compacted(cluster_.LeaderOf("t")); }, 2'000));
  EXPECT_EQ(RecordsOn(cluster_.LeaderOf("t")).size(), 20U);
  for (int node = 1; node <= 3; ++node) {
    EXPECT_TRUE(Await([&] { return Compacted(NodeId(node)); })) << "node " << node;
    ExpectValues(NodeId(node));
  }
}

TEST_F(CompactionClusterTest, WhoIsAwayForLongIsNotWaitedForAndCopiesWhatIsLeft) {
  CreateTopic();
  Write(4);
  const NodeId away = NotLeading();
  cluster_.Kill(away);
  Write(20);
  const NodeId leader = cluster_.LeaderOf("t");
  ASSERT_TRUE(Await([&] { return Compacted(leader); }));
  cluster_.Start(away);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }, 60'000));
  ExpectValues(away);
  Write(3);
  for (int node = 1; node <= 3; ++node) {
    EXPECT_TRUE(Await([&] { return Compacted(NodeId(node)); })) << "node " << node;
    ExpectValues(NodeId(node));
  }
}

TEST_F(CompactionClusterTest, ProducersAreKnownAfterARestartThatReadsACompactedLog) {
  CreateTopic();
  const absl::StatusOr<Offset> first = Put("key0", false, 5, 0);
  ASSERT_TRUE(first.ok());
  Write(20);
  for (int node = 1; node <= 3; ++node) {
    ASSERT_TRUE(Await([&] { return Compacted(NodeId(node)); })) << "node " << node;
  }
  for (int node = 1; node <= 3; ++node) cluster_.Kill(NodeId(node));
  cluster_.StartAll();
  // It comes again: its record is long gone, its place is not.
  const std::map<std::string, std::string> before = values_;
  const absl::StatusOr<Offset> again = Put("key0", false, 5, 0);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(*again, *first);
  values_ = before;
  for (int node = 1; node <= 3; ++node) ExpectValues(NodeId(node));
}

}  // namespace
}  // namespace garam
