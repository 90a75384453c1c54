// The state that the parts of a partition share: the replica, the topic configuration and the log
// offsets. The parts are Leadership, ProducerKeeper, PartitionWriter, PartitionReader, OffsetSearch
// and LogCompaction.
//
// Threads:   the partition's shard.
// Ownership: DataPartition owns it and the parts. Only DataPartition changes `config`, `open`,
//            `deleted` and `remote`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "broker/config/topic_config.h"
#include "broker/partition/disk_waiters.h"
#include "broker/partition/log_offsets.h"
#include "broker/partition/topic_traffic.h"
#include "broker/replica/replica.h"
#include "common/ids.h"
#include "common/uuid.h"

namespace garam {

class RemoteReads;
class Shard;

struct PartitionIdentity {
  TopicId topic_id;
  std::string topic;
  int32_t index = 0;
  RaftGroupId group;
  // Shared by the topic's partitions.
  std::shared_ptr<TopicTraffic> traffic = std::make_shared<TopicTraffic>();

  // For log lines, e.g. "orders-3".
  std::string name() const { return topic + "-" + std::to_string(index); }
};

struct PartitionContext {
  PartitionContext(Shard& home_shard, PartitionIdentity partition,
                   std::shared_ptr<const TopicConfig> settings, ReplicaEvents& events);

  // Checks that this replica can serve a client that sent `current_leader_epoch`. kUnknownTopic,
  // kNotLeader if the replica has stopped, kStorage, kFencedLeaderEpoch, kUnknownLeaderEpoch.
  absl::Status CheckEpoch(std::optional<Term> current_leader_epoch) const;
  // Like CheckEpoch, but also returns kNotLeader on a follower, and kNotEnoughReplicas on a
  // read-only replica.
  absl::Status CheckLeader(std::optional<Term> current_leader_epoch) const;
  // Like CheckLeader, but a read-only replica passes, whatever the epoch.
  absl::Status CheckReadable(std::optional<Term> current_leader_epoch) const;
  // Whether this broker's disk hangs. Requests must not wait for it, because they would delay the
  // responses for all other partitions on their connections.
  bool DiskHangs() const {
    return replica.core().has_degraded_nodes() && replica.core().IsHung(replica.core().self());
  }
  // The error for a read that needs the hung disk: kStorage on a leader, and otherwise kNotLeader.
  absl::Status HungDiskError() const;
  // Whether this replica serves its committed records although the partition has no leader.
  bool read_only() const { return !missing.empty(); }

  // Whether the first record at or above `offset` is only in the object store.
  bool IsRemote(Offset offset) const {
    const Offset local_start = replica.log().local_start_offset();
    return offset < local_start && replica.log().start_offset() < local_start;
  }
  // The leader epochs of all records, including the remote ones.
  TermRows Epochs() const;

  Shard& shard;
  const PartitionIdentity identity;
  std::shared_ptr<const TopicConfig> config;
  Replica replica;
  LogOffsets offsets;
  DiskWaiters disk_waiters;
  RemoteReads* remote = nullptr;  // Null unless the partition is open, and is or was tiered.
  bool open = false;         // The replica has its log, and the partition is not being stopped.
  bool deleted = false;      // The replica has stopped because its topic was deleted.
  std::set<NodeId> missing;  // The brokers whose absence makes this replica read-only.
};

absl::Status NotLeader();
absl::Status LeaderDiskHangs();

}  // namespace garam
