// A topic in the cluster metadata: its partitions and their replicas.
//
// Threads: plain values.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "common/uuid.h"

namespace garam {

struct ReplicaImage {
  NodeId node{};
  Incarnation incarnation;  // Only this data directory may start as a voter of the replica.
  // The index of the command that added the replica, or 0 if it was created with the partition. A
  // replica that leaves and returns is a new member of the Raft group.
  LogIndex since{};
  friend bool operator==(const ReplicaImage&, const ReplicaImage&) = default;
};

// Whether there is at least one replica, and each is on a different broker.
bool AreReplicas(const std::vector<ReplicaImage>& replicas);

// The last time that a partition restarted from one replica (docs/design/recovery.md).
struct PartitionRecovery {
  // The command's index. A replica with this `since` keeps its broker's log of the partition.
  LogIndex index{};
  Term term{};  // The first term after the recovery.
  // The replica that starts as the only voter. kNoNode once the partition has no target.
  NodeId leader = kNoNode;
  bool empty = false;  // The leader starts with an empty log.
  friend bool operator==(const PartitionRecovery&, const PartitionRecovery&) = default;
};

struct PartitionImage {
  RaftGroupId group{};
  std::vector<ReplicaImage> replicas{};  // The first one is the preferred leader.
  std::vector<ReplicaImage> target{};    // The replicas after the move in progress, if any.
  // The index of the command that last set the target or the witness.
  LogIndex wish{};
  // The replicas of abandoned targets. They stay until the Raft group is known not to have them.
  std::vector<ReplicaImage> leaving{};
  // The first replicas, which may start the Raft group without a leader. Empty while those are
  // still `replicas`.
  std::vector<ReplicaImage> founders{};
  // Votes, and stores no records (docs/design/witness.md). Only a partition with an even number of
  // replicas has one. It is in none of the lists above, and Find does not return it.
  std::optional<ReplicaImage> witness{};
  std::optional<PartitionRecovery> recovery{};
  // The replication factor that the controller restores, by adding or removing replicas, or 0.
  uint32_t replicas_wanted = 0;

  // The replicas once any move in progress has finished.
  const std::vector<ReplicaImage>& destination() const {
    return target.empty() ? replicas : target;
  }
  // The current, target or leaving replica in this data directory, or null.
  const ReplicaImage* Find(NodeId node, Incarnation incarnation) const;
  friend bool operator==(const PartitionImage&, const PartitionImage&) = default;
};

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
// Whether `name` is one of these two.
bool IsInternalTopic(std::string_view name);

struct TopicImage {
  std::string name{};
  TopicId id{};
  std::vector<PartitionImage> partitions{};
  std::map<std::string, std::string> configs{};  // Without the defaults.

  bool internal() const { return IsInternalTopic(name); }
  // Null if the topic has no such partition.
  const PartitionImage* Find(int32_t partition) const;
  friend bool operator==(const TopicImage&, const TopicImage&) = default;
};

// The partition of a Raft group.
struct GroupPlace {
  std::shared_ptr<const TopicImage> topic{};
  int32_t partition = 0;

  const PartitionImage& image() const { return *topic->Find(partition); }
};

}  // namespace garam
