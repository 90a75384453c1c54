// Runs the steps of one shard's background work when the broker's budget allows them
// (docs/design/scheduling.md#background-work). The kinds of work that are waiting get equal shares
// of the bytes. The steps of one kind run in order.
//
// Threads:   the executor's.
// Ownership: the constructor's arguments outlive it. Steps that are waiting are destroyed with it.
// A
//            step cannot be cancelled, so guard it with its owner's Lifetime.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "common/background/budget.h"
#include "common/executor.h"
#include "common/lifetime.h"

namespace garam {

enum class BackgroundWork { kCopy, kCompaction, kScrubbing, kDeletion };

class BackgroundScheduler {
 public:
  BackgroundScheduler(BackgroundBudget& budget, Executor& executor, const Clock& clock)
      : budget_(budget), executor_(executor), clock_(clock) {}

  // Runs `step` later. It stands for `bytes` of disk traffic, and sends them to `peer`, if any.
  void Run(BackgroundWork work, size_t bytes, Task step, NodeId peer = kNoNode);

 private:
  struct Step {
    size_t bytes;
    NodeId peer;
    Task task;
  };
  struct Queue {
    std::deque<Step> steps;
    uint64_t served = 0;  // The queue with the fewest bytes is next.
  };

  void ScheduleNext();

  BackgroundBudget& budget_;
  Executor& executor_;
  const Clock& clock_;
  std::array<Queue, static_cast<size_t>(BackgroundWork::kDeletion) + 1> queues_;
  uint64_t last_served_ = 0;  // `served` of the last step's queue, before that step.
  bool is_scheduled_ = false;
  Lifetime lifetime_;
};

}  // namespace garam
