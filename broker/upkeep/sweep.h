// The common part of the background tasks that iterate over this broker's partitions. It schedules
// a task's steps, runs work on a partition's shard, and returns the results to executor 0.
//
// Threads:   executor 0, including construction and destruction. The callbacks that OnHomeExecutor
//            returns may be called on any thread.
// Ownership: the objects that Env refers to outlive it. No step or result callback runs after it is
//            destroyed.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "broker/partition/lifecycle/partition_set.h"
#include "common/alarm.h"
#include "common/background/scheduler.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/lifetime.h"

namespace garam {

class Sweep {
 public:
  using PartitionPtr = std::shared_ptr<DataPartition>;

  struct Env {
    std::vector<Executor*> executors;  // One per shard.
    const Clock& clock;
    const PartitionSet& partitions;
    BackgroundScheduler& background;  // It runs on executor 0.
  };

  Sweep(const Env& env, std::function<void()> step)
      : env_(env), next_(*env_.executors[0], std::move(step)) {}

  MonoTime now() const { return env_.clock.Mono(); }
  // The partitions that are open on this broker, ordered by Raft group ID.
  std::vector<PartitionPtr> partitions() const { return env_.partitions.All(); }
  // The first open partition whose ID is at least `group`, or null.
  PartitionPtr PartitionFrom(RaftGroupId group) const { return env_.partitions.FindFrom(group); }
  // Whether more partitions are about to be open.
  bool is_opening() const { return env_.partitions.is_opening(); }

  // Schedules the next step for about `when`, unless a step is already scheduled.
  void StepAt(MonoTime when);
  void CancelStep() { next_.Cancel(); }

  // As StepAt, once the broker's budget allows `bytes` of background work.
  void StepAfterWork(BackgroundWork work, size_t bytes, MonoTime when) {
    env_.background.Run({work, bytes, lifetime_.token(), [this, when] { StepAt(when); }});
  }

  // Runs `work` on the partition's shard.
  void Visit(const PartitionPtr& partition, absl::AnyInvocable<void(DataPartition&) &&> work) const;

  // Returns a callback for any thread, which passes its argument to `on_result` on executor 0.
  template <class OnResult>
  auto OnHomeExecutor(OnResult on_result) const {
    return [&home = *env_.executors[0], owner = lifetime_.token(),
            on_result = std::move(on_result)](auto result) mutable {
      home.Post([owner, on_result = std::move(on_result), result = std::move(result)] {
        if (!owner.ended()) on_result(result);
      });
    };
  }

 private:
  const Env env_;
  Alarm next_;  // The next step.
  Lifetime lifetime_;
};

}  // namespace garam
