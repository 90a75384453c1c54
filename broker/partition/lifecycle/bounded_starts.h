// Starts asynchronous operations in order, with a limit on how many run concurrently.
//
// Threads:   the executor's. An operation must not report its end from within its start.
// Ownership: the executor and the clock outlive it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <limits>
#include <utility>

#include "common/clock.h"
#include "common/executor.h"
#include "common/lifetime.h"

namespace garam {

class BoundedStarts {
 public:
  static constexpr int kPausePerDelay = 8;
  static constexpr Duration kPauseMin =
      std::chrono::milliseconds(1);  // Shorter pauses are skipped.
  static constexpr Duration kPauseMax = std::chrono::milliseconds(50);

  BoundedStarts(Executor& executor, const Clock& clock, size_t running_max)
      : executor_(executor), clock_(clock), running_max_(running_max) {}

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
  // Done for bulk work, which must leave processor time for client requests. The operation finished
  // on another thread at `finished`, so the time since then measures how late the event loops are.
  // The next operation waits for a multiple of it (docs/design/membership.md#large-changes).
  void DoneAndPause(MonoTime finished) {
    const MonoTime now = clock_.Mono();
    const Duration pause = std::min(kPausePerDelay * (now - finished), kPauseMax);
    if (pause < kPauseMin) return Done();
    executor_.PostAt(now + pause, lifetime_.Guard([this] { Done(); }));
  }
  // Starts all waiting operations.
  void RemoveLimit() {
    running_max_ = std::numeric_limits<size_t>::max();
    StartWaiting();
  }
  // Discards all waiting operations.
  void DropWaiting() { waiting_.clear(); }
  size_t waiting() const { return waiting_.size(); }

 private:
  void StartWaiting() {
    while (!waiting_.empty() && running_ < running_max_) {
      Task start = std::move(waiting_.front());
      waiting_.pop_front();
      ++running_;
      std::move(start)();
    }
  }

  Executor& executor_;
  const Clock& clock_;
  size_t running_max_;
  size_t running_ = 0;
  std::deque<Task> waiting_;
  Lifetime lifetime_;
};

}  // namespace garam
