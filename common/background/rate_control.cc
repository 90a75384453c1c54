#include "common/background/rate_control.h"

#include <algorithm>

namespace garam {
namespace {

// Copies, compaction and deletion must keep up with the producers, however slow the writes get.
constexpr double kKeepUpFactor = 2;
// Smaller differences are the noise of the kernel's scheduler.
constexpr Duration kLatencyTolerance = Micros(100);

double RateOfInterval(int64_t bytes) {
  return static_cast<double>(bytes) / std::chrono::duration<double>(RateControl::kInterval).count();
}

}  // namespace

void RateControl::EndInterval(const Interval& interval) {
  const double used = std::max(0.0, RateOfInterval(interval.background_bytes) - keep_up_rate_);
  keep_up_rate_ = (keep_up_rate_ + kKeepUpFactor * RateOfInterval(interval.producer_bytes)) / 2;
  if (interval.writes > 0) {
    JudgeLatency(interval.write_time / interval.writes,
                 used <= 1.5 * rate_min_ || spare_rate_ <= rate_min_);
  } else {
    has_slow_writes_ = false;
  }
  if (has_slow_writes_ || interval.slows_peer) {
    spare_rate_ = std::min(spare_rate_, used) / 2;
  } else if (interval.writes > 0) {
    // A rate that was not used is not known to be harmless.
    spare_rate_ = std::min(1.25 * spare_rate_, 2 * std::max(used, rate_min_));
  } else {
    spare_rate_ = std::min(2 * spare_rate_, kUnlimited);
  }
  spare_rate_ = std::max(spare_rate_, rate_min_);
}

// The usual latency must not rise because of background work, or that work would take ever more.
void RateControl::JudgeLatency(Duration mean, bool is_background_minimal) {
  has_slow_writes_ = !usual_latency_ || mean > *usual_latency_ * 3 / 2 + kLatencyTolerance;
  if (!usual_latency_) {
    if (is_background_minimal) usual_latency_ = mean;
  } else if (is_background_minimal || mean < *usual_latency_) {
    // One long stall, as during an election, has a limited effect.
    const Duration limit = 4 * *usual_latency_ + kLatencyTolerance;
    *usual_latency_ += (std::min(mean, limit) - *usual_latency_) / 4;
  }
}

}  // namespace garam
