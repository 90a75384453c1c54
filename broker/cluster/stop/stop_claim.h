// The protocol by which nodes that wait to stop take turns (docs/design/safe-stops.md#claims).
//
// A waiting node repeats one check: it asks each live peer for its phase, and then decides,
// counting as down every peer that claims, stops or does not respond. Of two nodes that claim, the
// later one therefore sees the claim of the earlier one.
//
// Threads: any. Pure.
#pragma once

#include <algorithm>
#include <vector>

#include "broker/peers/peers.h"
#include "common/ids.h"

namespace garam {

constexpr bool CountsAsDown(StopPhase phase) { return phase >= StopPhase::kClaiming; }

// The phase after a check that began in `phase`, which is kWaiting or kClaiming. `claiming` are the
// nodes whose claims the check has seen.
inline StopPhase NextStopPhase(NodeId self, StopPhase phase, bool can_stop,
                               const std::vector<NodeId>& claiming) {
  if (phase == StopPhase::kWaiting) return can_stop ? StopPhase::kClaiming : StopPhase::kWaiting;
  if (can_stop) return StopPhase::kStopping;
  // The lowest id keeps its claim until the others have withdrawn theirs. Any other claim that
  // cannot be used is withdrawn, because it may block the node whose restart would help.
  const auto is_lower = [self](NodeId node) { return node < self; };
  const auto is_higher = [self](NodeId node) { return node > self; };
  const bool wins =
      std::ranges::none_of(claiming, is_lower) && std::ranges::any_of(claiming, is_higher);
  return wins ? StopPhase::kClaiming : StopPhase::kWaiting;
}

}  // namespace garam
