// What all background work over the partitions of this broker is made of: steps at times of its own
// choice, and visits to partitions on their shards, whose answers come back.
//
// Threads:   executor 0, where it is made and destroyed, but for what AtHome returns.
// Ownership: what Env refers to outlives it. No step and no answer runs once it is destroyed.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "broker/partition/partition_set.h"
#include "common/alarm.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

class Sweep {
 public:
  using PartitionPtr = std::shared_ptr<DataPartition>;

  struct Env {
    std::vector<Executor*> executors;  // One a shard.
    const Clock& clock;
    const PartitionSet& partitions;
  };

  Sweep(const Env& env, std::function<void()> step)
      : env_(env), next_(*env_.executors[0], std::move(step)) {}

  MonoTime now() const { return env_.clock.Mono(); }
  // Those that are open here, by group.
  std::vector<PartitionPtr> partitions() const { return env_.partitions.All(); }
  // The first of them from `group` on; null when there is none.
  PartitionPtr PartitionFrom(RaftGroupId group) const { return env_.partitions.FindFrom(group); }

  // Takes the next step once `when` has come. A step that is already planned stays the next one.
  void StepAt(MonoTime when) {
    if (!next_.set()) next_.ArmNoLaterThan(when);
  }

  // Runs `work` on the partition's shard.
  void Visit(const PartitionPtr& partition, absl::AnyInvocable<void(DataPartition&) &&> work) const;

  // A function for any thread that passes its argument on to `answer` on executor 0.
  template <class Answer>
  auto AtHome(Answer answer) const {
    return [&home = *env_.executors[0], weak = std::weak_ptr<bool>(alive_),
            answer = std::move(answer)](auto result) mutable {
      home.Post([weak, answer = std::move(answer), result = std::move(result)] {
        if (!weak.expired()) answer(result);
      });
    };
  }

 private:
  const Env env_;
  Alarm next_;  // The next step.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace garam
