#include "client/producer/accumulator.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <random>

#include "client/core/errors.h"

namespace garam::producer {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::EndsWith;
using testing::IsEmpty;

// A batch holds two of the fixture's records. Brokers 1 to 3 exist, and the producer ID is 7.
class AccumulatorTest : public testing::Test {
 protected:
  static constexpr size_t kValueBytes = 100;

  AccumulatorTest() { settings_.topic = "t"; }

  void Start(const std::vector<int32_t>& leaders) {
    accumulator_.emplace(settings_, 1);
    if (!leaders.empty()) SetLeaders(leaders, 1);
    accumulator_->OnProducerId(ProducerStamp{7, 0});
  }

  void SetLeaders(const std::vector<int32_t>& leaders, int32_t epoch) {
    kafka::MetadataResponse metadata;
    for (const int32_t node : {1, 2, 3}) metadata.brokers.emplace_back().node_id = node;
    auto& topic = metadata.topics.emplace_back();
    topic.topic_id = topic_id_;
    for (const int32_t leader : leaders) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = static_cast<int32_t>(topic.partitions.size()) - 1;
      partition.leader_id = leader;
      partition.leader_epoch = epoch;
    }
    accumulator_->metadata_schedule().OnSent(now_);
    accumulator_->OnMetadata(metadata, now_);
  }

  // The timestamp is the record's number.
  EncodedRecord NextRecord(size_t bytes = kValueBytes) {
    const std::string value(bytes, 'v');
    return EncodedRecord::Of({.value = value}, {now_, appended_}, scratch_);
  }

  void Append(int32_t partition, int count, size_t bytes = kValueBytes) {
    for (; count > 0; --count, ++appended_)
      accumulator_->Append(NextRecord(bytes), partition, now_);
  }

  bool IsDue(int32_t broker) const { return accumulator_->ReadyAt(broker, true) <= now_; }

  // Takes the requests that are due. A batch is "partition:epoch/sequence+records".
  std::vector<std::string> Send(int32_t broker) {
    std::vector<std::string> requests;
    while (IsDue(broker)) {
      std::string& text = requests.emplace_back();
      for (const QueuedBatch* batch : accumulator_->TakeRequest(broker, now_)) {
        text += fmt::format("{}{}:{}/{}+{}", text.empty() ? "" : " ", batch->partition,
                            batch->stamp.epoch, batch->stamp.sequence, batch->records.count());
      }
    }
    return requests;
  }

  // Sends a record to broker 1, and returns the acks of the request.
  int16_t AcksFor(size_t bytes) {
    Append(0, 1, bytes);
    accumulator_->TakeRequest(1, now_);
    return accumulator_->AcksOfNewestRequest(1);
  }

  kafka::ProduceResponse ResponseWith(ErrorCode code) const {
    kafka::ProduceResponse response;
    auto& topic = response.responses.emplace_back();
    for (int32_t partition = 0; partition < 4; ++partition) {
      auto& result = topic.partition_responses.emplace_back();
      result.index = partition;
      result.error_code = code;
    }
    return response;
  }

  void Respond(int32_t broker, ErrorCode code = ErrorCode::kNone, int times = 1) {
    for (; times > 0; --times) accumulator_->OnResponse(broker, ResponseWith(code), now_);
  }

  // Gets a first batch of partition 0 acknowledged, after which requests are pipelined.
  void WarmUp() {
    Append(0, 2);
    now_ += settings_.linger;
    Send(1);
    Respond(1);
    Finished();
  }

  // The error code of each finished record.
  std::vector<ErrorCode> Finished() {
    std::vector<ErrorCode> codes;
    const std::list<QueuedBatch> finished = accumulator_->TakeFinished();
    for (const QueuedBatch& batch : finished) {
      codes.insert(codes.end(), batch.records.count(), client::CodeOf(batch.status));
    }
    accumulator_->Release(finished);
    return codes;
  }

  // The message of each finished batch.
  std::vector<std::string> Messages() {
    std::vector<std::string> messages;
    const std::list<QueuedBatch> finished = accumulator_->TakeFinished();
    for (const QueuedBatch& batch : finished) messages.emplace_back(batch.status.message());
    accumulator_->Release(finished);
    return messages;
  }

  std::vector<std::string> MessagesAtExpiry() {
    now_ += settings_.delivery_timeout;
    accumulator_->Expire(now_);
    return Messages();
  }

