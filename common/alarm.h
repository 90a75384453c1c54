// A reusable one-shot timer. It fires once, at the earliest time that was requested since it last
// fired.
//
// Threads:   the executor's.
// Ownership: the executor outlives it. A destroyed alarm does not fire.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "common/executor.h"
#include "common/lifetime.h"

namespace garam {

class Alarm {
 public:
  Alarm(Executor& executor, std::function<void()> on_fire)
      : executor_(executor), on_fire_(std::move(on_fire)) {}
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  void ArmNoLaterThan(MonoTime when) {
    if (set() && when_ <= when) return;
    Cancel();
    when_ = when;
    timer_ = executor_.PostAt(when, lifetime_.Guard([this] {
      timer_ = kNoTimer;
      on_fire_();
    }));
  }
  void Cancel() {
    if (set()) executor_.Cancel(std::exchange(timer_, kNoTimer));
  }
  bool set() const { return timer_ != kNoTimer; }

 private:
  Executor& executor_;
  const std::function<void()> on_fire_;
  TimerId timer_ = kNoTimer;
  MonoTime when_;
  Lifetime lifetime_;
};

}  // namespace garam
