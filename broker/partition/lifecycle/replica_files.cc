#include "broker/partition/lifecycle/replica_files.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/partition/lifecycle/log_settings.h"
#include "broker/partition/lifecycle/partition_members.h"
#include "broker/partition/producer_keeper.h"
#include "common/logging.h"
#include "common/status.h"
#include "storage/log/hard_state_store.h"

namespace garam {
namespace {

// The next synced write makes this durable.
absl::Status RemoveDerivedRows(const storage::LogEnv& env, RaftGroupId group) {
  storage::KvBatch rows;
  rows.Delete(storage::KvFamily::kPartition, ProducerKeeper::RowKey(group));
  rows.Delete(storage::KvFamily::kPartition, CommitPoints::KeyOf(group));
  return env.kv.Write(rows, /*sync=*/false);
}

// Those beside the log's own.
absl::Status RemoveRows(const storage::LogEnv& env, RaftGroupId group) {
  RETURN_IF_ERROR(RemoveDerivedRows(env, group));
  return storage::HardStateStore(env.kv).ClearUnflushed({group});
}

absl::Status RemoveLog(const storage::LogEnv& env, const storage::LogIdentity& identity,
                       const std::string& folder) {
  RETURN_IF_ERROR(storage::Log::Remove(env.fs, env.kv, identity.group, folder));
  return RemoveRows(env, identity.group);
}

// Keeps a damaged log's files aside, having noted durably that its promises may be forgotten.
absl::Status SetAside(const storage::LogEnv& env, RaftGroupId group, const std::string& folder) {
  // In this order: a log that begins anew without the row would vote as if it had lost nothing.
  storage::HardStateStore store(env.kv);
  RETURN_IF_ERROR(store.SaveUnflushed({group}, storage::kDamagedLog));
  // After an unclean election, they describe entries that the next log will not have.
  RETURN_IF_ERROR(RemoveDerivedRows(env, group));
  return storage::Log::SetAside(env.fs, env.kv, group, folder);
}

// Gives `from`, if it exists, a name that no later replica uses or deletes.
absl::Status KeepMoved(const storage::LogEnv& env, const storage::LogIdentity& identity,
                       const std::string& from, LogIndex since) {
  const absl::Status listed = env.fs.List(from).status();
  if (absl::IsNotFound(listed)) return absl::OkStatus();
  if (storage::IsPassing(listed)) return listed;
  const std::string to = absl::StrCat(from, ".moved_", since.value());
  RETURN_IF_ERROR(env.fs.Rename(from, to));
  LogWarn(
      "{}: this replica was moved or replaced, but {} may have the only copy of some records: read "
      "them with "
      "kafka-dump-log, or delete the directory to free the space",
      storage::PartitionName(identity), to);
  return absl::OkStatus();
}

// Makes room for an empty log. The old files may be the only copy, so they must not stay in the
// aside directory, where later damaged logs replace earlier ones. A follower keeps its own log
// until it has compared it with the leader's.
absl::Status StartEmpty(const storage::LogEnv& env, const ReplicaOpening& opening) {
  // The new replica needs the names with its own `since` if it is moved.
  const LogIndex before(opening.here.since.value() - 1);
  RETURN_IF_ERROR(KeepMoved(env, opening.identity, storage::AsideFolder(opening.folder), before));
  if (!LeadsRecovery(opening.image, opening.here)) return absl::OkStatus();
  const absl::StatusOr<std::vector<std::string>> names = env.fs.List(opening.folder);
  if (!names.ok() && !absl::IsNotFound(names.status())) return names.status();
  const auto is_segment = [](const std::string& name) { return name.ends_with(".log"); };
  if (names.ok() && std::ranges::any_of(*names, is_segment)) {
    RETURN_IF_ERROR(KeepMoved(env, opening.identity, opening.folder, before));
  }
  return RemoveLog(env, opening.identity, opening.folder);
}

// Prepares the files of the broker's previous replica for a new one. `previous` is its `since`.
absl::Status Succeed(const storage::LogEnv& env, const ReplicaOpening& opening,
                     std::optional<LogIndex> previous) {
  const RaftGroupId group = opening.identity.group;
  storage::HardStateStore store(env.kv);
  RETURN_IF_ERROR(storage::CheckNoOtherLog(env.fs, opening.folder, opening.identity));
  if (InheritsLog(opening.image, opening.here) && opening.image.recovery->empty) {
    return StartEmpty(env, opening);
  }
  // This log defines the partition from now on, so it cannot lack anything.
  if (LeadsRecovery(opening.image, opening.here)) return store.ClearUnflushed({group});
  // The log of an earlier replica of this group is removed, but only if a row identifies it as
  // such. A log without a row may be the only copy, so the new replica takes it over.
  if (!previous || InheritsLog(opening.image, opening.here)) return absl::OkStatus();
  // The value marks the earlier replica as gone, and stays the same if this attempt is repeated.
  RETURN_IF_ERROR(store.SaveSince(group, opening.here.since - 1));
  RETURN_IF_ERROR(
      KeepMoved(env, opening.identity, storage::AsideFolder(opening.folder), *previous));
  // The earlier replica's log was to be kept, but could not be renamed.
  ASSIGN_OR_RETURN(const std::optional<std::string> doubt, store.LoadUnflushed(group));
  if (doubt == storage::kDamagedLog)
    RETURN_IF_ERROR(KeepMoved(env, opening.identity, opening.folder, *previous));
  return RemoveLog(env, opening.identity, opening.folder);
}

}  // namespace

std::string ReplicaDirectory(const std::string& data_dir, const storage::LogIdentity& identity) {
  return data_dir + "/" + storage::LogFolderName(identity);
}

absl::StatusOr<ReplicaFiles> OpenReplicaFiles(const storage::LogEnv& env,
                                              const ReplicaOpening& opening,
                                              storage::LogObserver& observer) {
  ReplicaFiles found;
  const RaftGroupId group = opening.identity.group;
  const storage::LogOptions options = LogOptionsOf(*opening.config);
  storage::HardStateStore store(env.kv);
  ASSIGN_OR_RETURN(const std::optional<LogIndex> stored_since, store.LoadSince(group));
  // The image is older than this broker's leave: what it promised as this replica is gone.
  found.left = stored_since && *stored_since > opening.here.since;
  if (found.left) return found;
  if (stored_since.value_or(LogIndex(0)) != opening.here.since) {
    RETURN_IF_ERROR(Succeed(env, opening, stored_since));
    RETURN_IF_ERROR(store.SaveSince(group, opening.here.since));
  }
  auto log = storage::Log::Open(env, opening.identity, opening.folder, options, observer);
  // Nobody else has what an only replica had: what is left of it must not be put away.
  if (storage::IsDamaged(log.status()) && opening.image.replicas.size() > 1) {
    LogError("{}: {}; moving the files to {} and copying the log again from the leader",
             storage::PartitionName(opening.identity), std::string(log.status().message()),
             storage::NextAsideFolder(env.fs, opening.folder));
    RETURN_IF_ERROR(SetAside(env, group, opening.folder));
    log = storage::Log::Open(env, opening.identity, opening.folder, options, observer);
  }
  ASSIGN_OR_RETURN(found.log, std::move(log));
  ASSIGN_OR_RETURN(std::optional<HardState> stored, store.Load(group));
  if (stored) found.hard_state = *stored;
  ASSIGN_OR_RETURN(found.unflushed_boot, store.LoadUnflushed(group));
  ASSIGN_OR_RETURN(found.committed, CommitPoints::Load(env.kv, group));
  return found;
}

// A group that goes on may have this node back one day: what it voted must not be forgotten, for a
// late request of the same term would find it free to vote again.
absl::Status RemoveReplicaFiles(const storage::LogEnv& env, const storage::LogIdentity& identity,
                                const std::string& folder, LogIndex since, LeaveReason why) {
  if (why == LeaveReason::kRecovered) return absl::OkStatus();
  storage::HardStateStore store(env.kv);
  const bool is_moved = why == LeaveReason::kMoved || why == LeaveReason::kStranded;
  // This row keeps a later replica from deleting the log, if it is not renamed here.
  absl::Status removed = why == LeaveReason::kStranded
                             ? store.SaveUnflushed({identity.group}, storage::kDamagedLog)
                             : absl::OkStatus();
  // An older image, after a loss of power, must not make a voter of what is left.
  if (removed.ok() && is_moved) removed = store.SaveSince(identity.group, since + 1);
  // GiveUp deletes the directories that are not renamed here, and syncs the new names.
  if (removed.ok() && why == LeaveReason::kStranded) {
    removed = KeepMoved(env, identity, folder, since);
  }
  if (removed.ok() && is_moved) {
    removed = KeepMoved(env, identity, storage::AsideFolder(folder), since);
  }
  if (removed.ok() && why == LeaveReason::kDamaged) {
    removed = SetAside(env, identity.group, folder);
  } else if (removed.ok()) {
    removed = storage::Log::GiveUp(env.fs, env.kv, identity.group, folder);
    if (removed.ok()) removed = RemoveRows(env, identity.group);
  }
  if (removed.ok() && why == LeaveReason::kDeleted) removed = store.Remove(identity.group);
  if (!removed.ok()) {
    LogWarn("{}: cannot delete or rename the directory {} of the closed replica: {}",
            storage::PartitionName(identity), folder, removed.ToString());
  }
  return removed;
}

}  // namespace garam
