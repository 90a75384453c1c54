// Starts asynchronous operations in order, with a limit on how many run concurrently.
//
// Threads: one at a time. An operation must not call Done from within its start.
#pragma once

#include <cstddef>
#include <deque>
#include <limits>
#include <utility>

#include "common/executor.h"

namespace garam {

class BoundedStarts {
 public:
  explicit BoundedStarts(size_t running_max) : running_max_(running_max) {}

  // Calls `start` now, or after enough earlier operations have called Done.
  void Add(Task start) {
    waiting_.push_back(std::move(start));
    StartWaiting();
  }
  // Reports that one operation has finished.
  void Done() {
    --running_;
    StartWaiting();
  }
  // Starts all waiting operations.
  void RemoveLimit() {
    running_max_ = std::numeric_limits<size_t>::max();
    StartWaiting();
  }
  // Discards all waiting operations.
  void DropWaiting() { waiting_.clear(); }

 private:
  void StartWaiting() {
    while (!waiting_.empty() && running_ < running_max_) {
      Task start = std::move(waiting_.front());
      waiting_.pop_front();
      ++running_;
      std::move(start)();
    }
  }

  size_t running_max_;
  size_t running_ = 0;
  std::deque<Task> waiting_;
};

}  // namespace garam
