// Splits long work on an event loop into steps, so that the loop serves other tasks in between.
//
// Threads:   call from any thread; the steps run on the executor.
// Ownership: the executor outlives the work, and owns `step` until it returns false.
#pragma once

#include <utility>

#include "common/executor.h"

namespace garam {

// Posts `step`, and posts it again each time it returns true.
template <class Step>
void RunInSteps(Executor& executor, Step step) {
  executor.Post([&executor, step = std::move(step)]() mutable {
    if (step()) RunInSteps(executor, std::move(step));
  });
}

}  // namespace garam
