// Periodic work runs at multiples of a period on the monotonic clock. Tasks then share their
// wake-ups, which cost an idle broker more than the tasks do. So do the brokers of one host.
//
// Threads: any; pure.
#pragma once

#include "common/clock.h"

namespace garam {

// The last multiple of `period` that is not after `time`.
inline MonoTime RoundDown(MonoTime time, Duration period) {
  return time - time.time_since_epoch() % period;
}

// The time for a task that is due after `delay`. If that is long, the task runs up to 100 ms early.
inline MonoTime SharedInstant(MonoTime now, Duration delay) {
  constexpr Duration kPeriod = Millis(100);
  return delay < 3 * kPeriod ? now + delay : RoundDown(now + delay, kPeriod);
}

}  // namespace garam
