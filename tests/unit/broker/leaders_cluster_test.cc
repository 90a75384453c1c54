// Tests of leader changes, mainly leadership transfers, with complete brokers on fakes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/status_matchers.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class LeadersClusterTest : public ::testing::Test {
 protected:
  LeadersClusterTest() {
    cluster_.adjust = [](BrokerConfig& config) { config.auto_leader_rebalance = false; };
    cluster_.StartAll();
    EXPECT_TRUE(cluster_.CreateTopic("t"));
    EXPECT_TRUE(cluster_.RunUntil([this] { return AllBrokersReport(cluster_.LeaderOf("t")); }));
  }

  NodeId LeaderReportedBy(int32_t node) {
    BrokerCore& core = cluster_.core(NodeId(node));
    return core.StateOf(*core.image()->FindTopic("t"), 0).leader;
  }
  bool AllBrokersReport(NodeId leader) {
    return leader != kNoNode && LeaderReportedBy(1) == leader && LeaderReportedBy(2) == leader &&
           LeaderReportedBy(3) == leader;
  }
  // Runs until all brokers report a leader other than `before`. Returns whether every broker
  // reported some leader after every step.
  bool NoGapUntilAnotherLeads(NodeId before) {
    bool gap = false;
    EXPECT_TRUE(cluster_.RunUntil([&] {
      for (int32_t node = 1; node <= 3; ++node) {
        gap = gap || LeaderReportedBy(node) == kNoNode;
      }
      const NodeId leader = cluster_.LeaderOf("t");
      return leader != before && AllBrokersReport(leader);
    }));
    return !gap;
  }

  bool HandOver(NodeId to) {
    const auto leader = cluster_.PartitionOn(cluster_.LeaderOf("t"), "t");
    dynamic_cast<DataPartition&>(*leader).SetWanted({}, to);
    return cluster_.RunUntil([&] { return cluster_.LeaderOf("t") == to; });
  }
  bool Write() {
    std::optional<Offset> acked;
    return cluster_.Produce("t", "value", &acked) &&
           cluster_.RunUntil([&] { return acked.has_value(); });
  }

  TestCluster cluster_{3};
};

TEST_F(LeadersClusterTest, TheOldLeaderIsReportedUntilATransferCompletes) {
  const NodeId leader = cluster_.LeaderOf("t");
  const NodeId other(leader.value() % 3 + 1);
  auto partition = std::dynamic_pointer_cast<DataPartition>(cluster_.PartitionOn(leader, "t"));
  ASSERT_NE(partition, nullptr);
  partition->SetWanted({}, other);
  EXPECT_TRUE(NoGapUntilAnotherLeads(leader));
  EXPECT_EQ(cluster_.LeaderOf("t"), other);
}

TEST_F(LeadersClusterTest, TheOldLeaderIsReportedWhileItsSuccessorStoresTheNewTerm) {
  const NodeId leader = cluster_.LeaderOf("t");
  const NodeId other(leader.value() % 3 + 1);
  const MonoTime stalled_until = cluster_.clock().Mono() + Millis(2000);
  cluster_.StallDisk(other, stalled_until);
  dynamic_cast<DataPartition&>(*cluster_.PartitionOn(leader, "t")).SetWanted({}, other);
  cluster_.RunUntil(
      [&] { return cluster_.clock().Mono() >= stalled_until || !AllBrokersReport(leader); });
  EXPECT_GE(cluster_.clock().Mono(), stalled_until);
  const auto epoch = [&] {
    BrokerCore& core = cluster_.core(leader);
    return core.StateOf(*core.image()->FindTopic("t"), 0).leader_epoch;
  };
  const auto before = epoch();
  EXPECT_TRUE(cluster_.RunUntil(
      [&] { return epoch() > before && AllBrokersReport(cluster_.LeaderOf("t")); }));
}