  Settings settings_{.batch_bytes = 300};
  std::optional<Accumulator> accumulator_;
  MonoTime now_ = MonoTime() + std::chrono::hours(1);
  Uuid topic_id_;
  int64_t appended_ = 0;
  std::string scratch_;
};

TEST_F(AccumulatorTest, ABatchLingersUntilItIsFull) {
  Start({1});
  Append(0, 2);
  EXPECT_EQ(accumulator_->ReadyAt(1, /*may_linger=*/true), now_ + Millis(5));
  EXPECT_EQ(accumulator_->ReadyAt(1, /*may_linger=*/false), now_);
  Append(0, 1);
  EXPECT_THAT(Send(1), ElementsAre("0:0/0+2"));
}

TEST_F(AccumulatorTest, ARequestHasABatchOfEachOfTheLeadersPartitions) {
  Start({1, 2, 1, 1});
  for (const int32_t partition : {0, 1, 2}) Append(partition, 30);
  Append(3, 1);
  EXPECT_THAT(Send(1), ElementsAre("0:0/0+2 2:0/0+2 3:0/0+1"));
  Respond(1);
  const std::vector<std::string> requests = Send(1);
  ASSERT_EQ(requests.size(), 5U);
  EXPECT_EQ(requests[0], "2:0/2+2 0:0/2+2");
  EXPECT_THAT(accumulator_->LeadersWithRecords(), ElementsAre(1, 2));
}

TEST_F(AccumulatorTest, FullRequestsServeThePartitionsInTurn) {
  settings_.request_bytes_max = 300;
  Start({1, 1, 1});
  for (const int32_t partition : {0, 1, 2}) Append(partition, 30);
  EXPECT_THAT(Send(1), ElementsAre("0:0/0+2", "1:0/0+2", "2:0/0+2"));
}

TEST_F(AccumulatorTest, RetriesKeepTheirOrderAndSequence) {
  Start({1});
  WarmUp();
  Append(0, 7);
  EXPECT_THAT(Send(1), ElementsAre("0:0/2+2", "0:0/4+2", "0:0/6+2"));
  Respond(1, ErrorCode::kNotEnoughReplicas);
  Respond(1, ErrorCode::kOutOfOrderSequenceNumber, 2);
  for (const int backoff_ms : {100, 200, 400, 800, 1000, 1000}) {
    EXPECT_EQ(accumulator_->ReadyAt(1, true), now_ + Millis(backoff_ms));
    now_ += Millis(backoff_ms);
    EXPECT_THAT(Send(1), ElementsAre("0:0/2+2"));
    Respond(1, ErrorCode::kNotEnoughReplicas);
  }
  now_ += Millis(1000);
  Send(1);
  Respond(1, ErrorCode::kDuplicateSequenceNumber);
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kNone, ErrorCode::kNone));
  EXPECT_THAT(Send(1), ElementsAre("0:0/4+2", "0:0/6+2", "0:0/8+1"));
}

TEST_F(AccumulatorTest, AFailedBatchMakesTheLaterOnesBeginAnEpoch) {
  Start({1});
  WarmUp();
  Append(0, 7);
  Send(1);
  Respond(1, ErrorCode::kInvalidRecord);
  Respond(1, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_THAT(Send(1), IsEmpty());
  Respond(1, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kInvalidRecord, ErrorCode::kInvalidRecord));
  EXPECT_THAT(Send(1), ElementsAre("0:1/0+2"));
  Respond(1, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(Finished().size(), 2U) << "Another epoch would not help";
}

TEST_F(AccumulatorTest, TheLastEpochIsFollowedByANewProducerId) {
  accumulator_.emplace(settings_, 1);
  SetLeaders({1}, 1);
  accumulator_->producer_id_schedule().OnSent(now_);
  accumulator_->OnProducerId(ProducerStamp{7, INT16_MAX - 1});
  WarmUp();
  Append(0, 3);
  Send(1);
  Respond(1, ErrorCode::kUnknownProducerId);
  EXPECT_THAT(Send(1), IsEmpty());
  EXPECT_LE(accumulator_->producer_id_schedule().due(), now_ + Millis(100));
  accumulator_->OnProducerId(ProducerStamp{8, 0});
  EXPECT_THAT(Send(1), ElementsAre("0:0/0+2"));
}

TEST_F(AccumulatorTest, ABatchThatIsTooLargeIsSplitAndASingleRecordFails) {
  Start({1});
  Append(0, 5);
  Send(1);
  Respond(1, ErrorCode::kMessageTooLarge);
  EXPECT_THAT(Send(1), ElementsAre("0:0/0+1"));
  Respond(1);
  EXPECT_THAT(Send(1), ElementsAre("0:0/1+1", "0:0/2+1", "0:0/3+1"));
  Respond(1, ErrorCode::kMessageTooLarge);
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kNone, ErrorCode::kMessageTooLarge));
}

