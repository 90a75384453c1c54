#include "broker/partition/lifecycle/log_remover.h"

#include <utility>

#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

// The error for the requests that are waiting at a replica when it stops.
absl::Status ErrorOfRemoval(LeaveReason why) {
  return why == LeaveReason::kDeleted
             ? MakeError(Errc::kUnknownTopic, "the topic was deleted")
             : MakeError(Errc::kNotLeader, "the replica was removed from this broker");
}

}  // namespace

LogRemover::LogRemover(Options options)
    : options_(std::move(options)),
      home_(*options_.shards[0]),
      reaper_({home_.log_env().fs, home_.pool(), home_.executor(), home_.clock(),
               &home_.background(), options_.data_dir}),
      removals_(home_.executor(), home_.clock(), kRemovalsAtOnceMax) {}

void LogRemover::Remove(RaftGroupId group) {
  ++operations_;
  removals_.Add([this, group] { BeginRemoval(options_.describe(group)); });
}

// The steps run on the partition's shard, on its pool, and on executor 0.
void LogRemover::BeginRemoval(Removal removal) {
  Shard& shard = *options_.shards[removal.partition->shard()];
  Task remove_files = [this, &shard, identity = std::move(removal.identity), since = removal.since,
                       why = removal.why] {
    const absl::Status removed = RemoveReplicaFiles(
        shard.log_env(), identity, ReplicaDirectory(options_.data_dir, identity), since, why);
    home_.executor().Post(
        [this, group = identity.group, why, removed, finished = shard.clock().Mono()] {
          removals_.DoneAndPause(finished);
          if (!stopping_) options_.on_removed(group, why, removed);
          EndOperation();
        });
  };
  Task on_closed = [&shard, job = std::move(remove_files)]() mutable {
    shard.pool().Submit(std::move(job));
  };
  shard.executor().Post([partition = std::move(removal.partition), why = removal.why,
                         on_closed = std::move(on_closed)]() mutable {
    partition->Stop(ErrorOfRemoval(why), std::move(on_closed));
  });
}

void LogRemover::DeleteDirectory(const storage::LogIdentity& identity, Duration delay) {
  reaper_.Reap(storage::GivenUpPath(ReplicaDirectory(options_.data_dir, identity)), delay);
}

void LogRemover::RemoveLeftovers(std::shared_ptr<const MetadataImage> image) {
  ++operations_;
  home_.pool().Submit([this, image = std::move(image)] {
    absl::StatusOr<std::vector<storage::LogIdentity>> logs =
        storage::FindLogs(home_.log_env().fs, options_.data_dir,
                          [&image](RaftGroupId group) { return image->IsDeleted(group); });
    home_.executor().Post([this, logs = std::move(logs)] {
      if (stopping_) return EndOperation();
      if (logs.ok()) {
        for (const storage::LogIdentity& log : *logs) RemoveLeftover(log);
      } else {
        LogWarn("cannot search for leftover logs of deleted topics: {}", logs.status().ToString());
      }
      EndOperation();
    });
  });
}

void LogRemover::RemoveLeftover(const storage::LogIdentity& identity) {
  ++operations_;
  removals_.Add([this, identity] {
    home_.pool().Submit([this, identity] {
      const std::string directory = ReplicaDirectory(options_.data_dir, identity);
      const bool removed = !stopping_ && RemoveReplicaFiles(home_.log_env(), identity, directory,
                                                            LogIndex(0), LeaveReason::kDeleted)
                                             .ok();
      home_.executor().Post([this, identity, removed, finished = home_.clock().Mono()] {
        if (removed) DeleteDirectory(identity, Duration(0));
        removals_.DoneAndPause(finished);
        EndOperation();
      });
    });
  });
}

void LogRemover::FinishDeletions(std::vector<std::string> paths) {
  for (std::string& path : paths) {
    std::string name = path.substr(path.rfind('/') + 1);
    name.resize(name.size() - storage::kGivenUpSuffix.size());
    // An operator's file can have the same suffix.
    if (storage::ParseLogFolderName(name)) reaper_.Reap(std::move(path), Duration(0));
  }
}

void LogRemover::Stop(Task stopped) {
  stopping_ = true;
  on_stopped_ = std::move(stopped);
  removals_.RemoveLimit();
  ++operations_;
  reaper_.Stop([this] { EndOperation(); });
}

void LogRemover::EndOperation() {
  if (--operations_ == 0 && on_stopped_) std::exchange(on_stopped_, nullptr)();
}

}  // namespace garam
