// Writes metadata snapshots, one at a time, newest last: an older one never replaces a newer one,
// though both are asked for at once.
//
// A snapshot holds the whole cluster, however little has changed. So each write is followed by a
// pause in proportion to its size, and writing takes a fixed share of the time while commands keep
// coming. The metadata log has what a delayed snapshot lacks.
//
// Threads:   executor 0, where the answers come too.
// Ownership: the store, the pool, the executor and the clock outlive what is under way.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/cluster/metadata/metadata_snapshot.h"
#include "common/alarm.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "storage/kv/kv_store.h"

namespace garam {

class SnapshotKeeper {
 public:
  using Done = absl::AnyInvocable<void(const absl::Status&) &&>;

  SnapshotKeeper(storage::KvStore& kv, BlockingPool& pool, Executor& home, const Clock& clock)
      : kv_(kv), pool_(pool), home_(home), clock_(clock), pause_end_(home, [this] {
          MaybeWrite();
        }) {}

  // Some time, unsynced; of several that wait only the newest is written.
  void Save(const MetadataSnapshot& snapshot);
  // Now; `done` once it, or a newer one, is on stable storage.
  void Keep(const MetadataSnapshot& snapshot, Done done);
  // From now on Save does not wait for the end of a pause: the broker is stopping.
  void StopPausing();

 private:
  void Note(const MetadataSnapshot& snapshot);
  void MaybeWrite();

  storage::KvStore& kv_;
  BlockingPool& pool_;
  Executor& home_;
  const Clock& clock_;
  Alarm pause_end_;
  MonoTime paused_until_{};
  bool pauses_ = true;
  std::optional<MetadataSnapshot> newest_;
  LogIndex synced_members_{0};  // The members_index of the last snapshot that was synced.
  bool unwritten_ = false;
  bool writing_ = false;
  std::vector<Done> waiting_;  // For the next write.
  Lifetime lifetime_;
};

}  // namespace garam
