// The main thread's part of the wait for a safe stop. It ends the wait at garam.shutdown.wait.ms,
// and when an event loop hangs, because the core can notice neither on a hung loop.
//
// Threads:   the main thread.
// Ownership: the clock and the executors outlive it.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

#include "common/clock.h"
#include "common/executor.h"

namespace garam {

class ShutdownWait {
 public:
  ShutdownWait(const Clock& clock, std::vector<Executor*> loops, Duration limit);

  // When to call IsOver next.
  MonoTime next_check() const { return std::min(next_check_, deadline_); }
  // Logs the reason if it returns true.
  bool IsOver();

 private:
  void PingLoops();

  const Clock& clock_;
  const std::vector<Executor*> loops_;
  const MonoTime deadline_;
  MonoTime next_check_;
  const std::shared_ptr<std::atomic<size_t>> unanswered_ = std::make_shared<std::atomic<size_t>>(0);
  int checks_since_ping_ = 0;
};

}  // namespace garam
