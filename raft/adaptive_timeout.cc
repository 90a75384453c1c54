#include "raft/adaptive_timeout.h"

#include <algorithm>
#include <utility>

namespace garam::raft {
namespace {

// A late heartbeat is remembered for one to two of these.
constexpr Duration kStretch = std::chrono::minutes(1);

constexpr Duration kSilenceMax = Millis(1200);

}  // namespace

Duration AdaptiveTimeout::most() const { return std::max(timing_.suspect_after, kSilenceMax); }

void AdaptiveTimeout::Note(Duration gap, MonoTime now) {
  if (gap > most()) return;
  if (now - stretch_began_ >= kStretch) {
    longest_before_ = now - stretch_began_ < 2 * kStretch ? longest_ : Duration::zero();
    longest_ = Duration::zero();
    stretch_began_ = now;
  }
  longest_ = std::max(longest_, gap);
}

Duration AdaptiveTimeout::silence_max() const {
  const double beats = std::chrono::duration<double>(timing_.suspect_after) /
                       std::chrono::duration<double>(timing_.heartbeat);
  const std::chrono::duration<double> longest = std::max(longest_, longest_before_);
  const auto silence = std::chrono::duration_cast<Duration>(
      std::min<std::chrono::duration<double>>(beats * longest, most()));
  return std::max(silence, timing_.suspect_after);
}

}  // namespace garam::raft
