#include "proto/kafka/produce.h"

#include <gmock/gmock.h>

#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using kafka::ProduceRequest;
using kafka::ProduceResponse;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ProduceTest : public HandlerFixture {
 protected:
  ProduceRequest To(std::string_view topic, int32_t partition, Bytes batch, int16_t acks = -1) {
    ProduceRequest message;
    message.acks = acks;
    message.timeout_ms = 1000;
    auto& data = message.topic_data.emplace_back();
    data.name = topic;
    data.partition_data.push_back({partition, std::move(batch)});
    return message;
  }
  static const ProduceResponse::PartitionProduceResponse& First(const ProduceResponse& response) {
    return response.responses.at(0).partition_responses.at(0);
  }
  ErrorCode Code(const ProduceRequest& message, int16_t version) {
    return First(Ask<ProduceResponse>(message, version)).error_code;
  }

  // Little to send, and more than an event loop unpacks.
  Bytes Large(char fill) {
    BatchBuilder builder;
    builder.codec = Compression::kZstd;
    builder.records = {{.value = std::string(1 << 20, fill)}};
    return builder.Build();
  }

  // What builder_ builds from now on.
  void InTransaction(int16_t epoch) {
    builder_.more_attributes = 0x10;
    builder_.producer_id = 7;
    builder_.producer_epoch = epoch;
    builder_.base_sequence = 0;
  }

  BatchBuilder builder_;
};

TEST_F(ProduceTest, AnswersWithTheBaseOffsetOnEveryVersion) {
  auto partition = broker_.AddPartition("t", 0);
  int64_t offset = 0;
  for (int16_t version = 3; version <= 12; ++version) {
    const auto response = Ask<ProduceResponse>(To("t", 0, builder_.Build()), version);
    EXPECT_EQ(response.responses[0].name, "t");
    EXPECT_EQ(First(response).error_code, ErrorCode::kNone);
    EXPECT_EQ(First(response).base_offset, offset++);
    EXPECT_EQ(First(response).log_append_time_ms, -1);
  }
}

TEST_F(ProduceTest, AProducerIsNotRefusedBecauseTheLocalMetadataLacksTheTransactionLog) {
  broker_.AddPartition("t", 0);
  InTransaction(1);
  ProduceRequest message = To("t", 0, builder_.Build());
  message.transactional_id = "orders";
  EXPECT_EQ(Code(message, 12), ErrorCode::kNone);
  EXPECT_THAT(broker_.joins, SizeIs(1));
}

TEST_F(ProduceTest, APartitionJoinsATransactionOnce) {
  broker_.AddPartition(std::string(kTransactionsTopic), 0);
  broker_.AddPartition("t", 0);
  broker_.AddPartition("u", 3, 1);
  const auto write = [&](int16_t epoch, int16_t version) {
    InTransaction(epoch);
    ProduceRequest message = To("t", 0, builder_.Build());
    message.topic_data.push_back(To("u", 3, builder_.Build()).topic_data[0]);
    message.transactional_id = "orders";
    EXPECT_EQ(Code(message, version), ErrorCode::kNone);
  };
  write(1, 12);
  write(1, 12);
  EXPECT_THAT(broker_.joins,
              ElementsAre(TransactionJoin{"orders", {7, 1}, {{"t", 0}, {"u", 3}}, false}));
  write(2, 10);
  ASSERT_THAT(broker_.joins, SizeIs(2));
  EXPECT_TRUE(broker_.joins[1].verify_only) << "old clients have added them before";
}

TEST_F(ProduceTest, ABatchComesWithThePermitOfItsOwnRequest) {
  broker_.AddPartition(std::string(kTransactionsTopic), 0);
  const auto partition = broker_.AddPartition("t", 0);
  const auto write = [&](int16_t epoch, int32_t sequence, int16_t version) {
    InTransaction(epoch);
    builder_.base_sequence = sequence;
    ProduceRequest message = To("t", 0, builder_.Build());
    message.transactional_id = "orders";
    EXPECT_EQ(Code(message, version), ErrorCode::kNone);
  };
  write(1, 4, 11);
  write(1, 5, 11);
  write(2, 0, 12);
  EXPECT_THAT(partition->entered_sequences, ElementsAre(4, 5, 0));
  EXPECT_THAT(partition->permits,
              ElementsAre(TransactionPermit{.ticket = 1}, TransactionPermit{.open_from = Offset(0)},
                          TransactionPermit{.ticket = 3, .starts_at_zero = true}));
}

