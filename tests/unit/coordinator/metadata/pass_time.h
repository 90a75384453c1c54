// Advances a test's clock, and calls the coordinator's Tick at each deadline on the way.
#pragma once

#include <algorithm>
#include <optional>

#include "common/clock.h"
#include "common/types/hosted_coordinator.h"

namespace garam {

inline void PassTime(Duration time, Moment& now, HostedCoordinator& coordinator) {
  const auto pass_to = [&now](MonoTime when) {
    now.wall_ms += std::chrono::duration_cast<Millis>(when - now.mono).count();
    now.mono = when;
  };
  const MonoTime until = now.mono + time;
  while (true) {
    const std::optional<MonoTime> next = coordinator.NextDeadline();
    if (!next || *next > until) break;
    pass_to(std::max(*next, now.mono));
    coordinator.Tick();
  }
  pass_to(until);
}

}  // namespace garam
