// Transactional ids on three whole brokers: what was decided comes to pass, whoever dies.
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

  // Asks the coordinator, as a client does: again while it is told to.
  template <class Request>
  Producer Insist(Request request) {
    while (true) {
      auto answer = std::make_shared<std::optional<Producer>>();
      const NodeId leader = cluster_.LeaderOf(kTopic);
      if (leader != kNoNode) {
        cluster_.PartitionOn(leader, kTopic)->WithTransactions([&](TransactionCoordinator& ids) {
          request(ids, [answer](Producer producer) { *answer = std::move(producer); });
        });
      }
      cluster_.RunUntil([&] { return answer->has_value(); }, 1000);
      if (answer->has_value() && (*answer)->ok()) return **answer;
      const Errc error = answer->has_value() ? ErrcOf((*answer)->status()) : Errc::kNotCoordinator;
      const bool again = error == Errc::kNotCoordinator ||
                         error == Errc::kCoordinatorNotAvailable ||
                         error == Errc::kConcurrentTransactions;
      if (!again || ++tries_ > 100) return answer->value_or(absl::UnknownError("no answer"));
    }
  }
  Producer Init() {
    return Insist([](TransactionCoordinator& ids, TransactionCoordinator::ProducerDone done) {
      ids.InitProducer("id", 60'000, {}, std::move(done));
    });
  }
  Producer Add(const ProducerIdentity& producer) {
    return Insist([&](TransactionCoordinator& ids, TransactionCoordinator::ProducerDone done) {
      ids.AddPartitions("id", producer, {{"t", 0}}, 2,
                        [producer, done = std::move(done)](const absl::Status& status) mutable {
                          std::move(done)(status.ok() ? Producer(producer) : Producer(status));
                        });
    });
  }
  Producer Commit(const ProducerIdentity& producer) {
    return Insist([&](TransactionCoordinator& ids, TransactionCoordinator::ProducerDone done) {
      ids.End("id", producer, TransactionResult::kCommit, 2, std::move(done));
    });
  }
  std::shared_ptr<Partition> Written() {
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
    Written()->ProduceInTransaction(
        Written()->EnterTransaction(producer, 0), batch.Build(), Acks::kAll,
        cluster_.clock().Mono() + Millis(30'000),
        [&](const absl::StatusOr<ProduceResult>& put) { done = put.ok(); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return done; }));
  }
  // A transaction that has just been committed, as its producer was told.
  ProducerIdentity Committed() {
    const ProducerIdentity producer = Init().value();
    EXPECT_TRUE(Add(producer).ok());
    Write(producer);
    EXPECT_TRUE(Written()->HasOpenTransaction(producer.id, producer.epoch));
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
  const ProducerIdentity next = Committed();
  cluster_.Kill(cluster_.LeaderOf(kTopic));
  ExpectVisible(next);
}

TEST_F(TransactionalIdsTest, ADecisionOutlivesAllBrokers) {
  const ProducerIdentity next = Committed();
  cluster_.PowerLoss();
  cluster_.StartAll();
  ExpectVisible(next);
}

}  // namespace
}  // namespace garam
