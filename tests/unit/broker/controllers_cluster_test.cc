// Clusters with dedicated controllers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/status_matchers.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::UnorderedElementsAre;

// Nodes 1 to `controllers` are dedicated controllers.
void Dedicate(TestCluster& cluster, int controllers) {
  cluster.adjust = [controllers](BrokerConfig& config) {
    config.voters.resize(static_cast<size_t>(controllers));
    config.controller_only = config.node_id.value() <= controllers;
    if (config.controller_only) config.advertised_listeners.clear();
  };
}

std::vector<NodeId> MetadataVoters(TestCluster& cluster) {
  std::vector<NodeId> voters;
  for (const raft::Member& voter : cluster.MetadataMembers().voters) voters.push_back(voter.node);
  return voters;
}

TEST(DedicatedControllersTest, OnlyControllersVoteAndOnlyBrokersHavePartitions) {
  TestCluster cluster(4);
  Dedicate(cluster, 1);
  cluster.StartAll();
  ASSERT_TRUE(cluster.CreateTopic("t"));
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.MetadataMembers().learners.size() == 3; }));
  EXPECT_THAT(MetadataVoters(cluster), ElementsAre(NodeId(1)));
  EXPECT_THAT(cluster.ReplicasOf("t"), UnorderedElementsAre(NodeId(2), NodeId(3), NodeId(4)));
  EXPECT_THAT(cluster.core(NodeId(2)).live_brokers(), ElementsAre(NodeId(2), NodeId(3), NodeId(4)));
  EXPECT_EQ(ClusterLevelOf(*cluster.core(NodeId(2)).image()), kControllersLevel);
}

TEST(DedicatedControllersTest, ControllersDoNotCountTowardsTheDefaultReplicationFactor) {
  TestCluster cluster(4);
  Dedicate(cluster, 3);
  cluster.StartAll();
  ASSERT_TRUE(cluster.CreateTopic("t"));
  EXPECT_THAT(cluster.ReplicasOf("t"), ElementsAre(NodeId(4)));
}

TEST(DedicatedControllersTest, NoBrokerReplacesADeadControllerAndItsAbsenceIsReported) {
  TestCluster cluster(4);
  Dedicate(cluster, 3);
  cluster.StartAll();
  ASSERT_TRUE(cluster.CreateTopic("t"));
  cluster.Kill(NodeId(2));
  cluster.RunUntil([] { return false; }, 8000);  // Longer than voter_dead_max.
  EXPECT_THAT(MetadataVoters(cluster), ElementsAre(NodeId(1), NodeId(2), NodeId(3)));
  EXPECT_EQ(cluster.core(NodeId(4)).cluster_problem(), "controller 2 is down");
  cluster.PowerLoss();
  cluster.StartAll();
  ASSERT_TRUE(cluster.CreateTopic("u"));
  EXPECT_EQ(cluster.core(NodeId(4)).image()->controllers().size(), 3U);
}

TEST(DedicatedControllersTest, ATopicWaitsForBrokersThatAreStillStarting) {
  TestCluster cluster(4);
  Dedicate(cluster, 1);
  for (const int node : {1, 2, 3}) cluster.Start(NodeId(node));
  BrokerCore& broker = cluster.core(NodeId(2));
  ASSERT_TRUE(cluster.RunUntil([&] { return broker.image()->brokers().size() == 2; }));
  std::map<int32_t, absl::Status> outcomes;
  for (const int32_t replicas : {3, 4}) {
    const TopicSpec spec{.name = "t" + std::to_string(replicas), .replication_factor = replicas};
    broker.AskController(CreateTopics{{spec}}, cluster.clock().Mono() + Millis(30'000), 0,
                         [&, replicas](const std::vector<absl::StatusOr<CreatedTopic>>& results) {
                           outcomes[replicas] = results.front().status();
                         });
  }
  EXPECT_FALSE(cluster.RunUntil([&] { return !outcomes.empty(); }, 2000));
  cluster.Start(NodeId(4));
  ASSERT_TRUE(cluster.RunUntil([&] { return outcomes.size() == 2; }));
  EXPECT_THAT(outcomes[3], IsOk());
  EXPECT_THAT(outcomes[4], FailsWith(Errc::kInvalidReplicationFactor));
}

}  // namespace
}  // namespace garam
