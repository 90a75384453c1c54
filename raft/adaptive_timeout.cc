#include "raft/adaptive_timeout.h"

#include <algorithm>
#include <utility>

namespace garam::raft {
namespace {

// A late heartbeat is remembered for one to two windows.
constexpr Duration kGapWindow = std::chrono::minutes(1);

constexpr Duration kSilenceMax = Millis(1200);

}  // namespace

Duration AdaptiveTimeout::upper_limit() const {
  return std::max(timing_.suspect_after, kSilenceMax);
}

void AdaptiveTimeout::RecordGap(Duration gap, MonoTime now) {
  if (gap > upper_limit()) return;
  if (now - window_start_ >= kGapWindow) {
    previous_longest_ = now - window_start_ < 2 * kGapWindow ? longest_ : Duration::zero();
    longest_ = Duration::zero();
    window_start_ = now;
  }
  longest_ = std::max(longest_, gap);
}

Duration AdaptiveTimeout::silence_max() const {
  const double heartbeats = std::chrono::duration<double>(timing_.suspect_after) /
                            std::chrono::duration<double>(timing_.heartbeat);
  const std::chrono::duration<double> longest = std::max(longest_, previous_longest_);
  const auto silence = std::chrono::duration_cast<Duration>(
      std::min<std::chrono::duration<double>>(heartbeats * longest, upper_limit()));
  return std::max(silence, timing_.suspect_after);
}

}  // namespace garam::raft
