// The transaction handlers, with a coordinator whose appends commit immediately.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/transactions/transaction_coordinator.h"
#include "proto/kafka/add_offsets_to_txn.h"
#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/describe_last_commit.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/end_txn.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/list_transactions.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"
#include "tests/unit/broker/gateway/handlers/transactions/immediate_transactions.h"

namespace garam {

namespace {

using kafka::ErrorCode;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class TransactionHandlersTest : public HandlerFixture {
 protected:
  // Creates a topic to write to, and the internal topics with one partition each on shard 1.
  void SetUp() override {
    StartNewCluster(1);
    Create({.name = "t", .num_partitions = 2});
    for (const std::string_view topic : {kOffsetsTopic, kTransactionsTopic}) {
      Create({.name = std::string(topic), .num_partitions = 1});
    }
    UseImage();
    const std::string topic(kTransactionsTopic);
    auto partition = std::make_shared<FakePartition>(topic, image_->FindTopic(topic)->id, 0, 1);
    partition->transactions = &coordinator_;
    broker_.partitions.push_back(partition);
    coordinator_.Lead();
    producer_ = Init("id");
  }

  ProducerIdentity Init(const std::string& id) {
    ProducerIdentity producer;
    coordinator_.InitProducer(id, 60'000, {},
                              [&](const auto& result) { producer = result.value(); });
    Settle();
    return producer;
  }

  kafka::AddPartitionsToTxnRequest AddMessage(std::vector<int32_t> partitions = {0}) {
    kafka::AddPartitionsToTxnRequest message;
    message.v3_and_below_transactional_id = "id";
    message.v3_and_below_producer_id = producer_.id;
    message.v3_and_below_producer_epoch = producer_.epoch;
    message.v3_and_below_topics.push_back({"t", std::move(partitions)});
    return message;
  }
  std::vector<ErrorCode> Add(const kafka::AddPartitionsToTxnRequest& message, int16_t version) {
    const auto response = Ask<kafka::AddPartitionsToTxnResponse>(message, version);
    return CodesOf(response.results_by_topic_v3_and_below);
  }
  template <class Topics>
  static std::vector<ErrorCode> CodesOf(const Topics& topics) {
    std::vector<ErrorCode> codes;
    for (const auto& topic : topics) {
      for (const auto& result : topic.results_by_partition) {
        codes.push_back(result.partition_error_code);
      }
    }
    return codes;
  }
  kafka::EndTxnResponse End(int16_t version, bool committed = true) {
    kafka::EndTxnRequest message;
    message.transactional_id = "id";
    message.producer_id = producer_.id;
    message.producer_epoch = producer_.epoch;
    message.committed = committed;
    return Ask<kafka::EndTxnResponse>(message, version);
  }

  TransactionCoordinator coordinator_{ImmediateTransactions(&clock_, &away_, &coordinator_)};
  ProducerIdentity producer_;
};

TEST_F(TransactionHandlersTest, AProducerGetsItsIdFromTheCoordinatorAndFencesTheOneBefore) {
  kafka::InitProducerIdRequest message;
  message.transactional_id = "id";
  message.transaction_timeout_ms = 60'000;
  for (int16_t version = 0; version <= 5; ++version) {
    const auto response = Ask<kafka::InitProducerIdResponse>(message, version);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    EXPECT_EQ(response.producer_id, producer_.id);
    EXPECT_EQ(response.producer_epoch, producer_.epoch + version + 1);
  }
  message.producer_id = producer_.id;
  message.producer_epoch = producer_.epoch;
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 3).error_code,
            ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 4).error_code, ErrorCode::kProducerFenced);
  message.transactional_id = "";
  EXPECT_EQ(Ask<kafka::InitProducerIdResponse>(message, 4).error_code, ErrorCode::kInvalidRequest);
}

TEST_F(TransactionHandlersTest, FindTheCoordinatorOfAnId) {
  kafka::FindCoordinatorRequest message;
  message.key = "id";
  message.key_type = 1;
  broker_.states[{std::string(kTransactionsTopic), 0}].leader = NodeId(1);
  EXPECT_EQ(Ask<kafka::FindCoordinatorResponse>(message, 3).node_id, 1);
  message.key_type = 2;
  EXPECT_EQ(Ask<kafka::FindCoordinatorResponse>(message, 3).error_code, ErrorCode::kInvalidRequest);
}

TEST_F(TransactionHandlersTest, CommitInEveryVersion) {
  for (int16_t version = 0; version <= 5; ++version) {
    EXPECT_THAT(Add(AddMessage({0, 1}), std::min<int16_t>(version, 3)),
                ElementsAre(ErrorCode::kNone, ErrorCode::kNone));
    const auto response = End(version);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    EXPECT_EQ(response.producer_id, version == 5 ? producer_.id : -1);
    EXPECT_EQ(response.producer_epoch, version == 5 ? producer_.epoch + 1 : -1);
  }
}

