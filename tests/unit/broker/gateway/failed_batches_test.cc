#include "broker/gateway/failed_batches.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/batch_builder.h"

namespace garam {
namespace {

using Batch = FailedBatches::Batch;

class FailedBatchesTest : public ::testing::Test {
 protected:
  // A batch of one record.
  static Batch At(int32_t sequence) { return {"t", {}, 0, {7, 1, sequence, sequence + 1}}; }
  Errc Fail(const Batch& batch, Errc error) {
    return ErrcOf(failed_.OnFailure(batch, MakeError(error, "")));
  }
  Errc Gap(const Batch& batch) { return Fail(batch, Errc::kOutOfOrderSequence); }

  FailedBatches failed_;
};

TEST_F(FailedBatchesTest, NoBatchInFlightIsToldOfAGap) {
  EXPECT_EQ(Fail(At(1), Errc::kNotLeader), Errc::kNotLeader);
  for (int32_t sequence = 2; sequence <= 5; ++sequence) {
    EXPECT_EQ(Gap(At(sequence)), Errc::kNotLeader) << sequence;
  }
}

// After an outage, each batch of a backlog can expire before its retry.
TEST_F(FailedBatchesTest, AClientThatRetriesNothingIsToldOfTheGap) {
  Fail(At(1), Errc::kNotEnoughReplicas);
  for (int32_t sequence = 2; sequence <= 5; ++sequence) Gap(At(sequence));
  EXPECT_EQ(Gap(At(6)), Errc::kOutOfOrderSequence);
  EXPECT_EQ(Gap(At(7)), Errc::kOutOfOrderSequence);
}

TEST_F(FailedBatchesTest, AnEarlierBatchThatFailsLaterReplacesNothing) {
  Fail(At(2), Errc::kNotLeader);
  Fail(At(1), Errc::kTimedOut);
  EXPECT_EQ(Gap(At(3)), Errc::kNotLeader);
}

TEST_F(FailedBatchesTest, TheNextBatchGetsAnErrorThatEveryClientRetries) {
  for (const Errc error : {Errc::kCorruptRecord, Errc::kThrottled, Errc::kTimedOut}) {
    EXPECT_EQ(Fail(At(1), error), error);
    EXPECT_EQ(Gap(At(2)), Errc::kNotEnoughReplicas) << ErrcName(error);
  }
}

TEST_F(FailedBatchesTest, TheRetryOfABatchReportsAGapUnlessThePreviousOneFailedAgain) {
  Fail(At(1), Errc::kNotLeader);
  EXPECT_EQ(Gap(At(2)), Errc::kNotLeader);
  Fail(At(1), Errc::kStorage);
  EXPECT_EQ(Gap(At(2)), Errc::kNotEnoughReplicas);
  EXPECT_EQ(Gap(At(2)), Errc::kOutOfOrderSequence);
}

TEST_F(FailedBatchesTest, OnlyARetriableErrorReplacesOnlyAGap) {
  Fail(At(1), Errc::kInvalidRecord);
  EXPECT_EQ(Gap(At(2)), Errc::kOutOfOrderSequence);
  EXPECT_EQ(Gap(At(3)), Errc::kOutOfOrderSequence);
  Fail(At(1), Errc::kNotLeader);
  EXPECT_EQ(Fail(At(2), Errc::kInvalidProducerEpoch), Errc::kInvalidProducerEpoch);
}

TEST_F(FailedBatchesTest, OtherBatchesReportTheirGaps) {
  Fail(At(1), Errc::kNotLeader);
  const auto gap = [this](void (*change)(Batch&)) {
    Batch batch = At(2);
    change(batch);
    return Gap(batch) == Errc::kOutOfOrderSequence;
  };
  EXPECT_TRUE(gap([](Batch& batch) { batch.topic = "u"; }));
  EXPECT_TRUE(gap([](Batch& batch) { batch.topic_id.bytes[0] = 1; }));
  EXPECT_TRUE(gap([](Batch& batch) { ++batch.partition; }));
  EXPECT_TRUE(gap([](Batch& batch) { ++batch.sequences.producer_id; }));
  EXPECT_TRUE(gap([](Batch& batch) { ++batch.sequences.epoch; }));
  EXPECT_TRUE(gap([](Batch& batch) { batch = At(3); }));
  EXPECT_FALSE(gap([](Batch&) {}));
}

TEST_F(FailedBatchesTest, SequenceNumbersWrap) {
  BatchBuilder builder;
  builder.producer_id = 7;
  builder.producer_epoch = 1;
  builder.base_sequence = INT32_MAX;
  builder.records.resize(3);
  const Bytes last = builder.Build();
  Fail({"t", {}, 0, BatchSequences::Of(RecordBatchView(last.data()))}, Errc::kNotLeader);
  EXPECT_EQ(Gap(At(2)), Errc::kNotLeader);
}

TEST_F(FailedBatchesTest, OnlyRecentFailuresOfIdempotentProducersAreKept) {
  const auto fail_others = [this](int64_t producer_id, size_t count) {
    for (int32_t i = 0; std::cmp_less(i, count); ++i) {
      Fail({"t", {}, 0, {producer_id, 0, i, i + 1}}, Errc::kNotLeader);
    }
  };
  Fail(At(1), Errc::kNotLeader);
  fail_others(-1, 2 * FailedBatches::kKept);
  fail_others(8, FailedBatches::kKept - 1);
  EXPECT_EQ(Gap(At(2)), Errc::kNotLeader);
  fail_others(9, 2 * FailedBatches::kKept);
  EXPECT_EQ(Gap(At(3)), Errc::kOutOfOrderSequence);
}

}  // namespace
}  // namespace garam