TEST_F(AccumulatorTest, WithoutAcksNothingAboveTheTopicsLimitIsSent) {
  settings_.acks = 0;
  settings_.is_idempotent = false;
  settings_.batch_bytes = 16'384;
  Start({});
  Append(0, 3);
  Append(0, 1, 330);
  Append(0, 1, 331);
  accumulator_->SetTopicLimit(400);
  SetLeaders({1}, 1);
  EXPECT_THAT(Messages(),
              ElementsAre(EndsWith("401 bytes, but the topic's max.message.bytes is 400.")));
  for (const size_t count : {2U, 1U, 1U}) {
    const Accumulator::Request taken = accumulator_->TakeRequest(1, now_);
    EXPECT_EQ(taken[0]->records.count(), count);
    EXPECT_LE(taken[0]->records.size_bytes(), 400U);
    accumulator_->OnWritten(1, now_);
  }
  EXPECT_EQ(Finished(), std::vector(4, ErrorCode::kNone));
}

TEST_F(AccumulatorTest, WithoutIdempotenceNothingOvertakesABatchThatMayBeSplit) {
  settings_.is_idempotent = false;
  Start({1});
  Append(0, 1);
  now_ += settings_.linger;
  Send(1);
  Respond(1);
  Append(0, 7);
  EXPECT_THAT(Send(1), ElementsAre("0:-1/-1+2"));
  Respond(1);
  EXPECT_THAT(Send(1), ElementsAre("0:-1/-1+2", "0:-1/-1+2"));
}

TEST_F(AccumulatorTest, WithoutAcksABatchThatMayBeTooLargeGetsAResponse) {
  settings_.acks = 0;
  settings_.is_idempotent = false;
  settings_.compression = DefaultPacking(Compression::kLz4);
  Start({1});
  EXPECT_EQ(AcksFor(100), 1) << "The limit is unknown";
  Respond(1);
  accumulator_->SetTopicLimit(1000);
  EXPECT_EQ(AcksFor(900), 1) << "Compression may add bytes";
  Append(0, 1);
  now_ += settings_.linger;
  EXPECT_FALSE(IsDue(1)) << "A request behind that one would need a response too, and so on";
  Respond(1, ErrorCode::kMessageTooLarge);
  EXPECT_EQ(AcksFor(100), 0);
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kNone, ErrorCode::kMessageTooLarge));
}

TEST_F(AccumulatorTest, WithoutAcksAnAcknowledgedSizeReplacesAnUnknownLimit) {
  settings_.acks = 0;
  settings_.is_idempotent = false;
  Start({1});
  EXPECT_EQ(AcksFor(200), 1);
  Respond(1);
  EXPECT_EQ(AcksFor(200), 0);
  accumulator_->OnWritten(1, now_);
  EXPECT_EQ(AcksFor(201), 1);
  Respond(1);
  accumulator_->OnDisconnected(1, client::KafkaError(ErrorCode::kNetworkException), now_);
  EXPECT_EQ(AcksFor(200), 1);
}

TEST_F(AccumulatorTest, WithoutIdempotenceCompressedBatchesArePipelinedOnlyBelowAKnownLimit) {
  settings_.is_idempotent = false;
  settings_.compression = DefaultPacking(Compression::kLz4);
  Start({1});
  WarmUp();
  Append(0, 7);
  EXPECT_EQ(Send(1).size(), 1U);
  accumulator_->SetTopicLimit(1000);
  EXPECT_EQ(Send(1).size(), 2U);
}

TEST_F(AccumulatorTest, AnAcknowledgedBatchIsCountedAndFreedBeforeItIsReported) {
  Start({1});
  Append(0, 3);
  Send(1);
  Respond(1);
  EXPECT_EQ(accumulator_->pending(), 3U);
  EXPECT_EQ(accumulator_->acknowledged(), 2U);
  EXPECT_EQ(accumulator_->TakeFinished().front().records.size_bytes(), 0U);
}

