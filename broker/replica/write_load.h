// Tells whether a shard's logs get so many writes that the CPU time of each write matters most.
//
// Threads: the shard's. No clock.
#pragma once

#include <cstddef>

#include "common/clock.h"

namespace garam {

class WriteLoad {
 public:
  static constexpr Duration kInterval = Millis(100);
  static constexpr size_t kHighWrites = 300;  // In one interval.

  void Count(MonoTime now) {
    if (now >= interval_end_) {
      interval_end_ = now + kInterval;
      writes_ = 0;
    }
    if (++writes_ == kHighWrites) high_until_ = interval_end_ + kInterval;
  }

  bool IsHigh(MonoTime now) const { return now < high_until_; }

 private:
  MonoTime interval_end_{};
  MonoTime high_until_{};
  size_t writes_ = 0;
};

}  // namespace garam
