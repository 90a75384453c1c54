// Stores a partition's commit index about once a second while it rises, and gives the stored one
// back to Raft when no leader can tell it.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the context outlives it.
#pragma once

#include <optional>

#include "broker/partition/partition_context.h"
#include "broker/replica/commit_points.h"
#include "common/alarm.h"

namespace garam {

class CommitCheckpoint {
 public:
  explicit CommitCheckpoint(PartitionContext& context);

  // Call it once the replica is attached. Ignores a point that does not fit the log.
  void Open(const std::optional<CommitPoint>& stored);
  void OnCommitted();
  // Raises the commit index to the stored one, or to the end of the sealed segments. Returns
  // whether it has risen; the partition hears of that at the end of the event loop iteration.
  bool Restore();
  // Stores the last point. Call it once the log is closed.
  void Close(Task done);

 private:
  bool Fits(const CommitPoint& point) const;
  void Store();

  PartitionContext& context_;
  CommitPoint stored_;
  std::optional<CommitPoint> unsynced_;  // Stored once the log has synced its entry.
  Alarm alarm_;
};

}  // namespace garam
