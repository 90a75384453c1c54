// The retry backoff of a delivery window (docs/design/share-groups.md#retry-backoff).
#include <algorithm>

#include "broker/share/delivery_window.h"
#include "common/mutation.h"
#include "common/shared_instant.h"

namespace garam {

Duration DeliveryWindow::Range::DelayWith(const RetryBackoff& backoff) const {
  if (Mutated(Mutation::kShareDelayConstant)) return backoff.initial;
  return backoff.After(static_cast<int16_t>(delivery_count + (has_next_delay ? 1 : 0)));
}

// Delays the range if it waits for another delivery.
void DeliveryWindow::StartDelay(MonoTime from, bool is_next_delay, Range& range) const {
  if (!backoff_.enabled() || range.state != DeliveryState::kAvailable) return;
  if (range.delivery_count <= 0) return;
  range.has_next_delay = is_next_delay;
  range.due_at = from + range.DelayWith(backoff_);
}

// The delays keep their beginnings, and get the new lengths.
void DeliveryWindow::UseSettings(const ShareSettings& settings) {
  if (settings.backoff == backoff_ && settings.delivery_count_limit == delivery_count_limit_)
    return;
  for (auto& [first, range] : ranges_) {
    // The limit decides whether the record is stored as released.
    if (range.lock && range.lock->release_revision > 0) range.lock->release_revision = ++revision_;
    if (!settings.backoff.enabled()) range.EndDelay();
    if (range.delayed())
      range.due_at += range.DelayWith(settings.backoff) - range.DelayWith(backoff_);
  }
  backoff_ = settings.backoff;
  delivery_count_limit_ = settings.delivery_count_limit;
}

// The delays with the same result end together, so neighbours among them can be one range.
MonoTime DeliveryWindow::RoundUpDueTime(MonoTime due_at) const {
  const auto step = std::clamp<Duration>(backoff_.initial / 100, Millis(1), Millis(1000));
  return RoundDown(due_at + step, step);
}

std::optional<MonoTime> DeliveryWindow::next_delay_end() const {
  if (!next_due_) return std::nullopt;
  return RoundUpDueTime(*next_due_);
}

bool DeliveryWindow::EndDelays(const ShareSettings& settings, MonoTime now) {
  if (settings.backoff == backoff_ && (!next_due_ || now < *next_due_)) return false;
  UseSettings(settings);
  for (auto& [first, range] : ranges_) {
    if (range.delayed() && range.due_at <= now) range.EndDelay();
  }
  Normalize();
  return true;
}

}  // namespace garam
