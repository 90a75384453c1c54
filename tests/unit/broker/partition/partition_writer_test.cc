#include "broker/partition/partition_writer.h"

#include "common/records/restore.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/partition/partition_fixture.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class PartitionWriterTest : public PartitionFixture {
 protected:
  void OnProgress() override {
    PartitionFixture::OnProgress();
    if (leadership_.leading()) writer_.OnProgress();
  }

  void Produce(Acks acks, int64_t timeout_ms = 30'000) {
    writer_.Produce(BatchBuilder().Build(), acks, clock_.Mono() + Millis(timeout_ms), Recorder());
  }
  void Restore(std::string batch) {
    writer_.Restore(Bytes::Take(std::move(batch)), clock_.Mono() + Millis(30'000), Recorder());
  }
  void RestoreRecords(int64_t base_offset, size_t count) {
    BatchBuilder builder;
    builder.base_offset = base_offset;
    builder.records.resize(count);
    Restore(builder.String());
  }
  void DeleteAll(int64_t timeout_ms = 30'000) {
    writer_.DeleteRecords(Partition::kHighWatermark, clock_.Mono() + Millis(timeout_ms),
                          [this](absl::StatusOr<Offset> start) {
                            if (!start.ok()) return failures_.push_back(ErrcOf(start.status()));
                            starts_.push_back(start->value());
                          });
  }
  void SetRestoreId(std::string id) {
    context_.config = std::make_shared<TopicConfig>(TopicConfig{.restore_id = std::move(id)});
  }
  ProduceDone Recorder() {
    return [this](absl::StatusOr<ProduceResult> result) {
      if (result.ok()) {
        offsets_.push_back(result->base_offset.value());
      } else {
        failures_.push_back(ErrcOf(result.status()));
      }
    };
  }

  ProducerKeeper producers_{shard_, context_.replica, {[] {}, [](LogIndex) {}, [] {}}};
  PartitionWriter writer_{context_, leadership_, producers_};
  std::vector<int64_t> offsets_;
  std::vector<int64_t> starts_;
  std::vector<Errc> failures_;
};

TEST_F(PartitionWriterTest, AcknowledgesOnceTheRecordIsOnDisk) {
  Lead();
  Produce(Acks::kAll);
  Produce(Acks::kLeader);
  home_.RunReady();
  EXPECT_THAT(offsets_, IsEmpty());
  Settle(home_, pool_);
  EXPECT_THAT(offsets_, ::testing::UnorderedElementsAre(0, 1));
}

TEST_F(PartitionWriterTest, ATopicAcceptsEitherRestoredOrProducedBatches) {
  SetRestoreId("id");
  Lead();
  Produce(Acks::kAll);
  RestoreRecords(0, 2);
  SetRestoreId("");
  RestoreRecords(2, 1);
  Produce(Acks::kAll);
  Settle(home_, pool_);
  EXPECT_THAT(failures_, ElementsAre(Errc::kPolicyViolation, Errc::kPolicyViolation));
  EXPECT_THAT(offsets_, ElementsAre(0, 2));
}

TEST_F(PartitionWriterTest, ARepeatedRestoredBatchWaitsForTheOriginal) {
  SetRestoreId("id");
  Lead();
  RestoreRecords(0, 2);
  RestoreRecords(0, 2);
  home_.RunReady();
  EXPECT_THAT(offsets_, IsEmpty());
  Settle(home_, pool_);
  EXPECT_THAT(offsets_, ElementsAre(0, 0));
  EXPECT_EQ(context_.offsets.next(), Offset(2));
}

TEST_F(PartitionWriterTest, RestoredRecordsMustContinueTheLogButAGapMayOverlapIt) {
  SetRestoreId("id");
  Lead();
  RestoreRecords(0, 2);
  RestoreRecords(3, 1);
  RestoreRecords(1, 2);
  Restore(GapBatch(Offset(3), Offset(9), -1));
  Restore(GapBatch(Offset(1), Offset(9), -1));
  RestoreRecords(9, 1);
  Settle(home_, pool_);
  EXPECT_THAT(failures_, ElementsAre(Errc::kOffsetOutOfRange, Errc::kOffsetOutOfRange,
                                     Errc::kOffsetOutOfRange));
  EXPECT_THAT(offsets_, ElementsAre(0, 2, 9));
}

TEST_F(PartitionWriterTest, AQueuedBatchTimesOutWithoutUsingAnOffset) {
  core_options_.uncommitted_bytes_max = 1;
  Lead();
  Produce(Acks::kAll);
  Produce(Acks::kAll, 1000);  // Queued, because the first batch is not written yet.
  home_.RunFor(Millis(1000));
  EXPECT_THAT(failures_, ElementsAre(Errc::kTimedOut));
  Settle(home_, pool_);
  EXPECT_THAT(offsets_, ElementsAre(0));
  EXPECT_EQ(context_.offsets.next(), Offset(1));
}

TEST_F(PartitionWriterTest, ProposesQueuedBatchesInOrder) {
  core_options_.uncommitted_bytes_max = 1;
  Lead();
  for (int i = 0; i < 3; ++i) Produce(Acks::kAll);
  Settle(home_, pool_);
  EXPECT_THAT(offsets_, ElementsAre(0, 1, 2));
}

TEST_F(PartitionWriterTest, ADeletionWaitsWhileTooMuchDataIsUncommitted) {
  core_options_.uncommitted_bytes_max = 1;
  Lead();
  Produce(Acks::kAll);
  Settle(home_, pool_);
  Produce(Acks::kAll);
  DeleteAll();
  DeleteAll(1000);
  home_.RunFor(Millis(1000));
  EXPECT_THAT(failures_, ElementsAre(Errc::kTimedOut));
  Settle(home_, pool_);
  EXPECT_THAT(starts_, ElementsAre(1)) << "the second record was not visible at the request";
}

TEST_F(PartitionWriterTest, RejectsAcksAllWithTooFewInSyncReplicas) {
  TopicConfig config;
  config.min_insync_replicas = 2;
  context_.config = std::make_shared<TopicConfig>(config);
  leadership_.SetReplicationFactor(2);
  Lead();
  Produce(Acks::kAll);
  EXPECT_THAT(failures_, ElementsAre(Errc::kNotEnoughReplicas));
  Produce(Acks::kLeader);
  Settle(home_, pool_);
  EXPECT_THAT(offsets_, ElementsAre(0));
}

TEST_F(PartitionWriterTest, LowersMinInSyncReplicasToTheReplicationFactor) {
  TopicConfig config;
  config.min_insync_replicas = 2;
  context_.config = std::make_shared<TopicConfig>(config);
  Lead();
  Produce(Acks::kAll);
  Settle(home_, pool_);
  EXPECT_THAT(offsets_, ElementsAre(0));
}

TEST_F(PartitionWriterTest, FailCompletesAllPendingRequests) {
  core_options_.uncommitted_bytes_max = 1;
  Lead();
  Produce(Acks::kAll);
  Settle(home_, pool_);
  Produce(Acks::kLeader);
  Produce(Acks::kAll);
  DeleteAll();
  writer_.Fail(NotLeader());
  EXPECT_THAT(failures_, ElementsAre(Errc::kNotLeader, Errc::kNotLeader, Errc::kNotLeader));
}

}  // namespace
}  // namespace garam
