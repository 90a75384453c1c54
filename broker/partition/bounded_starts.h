// Starts asynchronous operations in order, with a limit on how many are under way at once.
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
  explicit BoundedStarts(size_t under_way_max) : under_way_max_(under_way_max) {}

  // Calls `start` now, or after enough earlier operations have called Done.
  void Add(Task start) {
    waiting_.push_back(std::move(start));
    StartWaiting();
  }
  // One operation has ended.
  void Done() {
    --under_way_;
    StartWaiting();
  }
  // Starts everything that waits.
  void RemoveLimit() {
    under_way_max_ = std::numeric_limits<size_t>::max();
    StartWaiting();
  }
  // Forgets everything that waits.
  void DropWaiting() { waiting_.clear(); }

 private:
  void StartWaiting() {
    while (!waiting_.empty() && under_way_ < under_way_max_) {
      Task start = std::move(waiting_.front());
      waiting_.pop_front();
      ++under_way_;
      std::move(start)();
    }
  }

  size_t under_way_max_;
  size_t under_way_ = 0;
  std::deque<Task> waiting_;
};

}  // namespace garam
