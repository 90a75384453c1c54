// Producers whose previous transaction cannot complete keep retrying next to a healthy producer. In
// virtual time only waiting takes time, so the healthy producer's latency shows whether it queues
// behind them.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "common/testing/status_matchers.h"
#include "coordinator/transactions/transaction_coordinator.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class WaitingProducersTest : public ::testing::Test {
 protected:
  template <class Request>
  ProducerIdentity CallCoordinator(Request request) {
    std::optional<absl::StatusOr<ProducerIdentity>> result;
    cluster_.PartitionOn(NodeId(1), std::string(kTransactionsTopic))
        ->WithTransactions([&](TransactionCoordinator& coordinator) {
          request(coordinator, [&](const absl::StatusOr<ProducerIdentity>& got) { result = got; });
        });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return result.value().value();
  }
  ProducerIdentity Init(const std::string& id) {
    return CallCoordinator([&](TransactionCoordinator& coordinator, auto done) {
      coordinator.InitProducer(id, 60'000, {}, done);
    });
  }
  void Join(const TransactionJoin& join, Broker::EachDone done) {
    broker().JoinTransaction(join, Now() + Millis(30'000), 0, std::move(done));
  }
  // Returns the producer for the next transaction.
  ProducerIdentity Transact(const std::string& id, const ProducerIdentity& producer,
                            const std::string& topic) {
    std::optional<absl::Status> joined;
    Join({id, producer, {{topic, 0}}}, [&](const auto& statuses) { joined = statuses[0]; });
    EXPECT_TRUE(cluster_.RunUntil([&] { return joined.has_value(); }));
    EXPECT_THAT(joined.value(), IsOk()) << id;
    return CallCoordinator([&](TransactionCoordinator& coordinator, auto done) {
      coordinator.End(id, producer, TransactionResult::kCommit, kVersionWithNewEpochs, done);
    });
  }
  void KeepJoining(const TransactionJoin& join, Duration pause) {
    broker().executor(0).PostAt(Now() + pause, [this, join] {
      Join(join, [this, join](const auto& statuses) {
        if (!statuses[0].ok()) ++refusals_;
        KeepJoining(join, Millis(100));
      });
    });
  }
  void Pass(int milliseconds) {
    cluster_.RunUntil([] { return false; }, milliseconds);
  }
  BrokerCore& broker() { return cluster_.core(NodeId(1)); }
  MonoTime Now() { return cluster_.clock().Mono(); }

  int refusals_ = 0;
  TestCluster cluster_{1};
};

TEST_F(WaitingProducersTest, AHealthyProducerDoesNotQueueBehindBlockedProducers) {
  constexpr int kWaiting = 300;
  cluster_.adjust = [](BrokerConfig& config) { config.transactions.topic.partitions = 1; };
  cluster_.StartAll();
  ASSERT_TRUE(cluster_.CreateTopic(std::string(kTransactionsTopic)));
  ASSERT_TRUE(cluster_.CreateTopic("good"));
  ASSERT_TRUE(cluster_.CreateTopic("bad", {{"min.insync.replicas", "2"}}));
  // The partition behaves as if a second replica were out of sync.
  dynamic_cast<DataPartition&>(*cluster_.PartitionOn(NodeId(1), "bad")).SetReplicationFactor(2);
  for (int i = 0; i < kWaiting; ++i) {
    const std::string id = absl::StrCat("waiting", i);
    KeepJoining({id, Transact(id, Init(id), "bad"), {{"good", 0}}}, Millis(i));
  }
  Pass(1000);
  ProducerIdentity healthy = Init("healthy");
  for (int i = 0; i < 30; ++i) {
    const MonoTime begun = Now();
    for (int twice = 0; twice < 2; ++twice) healthy = Transact("healthy", healthy, "good");
    EXPECT_LT((Now() - begun) / Millis(1), 10);
    Pass(7);
  }
  EXPECT_GT(refusals_, kWaiting);
}

}  // namespace
}  // namespace garam
