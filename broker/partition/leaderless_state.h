// Handles a replica that has had no leader for some seconds: reports its log to the cluster, and
// makes it read-only if its majority is missing (docs/design/recovery.md#read-only-partitions).
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the objects that it refers to outlive it.
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "broker/partition/commit_checkpoint.h"
#include "broker/partition/leadership.h"
#include "broker/partition/partition_context.h"
#include "common/alarm.h"
#include "coordinator/metadata/controller/replica_view.h"

namespace garam {

class LeaderlessState {
 public:
  // An ordinary election ends well within this time.
  static constexpr Duration kDelay = Millis(3000);

  struct Options {
    bool serves_reads = true;  // garam.read.only.enable
    LogIndex since{};          // See ReplicaImage.
    // See ReplicaView::available.
    std::function<std::set<NodeId>()> available{};
    // See ContactGaps::Since.
    std::function<std::set<NodeId>(MonoTime)> out_of_contact{};
    // Sets or removes this replica's report.
    std::function<void(RaftGroupId, const std::optional<LeaderlessReplica>&)> report{};
  };

  LeaderlessState(PartitionContext& context, const Leadership& leadership,
                  CommitCheckpoint& checkpoint, Options options);

  // Call it whenever the replica may have changed. Returns whether it has become read-only or has
  // stopped being so.
  bool Update();

 private:
  std::set<NodeId> MissingMajority() const;
  bool MayBeStale() const;
  bool Publish(std::set<NodeId> missing, const std::optional<LeaderlessReplica>& report);

  PartitionContext& context_;
  const Leadership& leadership_;
  CommitCheckpoint& checkpoint_;
  const Options options_;
  std::optional<MonoTime> leaderless_since_;
  // A majority was available without electing a leader, so it may follow one that is out of reach.
  bool may_have_missed_leader_ = false;
  std::optional<LeaderlessReplica> reported_;
  Alarm alarm_;
};

}  // namespace garam
