#include "client/admin/replica_states.h"

#include <gtest/gtest.h>

#include <vector>

namespace garam::admin {
namespace {

// The first replica of each partition leads it.
Topic TopicPlacedOn(const std::vector<std::vector<int32_t>>& placements) {
  Topic topic;
  topic.name = "t";
  for (const std::vector<int32_t>& replicas : placements) {
    PartitionMetadata& partition = topic.partitions.emplace_back();
    partition.partition_index = static_cast<int32_t>(topic.partitions.size()) - 1;
    partition.leader_id = replicas.front();
    partition.replica_nodes = partition.isr_nodes = replicas;
  }
  return topic;
}

TEST(ReplicaStatesTest, NamesEachState) {
  PartitionMetadata partition = TopicPlacedOn({{1, 2, 3, 4}}).partitions[0];
  partition.isr_nodes = {1, 2, 4};
  partition.offline_replicas = {4};
  EXPECT_EQ(StateOfReplica(partition, 1, false), ReplicaState::kLeader);
  EXPECT_EQ(StateOfReplica(partition, 2, false), ReplicaState::kInSync);
  EXPECT_EQ(StateOfReplica(partition, 3, false), ReplicaState::kCatchingUp);
  EXPECT_EQ(StateOfReplica(partition, 4, false), ReplicaState::kDown);
  EXPECT_EQ(StateOfReplica(partition, 1, true), ReplicaState::kReadOnly);
  EXPECT_EQ(StateOfReplica(partition, 3, true), ReplicaState::kWaiting);
  partition.leader_id = -1;
  EXPECT_EQ(StateOfReplica(partition, 2, false), ReplicaState::kWaiting);
}

TEST(ReplicaStatesTest, ABrokerIsSkewedAboveTheAverageRoundedUp) {
  auto even = SharesOf(TopicPlacedOn({{1}, {1}, {2}, {3}}), {});
  EXPECT_FALSE(even[1].has_replica_skew || even[1].has_leader_skew);
  auto replicas = SharesOf(TopicPlacedOn({{1, 2}, {2, 1}, {3, 1}}), {});
  EXPECT_TRUE(replicas[1].has_replica_skew);
  EXPECT_FALSE(replicas[1].has_leader_skew || replicas[2].has_replica_skew);
  auto leaders = SharesOf(TopicPlacedOn({{1, 2}, {1, 2}}), {});
  EXPECT_TRUE(leaders[1].has_leader_skew);
  EXPECT_FALSE(leaders[1].has_replica_skew || leaders[2].has_leader_skew);
  EXPECT_TRUE(SharesOf(TopicPlacedOn({}), {}).empty());
}

}  // namespace
}  // namespace garam::admin
