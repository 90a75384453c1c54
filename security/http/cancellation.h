// Ends blocking calls from another thread. A call that waits checks it at short intervals.
//
// Threads: any.
// Errors:  kCancelled, once Cancel has been called.
#pragma once

#include <algorithm>
#include <atomic>
#include <thread>

#include "absl/status/status.h"
#include "common/clock.h"

namespace garam::http_client {

class Cancellation {
 public:
  static constexpr Duration kCheckInterval = Millis(50);

  void Cancel() { is_cancelled_ = true; }

  absl::Status Check() const {
    return is_cancelled_ ? absl::CancelledError("the request was cancelled") : absl::OkStatus();
  }

  absl::Status SleepUntil(MonoTime end) const {
    for (MonoTime now; !is_cancelled_ && (now = SystemClock().Mono()) < end;) {
      std::this_thread::sleep_for(std::min(end - now, kCheckInterval));
    }
    return Check();
  }

 private:
  std::atomic<bool> is_cancelled_ = false;
};

}  // namespace garam::http_client