TEST_F(AccumulatorTest, ExpiringAPartitionKeepsTheRecordsOfOthers) {
  Start({1, 1});
  Append(0, 3);
  Append(1, 1);
  for (const int32_t partition : {1, 2}) accumulator_->ExpirePartition(partition);
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kRequestTimedOut));
  EXPECT_THAT(Send(1), ElementsAre("0:0/0+2"));
}

TEST_F(AccumulatorTest, WithoutRetriesOnlyALostRequestFails) {
  settings_.is_idempotent = false;
  settings_.retries = 0;
  Start({1});
  Append(0, 3);
  const absl::Status lost = client::KafkaError(ErrorCode::kNetworkException);
  accumulator_->OnDisconnected(1, lost, now_);
  EXPECT_THAT(Finished(), IsEmpty());
  EXPECT_EQ(accumulator_->ReadyAt(1, true), now_ + Millis(50));
  now_ += Millis(50);
  EXPECT_THAT(Send(1), ElementsAre("0:-1/-1+2"));
  accumulator_->OnDisconnected(1, lost, now_);
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kNetworkException, ErrorCode::kNetworkException));
}

TEST_F(AccumulatorTest, AHintRedirectsAtOnceAndOlderMetadataDoesNot) {
  Start({1});
  WarmUp();
  Append(0, 5);
  Send(1);
  kafka::ProduceResponse response = ResponseWith(ErrorCode::kNotLeaderOrFollower);
  response.responses[0].partition_responses[0].current_leader = {2, 5};
  EXPECT_TRUE(accumulator_->OnResponse(1, response, now_));
  EXPECT_THAT(Send(2), IsEmpty()) << "A batch is still in flight to the old leader";
  Respond(1, ErrorCode::kNotLeaderOrFollower);
  SetLeaders({1}, 4);
  EXPECT_THAT(Send(2), ElementsAre("0:0/2+2"));
}

TEST_F(AccumulatorTest, ATopicThatIsCreatedAgainHasNewEpochs) {
  Start({});
  SetLeaders({1, 1}, 9);
  topic_id_ = Uuid::FromRaw("0123456789abcdef");
  SetLeaders({2}, 0);
  Append(0, 3);
  Append(1, 1);
  EXPECT_THAT(Send(2), ElementsAre("0:0/0+2"));
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kUnknownTopicOrPartition));
}