TEST_F(TransactionHandlersTest, OldVersionsReportFencingAsInvalidProducerEpoch) {
  ++producer_.epoch;
  EXPECT_THAT(Add(AddMessage(), 1), ElementsAre(ErrorCode::kInvalidProducerEpoch));
  EXPECT_THAT(Add(AddMessage(), 2), ElementsAre(ErrorCode::kProducerFenced));
  EXPECT_EQ(End(1).error_code, ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(End(2).error_code, ErrorCode::kProducerFenced);
  --producer_.epoch;
  EXPECT_EQ(End(2).error_code, ErrorCode::kInvalidTxnState);
  ++producer_.id;
  EXPECT_EQ(End(2).error_code, ErrorCode::kInvalidProducerIdMapping);
}

TEST_F(TransactionHandlersTest, AllPartitionsJoinOrNone) {
  EXPECT_THAT(Add(AddMessage({0, 7}), 3),
              ElementsAre(ErrorCode::kOperationNotAttempted, ErrorCode::kUnknownTopicOrPartition));
  EXPECT_THAT((*coordinator_.Describe("id"))->partitions, IsEmpty());
}

TEST_F(TransactionHandlersTest, ARequestMayBatchSeveralTransactions) {
  kafka::AddPartitionsToTxnRequest message;
  for (const bool verify_only : {false, true}) {
    auto& transaction = message.transactions.emplace_back();
    transaction.transactional_id = "id";
    transaction.producer_id = producer_.id;
    transaction.producer_epoch = producer_.epoch;
    transaction.verify_only = verify_only;
    transaction.topics.push_back({"t", {0}});
  }
  message.transactions[1].topics.push_back({"t", {1}});
  const auto first = Ask<kafka::AddPartitionsToTxnResponse>(message, 5);
  ASSERT_THAT(first.results_by_transaction, SizeIs(2));
  EXPECT_THAT(CodesOf(first.results_by_transaction[0].topic_results),
              ElementsAre(ErrorCode::kNone));
  const auto again = Ask<kafka::AddPartitionsToTxnResponse>(message, 5);
  EXPECT_THAT(CodesOf(again.results_by_transaction[1].topic_results),
              ElementsAre(ErrorCode::kNone, ErrorCode::kTransactionAbortable));
}

TEST_F(TransactionHandlersTest, TheOffsetsOfAGroupJoinAsAPartition) {
  kafka::AddOffsetsToTxnRequest message;
  message.transactional_id = "id";
  message.producer_id = producer_.id;
  message.producer_epoch = producer_.epoch;
  message.group_id = "g";
  for (int16_t version = 0; version <= 4; ++version) {
    EXPECT_EQ(Ask<kafka::AddOffsetsToTxnResponse>(message, version).error_code, ErrorCode::kNone);
  }
  EXPECT_THAT((*coordinator_.Describe("id"))->partitions,
              ElementsAre(TopicPartition(std::string(kOffsetsTopic), 0)));
  ++message.producer_epoch;
  EXPECT_EQ(Ask<kafka::AddOffsetsToTxnResponse>(message, 1).error_code,
            ErrorCode::kInvalidProducerEpoch);
}

TEST_F(TransactionHandlersTest, TheLastCommitIsKnownOnlyIfItsTransactionHadItsOwnEpoch) {
  kafka::DescribeLastCommitRequest describe;
  describe.transactional_id = "id";
  const auto known_epoch_after = [&](bool committed, int16_t version) {
    producer_ = Init("id");
    Add(AddMessage(), 3);
    EXPECT_EQ(Ask<kafka::DescribeLastCommitResponse>(describe, 0).producer_id, -1);
    kafka::EndTxnRequest end;
    end.transactional_id = "id";
    end.producer_id = producer_.id;
    end.producer_epoch = producer_.epoch;
    end.committed = committed;
    EXPECT_EQ(Ask<kafka::EndTxnResponse>(end, version).error_code, ErrorCode::kNone);
    return Ask<kafka::DescribeLastCommitResponse>(describe, 0).producer_epoch;
  };
  EXPECT_EQ(known_epoch_after(true, 3), -1);
  EXPECT_EQ(known_epoch_after(false, 5), -1);
  const int16_t epoch = known_epoch_after(true, 5);
  EXPECT_EQ(epoch, producer_.epoch);
}

TEST_F(TransactionHandlersTest, DescribesAnOpenTransaction) {
  Add(AddMessage({0, 1}), 3);
  kafka::DescribeTransactionsRequest message;
  message.transactional_ids = {"id", "other", "id", ""};
  const auto response = Ask<kafka::DescribeTransactionsResponse>(message, 0);
  ASSERT_THAT(response.transaction_states, SizeIs(3));
  const auto& state = response.transaction_states[0];
  EXPECT_EQ(state.transaction_state, "Ongoing");
  EXPECT_EQ(state.producer_id, producer_.id);
  EXPECT_EQ(state.transaction_timeout_ms, 60'000);
  ASSERT_THAT(state.topics, SizeIs(1));
  EXPECT_THAT(state.topics[0].partitions, ElementsAre(0, 1));
  EXPECT_EQ(response.transaction_states[1].error_code, ErrorCode::kTransactionalIdNotFound);
  EXPECT_EQ(response.transaction_states[2].error_code, ErrorCode::kInvalidRequest);
}

TEST_F(TransactionHandlersTest, ListByStateProducerAgeAndName) {
  Add(AddMessage(), 3);
  Init("other");
  const auto listed = [&](const kafka::ListTransactionsRequest& message, int16_t version = 2) {
    std::set<std::string> ids;
    for (const auto& state :
         Ask<kafka::ListTransactionsResponse>(message, version).transaction_states) {
      ids.insert(state.transactional_id);
    }
    return ids;
  };
  const kafka::ListTransactionsRequest all;
  for (int16_t version = 0; version <= 2; ++version) {
    EXPECT_THAT(listed(all, version), ElementsAre("id", "other"));
  }
  kafka::ListTransactionsRequest message;
  message.state_filters = {"Ongoing", "Lost"};
  EXPECT_THAT(listed(message), ElementsAre("id"));
  EXPECT_THAT(Ask<kafka::ListTransactionsResponse>(message, 0).unknown_state_filters,
              ElementsAre("Lost"));
  message = all;
  message.producer_id_filters = {1};
  EXPECT_THAT(listed(message), IsEmpty());
  message = all;
  message.transactional_id_pattern = "o.*";
  EXPECT_THAT(listed(message), ElementsAre("other"));
  message.transactional_id_pattern = "[";
  EXPECT_EQ(Ask<kafka::ListTransactionsResponse>(message, 2).error_code,
            ErrorCode::kInvalidRegularExpression);
  message = all;
  message.state_filters = {"Ongoing"};
  message.duration_filter = 1000;
  EXPECT_THAT(listed(message), IsEmpty());
  clock_.Advance(Millis(1001));
  EXPECT_THAT(listed(message), ElementsAre("id"));
}

TEST_F(TransactionHandlersTest, AListFailsWhileAReplicaIsUnopenedAndNoOtherBrokerLeads) {
  const TopicPartition log{std::string(kTransactionsTopic), 0};
  broker_.elsewhere.insert(log);
  const auto error_with = [&](NodeId leader, std::vector<NodeId> replicas) {
    broker_.states[log].leader = leader;
    broker_.states[log].replicas = std::move(replicas);
    Send(kafka::ListTransactionsRequest(), 2);
    home_.RunFor(Millis(1000));
    return Answer<kafka::ListTransactionsResponse>(2).error_code;
  };
  EXPECT_EQ(error_with(kNoNode, {NodeId(1), NodeId(2)}), ErrorCode::kCoordinatorLoadInProgress);
  EXPECT_EQ(error_with(NodeId(2), {NodeId(1), NodeId(2)}), ErrorCode::kNone);
  EXPECT_EQ(error_with(kNoNode, {NodeId(2)}), ErrorCode::kNone);
}

TEST_F(TransactionHandlersTest, ACostlyPatternIsMatchedOnThePoolInBoundedJobs) {
  for (char letter = 'a'; letter < 'k'; ++letter) Init(std::string(1000, letter));
  kafka::ListTransactionsRequest message;
  message.transactional_id_pattern = "a{1000}|c{1000}";
  const auto count_jobs = [this](size_t jobs_max) {
    size_t jobs = 0;
    do {
      while (home_.RunReady() + away_.RunReady() > 0) {
      }
    } while (jobs < jobs_max && broker_.heavy_pool().RunOne() && ++jobs > 0);
    return jobs;
  };
  Send(message, 2);
  EXPECT_GT(count_jobs(100), 10) << "one to compile, and one for each long id";
  EXPECT_THAT(Answer<kafka::ListTransactionsResponse>(2).transaction_states, SizeIs(2));

  const RequestPtr abandoned = Send(message, 2);
  count_jobs(3);
  abandoned->Cancel();
  EXPECT_EQ(count_jobs(100), 1) << "only the job that was already queued";

  Init(std::string(30'000, 'z'));
  const auto refused = Ask<kafka::ListTransactionsResponse>(message, 2);
  EXPECT_EQ(refused.error_code, ErrorCode::kInvalidRegularExpression);
  EXPECT_THAT(refused.transaction_states, IsEmpty());
}

TEST_F(TransactionHandlersTest, AnotherBrokerMayCoordinate) {
  coordinator_.Resign();
  EXPECT_EQ(End(2).error_code, ErrorCode::kNotCoordinator);
  broker_.elsewhere.insert({std::string(kTransactionsTopic), 0});
  EXPECT_EQ(End(2).error_code, ErrorCode::kNotCoordinator);
  EXPECT_THAT(
      Ask<kafka::ListTransactionsResponse>(kafka::ListTransactionsRequest(), 2).transaction_states,
      IsEmpty());
}

}  // namespace
}  // namespace garam
