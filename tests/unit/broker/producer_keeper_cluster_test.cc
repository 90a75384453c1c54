// The producers and transactions of a partition on one broker: across restarts and compaction, and
// when batches are pipelined or delayed.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "broker/partition/lifecycle/data_partition.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ProducerKeeperTest : public ::testing::Test {
 protected:
  using Result = absl::StatusOr<ProduceResult>;
  static constexpr NodeId kNode{1};
  static constexpr ProducerIdentity kWriter{5, 0};

  ProducerKeeperTest() {
    cluster_.adjust = [this](BrokerConfig& config) {
      config.topic_defaults["segment.bytes"] = "16384";
      config.cleaner.backoff = Millis(1000);
      config.cleaner.dedupe_bytes = dedupe_bytes_;
      config.producer_expiration = expiration_;
      config.retention_check_every = Millis(200);
    };
  }
  void Start(const std::map<std::string, std::string>& configs = {}) {
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("t", configs));
  }
  // Waits until the partition has a leader and its producer state is ready.
  DataPartition& Leader() {
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") == kNode; }));
    auto& partition = dynamic_cast<DataPartition&>(*cluster_.PartitionOn(kNode, "t"));
    EXPECT_TRUE(cluster_.RunUntil([&] { return partition.producers().ready(); }));
    return partition;
  }
  void Crash() {
    cluster_.Kill(kNode);
    cluster_.Start(kNode);
  }
  // Stores a snapshot as of the last entry.
  void StopAndStart() {
    bool stopped = false;
    cluster_.core(kNode).Stop([&stopped] { stopped = true; });
    ASSERT_TRUE(cluster_.RunUntil([&] { return stopped; }));
    Crash();
  }

  MonoTime Deadline() { return cluster_.clock().Mono() + Millis(30'000); }
  // Each batch has a key of its own.
  BatchBuilder Batch(const ProducerIdentity& producer, int32_t sequence) {
    BatchBuilder batch;
    batch.records[0].key = absl::StrCat("key", ++keys_);
    batch.base_timestamp_ms = cluster_.clock().WallMs();
    batch.producer_id = producer.id;
    batch.producer_epoch = producer.epoch;
    batch.base_sequence = sequence;
    return batch;
  }
  template <class Call>
  Result Await(Call call) {
    std::optional<Result> result;
    call([&result](Result response) { result = std::move(response); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return result.value_or(absl::UnknownError("no response"));
  }
  Result Produce(const BatchBuilder& batch) {
    return Await([&](ProduceDone done) {
      Leader().Produce(batch.Build(), Acks::kAll, Deadline(), std::move(done));
    });
  }
  Result WriteWith(const TransactionPermit& permit, const ProducerIdentity& producer,
                   int32_t sequence) {
    BatchBuilder batch = Batch(producer, sequence);
    batch.more_attributes = RecordBatchView::kTransactionalBit;
    return Await([&](ProduceDone done) {
      Leader().ProduceInTransaction(permit, batch.Build(), Acks::kAll, Deadline(), std::move(done));
    });
  }
  Result WriteInTransaction(const ProducerIdentity& producer, int32_t sequence) {
    return WriteWith(Leader().EnterTransaction(producer, sequence), producer, sequence);
  }
  void Abort(const ProducerIdentity& producer) {
    std::optional<absl::Status> ended;
    Leader().EndTransaction(
        {.producer_id = producer.id, .producer_epoch = producer.epoch, .coordinator_epoch = 1},
        Deadline(), [&ended](absl::Status status) { ended = std::move(status); });
    ASSERT_TRUE(cluster_.RunUntil([&] { return ended.has_value(); }));
    ASSERT_THAT(ended.value_or(absl::UnknownError("no response")), IsOk());
  }
  // Two of these batches do not fit into one segment.
  void EndSegment() {
    for (int i = 0; i < 2; ++i) {
      BatchBuilder batch = Batch({}, -1);
      batch.records[0].value = std::string(9000, '.');
      ASSERT_THAT(Produce(batch), IsOk());
    }
  }
  // An aborted transaction begins before the damage and continues after it, at offset 7.
  void CrashWithDamageInTheSecondSegment() {
    ASSERT_THAT(WriteInTransaction(kWriter, 0), IsOk());
    for (int i = 0; i < 3; ++i) EndSegment();
    ASSERT_THAT(WriteInTransaction(kWriter, 1), IsOk());
    Abort(kWriter);
    CrashWithDamageIn(1);
  }
  void CrashWithDamageIn(size_t segment) {
    cluster_.RunUntil([] { return false; }, 15'000);
    cluster_.Kill(kNode);
    cluster_.files(kNode).FlipBit(cluster_.SegmentsOf(kNode, "t").at(segment), 5000, 3);
    StartWithDamage();
  }
  void StartWithDamage() {
    cluster_.Start(kNode);
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") == kNode; }));
    const auto& partition = dynamic_cast<DataPartition&>(*cluster_.PartitionOn(kNode, "t"));
    ASSERT_FALSE(cluster_.RunUntil([&] { return partition.producers().ready(); }, 3000));
  }
  Offset CleanBefore() { return Leader().replica().log().clean_point().before; }
  std::vector<AbortedTransaction> Aborted() {
    return Leader().producers().transactions().AbortedIn(Offset(0), Offset(INT64_MAX));
  }

  TestCluster cluster_{1};
  int64_t dedupe_bytes_ = 1 << 20;
  Duration expiration_ = std::chrono::hours(24);
  int keys_ = 0;
};

TEST_F(ProducerKeeperTest, DeletingTheRecordsOfADamagedSegmentLetsTheReplayEnd) {
  Start();
  ASSERT_NO_FATAL_FAILURE(CrashWithDamageInTheSecondSegment());
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(3)));
  EXPECT_THAT(Aborted(), ElementsAre(AbortedTransaction{kWriter.id, Offset(7), Offset(8)}));
  EXPECT_THAT(Produce(Batch({6, 0}, 0)), IsOk());
  Crash();
  EXPECT_THAT(Aborted(), ElementsAre(AbortedTransaction{kWriter.id, Offset(7), Offset(8)}));
}

TEST_F(ProducerKeeperTest, AnActiveSegmentThatStopsTheReplayIsRolledSoThatItCanBeDeleted) {
  Start({{"segment.bytes", "16777216"}});
  // A start verifies only the last writes.
  BatchBuilder batch = Batch({}, -1);
  batch.records[0].value = std::string(10'000, '.');
  for (int i = 0; i < 300; ++i) {
    ASSERT_THAT(Produce(batch), IsOk());
    cluster_.RunUntil([] { return false; }, 100);
  }
  ASSERT_NO_FATAL_FAILURE(CrashWithDamageIn(0));
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(300)));
  EXPECT_THAT(Produce(Batch({6, 0}, 0)), IsOk());
}

TEST_F(ProducerKeeperTest, ASnapshotFromBeforeTheDamageDoesNotKeepTheDamagedSegment) {
  Start();
  for (int i = 0; i < 6; ++i) EndSegment();
  cluster_.RunUntil([] { return false; }, 15'000);
  const RaftGroupId group = Leader().group();
  cluster_.Kill(kNode);
  // Without its snapshot, the replay begins at the first segment, and takes one after the eighth.
  storage::KvBatch deletion;
  deletion.Delete(storage::KvFamily::kPartition, ProducerKeeper::RowKey(group));
  ASSERT_THAT(cluster_.rows(kNode).Write(deletion, /*sync=*/true), IsOk());
  cluster_.files(kNode).FlipBit(cluster_.SegmentsOf(kNode, "t").at(10), 5000, 3);
  ASSERT_NO_FATAL_FAILURE(StartWithDamage());
  std::optional<Offset> acknowledged;
  ASSERT_TRUE(cluster_.Produce("t", "plain", &acknowledged));
  cluster_.RunUntil([] { return false; }, 100);
  ASSERT_TRUE(acknowledged.has_value());
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(11)));
  EXPECT_THAT(Produce(Batch({6, 0}, 0)), IsOk());
}

