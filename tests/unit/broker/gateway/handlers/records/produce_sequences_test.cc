// The batch that follows one with a retriable error, wherever that error arose.
#include <gtest/gtest.h>

#include "proto/kafka/produce.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;

// The parameter is the partition's shard.
class ProduceSequencesTest : public HandlerFixture, public ::testing::WithParamInterface<size_t> {
 protected:
  static constexpr int16_t kVersion = 9;

  void AddPartition() { partition_ = broker_.AddPartition("t", 0, GetParam()); }
  // Sends a batch of two records.
  void Start(int32_t sequence) {
    BatchBuilder builder;
    builder.records.resize(2);
    builder.producer_id = 7;
    builder.producer_epoch = 1;
    builder.base_sequence = sequence;
    kafka::ProduceRequest message;
    message.acks = -1;
    message.timeout_ms = 1000;
    if (is_transactional_) {
      builder.more_attributes = 0x10;
      message.transactional_id = "orders";
    }
    message.topic_data.push_back({"t", {}, {{0, builder.Build()}}});
    Send(message, kVersion);
  }
  ErrorCode Error() {
    const auto response = Answer<kafka::ProduceResponse>(kVersion);
    return response.responses.at(0).partition_responses.at(0).error_code;
  }
  ErrorCode ErrorOf(int32_t sequence) {
    Start(sequence);
    return Error();
  }
  // The client's error for a batch in which the partition finds a gap.
  ErrorCode ErrorOfGap(int32_t sequence) {
    partition_->produce_error = MakeError(Errc::kOutOfOrderSequence, "gap");
    return ErrorOf(sequence);
  }

  std::shared_ptr<FakePartition> partition_;
  bool is_transactional_ = false;
};

TEST_P(ProduceSequencesTest, TheReplicaWasAFollower) {
  AddPartition();
  partition_->produce_error = MakeError(Errc::kNotLeader, "");
  EXPECT_EQ(ErrorOf(10), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(ErrorOfGap(12), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(ErrorOfGap(14), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(ErrorOfGap(12), ErrorCode::kOutOfOrderSequenceNumber);
}

TEST_P(ProduceSequencesTest, TheBrokerHadNoReplica) {
  EXPECT_EQ(ErrorOf(10), ErrorCode::kUnknownTopicOrPartition);
  AddPartition();
  EXPECT_EQ(ErrorOfGap(12), ErrorCode::kNotEnoughReplicas);
}

TEST_P(ProduceSequencesTest, TheBatchFailedAfterItsAppend) {
  AddPartition();
  partition_->commits_at_once = false;
  Start(10);
  Settle();
  partition_->FailPending(MakeError(Errc::kNotLeader, ""));
  EXPECT_EQ(Error(), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(ErrorOfGap(12), ErrorCode::kNotLeaderOrFollower);
}

TEST_P(ProduceSequencesTest, TheTransactionCouldNotBeVerified) {
  AddPartition();
  is_transactional_ = true;
  broker_.join_error = MakeError(Errc::kTimedOut, "");
  EXPECT_EQ(ErrorOf(10), ErrorCode::kNotEnoughReplicas);
  broker_.join_error = absl::OkStatus();
  EXPECT_EQ(ErrorOfGap(12), ErrorCode::kNotEnoughReplicas);
}

// Both errors make the gateway ask the partition for its log start offset.
TEST_P(ProduceSequencesTest, BothBatchesAreInFlight) {
  AddPartition();
  partition_->produce_error = MakeError(Errc::kNotEnoughReplicas, "");
  Start(10);
  away_.RunReady();
  EXPECT_EQ(sink_->finished, GetParam() == 0);
  EXPECT_EQ(ErrorOfGap(12), ErrorCode::kNotEnoughReplicas);
}

INSTANTIATE_TEST_SUITE_P(Shards, ProduceSequencesTest, ::testing::Values(0, 1));

}  // namespace
}  // namespace garam
