#include "common/background/rate_control.h"

#include <algorithm>

namespace garam {
namespace {

// Copies, compaction and deletion must keep up with the producers, however slow the writes get.
constexpr double kKeepUpFactor = 2;
// Smaller differences are the noise of the kernel's scheduler.
constexpr Duration kLatencyTolerance = Micros(100);

// The mean of fewer writes varies too much.
constexpr int64_t kJudgedWritesMin = 10;

Duration SlowAbove(Duration usual) { return usual * 3 / 2 + kLatencyTolerance; }

double RateOfInterval(int64_t bytes) {
  return static_cast<double>(bytes) / std::chrono::duration<double>(RateControl::kInterval).count();
}

}  // namespace

void RateControl::EndInterval(const Interval& interval) {
  const double used = std::max(0.0, RateOfInterval(interval.background_bytes) - keep_up_rate_);
  keep_up_rate_ = (keep_up_rate_ + kKeepUpFactor * RateOfInterval(interval.producer_bytes)) / 2;
  // At a low rate, not every interval has a step.
  recently_used_ = std::max(used, 0.75 * recently_used_);
  has_slow_writes_ = false;
  AddWrites(interval, used <= 1.5 * rate_min_ || spare_rate_ <= rate_min_);
  if (has_slow_writes_ || interval.slows_peer) {
    spare_rate_ = std::min(spare_rate_, used) / 2;
  } else if (interval.writes > 0) {
    // A rate that was not used is not known to be harmless.
    spare_rate_ = std::min(1.25 * spare_rate_, 2 * std::max(recently_used_, rate_min_));
  } else {
    spare_rate_ = std::min(2 * spare_rate_, kUnlimited);
  }
  spare_rate_ = std::max(spare_rate_, rate_min_);
}

// Fewer writes are judged only if no further ones could bring their mean down to the usual one.
void RateControl::AddWrites(const Interval& interval, bool is_background_minimal) {
  if (interval.writes == 0) return;
  sample_.writes += interval.writes;
  sample_.time += interval.write_time;
  sample_.is_background_minimal &= is_background_minimal;
  if (usual_latency_ && sample_.writes < kJudgedWritesMin &&
      sample_.time <= kJudgedWritesMin * SlowAbove(*usual_latency_))
    return;
  JudgeLatency(sample_.time / sample_.writes, sample_.is_background_minimal);
  sample_ = {};
}

// The usual latency must not rise because of background work, or that work would take ever more.
void RateControl::JudgeLatency(Duration mean, bool is_background_minimal) {
  has_slow_writes_ = !usual_latency_ || mean > SlowAbove(*usual_latency_);
  if (!usual_latency_) {
    if (is_background_minimal) usual_latency_ = mean;
  } else if (is_background_minimal || mean < *usual_latency_) {
    // One long stall, as during an election, has a limited effect.
    const Duration limit = 4 * *usual_latency_ + kLatencyTolerance;
    *usual_latency_ += (std::min(mean, limit) - *usual_latency_) / 4;
  }
}

}  // namespace garam
