// Removes the logs of the replicas that leave this broker, and those that an earlier process has
// left behind. Only a few are removed at a time: each may take several syncs, on the pool that also
// writes all other logs.
//
// A removal has two steps. Remove stops the replica and renames its directory, and DeleteDirectory
// frees the space later (docs/design/storage.md#deleted-files).
//
// Threads:   executor 0, including the callbacks.
// Ownership: the shards outlive it. Call Stop before destroying it, unless no task will run again.
// Errors:    a failed removal is logged, and reported to Options::on_removed.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/partition/lifecycle/bounded_starts.h"
#include "broker/partition/lifecycle/data_partition.h"
#include "broker/partition/lifecycle/replica_files.h"
#include "broker/replica/shard.h"
#include "common/ids.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "storage/files/file_reaper.h"
#include "storage/log/log_identity.h"

namespace garam {

class LogRemover {
 public:
  static constexpr size_t kRemovalsAtOnceMax = 4;

  struct Removal {
    std::shared_ptr<DataPartition> partition;  // It is open, or has failed to open.
    storage::LogIdentity identity;
    LogIndex since;  // See ReplicaImage.
    LeaveReason why = LeaveReason::kDeleted;
  };

  struct Options {
    std::vector<Shard*> shards;
    std::string data_dir;
    // Called when a removal begins, because its reason can change while it waits.
    std::function<Removal(RaftGroupId)> describe;
    // Not called after Stop.
    std::function<void(RaftGroupId, LeaveReason, const absl::Status&)> on_removed;
  };

  explicit LogRemover(Options options);

  // Stops the group's replica and removes its files, as RemoveReplicaFiles does.
  void Remove(RaftGroupId group);
  // Deletes, after `delay`, the directory that Remove has renamed.
  void DeleteDirectory(const storage::LogIdentity& identity, Duration delay);

  // Removes and deletes the logs of the topics that `image` has deleted. An earlier process may
  // have ended after it stored the image, and before it removed them.
  void RemoveLeftovers(std::shared_ptr<const MetadataImage> image);
  // Deletes the directories that an earlier process has renamed.
  void FinishDeletions(std::vector<std::string> paths);

  // Completes the calls of Remove, and then calls `stopped` in a later task. Leftovers and renamed
  // directories remain for the next process.
  void Stop(Task stopped);

 private:
  void BeginRemoval(Removal removal);
  void RemoveLeftover(const storage::LogIdentity& identity);
  void EndOperation();

  const Options options_;
  Shard& home_;  // Shard 0.
  storage::FileReaper reaper_;
  BoundedStarts removals_;
  size_t operations_ = 0;              // Those that Stop waits for, whether queued or running.
  std::atomic<bool> stopping_{false};  // The pool reads it.
  Task on_stopped_;
};

}  // namespace garam
