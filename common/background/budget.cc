#include "common/background/budget.h"

#include <algorithm>
#include <utility>

namespace garam {
namespace {

// So many intervals without writes remove the limit.
constexpr int kIdleIntervalsMax = 20;
// A peer's slow writes may be due to the bytes that it received this long ago.
constexpr Duration kPeerAffectedFor = Millis(500);

}  // namespace

void BackgroundBudget::EndIntervals(MonoTime now) {
  for (int i = 0; now >= interval_end_; ++i) {
    control_.EndInterval(std::exchange(interval_, {}));
    interval_end_ = (i < kIdleIntervalsMax ? interval_end_ : now) + RateControl::kInterval;
  }
}

MonoTime BackgroundBudget::Reserve(BackgroundWork work, size_t bytes, NodeId peer, MonoTime now) {
  const MutexLock lock(mutex_);
  EndIntervals(now);
  MonoTime& free_at = free_at_[static_cast<size_t>(work)];
  const MonoTime at = std::max(now, free_at);
  const auto kinds = std::ranges::count_if(
      free_at_, [&](const MonoTime& other) { return &other == &free_at || other > now; });
  const double share = control_.rate() / static_cast<double>(kinds);
  const std::chrono::duration<double> cost(static_cast<double>(bytes) / share);
  free_at = at + std::chrono::duration_cast<Duration>(cost);
  interval_.background_bytes += static_cast<int64_t>(bytes);
  if (peer != kNoNode) last_sent_[peer] = at;
  return at;
}

void BackgroundBudget::OnProducerWrite(size_t bytes, Duration latency, MonoTime now) {
  const MutexLock lock(mutex_);
  EndIntervals(now);
  interval_.producer_bytes += static_cast<int64_t>(bytes);
  ++interval_.writes;
  interval_.write_time += latency;
}

void BackgroundBudget::OnCatchUpReceived(size_t bytes, MonoTime now) {
  const MutexLock lock(mutex_);
  EndIntervals(now);
  interval_.background_bytes += static_cast<int64_t>(bytes);
}

void BackgroundBudget::OnPeerHasSlowWrites(NodeId peer, MonoTime now) {
  const MutexLock lock(mutex_);
  EndIntervals(now);
  std::erase_if(last_sent_,
                [now](const auto& sent) { return now - sent.second > kPeerAffectedFor; });
  if (last_sent_.contains(peer)) interval_.slows_peer = true;
}

bool BackgroundBudget::HasSlowWrites(MonoTime now) {
  const MutexLock lock(mutex_);
  EndIntervals(now);
  return control_.has_slow_writes();
}

double BackgroundBudget::Rate(MonoTime now) {
  const MutexLock lock(mutex_);
  EndIntervals(now);
  return control_.rate();
}

}  // namespace garam
