// The transaction coordinator on three brokers: a committed decision takes effect whichever brokers
// crash.
#include <gtest/gtest.h>

#include "common/status.h"
#include "coordinator/transactions/transaction_coordinator.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using Producer = absl::StatusOr<ProducerIdentity>;

class TransactionalIdsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("t"));
    ASSERT_TRUE(cluster_.CreateTopic(kTopic));
  }

  // Sends `request` to the coordinator, and retries after retriable errors as a client does.
  template <class Request>
  Producer CallWithRetries(Request request) {
    while (true) {
      auto response = std::make_shared<std::optional<Producer>>();
      const NodeId leader = cluster_.LeaderOf(kTopic);
      if (leader != kNoNode) {
        cluster_.PartitionOn(leader, kTopic)
            ->WithTransactions([&](TransactionCoordinator& coordinator) {
              request(coordinator,
                      [response](Producer producer) { *response = std::move(producer); });
            });
      }
      cluster_.RunUntil([&] { return response->has_value(); }, 1000);
      if (response->has_value() && (*response)->ok()) return **response;
      const Errc error =
          response->has_value() ? ErrcOf((*response)->status()) : Errc::kNotCoordinator;
      const bool retriable = error == Errc::kNotCoordinator ||
                             error == Errc::kCoordinatorNotAvailable ||
                             error == Errc::kConcurrentTransactions;
      if (!retriable || ++tries_ > 100)
        return response->value_or(absl::UnknownError("no response"));
    }
  }
  Producer Init() {
    return CallWithRetries(
        [](TransactionCoordinator& coordinator, TransactionCoordinator::ProducerDone done) {
          coordinator.InitProducer("id", 60'000, {}, std::move(done));
        });
  }
  Producer Add(const ProducerIdentity& producer) {
    return CallWithRetries(
        [&](TransactionCoordinator& coordinator, TransactionCoordinator::ProducerDone done) {
          coordinator.AddPartitions(
              "id", producer, {{"t", 0}}, 2,
              [producer, done = std::move(done)](const absl::Status& status) mutable {
                std::move(done)(status.ok() ? Producer(producer) : Producer(status));
              });
        });
  }
  Producer Commit(const ProducerIdentity& producer) {
    return CallWithRetries(
        [&](TransactionCoordinator& coordinator, TransactionCoordinator::ProducerDone done) {
          coordinator.End("id", producer, TransactionResult::kCommit, 2, std::move(done));
        });
  }
  std::shared_ptr<Partition> DataLeader() {
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") != kNoNode; }));
    return cluster_.PartitionOn(cluster_.LeaderOf("t"), "t");
  }
  void Write(const ProducerIdentity& producer) {
    BatchBuilder batch;
    batch.more_attributes = 0x10;  // Transactional.
    batch.producer_id = producer.id;
    batch.producer_epoch = producer.epoch;
    batch.base_sequence = 0;
    bool done = false;
    DataLeader()->ProduceInTransaction(
        DataLeader()->EnterTransaction(producer, 0), batch.Build(), Acks::kAll,
        cluster_.clock().Mono() + Millis(30'000),
        [&](const absl::StatusOr<ProduceResult>& result) { done = result.ok(); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return done; }));
  }
  // Runs a transaction until its commit is acknowledged. Returns the producer's next identity.
  ProducerIdentity CommitTransaction() {
    const ProducerIdentity producer = Init().value();
    EXPECT_TRUE(Add(producer).ok());
    Write(producer);
    EXPECT_TRUE(DataLeader()->HasOpenTransaction(producer.id, producer.epoch));
    const Producer next = Commit(producer);
    EXPECT_TRUE(next.ok()) << next.status();
    return next.value_or(producer);
  }
  void ExpectVisible(const ProducerIdentity& next) {
    EXPECT_TRUE(cluster_.RunUntil([&] {
      const NodeId leader = cluster_.LeaderOf("t");
      if (leader == kNoNode) return false;
      const std::shared_ptr<Partition> partition = cluster_.PartitionOn(leader, "t");
      ReadSpec spec;
      spec.isolation = Isolation::kReadCommitted;
      spec.bytes_max = 1 << 20;
      bool visible = false;
      partition->Read(spec, [&](const absl::StatusOr<ReadResult>& read) {
        visible = read.ok() && read->last_stable_offset > Offset(1) && read->aborted.empty();
      });
      return visible;
    }));
    EXPECT_TRUE(Add(next).ok());
  }

  const std::string kTopic{kTransactionsTopic};
  int tries_ = 0;
  TestCluster cluster_{3};
};

TEST_F(TransactionalIdsTest, ADecisionOutlivesItsCoordinator) {
  const ProducerIdentity next = CommitTransaction();
  cluster_.Kill(cluster_.LeaderOf(kTopic));
  ExpectVisible(next);
}

TEST_F(TransactionalIdsTest, ADecisionOutlivesAllBrokers) {
  const ProducerIdentity next = CommitTransaction();
  cluster_.PowerLoss();
  cluster_.StartAll();
  ExpectVisible(next);
}

}  // namespace
}  // namespace garam
