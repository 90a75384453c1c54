// The events that complete brokers on fakes record.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "broker/events/event_log.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class EventsClusterTest : public ::testing::Test {
 protected:
  EventsClusterTest() {
    cluster_.adjust = [](BrokerConfig& config) { config.auto_leader_rebalance = false; };
    cluster_.StartAll();
    EXPECT_TRUE(cluster_.CreateTopic("t"));
    EXPECT_TRUE(cluster_.RunUntil([this] { return cluster_.IsrOf("t").size() == 3; }));
    const MonoTime settled = cluster_.clock().Mono() + Millis(1000);
    cluster_.RunUntil([&] { return cluster_.clock().Mono() >= settled; });
    for (const int32_t node : {1, 2, 3}) {
      cursors_[NodeId(node)] = cluster_.core(NodeId(node)).event_log()->Read({}).next;
    }
  }

  // Runs until `node` has an event of this kind that is later than the setup.
  BrokerEvent Await(NodeId node, EventKind kind) {
    std::optional<BrokerEvent> found;
    const auto search = [&] {
      for (const BrokerEvent& each : cluster_.core(node).event_log()->Read(cursors_[node]).events) {
        if (each.kind == kind) found = each;
      }
      return found.has_value();
    };
    EXPECT_TRUE(cluster_.RunUntil(search)) << "kind " << static_cast<int>(kind);
    return found.value_or(BrokerEvent());
  }
  static NodeId After(NodeId node) { return NodeId(node.value() % 3 + 1); }

  TestCluster cluster_{3};
  std::map<NodeId, EventCursor> cursors_;
};

TEST_F(EventsClusterTest, AFailoverAndTheReturn) {
  const NodeId lost = cluster_.LeaderOf("t");
  cluster_.Kill(lost);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") != kNoNode; }));
  const NodeId leader = cluster_.LeaderOf("t");
  const BrokerEvent down = Await(leader, EventKind::kBrokerDown);
  EXPECT_EQ(down.broker, lost.value());
  EXPECT_EQ(down.cause, "disconnected");
  const BrokerEvent elected = Await(leader, EventKind::kLeaderElected);
  EXPECT_EQ(elected.topic, "t");
  EXPECT_EQ(elected.cause, "timeout");
  EXPECT_EQ(elected.broker, lost.value());
  EXPECT_GE(elected.duration_us, 0);
  BrokerCore& core = cluster_.core(leader);
  EXPECT_EQ(elected.epoch, core.StateOf(*core.image()->FindTopic("t"), 0).leader_epoch.value());
  EXPECT_EQ(Await(leader, EventKind::kLeftIsr).cause, "unreachable");

  cluster_.Start(lost);
  Await(lost, EventKind::kStarted);
  EXPECT_EQ(Await(leader, EventKind::kBrokerUp).broker, lost.value());
  EXPECT_EQ(Await(leader, EventKind::kJoinedIsr).broker, lost.value());
}

TEST_F(EventsClusterTest, TheElectionOfAController) {
  const NodeId lost = cluster_.core(NodeId(1)).controller();
  cluster_.Kill(lost);
  const BrokerCore& other = cluster_.core(After(lost));
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return other.controller() != lost && other.controller() != kNoNode; }));
  EXPECT_EQ(Await(other.controller(), EventKind::kControllerElected).broker, lost.value());
}

TEST_F(EventsClusterTest, APartitionBecomesReadOnlyAndWritable) {
  const NodeId survivor(1);
  cluster_.Kill(NodeId(2));
  cluster_.Kill(NodeId(3));
  EXPECT_THAT(Await(survivor, EventKind::kReadOnly).partitions, ::testing::ElementsAre(0));
  cluster_.Start(NodeId(2));
  EXPECT_EQ(Await(survivor, EventKind::kWritable).topic, "t");
}

TEST_F(EventsClusterTest, ABrokerThatStopsTransfersItsPartitions) {
  const NodeId stopping = cluster_.LeaderOf("t");
  cluster_.core(stopping).HandOver(cluster_.clock().Mono() + Millis(5000), [] {});
  Await(stopping, EventKind::kStopping);
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.LeaderOf("t") != stopping && cluster_.LeaderOf("t") != kNoNode; }));
  EXPECT_EQ(Await(cluster_.LeaderOf("t"), EventKind::kLeaderElected).cause, "transfer");
}

}  // namespace
}  // namespace garam
