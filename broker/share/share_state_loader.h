// Loads the state of a share partition from the group's coordinator, applies
// share.auto.offset.reset if it has no start offset, and removes the offsets that a truncation of
// the log has made invalid. It repeats what fails for a transient reason.
//
// Threads:   the partition's shard.
// Ownership: a part of SharePartition. If it is destroyed first, `done` is not called.
// Errors:    kGroupNotFound; kNotLeader and the other errors of a partition that cannot be read.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/share/share_context.h"
#include "common/alarm.h"
#include "common/lifetime.h"

namespace garam {

// The high watermark and the leader epoch of a leader or a read-only replica.
absl::StatusOr<FoundOffset> FindPartitionEnd(Partition& partition);

// The same, if this replica is the leader of a writable partition.
// kLeaderNotReady if it has been elected and does not know the high watermark yet.
absl::StatusOr<FoundOffset> FindEndAsLeader(Partition& partition, std::optional<Term> leader_epoch);

// The leader's own epoch, and the last ones before it that have records.
absl::StatusOr<std::vector<EpochStart>> LastEpochsOf(const Partition& partition, Term leader_epoch);

class ShareStateLoader {
 public:
  struct Loaded {
    ShareOwner owner;
    ShareState state;
    bool changed = false;  // It differs from the stored state.
  };
  // May be called before Start returns, and must not destroy the loader.
  using Done = std::function<void(absl::StatusOr<Loaded>)>;

  ShareStateLoader(const ShareContext& context, Done done);

  void Start();
  // `done` will not be called.
  void Stop();

 private:
  void OnLoaded(ShareOwner owner, absl::StatusOr<ShareState> stored);
  absl::StatusOr<ShareState> FitToLog(ShareState state, const FoundOffset& end) const;
  void FindFirstStart(ShareOwner owner, Offset log_end, std::vector<EpochStart> epochs);
  void OnError(const absl::Status& status);
  void RetryLater();

  const ShareContext& context_;
  const Done done_;
  RetryDelay delay_;
  Alarm retry_;
  Lifetime lifetime_;
};

}  // namespace garam
