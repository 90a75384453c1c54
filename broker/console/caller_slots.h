// Bounds the pending requests of all callers, and leaves some of them to others than the busiest.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "common/mutex.h"

namespace garam::console {

class CallerSlots {
 public:
  CallerSlots(size_t slots_max, size_t slots_of_caller_max)
      : slots_max_(slots_max), slots_of_caller_max_(slots_of_caller_max) {}

  [[nodiscard]] bool Take(const std::string& caller) {
    const MutexLock lock(mutex_);
    if (taken_.size() >= slots_max_ || taken_.count(caller) >= slots_of_caller_max_) return false;
    taken_.insert(caller);
    return true;
  }

  // Once for each successful Take.
  void Release(const std::string& caller) {
    const MutexLock lock(mutex_);
    taken_.erase(taken_.find(caller));
  }

 private:
  const size_t slots_max_;
  const size_t slots_of_caller_max_;
  Mutex mutex_;
  std::multiset<std::string> taken_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam::console
