// Tests with complete brokers on fakes: replication uses a bounded amount of memory, however many
// partitions lag.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "common/testing/status_matchers.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class MemoryClusterTest : public ::testing::Test {
 protected:
  static constexpr size_t kBudgetBytes = 100'000;
  static constexpr size_t kValueBytes = 4000;
  static constexpr size_t kPartitions = 12;
  static constexpr size_t kBatchesEach = 20;  // Together ten times the budget.

  MemoryClusterTest() {
    cluster_.adjust = [](BrokerConfig& config) {
      config.memory_budget_bytes = kBudgetBytes;
      config.append_bytes_max = kValueBytes;
      config.auto_leader_rebalance = false;
    };
    cluster_.StartAll();
    EXPECT_TRUE(cluster_.CreateTopic("t"));
    EXPECT_THAT(cluster_.Enlarge({.topic = "t", .count = kPartitions}), IsOk());
    EXPECT_TRUE(RunUntilReplicated());
  }

  std::vector<std::shared_ptr<DataPartition>> AllReplicas() {
    std::vector<std::shared_ptr<DataPartition>> all;
    for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
      if (!cluster_.running(node)) continue;
      const auto local = cluster_.core(node).partitions();
      all.insert(all.end(), local.begin(), local.end());
    }
    return all;
  }
  // Produces kBatchesEach batches to every leader, all at once.
  void ProduceToAll(Acks acks) {
    BatchBuilder builder;
    builder.records = {TestRecord{std::string(kValueBytes, 'x')}};
    for (const auto& partition : AllReplicas()) {
      for (size_t i = 0; i < kBatchesEach && partition->confirmed(); ++i) {
        partition->Produce(
            builder.Build(), acks, cluster_.clock().Mono() + Millis(30'000),
            [this](const absl::StatusOr<ProduceResult>& result) { acked_ += result.ok(); });
      }
    }
  }
  // Like TestCluster::RunUntil, but also records the peak memory use of any broker.
  bool RunUntil(const std::function<bool()>& condition, int virtual_ms = 20'000) {
    return cluster_.RunUntil(
        [&] {
          for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
            if (cluster_.running(node)) RecordPeaks(cluster_.core(node));
          }
          return condition();
        },
        virtual_ms);
  }
  void RecordPeaks(const BrokerCore& broker) {
    size_t tails = 0;
    size_t in_flight = 0;
    for (const auto& [group, replica] : broker.replicas(0)) {
      tails += replica->core().tail().bytes();
      for (const auto& [node, peer] : replica->core().progress()) in_flight += peer.inflight_bytes;
    }
    tails_peak_ = std::max(tails_peak_, tails);
    in_flight_peak_ = std::max(in_flight_peak_, in_flight);
  }
  size_t Leaders() {
    const auto all = AllReplicas();
    return static_cast<size_t>(std::count_if(
        all.begin(), all.end(), [](const auto& partition) { return partition->confirmed(); }));
  }
  bool RunUntilReplicated(size_t batches_each = 0, int virtual_ms = 20'000) {
    return RunUntil(
        [&] {
          const auto all = AllReplicas();
          return all.size() == 3 * kPartitions &&
                 std::all_of(all.begin(), all.end(),
                             [&](const auto& partition) {
                               return partition->high_watermark() ==
                                      Offset(static_cast<int64_t>(batches_each));
                             }) &&
                 Leaders() == kPartitions;
        },
        virtual_ms);
  }
  bool RunUntilAllAreAcknowledged() {
    return RunUntil([this] { return acked_ == kPartitions * kBatchesEach; }, 300);
  }
  void Stall(NodeId node) { cluster_.StallDisk(node, cluster_.clock().Mono() + Millis(500)); }

  size_t acked_ = 0;
  size_t tails_peak_ = 0;
  size_t in_flight_peak_ = 0;
  TestCluster cluster_{3};
};

TEST_F(MemoryClusterTest, ABrokerThatReturnsIsSentOneWindowForAllPartitions) {
  cluster_.Kill(NodeId(3));
  ASSERT_TRUE(RunUntil([this] { return Leaders() == kPartitions; }));
  ProduceToAll(Acks::kAll);
  ASSERT_TRUE(RunUntilAllAreAcknowledged());
  in_flight_peak_ = 0;
  cluster_.Start(NodeId(3));
  EXPECT_TRUE(RunUntilReplicated(kBatchesEach));
  EXPECT_LT(in_flight_peak_, kBudgetBytes / 4);
  EXPECT_LT(tails_peak_, kBudgetBytes);
}

TEST_F(MemoryClusterTest, AStalledFollowerStaysWithinItsBudgetAndDelaysNoCommit) {
  cluster_.Kill(NodeId(3));  // So that it leads nothing.
  ASSERT_TRUE(RunUntil([this] { return Leaders() == kPartitions; }));
  cluster_.Start(NodeId(3));
  RunUntil([] { return false; }, 1500);
  Stall(NodeId(3));
  ProduceToAll(Acks::kAll);
  EXPECT_TRUE(RunUntilAllAreAcknowledged());
  EXPECT_TRUE(RunUntilReplicated(kBatchesEach, 600)) << "without waiting for the leaders' retries";
  EXPECT_LT(tails_peak_, kBudgetBytes);
}

TEST_F(MemoryClusterTest, ALeaderWithoutAQuorumOfDisksEvictsWhatItHasWritten) {
  cluster_.Kill(NodeId(3));
  ASSERT_TRUE(RunUntil([this] { return Leaders() == kPartitions; }));
  Stall(NodeId(2));
  ProduceToAll(Acks::kLeader);
  RunUntil([] { return false; }, 300);
  EXPECT_GE(acked_, kBatchesEach) << "by broker 1";
  cluster_.Start(NodeId(3));
  EXPECT_TRUE(RunUntilReplicated(kBatchesEach));
  EXPECT_LT(tails_peak_, kBudgetBytes);
}

}  // namespace
}  // namespace garam
