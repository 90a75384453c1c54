// A timer that is set again and again. It rings once, at the earliest time that was asked for since
// it last rang.
//
// Threads:   the executor's.
// Ownership: the executor outlives it. A destroyed alarm does not ring.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "common/executor.h"

namespace garam {

class Alarm {
 public:
  Alarm(Executor& executor, std::function<void()> ring)
      : executor_(executor), ring_(std::move(ring)) {}
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  void ArmNoLaterThan(MonoTime when) {
    if (set() && when_ <= when) return;
    Cancel();
    when_ = when;
    timer_ = executor_.PostAt(when, [this, weak = std::weak_ptr<bool>(alive_)] {
      if (weak.expired()) return;
      timer_ = kNoTimer;
      ring_();
    });
  }
  void Cancel() {
    if (set()) executor_.Cancel(std::exchange(timer_, kNoTimer));
  }
  bool set() const { return timer_ != kNoTimer; }

 private:
  Executor& executor_;
  const std::function<void()> ring_;
  TimerId timer_ = kNoTimer;
  MonoTime when_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace garam