TEST_F(LeadersClusterTest, ManyIdlePartitionsFailOverWithoutWritingTheirLogs) {
  constexpr int32_t kPartitions = 1200;
  BrokerCore& survivor = cluster_.core(NodeId(1));
  survivor.AskController(CreateTopics{{{.name = "wide", .num_partitions = kPartitions}}},
                         cluster_.clock().Mono() + Millis(10'000), 0, [](const auto&) {});
  const auto all_in_sync = [&](size_t replicas) {
    const std::shared_ptr<const TopicImage> topic = survivor.image()->FindTopic("wide");
    for (int32_t index = kPartitions - 1; topic != nullptr && index >= 0; --index) {
      const PartitionState state = survivor.StateOf(*topic, index);
      if (state.leader == kNoNode || state.isr.size() != replicas) return false;
    }
    return topic != nullptr;
  };
  const auto run_until_in_sync = [&](size_t replicas) {
    for (int ms = 0; ms < 2000 && !all_in_sync(replicas); ++ms) {
      while (cluster_.Step() != TestCluster::Stepped::kClock) continue;
    }
    return all_in_sync(replicas);
  };
  ASSERT_TRUE(run_until_in_sync(3));
  const storage::FakeFileSystem& files = cluster_.files(NodeId(1));
  const size_t syncs = files.CountOf(storage::FakeFileSystem::Call::kSync);
  cluster_.Kill(NodeId(3));
  ASSERT_TRUE(run_until_in_sync(2));
  // Only the metadata log may have been written.
  EXPECT_LT(files.CountOf(storage::FakeFileSystem::Call::kSync) - syncs, 10u);
}

// An unclean election can leave such a snapshot. Here it is taken from a longer log.
TEST_F(LeadersClusterTest, AnIdleLeaderStopsWaitingForTheEntryOfAProducerSnapshot) {
  ASSERT_TRUE(Write());
  ASSERT_TRUE(cluster_.CreateTopic("longer"));
  for (int32_t sequence = 0; sequence < 3; ++sequence) {
    BatchBuilder batch;
    batch.producer_id = 5;
    batch.producer_epoch = 0;
    batch.base_sequence = sequence;
    cluster_.PartitionOn(cluster_.LeaderOf("longer"), "longer")
        ->Produce(batch.Build(), Acks::kNone, cluster_.clock().Mono() + Millis(1000),
                  [](const auto& result) { EXPECT_THAT(result, IsOk()); });
    cluster_.RunUntil([] { return false; }, 20);
  }
  const NodeId next(cluster_.LeaderOf("t").value() % 3 + 1);
  const auto partition = [&](const std::string& topic) {
    return std::dynamic_pointer_cast<DataPartition>(cluster_.PartitionOn(next, topic));
  };
  const std::string from = ProducerKeeper::RowKey(partition("longer")->group());
  const std::string to = ProducerKeeper::RowKey(partition("t")->group());
  bool stopped = false;
  cluster_.core(next).Stop([&stopped] { stopped = true; });
  ASSERT_TRUE(cluster_.RunUntil([&] { return stopped; }));
  cluster_.Kill(next);
  storage::KvBatch copy;
  copy.Put(storage::KvFamily::kPartition, to,
           cluster_.rows(next).Get(storage::KvFamily::kPartition, from)->value());
  ASSERT_THAT(cluster_.rows(next).Write(copy, /*sync=*/true), IsOk());
  cluster_.Start(next);
  cluster_.RunUntil([] { return false; }, 2000);
  ASSERT_FALSE(partition("t")->producers().ready());
  ASSERT_TRUE(HandOver(next));
  EXPECT_TRUE(cluster_.RunUntil([&] { return partition("t")->producers().ready(); }, 100));
}

TEST_F(LeadersClusterTest, ANewLeaderLeavesAReplicaThatLacksRecordsOutOfTheIsr) {
  const NodeId leader = cluster_.LeaderOf("t");
  const NodeId next(leader.value() % 3 + 1);
  const NodeId slow(next.value() % 3 + 1);
  cluster_.StallDisk(slow, cluster_.clock().Mono() + Millis(5000));
  ASSERT_TRUE(Write());
  ASSERT_TRUE(HandOver(next));
  EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 2; }, 1100));
  EXPECT_THAT(cluster_.IsrOf("t"), ::testing::UnorderedElementsAre(leader, next));
  EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
}

TEST_F(LeadersClusterTest, AHandOverAmongReplicasInSyncNeverShowsASmallerIsr) {
  ASSERT_TRUE(Write());
  const NodeId next(cluster_.LeaderOf("t").value() % 3 + 1);
  cluster_.StallDisk(NodeId(next.value() % 3 + 1), cluster_.clock().Mono() + Millis(100));
  ASSERT_TRUE(HandOver(next));
  EXPECT_FALSE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() < 3; }, 2000));
}

TEST_F(LeadersClusterTest, AcksAllWaitsForAReplicaThatHasNotRespondedToTheNewLeader) {
  ASSERT_THAT(
      cluster_.Alter({.topic = "t", .edits = {{"min.insync.replicas", ConfigOp::kSet, "3"}}}),
      IsOk());
  ASSERT_TRUE(Write());
  const NodeId next(cluster_.LeaderOf("t").value() % 3 + 1);
  cluster_.StallDisk(NodeId(next.value() % 3 + 1), cluster_.clock().Mono() + Millis(3000));
  ASSERT_TRUE(HandOver(next));
  EXPECT_TRUE(Write());
}

