#include "client/admin/replica_states.h"

#include <algorithm>

namespace garam::admin {

ReplicaState StateOfReplica(const PartitionMetadata& partition, int32_t broker, bool is_read_only) {
  if (std::ranges::contains(partition.offline_replicas, broker)) return ReplicaState::kDown;
  const bool is_in_sync = std::ranges::contains(partition.isr_nodes, broker);
  // The ISR of a read-only partition lists the replicas that serve reads.
  if (is_read_only) return is_in_sync ? ReplicaState::kReadOnly : ReplicaState::kWaiting;
  if (partition.leader_id < 0) return ReplicaState::kWaiting;
  if (partition.leader_id == broker) return ReplicaState::kLeader;
  return is_in_sync ? ReplicaState::kInSync : ReplicaState::kCatchingUp;
}

std::map<int32_t, TopicShare> SharesOf(const Topic& topic, const client::ReadOnlyState& read_only) {
  std::map<int32_t, TopicShare> shares;
  size_t replicas = 0;
  for (const PartitionMetadata& partition : topic.partitions) {
    const bool is_read_only =
        read_only.partitions.contains({*topic.name, partition.partition_index});
    for (const int32_t broker : partition.replica_nodes) {
      TopicShare& share = shares[broker];
      ++share.by_state.at(static_cast<size_t>(StateOfReplica(partition, broker, is_read_only)));
      ++share.replicas;
      ++replicas;
    }
  }
  const auto average = [&](size_t total) { return (total + shares.size() - 1) / shares.size(); };
  for (auto& [broker, share] : shares) {
    share.has_replica_skew = share.replicas > average(replicas);
    share.has_leader_skew = share.leaders() > average(topic.partitions.size());
  }
  return shares;
}

}  // namespace garam::admin
