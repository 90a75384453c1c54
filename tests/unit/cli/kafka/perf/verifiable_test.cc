#include "cli/kafka/perf/verifiable.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <deque>

#include "client/verifiable/verifiable_assignors.h"
#include "client/verifiable/verifiable_membership.h"
#include "client/verifiable/verifiable_sender.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/init_producer_id.h"
#include "tests/unit/cli/kafka/kafka_command_test.h"

namespace garam::cli {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;

class VerifiableTest : public KafkaCommandTest {
 protected:
  VerifiableTest() {
    AddTopicOnFirstBroker("t");
    network_.handler = [this](const FakeNetwork::Request& request) { return Respond(request); };
  }

  FakeNetwork::Result Respond(const FakeNetwork::Request& request) {
    if (request.api == kafka::ApiKey::kInitProducerId) {
      kafka::InitProducerIdResponse response;
      response.producer_id = ++producer_ids_;
      return FakeNetwork::Reply(request, response);
    }
    const Bytes batch =
        *request.As<kafka::ProduceRequest>().topic_data[0].partition_data[0].records;
    const RecordBatchView view(batch.view().data());
    batches_.push_back(
        fmt::format("{}/{}+{}", view.producer_id(), view.base_sequence(), view.record_count()));
    const ErrorCode error = errors_.empty() ? ErrorCode::kNone : errors_.front();
    if (!errors_.empty()) errors_.pop_front();
    if (error == ErrorCode::kNetworkException) return client::KafkaError(error);
    kafka::ProduceResponse response;
    if (!omits_partition_) {
      auto& partition = response.responses.emplace_back().partition_responses.emplace_back();
      partition.error_code = error;
      partition.base_offset = 40;
    }
    return FakeNetwork::Reply(request, response);
  }

