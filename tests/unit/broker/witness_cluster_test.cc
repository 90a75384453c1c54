// Tests of topics with two replicas and a witness, with complete brokers on fakes.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class WitnessClusterTest : public ::testing::Test {
 protected:
  // Creates the topic with in-sync replicas on nodes 1 and 2. Returns the witness's node.
  NodeId Start(TestCluster& cluster) {
    cluster.StartAll();
    EXPECT_TRUE(cluster.CreateTopic("t"));
    EXPECT_TRUE(cluster.Move("t", {NodeId(1), NodeId(2)}));
    EXPECT_TRUE(cluster.RunUntil([&] { return Witness(cluster).node != kNoNode; }));
    EXPECT_TRUE(cluster.RunUntil([&] { return cluster.IsrOf("t").size() == 2; }));
    RunFor(cluster, 1000);  // The Raft group adds the witness.
    return Witness(cluster).node;
  }
  static ReplicaImage Witness(TestCluster& cluster) {
    const NodeId leader = cluster.LeaderOf("t");
    if (leader == kNoNode) return {kNoNode, Incarnation(0)};
    const auto topic = cluster.core(leader).image()->FindTopic("t");
    return topic->partitions[0].witness.value_or(ReplicaImage{kNoNode, Incarnation(0)});
  }
  static void RunFor(TestCluster& cluster, int virtual_ms) {
    cluster.RunUntil([] { return false; }, virtual_ms);
  }
  static bool CanWrite(TestCluster& cluster) {
    std::optional<Offset> acked;
    return cluster.RunUntil([&] { return cluster.LeaderOf("t") != kNoNode; }, 2000) &&
           cluster.Produce("t", "value", &acked) &&
           cluster.RunUntil([&] { return acked.has_value(); }, 2000);
  }
  static NodeId Other(NodeId replica) { return NodeId(3 - replica.value()); }
};

TEST_F(WitnessClusterTest, TwoReplicasSurviveTheLossOfEither) {
  for (const bool leader_dies : {true, false}) {
    TestCluster cluster(3);
    EXPECT_EQ(Start(cluster), NodeId(3));
    ASSERT_TRUE(CanWrite(cluster));
    const NodeId leader = cluster.LeaderOf("t");
    cluster.Kill(leader_dies ? leader : Other(leader));
    EXPECT_TRUE(CanWrite(cluster));
    cluster.StartAll();
    EXPECT_TRUE(cluster.RunUntil([&] { return cluster.IsrOf("t").size() == 2; }));
    EXPECT_EQ(cluster.ReadAll("t").size(), 2u);
  }
}

TEST_F(WitnessClusterTest, ARequestedUncleanElectionElectsTheReplicaThatIsLeftOnce) {
  TestCluster cluster(3);
  const NodeId witness = Start(cluster);
  const RaftGroupId group = cluster.PartitionOn(NodeId(1), "t")->group();
  const auto leave_only_the_laggard = [&] {
    const NodeId leader = cluster.LeaderOf("t");
    cluster.Kill(Other(leader));
    EXPECT_TRUE(CanWrite(cluster));
    cluster.Kill(leader);
    cluster.Start(Other(leader));
    return Other(leader);
  };
  ASSERT_TRUE(CanWrite(cluster));
  const NodeId laggard = leave_only_the_laggard();
  ASSERT_FALSE(CanWrite(cluster));
  cluster.core(witness).RequestUncleanElections({group});
  ASSERT_TRUE(CanWrite(cluster));
  EXPECT_EQ(cluster.LeaderOf("t"), laggard);
  cluster.StartAll();
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.IsrOf("t").size() == 2; }));
  EXPECT_EQ(cluster.ReadAll("t").size(), 2u) << "the record that it lacked is lost";
  leave_only_the_laggard();
  EXPECT_FALSE(CanWrite(cluster));
}

// A leader that continues alone must not wait for a dead witness while that witness is replaced.
TEST_F(WitnessClusterTest, ADeadWitnessIsReplacedWithoutAGap) {
  TestCluster cluster(5);
  const NodeId witness = Start(cluster);
  const NodeId leader = cluster.LeaderOf("t");
  cluster.Kill(Other(leader));
  ASSERT_TRUE(CanWrite(cluster));
  cluster.Kill(witness);
  ASSERT_TRUE(cluster.RunUntil([&] { return Witness(cluster).node != witness; }));
  RunFor(cluster, 1000);
  EXPECT_TRUE(CanWrite(cluster));
  cluster.Start(Other(leader));
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.IsrOf("t").size() == 2; }));
  RunFor(cluster, 1000);
  cluster.Kill(leader);
  EXPECT_TRUE(CanWrite(cluster)) << "with the new witness";
}

TEST_F(WitnessClusterTest, AWitnessThatHasLostItsDiskIsReplacedWithoutAGap) {
  TestCluster cluster(5);
  const NodeId witness = Start(cluster);
  const Incarnation before = Witness(cluster).incarnation;
  const NodeId leader = cluster.LeaderOf("t");
  cluster.Kill(Other(leader));
  ASSERT_TRUE(CanWrite(cluster));
  cluster.Kill(witness);
  cluster.LoseRows(witness);
  cluster.Start(witness);
  ASSERT_TRUE(cluster.RunUntil([&] { return Witness(cluster).incarnation != before; }));
  RunFor(cluster, 1000);
  EXPECT_TRUE(CanWrite(cluster));
  cluster.Start(Other(leader));
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.IsrOf("t").size() == 2; }));
  RunFor(cluster, 1000);
  cluster.Kill(leader);
  EXPECT_TRUE(CanWrite(cluster)) << "with the new witness";
}

TEST_F(WitnessClusterTest, AReassignmentToTheWitnessBrokerChoosesANewWitness) {
  TestCluster cluster(3);
  Start(cluster);
  ASSERT_TRUE(cluster.Move("t", {NodeId(1), NodeId(3)}));
  ASSERT_TRUE(cluster.RunUntil([&] { return Witness(cluster).node == NodeId(2); }));
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.IsrOf("t").size() == 2; }));
  RunFor(cluster, 1000);
  cluster.Kill(cluster.LeaderOf("t"));
  EXPECT_TRUE(CanWrite(cluster));
}

TEST_F(WitnessClusterTest, AThirdReplicaReplacesTheWitness) {
  TestCluster cluster(3);
  Start(cluster);
  ASSERT_TRUE(cluster.Move("t", {NodeId(1), NodeId(2), NodeId(3)}));
  EXPECT_EQ(Witness(cluster).node, kNoNode);
  cluster.Kill(cluster.LeaderOf("t"));
  EXPECT_TRUE(CanWrite(cluster));
}

}  // namespace
}  // namespace garam