TEST_F(ProduceTest, ABrokerThatIsCutOffFromTheCoordinatorDoesNotHoldTheProducer) {
  const auto partition = broker_.AddPartition("t", 0);
  broker_.AddPartition(std::string(kTransactionsTopic), 0);
  InTransaction(1);
  broker_.join_error = MakeError(Errc::kTimedOut, "");
  ProduceRequest message = To("t", 0, builder_.Build());
  message.transactional_id = "orders";
  message.timeout_ms = 30'000;
  EXPECT_EQ(Code(message, 9), ErrorCode::kNotEnoughReplicas);
  EXPECT_LE(broker_.join_deadline, broker_.clock().Mono() + Millis(2000));
  partition->error = MakeError(Errc::kNotLeader, "moved");
  EXPECT_EQ(Code(message, 9), ErrorCode::kNotLeaderOrFollower);
  EXPECT_THAT(broker_.joins, SizeIs(1));
}

TEST_F(ProduceTest, WhatDoesNotBelongToItsTransactionIsNotWritten) {
  const auto partition = broker_.AddPartition("t", 0);
  broker_.AddPartition(std::string(kTransactionsTopic), 0);
  InTransaction(1);
  const auto code = [&](Errc errc, int16_t version) {
    broker_.join_error = MakeError(errc, "");
    ProduceRequest message = To("t", 0, builder_.Build());
    message.transactional_id = "orders";
    return Code(message, version);
  };
  EXPECT_EQ(code(Errc::kTransactionAbortable, 11), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(code(Errc::kTransactionAbortable, 10), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(code(Errc::kProducerFenced, 12), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(code(Errc::kInvalidProducerIdMapping, 12), ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(code(Errc::kTimedOut, 9), ErrorCode::kNotEnoughReplicas) << "old clients try again";
  EXPECT_EQ(Code(To("t", 0, builder_.Build()), 12), ErrorCode::kTransactionalIdAuthorizationFailed)
      << "no id";
  EXPECT_EQ(partition->high_watermark, Offset(0));
}

TEST_F(ProduceTest, TheTransactionalFlagOfACorruptBatchDoesNotCount) {
  broker_.AddPartition(std::string(kTransactionsTopic), 0);
  broker_.AddPartition("t", 0);
  InTransaction(1);
  const std::string whole(builder_.Build().view());
  std::string flipped = whole;
  flipped.back() ^= 1;
  std::string other_magic = whole;
  other_magic[16] = 3;
  for (const std::string& corrupt : {flipped, other_magic, whole.substr(0, whole.size() - 1)}) {
    ProduceRequest message = To("t", 0, Bytes::Copy(corrupt));
    EXPECT_EQ(Code(message, 12), ErrorCode::kCorruptMessage);
    message.transactional_id = "orders";
    EXPECT_EQ(Code(message, 12), ErrorCode::kCorruptMessage);
  }
  EXPECT_THAT(broker_.joins, IsEmpty());
}

TEST_F(ProduceTest, FindsTheTopicByIdFromVersion13On) {
  auto partition = broker_.AddPartition("t", 0);
  ProduceRequest message = To("", 0, builder_.Build());
  message.topic_data[0].topic_id = partition->topic_id();
  const auto response = Ask<ProduceResponse>(message, 13);
  EXPECT_EQ(First(response).error_code, ErrorCode::kNone);
  EXPECT_EQ(response.responses[0].topic_id, partition->topic_id());
  message.topic_data[0].topic_id.bytes[5] = 1;
  EXPECT_EQ(Code(message, 13), ErrorCode::kUnknownTopicId);
}

TEST_F(ProduceTest, WaitsForTheCommit) {
  auto partition = broker_.AddPartition("t", 0);
  partition->commits_at_once = false;
  Send(To("t", 0, builder_.Build()), 9);
  EXPECT_FALSE(sink_->finished);
  partition->Commit();
  EXPECT_TRUE(sink_->finished);
}

TEST_F(ProduceTest, WaitsForAPartitionOfAnotherShard) {
  auto near = broker_.AddPartition("t", 0, 0);
  auto far = broker_.AddPartition("t", 1, 1);
  ProduceRequest message = To("t", 0, builder_.Build());
  message.topic_data[0].partition_data.push_back({1, builder_.Build()});
  Send(message, 9);
  EXPECT_FALSE(sink_->finished);
  EXPECT_THAT(far->batches(), IsEmpty()) << "touched by its own shard only";
  const auto response = Answer<ProduceResponse>(9);
  EXPECT_THAT(far->batches(), SizeIs(1));
  EXPECT_THAT(response.responses[0].partition_responses, SizeIs(2));
}

TEST_F(ProduceTest, AcksZeroHasNoAnswer) {
  broker_.AddPartition("t", 0);
  Send(To("t", 0, builder_.Build(), 0), 9);
  Settle();
  EXPECT_TRUE(sink_->finished);
  EXPECT_THAT(sink_->frame, IsEmpty());
}

TEST_F(ProduceTest, AnErrorWithAcksZeroClosesTheConnection) {
  Send(To("nowhere", 0, builder_.Build(), 0), 9);
  Settle();
  EXPECT_TRUE(sink_->closed.has_value());
}

TEST_F(ProduceTest, OtherAcksAreInvalid) {
  auto partition = broker_.AddPartition("t", 0);
  EXPECT_EQ(Code(To("t", 0, builder_.Build(), 2), 9), ErrorCode::kInvalidRequiredAcks);
  EXPECT_THAT(partition->batches(), IsEmpty());
}

TEST_F(ProduceTest, AnUnknownPartitionIsOneErrorAmongAnswers) {
  broker_.AddPartition("t", 0);
  ProduceRequest message = To("t", 0, builder_.Build());
  message.topic_data[0].partition_data.push_back({9, builder_.Build()});
  const auto response = Ask<ProduceResponse>(message, 9);
  EXPECT_EQ(First(response).error_code, ErrorCode::kNone);
  EXPECT_EQ(response.responses[0].partition_responses[1].error_code,
            ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(response.responses[0].partition_responses[1].base_offset, -1);
}

TEST_F(ProduceTest, NullRecordsAreInvalid) {
  broker_.AddPartition("t", 0);
  ProduceRequest message = To("t", 0, Bytes());
  message.topic_data[0].partition_data[0].records = std::nullopt;
  EXPECT_EQ(Code(message, 9), ErrorCode::kInvalidRecord);
}

TEST_F(ProduceTest, ABadTimestampNamesItsRecordsAndAppendsNothing) {
  auto partition = broker_.AddPartition("t", 0);
  builder_.base_timestamp_ms = clock_.WallMs() + 7'200'000;
  const auto response = Ask<ProduceResponse>(To("t", 0, builder_.Build()), 8);
  EXPECT_EQ(First(response).error_code, ErrorCode::kInvalidTimestamp);
  EXPECT_THAT(First(response).record_errors, SizeIs(1));
  EXPECT_TRUE(First(response).error_message.has_value());
  EXPECT_THAT(partition->batches(), IsEmpty());
}

TEST_F(ProduceTest, KeepsTheCodecOfTheBatch) {
  auto partition = broker_.AddPartition("t", 0);
  builder_.codec = Compression::kZstd;
  const Bytes batch = builder_.Build();
  Ask<ProduceResponse>(To("t", 0, batch), 7);
  const RecordBatchView stored(partition->batches()[0].data());
  EXPECT_EQ(stored.codec_bits(), 4);
  EXPECT_EQ(stored.records(), RecordBatchView(batch.data()).records());
}

TEST_F(ProduceTest, UnpacksMuchOnThePoolAndKeepsTheOrder) {
  auto partition = broker_.AddPartition("t", 0);
  auto other = broker_.AddPartition("t", 1);
  ProduceRequest message = To("t", 0, Large('a'));
  message.topic_data[0].partition_data.push_back({1, builder_.Build()});
  Send(message, 9);
  EXPECT_TRUE(sink_->blocking) << "the next request may be for the same partition";
  EXPECT_THAT(partition->batches(), IsEmpty());
  EXPECT_THAT(other->batches(), IsEmpty());
  EXPECT_EQ(broker_.heavy_pool().pending(), 1U);
  const auto response = Answer<ProduceResponse>(9);
  EXPECT_FALSE(sink_->blocking);
  EXPECT_EQ(First(response).error_code, ErrorCode::kNone);
  EXPECT_THAT(partition->batches(), SizeIs(1));
  EXPECT_THAT(other->batches(), SizeIs(1));
}

TEST_F(ProduceTest, ARequestHasOneJobOfThePoolAtATime) {
  ProduceRequest message = To("t", 0, Large('a'));
  for (int32_t index = 0; index < 5; ++index) {
    broker_.AddPartition("t", index);
    if (index > 0) message.topic_data[0].partition_data.push_back({index, Large('b')});
  }
  Send(message, 9);
  for (int32_t index = 0; index < 5; ++index) {
    ASSERT_EQ(broker_.heavy_pool().pending(), 1U);
    EXPECT_FALSE(sink_->finished);
    broker_.heavy_pool().RunOne();
    home_.RunReady();
  }
  EXPECT_TRUE(sink_->finished);
}

TEST_F(ProduceTest, NothingMoreIsUnpackedForAClientThatHasGone) {
  auto partition = broker_.AddPartition("t", 0);
  const RequestPtr request = Send(To("t", 0, Large('a')), 9);
  request->Cancel();
  Settle();
  EXPECT_THAT(partition->batches(), IsEmpty());
}

TEST_F(ProduceTest, WithAcksZeroTheClientMayGo) {
  auto partition = broker_.AddPartition("t", 0);
  const RequestPtr request = Send(To("t", 0, Large('a'), 0), 9);
  request->Cancel();
  Settle();
  EXPECT_THAT(partition->batches(), SizeIs(1));
}

TEST_F(ProduceTest, ATopicHasItsOwnCompression) {
  auto partition = broker_.AddPartition("t", 0);
  TopicConfig config;
  config.compression = Compression::kLz4;
  partition->SetConfig(config);
  EXPECT_EQ(Code(To("t", 0, builder_.Build()), 9), ErrorCode::kNone);
  EXPECT_EQ(RecordBatchView(partition->batches().at(0).data()).codec_bits(), 3);
}

TEST_F(ProduceTest, NobodyWritesToInternalTopics) {
  auto partition = broker_.AddPartition("__consumer_offsets", 0);
  EXPECT_EQ(Code(To("__consumer_offsets", 0, builder_.Build()), 9),
            ErrorCode::kInvalidTopicException);
  EXPECT_EQ(Code(To("__consumer_offsets", 1, builder_.Build()), 9),
            ErrorCode::kUnknownTopicOrPartition);
  EXPECT_THAT(partition->batches(), IsEmpty());
}

// As in Kafka.
TEST_F(ProduceTest, OfAPartitionThatIsNamedAgainTheLastBatchCounts) {
  auto partition = broker_.AddPartition("t", 0);
  broker_.AddPartition("t", 1);
  builder_.records = {{.value = "first"}};
  ProduceRequest message = To("t", 0, builder_.Build());
  builder_.records = {{.value = "second"}};
  message.topic_data[0].partition_data.push_back({1, builder_.Build()});
  message.topic_data[0].partition_data.push_back({0, builder_.Build()});
  builder_.records = {{.value = "last"}};
  auto& again = message.topic_data.emplace_back();
  again.name = "t";
  again.partition_data.push_back({0, builder_.Build()});
  const auto response = Ask<ProduceResponse>(message, 9);
  ASSERT_THAT(response.responses, SizeIs(1));
  EXPECT_THAT(response.responses[0].partition_responses, SizeIs(2));
  ASSERT_THAT(partition->batches(), SizeIs(1));
  EXPECT_NE(partition->batches()[0].view().find("last"), std::string_view::npos);
}

TEST_F(ProduceTest, ARefusalTellsWhereTheLogStarts) {
  auto partition = broker_.AddPartition("t", 0);
  partition->log_start = Offset(17);
  builder_.record_count = 2;
  const auto invalid = Ask<ProduceResponse>(To("t", 0, builder_.Build()), 9);
  EXPECT_EQ(First(invalid).error_code, ErrorCode::kInvalidRecord);
  EXPECT_EQ(First(invalid).log_start_offset, 17);
  std::string torn = builder_.String();
  torn.back() ^= 1;
  const auto corrupt = Ask<ProduceResponse>(To("t", 0, Bytes::Take(torn)), 9);
  EXPECT_EQ(First(corrupt).error_code, ErrorCode::kCorruptMessage);
  EXPECT_EQ(First(corrupt).log_start_offset, -1);
}

TEST_F(ProduceTest, RecordsThatAreNotOneBatchGetNoLogStartOffset) {
  broker_.AddPartition("t", 0)->log_start = Offset(17);
  std::string old_format = builder_.String();
  old_format[16] = 1;
  for (const std::string& records :
       {std::string(), builder_.String() + builder_.String(), old_format}) {
    const auto response = Ask<ProduceResponse>(To("t", 0, Bytes::Take(records)), 9);
    EXPECT_EQ(First(response).error_code, ErrorCode::kInvalidRecord);
    EXPECT_EQ(First(response).log_start_offset, -1);
  }
}

TEST_F(ProduceTest, ErrorsOfThePartitionComeThrough) {
  auto partition = broker_.AddPartition("t", 0);
  for (const auto& [errc, code] : std::vector<std::pair<Errc, ErrorCode>>{
           {Errc::kNotEnoughReplicas, ErrorCode::kNotEnoughReplicas},
           {Errc::kNotEnoughReplicasAfterAppend, ErrorCode::kNotEnoughReplicasAfterAppend},
           {Errc::kTimedOut, ErrorCode::kRequestTimedOut},
           {Errc::kStorage, ErrorCode::kKafkaStorageError}}) {
    partition->error = MakeError(errc, "no");
    EXPECT_EQ(Code(To("t", 0, builder_.Build()), 9), code);
  }
}

TEST_F(ProduceTest, NotLeaderNamesTheNewLeaderFromVersion10On) {
  StartCluster(3);
  Create({.name = "t",
          .num_partitions = 1,
          .replication_factor = 3,
          .assignments = {},
          .configs = {}});
  UseImage();
  broker_.AddPartition("t", 0);
  broker_.elsewhere.insert({"t", 0});
  broker_.states[{"t", 0}].leader = NodeId(2);
  broker_.states[{"t", 0}].leader_epoch = Term(8);
  const auto old = Ask<ProduceResponse>(To("t", 0, builder_.Build()), 9);
  EXPECT_EQ(First(old).error_code, ErrorCode::kNotLeaderOrFollower);
  const auto response = Ask<ProduceResponse>(To("t", 0, builder_.Build()), 10);
  EXPECT_EQ(First(response).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(First(response).current_leader.leader_id, 2);
  EXPECT_EQ(First(response).current_leader.leader_epoch, 8);
  ASSERT_THAT(response.node_endpoints, SizeIs(1));
  EXPECT_EQ(response.node_endpoints[0].host, "broker-2");
}

TEST_F(ProduceTest, GarbageInsideAFrameClosesTheConnection) {
  std::string bytes("\0\0\0\x9\0\0\0\x1\0\0\0", 11);
  bytes += std::string(20, '\x7f');
  SendBytes(bytes);
  EXPECT_TRUE(sink_->closed.has_value());
}

}  // namespace
}  // namespace garam
