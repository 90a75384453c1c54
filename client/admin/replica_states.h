// The state of each replica, and the skew of a topic, derived from metadata.
//
// Threads: any. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>

#include "client/admin/cluster_view.h"

namespace garam::admin {

// kWaiting: the replica's broker is up, but the partition has no leader.
enum class ReplicaState : uint8_t { kLeader, kInSync, kCatchingUp, kWaiting, kReadOnly, kDown };
inline constexpr size_t kReplicaStates = static_cast<size_t>(ReplicaState::kDown) + 1;

ReplicaState StateOfReplica(const PartitionMetadata& partition, int32_t broker, bool is_read_only);

// The replicas of one topic on one broker. A broker is skewed if it has more of them, or more
// leaders, than the average rounded up. The average is over the brokers that have the topic.
struct TopicShare {
  std::array<size_t, kReplicaStates> by_state{};
  size_t replicas = 0;
  bool has_replica_skew = false;
  bool has_leader_skew = false;

  size_t leaders() const { return by_state[static_cast<size_t>(ReplicaState::kLeader)]; }
};

// By broker.
std::map<int32_t, TopicShare> SharesOf(const Topic& topic, const client::ReadOnlyState& read_only);

}  // namespace garam::admin
