// Stores how far each partition of a shard is known to be committed, so that a replica that starts
// without a majority can serve those records. The writes are batched and not synced: a lost write
// only leaves an earlier point.
//
// Threads:   the shard's executor, except for the static functions.
// Ownership: the executor, the pool and the store outlive it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/lifetime.h"
#include "storage/kv/kv_store.h"

namespace garam {

// A committed entry. It applies to a log only if that log has `term` at `index`.
struct CommitPoint {
  LogIndex index{};
  Term term{};
  Offset high_watermark{};  // The offset that follows the entry.

  friend bool operator==(const CommitPoint&, const CommitPoint&) = default;
};

class CommitPoints {
 public:
  CommitPoints(Executor& executor, BlockingPool& pool, storage::KvStore& kv)
      : executor_(executor), pool_(pool), kv_(kv) {}

  void Save(RaftGroupId group, const CommitPoint& point);
  // Calls `done` once no write for the group is pending, which may be at once.
  void AwaitSaved(RaftGroupId group, Task done);

  // Blocks. A value that cannot be decoded counts as none.
  static absl::StatusOr<std::optional<CommitPoint>> Load(storage::KvStore& kv, RaftGroupId group);
  static std::string KeyOf(RaftGroupId group);

 private:
  void Write();
  void OnWritten();

  Executor& executor_;
  BlockingPool& pool_;
  storage::KvStore& kv_;
  std::map<RaftGroupId, CommitPoint> queued_;
  std::map<RaftGroupId, CommitPoint> writing_;
  bool busy_ = false;  // Write is posted, or its job has not finished.
  std::vector<std::pair<RaftGroupId, Task>> waiters_;
  Lifetime lifetime_;
};

}  // namespace garam
