// A cluster of three brokers with the tiered topic "t", for the tests of tiered storage. A record's
// value is its offset with padding, and about four records fill a segment.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/records/fetch.h"
#include "common/testing/status_matchers.h"
#include "storage/remote/object_keys.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {

class TieredClusterTest : public ::testing::Test {
 protected:
  using Call = storage::FakeObjectStore::Call;
  using Fault = storage::FakeObjectStore::Fault;
  using Configs = std::map<std::string, std::string>;

  TieredClusterTest() {
    cluster_.adjust = [this](BrokerConfig& config) {
      config.retention_check_every = Millis(200);
      config.topic_defaults["segment.bytes"] = segment_bytes_;
      config.topic_defaults["file.delete.delay.ms"] = "100";
      config.tiering = settings_;
      if (config.node_id == without_store_) config.tiering.enabled = false;
    };
  }

  // By default, the segments are deleted locally once two more follow them.
  void Start(Configs configs = {}) {
    configs.insert({{"remote.storage.enable", "true"},
                    {"retention.ms", "-1"},
                    {"local.retention.bytes", "2000"}});
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("t", std::move(configs)));
  }
  void Alter(const Configs& configs) {
    ConfigChange change{.topic = "t"};
    for (const auto& [key, value] : configs) change.edits.push_back({key, ConfigOp::kSet, value});
    ASSERT_THAT(cluster_.Alter(change), IsOk());
  }
  void RunFor(int virtual_ms) {
    cluster_.RunUntil([] { return false; }, virtual_ms);
  }
  void Fail(std::vector<Call> calls, Fault fault = Fault::kFail) {
    bucket_.fault = [calls = std::move(calls), fault](Call call, const std::string&) {
      return std::ranges::contains(calls, call) ? fault : Fault::kNone;
    };
  }
  void FailAll() { Fail({Call::kPut, Call::kGet, Call::kList, Call::kDelete}); }
  void LeaveLittleSpace(NodeId node, DiskLevel level = DiskLevel::kVeryLow) {
    constexpr int64_t kLarge = int64_t{1} << 30;
    storage::FakeFileSystem& files = cluster_.files(node);
    files.SetQuota(kLarge);
    // With this file, the remaining space suffices for a few segments.
    const std::string filler(size_t{8} << 20, '.');
    const std::string_view piece = filler;
    const auto file = files.Open("/filler", storage::FileSystem::Mode::kCreate);
    ASSERT_THAT(file, IsOk());
    ASSERT_THAT((*file)->Write(0, {&piece, 1}), IsOk());
    const int64_t used = kLarge - files.SpaceOf("/")->usable_bytes;
    files.SetQuota(used + used / (level == DiskLevel::kLow ? 8 : 10));
  }
  void Heal() { bucket_.fault = nullptr; }

  std::shared_ptr<DataPartition> On(NodeId node, const std::string& topic = "t") {
    return std::static_pointer_cast<DataPartition>(cluster_.PartitionOn(node, topic));
  }
  NodeId LeaderId(const std::string& topic = "t") {
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf(topic) != kNoNode; }));
    return cluster_.LeaderOf(topic);
  }
  std::shared_ptr<DataPartition> Leader(const std::string& topic = "t") {
    return On(LeaderId(topic), topic);
  }
  NodeId Follower() { return NodeId(LeaderId().value() % 3 + 1); }
  int64_t LocalStart(NodeId node) {
    return On(node) == nullptr ? -1 : On(node)->replica().log().local_start_offset().value();
  }
  int64_t LogStart() { return Leader()->start_offset().value(); }
  void AwaitLocalStart(int64_t at_least) {
    ASSERT_TRUE(cluster_.RunUntil([&] {
      return std::ranges::all_of(std::vector{NodeId(1), NodeId(2), NodeId(3)}, [&](NodeId node) {
        return !cluster_.running(node) || LocalStart(node) >= at_least;
      });
    }));
  }

  // Waits for a completion.
  template <class Result, class Begin>
  Result Await(Begin begin) {
    std::optional<Result> result;
    begin([&result](Result given) { result = std::move(given); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }, 60'000));
    return result ? *std::move(result) : Result(absl::UnknownError("no response"));
  }

  std::string ValueOf(int64_t offset) const {
    return absl::StrCat("<", offset, ">", std::string(130, padding_));
  }
  BatchBuilder BatchAt(int64_t offset) {
    BatchBuilder batch;
    batch.records[0].value = ValueOf(offset);
    batch.base_timestamp_ms = timestamp_of_ ? timestamp_of_(offset) : cluster_.clock().WallMs();
    return batch;
  }
  void Write(int records, const std::string& topic = "t") {
    for (int i = 0; i < records; ++i) {
      ASSERT_NO_FATAL_FAILURE(WriteBatch(BatchAt(Leader(topic)->high_watermark().value()), topic));
    }
  }
  void WriteBatch(const BatchBuilder& batch, const std::string& topic = "t") {
    ASSERT_THAT(Await<absl::StatusOr<ProduceResult>>([&](auto done) {
                  Leader(topic)->Produce(batch.Build(), Acks::kAll,
                                         cluster_.clock().Mono() + Millis(30'000), done);
                }),
                IsOk());
  }
  void WriteTimestamps(const std::vector<int64_t>& timestamps_ms) {
    BatchBuilder batch = BatchAt(0);
    batch.base_timestamp_ms = 0;
    batch.records.resize(timestamps_ms.size(), TestRecord(batch.records.front()));
    for (size_t i = 0; i < timestamps_ms.size(); ++i) {
      batch.records[i].timestamp_delta_ms = timestamps_ms[i];
    }
    WriteBatch(batch);
  }

  absl::StatusOr<ProduceResult> ProduceInTransaction(BatchBuilder batch, int32_t sequence,
                                                     int64_t producer) {
    batch.more_attributes |= 0x10;
    batch.producer_id = producer;
    batch.producer_epoch = 0;
    batch.base_sequence = sequence;
    const auto deadline = cluster_.clock().Mono() + Millis(60'000);
    return Await<absl::StatusOr<ProduceResult>>([&](auto done) {
      Leader()->ProduceInTransaction(Leader()->EnterTransaction({producer, 0}, 0), batch.Build(),
                                     Acks::kAll, deadline, done);
    });
  }
  void WriteInTransaction(BatchBuilder batch, int32_t sequence = 0, int64_t producer = 7) {
    ASSERT_THAT(ProduceInTransaction(std::move(batch), sequence, producer), IsOk());
  }
  void EndTransaction(TransactionResult result, int64_t producer = 7) {
    const auto deadline = cluster_.clock().Mono() + Millis(60'000);
    ASSERT_THAT(Await<absl::Status>([&](auto done) {
                  Leader()->EndTransaction({.producer_id = producer,
                                            .producer_epoch = 0,
                                            .coordinator_epoch = 1,
                                            .result = result},
                                           deadline, done);
                }),
                IsOk());
  }

  // One fetch, as the gateway runs it.
  Fetch::Results FetchOn(NodeId node, std::vector<FetchItem> items, int wait_ms = 100) {
    BrokerCore& core = cluster_.core(node);
    const MonoTime now = cluster_.clock().Mono();
    std::optional<Fetch::Results> results;
    const auto fetch = Fetch::Start(
        [&core](size_t shard) -> Executor& { return core.executor(shard); }, 0, cluster_.clock(),
        {std::move(items), 1, 50 << 20, now + Millis(wait_ms), now + settings_.fetch_wait},
        [&results](Fetch::Results read) { results = std::move(read); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return results.has_value(); }));
    return results.value_or(Fetch::Results{absl::UnknownError("no response")});
  }
  FetchItem ItemOn(NodeId node, int64_t from, const std::string& topic = "t") {
    ReadSpec spec;
    spec.from = Offset(from);
    spec.isolation = Isolation::kReadCommitted;
    spec.bytes_max = 1 << 20;
    spec.nearby = std::make_shared<std::set<NodeId>>(std::set{node});
    return {On(node, topic), spec};
  }
  absl::StatusOr<ReadResult> FetchFrom(int64_t from, int wait_ms = 100) {
    return FetchOn(LeaderId(), {ItemOn(LeaderId(), from)}, wait_ms).front();
  }
  void ExpectRecords(int64_t from, int64_t end, NodeId node = kNoNode) {
    if (node == kNoNode) node = LeaderId();
    for (int empty = 0; from < end;) {
      const absl::StatusOr<ReadResult> read = FetchOn(node, {ItemOn(node, from)}).front();
      // The error of an earlier attempt is reported while the next one runs.
      if (!read.ok()) {
        ASSERT_THAT(read, FailsWith(Errc::kStorage));
      }
      if (!read.ok() || read->batches.empty()) {
        ASSERT_LT(++empty, 20) << "at offset " << from << ": " << read.status();
        continue;
      }
      for (const Bytes& batch : read->batches) {
        if (from == end) break;
        ASSERT_EQ(RecordBatchView(batch.data()).base_offset(), Offset(from));
        ASSERT_THAT(std::string(batch.view()), ::testing::HasSubstr(ValueOf(from++)));
      }
    }
  }

  absl::StatusOr<FoundOffset> Find(SpecialOffset which) {
    const std::shared_ptr<DataPartition> leader = Leader();
    return Await<absl::StatusOr<FoundOffset>>([&](auto done) {
      leader->FindSpecial(which, Isolation::kReadUncommitted, std::nullopt, done);
    });
  }
  absl::StatusOr<FoundOffset> FindTime(int64_t timestamp_ms) {
    const std::shared_ptr<DataPartition> leader = Leader();
    return Await<absl::StatusOr<FoundOffset>>([&](auto done) {
      leader->FindByTimestamp(timestamp_ms, Isolation::kReadUncommitted, std::nullopt, done);
    });
  }
  static int64_t OffsetIn(const absl::StatusOr<FoundOffset>& found) {
    EXPECT_THAT(found, IsOk());
    return found.ok() ? found->offset.value() : -2;
  }

  // The keys of all objects but the identity objects.
  std::vector<std::string> PartitionKeys() const {
    std::vector<std::string> keys;
    for (const auto& [key, bytes] : bucket_.objects) {
      if (!key.contains("/identity-")) keys.push_back(key);
    }
    return keys;
  }
  // The keys of the remote segments, by what they describe.
  std::map<storage::RemoteSegment, std::string> Segments() const {
    std::map<storage::RemoteSegment, std::string> segments;
    for (const auto& [key, bytes] : bucket_.objects) {
      const auto segment = storage::ParseSegmentName(key.substr(key.rfind('/') + 1));
      if (segment) segments[*segment] = key;
    }
    return segments;
  }

  TieringSettings settings_{.enabled = true,
                            .retry_backoff = Millis(100),
                            .retry_backoff_max = Millis(400),
                            .late_write_max = Millis(3000),
                            .block_bytes = 300,
                            .page_keys = 3};
  NodeId without_store_ = kNoNode;
  std::string segment_bytes_ = "1024";
  char padding_ = '.';
  std::function<int64_t(int64_t offset)> timestamp_of_;
  TestCluster cluster_{3};
  storage::FakeObjectStore::Bucket& bucket_ = cluster_.bucket();
};

}  // namespace garam