TEST_F(AccumulatorTest, TheRecordsOfVanishedPartitionsFail) {
  Start({1, 1, 2});
  Append(1, 1);
  Append(2, 3);
  Send(2);
  topic_id_ = Uuid::FromRaw("0123456789abcdef");
  SetLeaders({1}, 0);
  const auto has_cause = EndsWith("because it was created again with fewer partitions.");
  EXPECT_THAT(Messages(), ElementsAre(has_cause));
  Respond(2, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_THAT(Messages(), ElementsAre(has_cause, has_cause));
}

TEST_F(AccumulatorTest, MetadataIsRequestedWithABackoffWhileALeaderIsMissing) {
  Start({1, -1});
  for (const int backoff_ms : {100, 200, 400, 800, 1000}) {
    EXPECT_EQ(accumulator_->metadata_schedule().due(), now_ + Millis(backoff_ms));
    now_ += Millis(backoff_ms);
    SetLeaders({1, -1}, 1);
  }
  SetLeaders({1, 2}, 2);
  EXPECT_EQ(accumulator_->metadata_schedule().due(), now_ + settings_.metadata_age_max);
}

TEST_F(AccumulatorTest, AThrottleTimeDelaysTheNextRequest) {
  Start({1});
  Append(0, 5);
  Send(1);
  kafka::ProduceResponse response = ResponseWith(ErrorCode::kNone);
  response.throttle_time_ms = 700;
  accumulator_->OnResponse(1, response, now_);
  EXPECT_EQ(accumulator_->ReadyAt(1, false), now_ + Millis(700));
}

TEST_F(AccumulatorTest, RecordsUseMemoryUntilTheyAreReported) {
  settings_.buffer_bytes = 500;
  Start({1});
  Append(0, 1, 600);
  EXPECT_THAT(Finished(), ElementsAre(ErrorCode::kMessageTooLarge));
  Append(0, 3);
  Send(1);
  Respond(1);
  EXPECT_FALSE(accumulator_->HasRoomFor(NextRecord()));
  Finished();
  EXPECT_TRUE(accumulator_->HasRoomFor(NextRecord(290)));
  EXPECT_EQ(accumulator_->pending(), 1U);
}

TEST_F(AccumulatorTest, RecordsExpireInOrderButNotInFlight) {
  Start({1});
  Append(0, 3);
  Send(1);
  now_ += settings_.delivery_timeout;
  accumulator_->Expire(now_);
  Append(0, 1);
  EXPECT_THAT(Finished(), IsEmpty());
  Respond(1);
  EXPECT_THAT(Finished(),
              ElementsAre(ErrorCode::kNone, ErrorCode::kNone, ErrorCode::kRequestTimedOut));
  EXPECT_EQ(accumulator_->pending(), 1U);
}

TEST_F(AccumulatorTest, ExpiredRecordsNameTheLastError) {
  Start({});
  Append(0, 1);
  accumulator_->OnMetadata(client::KafkaError(ErrorCode::kNetworkException, "No token."), now_);
  EXPECT_THAT(MessagesAtExpiry(), ElementsAre(EndsWith("Last error: No token.")));
  SetLeaders({1, -1}, 1);
  Append(0, 3);
  Send(1);
  Respond(1, ErrorCode::kKafkaStorageError);
  const auto names_disk = testing::HasSubstr("Last error: Disk error");
  EXPECT_THAT(MessagesAtExpiry(), ElementsAre(names_disk, names_disk));
  Append(0, 1);
  Append(1, 1);
  accumulator_->OnDisconnected(1, client::KafkaError(ErrorCode::kNetworkException, "Refused."),
                               now_);
  EXPECT_THAT(MessagesAtExpiry(), ElementsAre(EndsWith("Refused."), EndsWith("has no leader.")));
}

TEST_F(AccumulatorTest, RecordsWaitForAMissingTopicUntilMaxBlockMs) {
  Start({});
  const absl::Status missing = client::KafkaError(ErrorCode::kUnknownTopicOrPartition);
  Append(-1, 1);
  accumulator_->OnMetadata(missing, now_);
  now_ += settings_.topic_timeout;
  accumulator_->OnMetadata(client::KafkaError(ErrorCode::kRequestTimedOut), now_);
  EXPECT_THAT(Finished(), IsEmpty());
  accumulator_->OnMetadata(missing, now_);
  Append(-1, 1);
  EXPECT_EQ(Finished(), std::vector(2, ErrorCode::kUnknownTopicOrPartition));
  SetLeaders({1}, 1);
  Append(-1, 3);
  EXPECT_THAT(Send(1), ElementsAre("0:0/0+2"));
}

TEST_F(AccumulatorTest, ARejectedLoginFailsAllRecords) {
  Start({1, 2});
  Append(0, 1);
  Append(1, 3);
  Send(2);
  accumulator_->OnDisconnected(1, client::KafkaError(ErrorCode::kSaslAuthenticationFailed), now_);
  Respond(2, ErrorCode::kNotLeaderOrFollower);
  Append(1, 1);
  EXPECT_EQ(Finished(), std::vector(5, ErrorCode::kSaslAuthenticationFailed));
}

TEST_F(AccumulatorTest, ATransactionAddsPartitionsFirstAndFailsAsAWhole) {
  settings_.transactional_id = "a";
  Start({1, 1});
  accumulator_->BeginTransaction();
  EXPECT_FALSE(accumulator_->EndTransaction());
  accumulator_->BeginTransaction();
  Append(1, 5);
  EXPECT_THAT(Send(1), IsEmpty());
  EXPECT_THAT(accumulator_->PartitionsToAdd(), ElementsAre(1));
  accumulator_->OnAdded({1});
  Send(1);
  Respond(1);
  EXPECT_THAT(Send(1), ElementsAre("1:0/2+2"));
  Respond(1, ErrorCode::kUnknownProducerId);
  EXPECT_EQ(Finished().size(), 5U);
  EXPECT_EQ(client::CodeOf(accumulator_->failure()), ErrorCode::kUnknownProducerId);
  EXPECT_TRUE(accumulator_->EndTransaction());
}

// A partition that checks sequence numbers as a broker does.
struct ModelPartition {
  ErrorCode Append(const QueuedBatch& batch) {
    const std::pair<int32_t, size_t> range{batch.stamp.sequence, batch.records.count()};
    if (batch.stamp.epoch < epoch) return ErrorCode::kInvalidProducerEpoch;
    if (batch.stamp.epoch == epoch && std::ranges::contains(recent, range)) return ErrorCode::kNone;
    const size_t next = batch.stamp.epoch > epoch
                            ? 0
                            : static_cast<size_t>(recent.back().first) + recent.back().second;
    // Any sequence number is accepted from an unknown producer.
    if (epoch >= 0 && static_cast<size_t>(range.first) != next)
      return ErrorCode::kOutOfOrderSequenceNumber;
    if (std::exchange(epoch, batch.stamp.epoch) != batch.stamp.epoch) recent.clear();
    recent.push_back(range);
    if (recent.size() > 5) recent.pop_front();
    for (size_t i = 0; i < range.second; ++i)
      log.push_back(batch.records.record(i).info.sent.wall_ms);
    return ErrorCode::kNone;
  }

  int16_t epoch = -1;
  std::deque<std::pair<int32_t, size_t>> recent;
  std::vector<int64_t> log;  // The numbers of the records.
};

class RandomFaultsTest : public AccumulatorTest {
 protected:
  bool OneIn(uint32_t count) { return random_() % count == 0; }

  ErrorCode Serve(const QueuedBatch& batch) {
    if (batch.records.size_bytes() > 250) return ErrorCode::kMessageTooLarge;
    if (OneIn(9)) return ErrorCode::kNotLeaderOrFollower;
    const ErrorCode code = models_[batch.partition].Append(batch);
    return code == ErrorCode::kNone && OneIn(9) ? ErrorCode::kRequestTimedOut : code;
  }

  void Step(int32_t broker) {
    std::deque<kafka::ProduceResponse>& responses = responses_[broker];
    while (IsDue(broker)) {
      auto& topic = responses.emplace_back().responses.emplace_back();
      for (const QueuedBatch* batch : accumulator_->TakeRequest(broker, now_)) {
        topic.partition_responses.emplace_back().index = batch->partition;
        topic.partition_responses.back().error_code = Serve(*batch);
      }
    }
    if (OneIn(20)) {
      responses.clear();
      accumulator_->OnDisconnected(broker, client::KafkaError(ErrorCode::kNetworkException), now_);
    } else if (!responses.empty()) {
      accumulator_->OnResponse(broker, responses.front(), now_);
      responses.pop_front();
    }
  }

  void Report() {
    const std::list<QueuedBatch> finished = accumulator_->TakeFinished();
    for (const QueuedBatch& batch : finished) {
      for (size_t i = 0; i < batch.records.count(); ++i) {
        const int64_t number = batch.records.info(i).sent.wall_ms;
        if (batch.status.ok()) acknowledged_[batch.partition].push_back(number);
        if (!batch.status.ok()) ++failed_[client::CodeOf(batch.status)];
      }
    }
    accumulator_->Release(finished);
  }

  std::minstd_rand random_{1};
  std::map<int32_t, ModelPartition> models_;
  std::map<int32_t, std::deque<kafka::ProduceResponse>> responses_;
  std::map<int32_t, std::vector<int64_t>> acknowledged_;
  std::map<ErrorCode, int> failed_;
};

TEST_F(RandomFaultsTest, AcknowledgedRecordsAreStoredOnceAndInOrder) {
  settings_.delivery_timeout = Millis(600);
  settings_.retry = settings_.reconnect = {Millis(10), Millis(40)};
  for (int run = 0; run < 50; ++run) {
    models_.clear();
    responses_.clear();
    acknowledged_.clear();
    Start({1, 1, 2});
    for (int32_t step = 0; step < 500 || accumulator_->pending() > 0; ++step) {
      now_ += Millis(10);
      if (step < 500 && OneIn(6)) Append(step % 3, 6, OneIn(30) ? 200 : 20 + random_() % 40);
      if (OneIn(50)) SetLeaders({step % 3 + 1, step % 2 + 1, 2}, step + 2);
      for (const int32_t broker : {1, 2, 3}) Step(broker);
      accumulator_->Expire(now_);
      Report();
    }
    for (const auto& [partition, acknowledged] : acknowledged_) {
      const std::vector<int64_t>& log = models_[partition].log;
      ASSERT_EQ(std::ranges::adjacent_find(log, std::greater_equal()), log.end());
      ASSERT_TRUE(std::ranges::is_sorted(acknowledged));
      ASSERT_TRUE(std::ranges::includes(log, acknowledged));
    }
    ASSERT_EQ(acknowledged_.size(), 3U);
  }
  EXPECT_THAT(failed_, ElementsAre(testing::Key(ErrorCode::kRequestTimedOut),
                                   testing::Key(ErrorCode::kMessageTooLarge)));
}

}  // namespace
}  // namespace garam::producer