TEST_F(ProducerKeeperTest, TheRetentionDeletesADamagedSegmentThatStopsTheReplay) {
  Start({{"retention.ms", "60000"}});
  ASSERT_NO_FATAL_FAILURE(CrashWithDamageInTheSecondSegment());
  cluster_.RunUntil([] { return false; }, 60'000);
  EXPECT_EQ(Leader().start_offset(), Offset(9));
  EXPECT_THAT(Produce(Batch({6, 0}, 0)), IsOk());
}

TEST_F(ProducerKeeperTest, ACrashKeepsAnAbortInThePartOfASegmentThatCompactionDidNotReach) {
  dedupe_bytes_ = 200;  // Seven keys.
  Start({{"cleanup.policy", "compact"}});
  BatchBuilder repeated = Batch({}, -1);
  ASSERT_THAT(Produce(repeated), IsOk());
  ASSERT_THAT(Produce(repeated), IsOk());
  for (int i = 0; i < 38; ++i) ASSERT_THAT(Produce(Batch({}, -1)), IsOk());
  ASSERT_THAT(WriteInTransaction(kWriter, 0), IsOk());
  StopAndStart();
  ASSERT_THAT(WriteInTransaction(kWriter, 1), IsOk());
  Abort(kWriter);
  EndSegment();
  // The third pass has ended, so the first one is on the disk.
  ASSERT_TRUE(cluster_.RunUntil([&] { return CleanBefore() > Offset(20); }));
  Crash();
  ASSERT_GT(Leader().replica().log().whole_from(), LogIndex(43));
  ASSERT_LT(CleanBefore(), Offset(40));
  EXPECT_THAT(Aborted(), ElementsAre(AbortedTransaction{kWriter.id, Offset(40), Offset(42)}));
}

TEST_F(ProducerKeeperTest, ACrashDoesNotReopenATransactionWhoseMarkerCompactionRemoved) {
  Start({{"cleanup.policy", "compact"}, {"delete.retention.ms", "500"}});
  ASSERT_THAT(WriteInTransaction(kWriter, 0), IsOk());
  StopAndStart();
  Abort(kWriter);
  EndSegment();
  ASSERT_TRUE(cluster_.RunUntil([&] {
    const storage::CleanPoint& clean = Leader().replica().log().clean_point();
    return clean.before > Offset(1) && clean.tombstones_until_ms < 0;
  }));
  for (int i = 0; i < 200; ++i) cluster_.Step();
  Crash();
  EXPECT_FALSE(Leader().HasOpenTransaction(kWriter.id, kWriter.epoch));
  EXPECT_EQ(Leader().producers().transactions().open_from(), std::nullopt);
  EXPECT_THAT(Aborted(), IsEmpty());
}

TEST_F(ProducerKeeperTest, ALaterRequestDoesNotRestoreAPermitThatAMarkerHasWithdrawn) {
  Start();
  const TransactionPermit delayed = Leader().EnterTransaction(kWriter, 0);
  Abort(kWriter);
  Leader().EnterTransaction(kWriter, 0);  // The coordinator refuses this request.
  EXPECT_THAT(WriteWith(delayed, kWriter, 0), FailsWith(Errc::kNotEnoughReplicas));
  EXPECT_FALSE(Leader().HasOpenTransaction(kWriter.id, kWriter.epoch));
}

TEST_F(ProducerKeeperTest, ADelayedBatchDoesNotJoinTheNextTransactionOfItsEpoch) {
  Start();
  const TransactionPermit before_first = Leader().EnterTransaction(kWriter, 0);
  ASSERT_THAT(WriteInTransaction(kWriter, 0), IsOk());
  EXPECT_THAT(WriteWith(before_first, kWriter, 1), IsOk()) << "no marker has come";
  const TransactionPermit while_open = Leader().EnterTransaction(kWriter, 2);
  Abort(kWriter);
  ASSERT_THAT(WriteInTransaction(kWriter, 2), IsOk());
  EXPECT_THAT(WriteWith(before_first, kWriter, 3), FailsWith(Errc::kNotEnoughReplicas));
  EXPECT_THAT(WriteWith(while_open, kWriter, 3), FailsWith(Errc::kNotEnoughReplicas));
  EXPECT_THAT(WriteWith({}, kWriter, 3), FailsWith(Errc::kNotEnoughReplicas));
}

TEST_F(ProducerKeeperTest, AProducerThatStartsAtZeroCannotBeginWithALaterSequence) {
  Start();
  TransactionPermit permit = Leader().EnterTransaction(kWriter, 1);
  permit.starts_at_zero = true;
  EXPECT_THAT(WriteWith(permit, kWriter, 1), FailsWith(Errc::kOutOfOrderSequence));
  EXPECT_THAT(WriteWith(permit, kWriter, 0), IsOk());
  EXPECT_THAT(WriteWith(permit, kWriter, 1), IsOk());
}

TEST_F(ProducerKeeperTest, NoBatchOvertakesAFirstOneThatTheCoordinatorRefused) {
  Start();
  Leader().EnterTransaction(kWriter, INT32_MAX);
  EXPECT_THAT(WriteInTransaction(kWriter, 0), FailsWith(Errc::kOutOfOrderSequence));
  EXPECT_THAT(WriteInTransaction(kWriter, INT32_MAX), IsOk());
  EXPECT_THAT(WriteInTransaction(kWriter, 0), IsOk());
}

TEST_F(ProducerKeeperTest, NoIdempotentBatchOvertakesAFirstOneThatThePartitionRefused) {
  Start();
  const auto require = [this](int replicas) {
    auto config = std::make_shared<TopicConfig>(*Leader().config());
    config->min_insync_replicas = replicas;
    Leader().SetConfig(std::move(config));
  };
  Leader().SetReplicationFactor(2);
  const ProducerIdentity gives_up{6, 0};
  require(2);
  EXPECT_THAT(Produce(Batch(kWriter, 7)), FailsWith(Errc::kNotEnoughReplicas));
  EXPECT_THAT(Produce(Batch(gives_up, 7)), FailsWith(Errc::kNotEnoughReplicas));
  require(1);
  EXPECT_THAT(Produce(Batch(kWriter, 8)), FailsWith(Errc::kOutOfOrderSequence));
  EXPECT_THAT(Produce(Batch(kWriter, 7)), IsOk());
  EXPECT_THAT(Produce(Batch(kWriter, 8)), IsOk());
  EXPECT_THAT(Produce(Batch(gives_up, 8)), FailsWith(Errc::kOutOfOrderSequence));
  cluster_.clock().Advance(FirstSequences::kAwaitedFor);
  EXPECT_THAT(Produce(Batch(gives_up, 8)), IsOk());
}

TEST_F(ProducerKeeperTest, SnapshotsOfManyAbortedTransactionsCostAFractionOfTheBatches) {
  constexpr int kAborts = 1500;
  constexpr size_t kBatches = 120;
  constexpr size_t kBatchBytes = 7000;
  Start();
  for (int32_t sequence = 0; sequence < kAborts; ++sequence) {
    ASSERT_THAT(WriteInTransaction(kWriter, sequence), IsOk());
    Abort(kWriter);
  }
  size_t stored = 0;
  cluster_.rows(kNode).SetFaults([&stored, key = ProducerKeeper::RowKey(Leader().group())](
                                     const storage::KvBatch& rows, bool) {
    for (const auto& change : rows.changes()) {
      if (change.key == key) stored += change.value.size();
    }
    return 0;
  });
  for (size_t i = 0; i < kBatches; ++i) {
    BatchBuilder batch = Batch({}, -1);
    batch.records[0].value = std::string(kBatchBytes, '.');
    EXPECT_THAT(Produce(batch), IsOk());
  }
  cluster_.rows(kNode).SetFaults(nullptr);
  EXPECT_GT(stored, 0U);
  EXPECT_LT(stored, kBatches * kBatchBytes / 5);
  const std::vector<AbortedTransaction> before = Aborted();
  EXPECT_THAT(before, ::testing::SizeIs(kAborts));
  Crash();
  EXPECT_EQ(Aborted(), before);
}

TEST_F(ProducerKeeperTest, ProducersExpireOnAnIdlePartitionUnlessTheirTransactionIsOpen) {
  expiration_ = Millis(2000);
  Start();
  const auto producers = [this] { return Leader().producers().state().size(); };
  ASSERT_THAT(WriteInTransaction(kWriter, 0), IsOk());
  ASSERT_THAT(Produce(Batch({6, 0}, 0)), IsOk());
  EXPECT_FALSE(cluster_.RunUntil([&] { return producers() < 2; }, 1900));
  EXPECT_TRUE(cluster_.RunUntil([&] { return producers() < 2; }, 500));
  ASSERT_THAT(Produce(Batch({7, 0}, 0)), IsOk());
  Crash();
  EXPECT_EQ(producers(), 2U);
  EXPECT_TRUE(cluster_.RunUntil([&] { return producers() < 2; }, 2400)) << "after a restart too";
  const LogIndex last = Leader().replica().log().last_index();
  EXPECT_FALSE(
      cluster_.RunUntil([&] { return Leader().replica().log().last_index() > last; }, 5000));
  EXPECT_TRUE(Leader().HasOpenTransaction(kWriter.id, kWriter.epoch));
}

}  // namespace
}  // namespace garam
