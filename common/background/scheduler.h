// Runs the steps of one shard's background work when the broker's budget allows them
// (docs/design/scheduling.md#background-work). The steps of one kind of work run in order.
//
// Threads:   the executor's.
// Ownership: the constructor's arguments outlive it. Waiting steps are destroyed with it.
#pragma once

#include <array>
#include <cstddef>
#include <deque>

#include "common/background/budget.h"
#include "common/executor.h"
#include "common/lifetime.h"

namespace garam {

class BackgroundScheduler {
 public:
  BackgroundScheduler(BackgroundBudget& budget, Executor& executor, const Clock& clock)
      : budget_(budget), executor_(executor), clock_(clock) {}

  struct Step {
    BackgroundWork work;
    size_t bytes;  // The disk traffic that it stands for.
    // Once it has ended, the step does not run, and takes nothing from the budget.
    Lifetime::Token owner;
    Task task;
    NodeId peer = kNoNode;  // Receives the bytes.
  };

  // Runs the step later.
  void Run(Step step);

 private:
  void ScheduleFirst(std::deque<Step>& queue);

  BackgroundBudget& budget_;
  Executor& executor_;
  const Clock& clock_;
  // The first step of each queue is scheduled.
  std::array<std::deque<Step>, kBackgroundWorkKinds> queues_;
  Lifetime lifetime_;
};

}  // namespace garam
