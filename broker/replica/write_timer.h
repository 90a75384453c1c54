// Times one write of a replica at a time. A write is identified by an ascending number.
//
// Threads: the shard's. No clock.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "common/clock.h"

namespace garam {

class WriteTimer {
 public:
  // Does nothing while an earlier write is being timed.
  void Begin(uint64_t write, MonoTime now) {
    if (!timed_) timed_.emplace(write, now);
  }
  bool BeganBefore(MonoTime time) const { return timed_ && timed_->second < time; }
  void Cancel() { timed_.reset(); }

  // All writes up to `write` have ended. Returns when the timed one began, if it is among them.
  std::optional<MonoTime> End(uint64_t write) {
    if (!timed_ || write < timed_->first) return std::nullopt;
    return std::exchange(timed_, std::nullopt)->second;
  }

 private:
  std::optional<std::pair<uint64_t, MonoTime>> timed_;
};

}  // namespace garam
