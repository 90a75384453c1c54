// The context that the parts of a tiered partition share.
//
// Threads:   the partition's shard.
// Ownership: Tiering owns it and the parts.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "broker/partition/leadership.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/tiering/remote_storage.h"
#include "broker/replica/shard.h"
#include "common/alarm.h"
#include "common/lifetime.h"
#include "storage/format/tier_state.h"
#include "storage/remote/partition_objects.h"

namespace garam {

struct TierContext {
  const storage::Log& log() const { return partition.replica.log(); }
  // The committed state, or null.
  const storage::TierStatePtr& state() const { return log().tier(); }
  const TieringSettings& settings() const { return remote->settings(); }
  bool is_copying() const {
    return partition.config->remote_storage && !partition.config->remote_copy_disable;
  }
  MonoTime now() const { return partition.shard.now(); }
  Executor& executor() const { return partition.shard.executor(); }

  // The epochs of all records, and the leader's. An only replica leads before its log has an entry
  // of the term.
  TermRows LeaderEpochs() const {
    TermRows epochs = partition.Epochs();
    epochs.Append(partition.replica.core().term(), log().last_index() + 1, log().next_offset());
    return epochs;
  }

  // Runs `work(objects)` on a pool, and then `then(result)` on the shard, unless `owner` has ended.
  // The partition must have a state.
  template <class Work, class Then>
  void Run(RemoteStorage::Lane lane, const Lifetime& owner, Work work, Then then) const {
    remote->Run(
        lane, executor(),
        [prefix = storage::PartitionPrefix(state()->store_id, partition.identity.topic_id,
                                           partition.identity.index, partition.replica.group()),
         work = std::move(work)](storage::ObjectStore& store) mutable {
          return work(storage::PartitionObjects(store, prefix));
        },
        owner.Guard(std::move(then)));
  }

  PartitionContext& partition;
  const Leadership& leadership;
  const std::shared_ptr<RemoteStorage> remote;
  const std::shared_ptr<RemoteStats> stats;
};

// The error for a client. The cause, which names the store, is only in the broker's log.
inline absl::Status RemoteReadError() {
  return MakeError(Errc::kStorage, "the object store cannot be read now; see the broker's log");
}

// Runs a leader's task, one attempt at a time, with a backoff after a failure.
class TierTask {
 public:
  TierTask(const TierContext& context, Counter& errors, std::function<void()> step)
      : context_(context),
        errors_(errors),
        failing_(context.stats->failing),
        alarm_(context.executor(), [this, step = std::move(step)] {
          if (is_running_) return;
          if (context_.now() < retry_at_) return StepAt(retry_at_);
          step();
        }) {}

  // The step runs no later than `when`, unless an attempt is running or the backoff lasts longer.
  void StepAt(MonoTime when) { alarm_.ArmNoLaterThan(std::max(when, retry_at_)); }
  bool has_failed() const { return failures_ > 0; }

  void Begin() { is_running_ = true; }
  // Ends the attempt to do `action`, and schedules the next step. Returns whether it succeeded.
  bool End(const absl::Status& status, std::string_view action) {
    is_running_ = false;
    failures_ = status.ok() ? 0 : failures_ + 1;
    failing_.Set(status.ok() ? 0 : 1);
    if (!status.ok()) {
      errors_.Add();
      context_.remote->Warn(context_.partition.identity.name(), action, status);
      retry_at_ = context_.now() + context_.remote->Backoff(failures_);
    }
    StepAt(context_.now());
    return status.ok();
  }
  // The step has found nothing to do, so the last failure no longer matters.
  void OnIdle() {
    failures_ = 0;
    failing_.Set(0);
  }

 private:
  const TierContext& context_;
  Counter& errors_;
  GaugePart failing_;
  Alarm alarm_;
  bool is_running_ = false;
  int failures_ = 0;
  MonoTime retry_at_{};
};

}  // namespace garam
