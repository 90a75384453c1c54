// How long a peer may be silent before it is suspected: `suspect_after`, while its heartbeats
// come in time. Where some have lately come late, as from a busy machine or to one, the same number
// of heartbeats takes longer; 1.2 s at most. A peer that was away for longer than that was not
// busy but stopped, or cut off, and is given no more time for it.
//
// A process that dies closes its streams: only one that is stopped, or cut off, is noticed by its
// silence, and an election for nothing costs more than some tenths of a second there.
#pragma once

#include "common/clock.h"
#include "raft/types.h"

namespace garam::raft {

class AdaptiveTimeout {
 public:
  explicit AdaptiveTimeout(const Timing& timing) : timing_(timing) {}

  // `gap` lay between two heartbeats of the peer, the second of which has just come.
  void Note(Duration gap, MonoTime now);
  Duration silence_max() const;

 private:
  Duration most() const;

  const Timing timing_;
  // The longest gaps of this stretch of time and of the one before it.
  MonoTime stretch_began_{};
  Duration longest_{};
  Duration longest_before_{};
};

}  // namespace garam::raft