  const std::string producer_ = "kafka-verifiable-producer --bootstrap-server b2:9092 --topic t ";
  std::deque<ErrorCode> errors_;
  bool omits_partition_ = false;
  int64_t producer_ids_ = 0;
  std::vector<std::string> batches_;  // Producer ID, sequence and count.
};

TEST_F(VerifiableTest, ProducerReportsALostResponseAndDoesNotSendAgain) {
  errors_ = {ErrorCode::kNetworkException};
  EXPECT_EQ(Run(producer_ + "--max-messages 401 --value-prefix 7 --repeating-keys 3"), 0);
  EXPECT_THAT(batches_, ElementsAre("-1/-1+400", "-1/-1+1"));
  EXPECT_THAT(out_.str(),
              HasSubstr(R"("producer_send_error","key":"0","value":"7.399","topic":"t",)"
                        R"("exception":"class org.apache.kafka.common.errors.NetworkE)"));
  EXPECT_THAT(out_.str(),
              HasSubstr(R"("key":"1","value":"7.400","topic":"t","partition":0,"offset":40})"));
  EXPECT_THAT(out_.str(), HasSubstr(R"("sent":401,"acked":1,)"));
}

TEST_F(VerifiableTest, ProducerFailsOnAnEmptyResponseOrADownLeader) {
  omits_partition_ = true;
  Run(producer_ + "--max-messages 2");
  EXPECT_THAT(out_.str(), HasSubstr(R"("sent":2,"acked":0,)"));
  omits_partition_ = false;
  network_.down = {"b1"};
  Run(producer_ + "--max-messages 2");
  EXPECT_THAT(out_.str(), HasSubstr(R"("sent":2,"acked":0,)"));
}

TEST_F(VerifiableTest, ProducerLimitsItsThroughput) {
  Run(producer_ + "--max-messages 21 --throughput 10");
  EXPECT_EQ(batches_.size(), 21);
  EXPECT_THAT(out_.str(),
              testing::EndsWith("\"target_throughput\":10,\"avg_throughput\":10.500}\n"));
  EXPECT_EQ(network_.now - client::Time(), std::chrono::seconds(2));
}

TEST_F(VerifiableTest, RetriesKeepTheirSequenceAndAFailureTakesANewProducerId) {
  const auto sender =
      client::VerifiableSender::Make({{"bootstrap.servers", "b1:9092"}, {"retries", "1"}}, "t",
                                     network_, {[](auto) {}, [] { return false; }});
  ASSERT_TRUE(sender.ok());
  errors_ = {ErrorCode::kNotLeaderOrFollower, ErrorCode::kNone, ErrorCode::kNetworkException,
             ErrorCode::kNetworkException};
  for (const bool succeeds : {true, false, true}) {
    std::vector<client::VerifiableSender::Record> records(2);
    (*sender)->Send(records, 0);
    EXPECT_EQ(records[1].status.ok(), succeeds);
    EXPECT_EQ(records[1].offset, succeeds ? 41 : -1);
  }
  EXPECT_THAT(batches_, ElementsAre("1/0+2", "1/0+2", "1/2+2", "1/2+2", "2/0+2"));
}

TEST_F(VerifiableTest, AMemberReportsOnlyChangesAndJoinsAgainWhenFenced) {
  std::deque<std::vector<int32_t>> assignments = {{0, 1}, {0, 1}, {1, 2}, {}, {3}};
  std::vector<std::string> events;
  network_.handler = [&](const FakeNetwork::Request& request) {
    if (request.api == kafka::ApiKey::kFindCoordinator)
      return FakeNetwork::ReplyCoordinator(request, 1);
    if (request.As<kafka::ConsumerGroupHeartbeatRequest>().member_epoch == 0)
      events.emplace_back("join");
    kafka::ConsumerGroupHeartbeatResponse response;
    response.member_epoch = 5;
    response.assignment.emplace().topic_partitions.emplace_back().partitions = assignments.front();
    if (assignments.front().empty()) response.error_code = ErrorCode::kFencedMemberEpoch;
    assignments.pop_front();
    return FakeNetwork::Reply(request, response);
  };
  const auto note = [&](const char* sign) {
    return [&events, sign](const client::GroupMembership::Partitions& partitions) {
      events.emplace_back(sign);
      for (const int32_t each : partitions) events.back() += std::to_string(each);
    };
  };
  client::Client client({.bootstrap = {{"b1", 9092}}}, network_, [](auto) {});
  const auto member =
      client::GroupMembership::Make({.group = "g", .topic = "t", .uses_consumer_protocol = true},
                                    network_, {note("+"), note("-")});
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(member->Poll(client).ok());
  EXPECT_THAT(events, ElementsAre("join", "+01", "-0", "+2", "-12", "join", "+3"));
}

TEST(VerifiableAssignorsTest, MatchKafkaWithStaticMembersFirst) {
  using Partitions = kafka::PartitionsByName;
  const std::vector<client::Subscriber> members = {
      {"a", {}, {"t", "u"}}, {"b", "i", {"t"}}, {"c", {}, {"x"}}};
  const std::map<std::string, int32_t> counts = {{"t", 5}, {"u", 2}, {"unread", 1}, {"x", 0}};
  auto assigned = client::AssignPartitions(client::kRangeAssignor, members, counts);
  EXPECT_EQ(assigned.at("b"), (Partitions{{"t", {0, 1, 2}}}));
  EXPECT_EQ(assigned.at("a"), (Partitions{{"t", {3, 4}}, {"u", {0, 1}}}));
  EXPECT_TRUE(assigned.at("c").empty());
  assigned = client::AssignPartitions(client::kRoundRobinAssignor, members, counts);
  EXPECT_EQ(assigned.at("b"), (Partitions{{"t", {0, 2, 4}}}));
  EXPECT_EQ(assigned.at("a"), (Partitions{{"t", {1, 3}}, {"u", {0, 1}}}));
}

TEST(VerifiableJsonTest, AnyBytesGiveValidJson) {
  EXPECT_THAT(SerializeEvent("e", {{"key", JsonStringOrNull(std::nullopt)},
                                   {"value", JsonStringOrNull("a\"\n\xff")}}),
              testing::EndsWith(R"(,"name":"e","key":null,"value":"a\"\n\\xff"})"));
}

}  // namespace
}  // namespace garam::cli