TEST_F(LeadersClusterTest, TheIsrIsInTheOrderOfTheReplicas) {
  const std::vector<NodeId> replicas = {NodeId(3), NodeId(1), NodeId(2)};
  ASSERT_TRUE(cluster_.Move("t", replicas));
  EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t") == replicas; }));
}

TEST_F(LeadersClusterTest, AStoppingBrokerIsReportedAsLeaderUntilAnotherLeads) {
  const NodeId leader = cluster_.LeaderOf("t");
  bool handed_over = false;
  const MonoTime began = cluster_.clock().Mono();
  cluster_.core(leader).HandOver(began + Millis(4000), [&] { handed_over = true; });
  EXPECT_TRUE(NoGapUntilAnotherLeads(leader));
  EXPECT_TRUE(cluster_.RunUntil([&] { return handed_over; }, 300))
      << "the shutdown does not wait for its deadline";
  EXPECT_NE(cluster_.core(leader).controller(), leader);
}

TEST_F(LeadersClusterTest, AStoppingBrokerWithoutSuccessorsWaitsUntilItsDeadline) {
  const NodeId leader = cluster_.LeaderOf("t");
  for (int32_t node = 1; node <= 3; ++node) {
    if (NodeId(node) != leader) cluster_.Kill(NodeId(node));
  }
  bool handed_over = false;
  const MonoTime began = cluster_.clock().Mono();
  cluster_.core(leader).HandOver(began + Millis(200), [&] { handed_over = true; });
  EXPECT_FALSE(cluster_.RunUntil([&] { return handed_over; }, 190));
  EXPECT_TRUE(cluster_.RunUntil([&] { return handed_over; }, 300));
}

// Clients that could not connect while the broker was down may still be in their reconnect backoff.
TEST_F(LeadersClusterTest, AJustRestartedBrokerIsNotElectedIfAnotherCanLead) {
  ASSERT_FALSE(cluster_.RunUntil([] { return false; }, 20'000));
  const NodeId leader = cluster_.LeaderOf("t");
  const NodeId restarted(leader.value() % 3 + 1);
  const NodeId long_running(restarted.value() % 3 + 1);
  cluster_.Kill(restarted);
  cluster_.Start(restarted);
  ASSERT_FALSE(cluster_.RunUntil([] { return false; }, 6'000));
  ASSERT_EQ(cluster_.IsrOf("t").size(), 3U);
  cluster_.Kill(leader);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") != kNoNode; }));
  EXPECT_EQ(cluster_.LeaderOf("t"), long_running);
}

TEST_F(LeadersClusterTest, ANewLeaderDoesNotShowALongDeadReplicaInTheIsrOfItsPredecessor) {
  const NodeId leader = cluster_.LeaderOf("t");
  const NodeId dead(leader.value() % 3 + 1);
  BrokerCore& survivor = cluster_.core(NodeId(dead.value() % 3 + 1));
  const auto shown = [&] { return survivor.StateOf(*survivor.image()->FindTopic("t"), 0); };
  ASSERT_TRUE(cluster_.RunUntil([&] { return shown().isr.size() == 3; }));
  cluster_.Kill(leader);
  cluster_.Kill(dead);
  ASSERT_TRUE(cluster_.RunUntil([&] { return survivor.live_brokers().size() == 1; }));
  cluster_.Start(leader);
  ASSERT_TRUE(cluster_.RunUntil([&] { return shown().leader != kNoNode; }));
  EXPECT_THAT(shown().isr, ::testing::Not(::testing::Contains(dead)));
}

TEST_F(LeadersClusterTest, NoReplicaIsPlacedOnADiskThatIsKnownToBeLost) {
  const NodeId controller = cluster_.core(NodeId(1)).controller();
  const NodeId emptied(controller.value() % 3 + 1);
  BrokerCore& core = cluster_.core(controller);
  cluster_.Kill(emptied);
  ASSERT_TRUE(cluster_.RunUntil([&] { return !core.live_brokers().contains(emptied); }));
  cluster_.LoseRows(emptied);
  // The broker responds to the others, but cannot open its metadata and register.
  cluster_.StallDisk(emptied, cluster_.clock().Mono() + std::chrono::minutes(1));
  cluster_.Start(emptied);
  cluster_.RunUntil([] { return false; }, 2000);
  ASSERT_TRUE(core.live_brokers().contains(emptied));

  core.AskController(
      CreateTopics{{{.name = "pairs", .num_partitions = 6, .replication_factor = 2}}},
      cluster_.clock().Mono() + Millis(10000), 0, [](const auto&) {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return core.image()->FindTopic("pairs") != nullptr; }));
  EXPECT_EQ(core.image()->AssignedTo(emptied).replicas, 1) << "only the replica of the first topic";
}

}  // namespace
}  // namespace garam
