// How long a peer may be silent before it is suspected. While its heartbeats arrive on time, the
// timeout is `suspect_after`, which equals some number of heartbeat intervals. If recent heartbeats
// arrived late, as on a busy machine, the timeout is that number times the longest recent gap, up
// to 1.2 s. A longer gap is ignored: the peer was stopped or disconnected, not busy.
//
// A longer timeout does not delay the detection of a crash, because a dead process closes its
// connections. It only delays the detection of a stopped or disconnected peer by some tenths of a
// second, which costs less than a needless election.
#pragma once

#include "common/clock.h"
#include "raft/types.h"

namespace garam::raft {

class AdaptiveTimeout {
 public:
  explicit AdaptiveTimeout(const Timing& timing) : timing_(timing) {}

  // Records the time between the peer's previous heartbeat and the one that arrived at `now`.
  void RecordGap(Duration gap, MonoTime now);
  Duration silence_max() const;

 private:
  Duration upper_limit() const;

  const Timing timing_;
  // The longest gap in the current window and in the previous one.
  MonoTime window_start_{};
  Duration longest_{};
  Duration previous_longest_{};
};

}  // namespace garam::raft
