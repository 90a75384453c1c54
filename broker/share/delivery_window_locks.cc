// The locks of a delivery window (docs/design/share-groups.md#delays-and-failovers).
#include <algorithm>
#include <utility>

#include "broker/share/delivery_window.h"
#include "common/check.h"

namespace garam {

std::shared_ptr<DeliveryWindow::Lock> DeliveryWindow::NewLock(const std::string& member,
                                                              Duration duration, MonoTime now) {
  return std::make_shared<Lock>(Lock{member, now + duration, now + duration / 2});
}

// From the first acquired range to the last one, as of the last Normalize.
std::ranges::subrange<DeliveryWindow::Ranges::iterator> DeliveryWindow::RangesWithLocks() {
  if (!first_acquired_) return {ranges_.end(), ranges_.end()};
  return {ranges_.lower_bound(*first_acquired_), ranges_.upper_bound(last_acquired_)};
}

// This and the next method take an acquired range.
bool DeliveryWindow::IsDelayedIfReleased(const Range& range) const {
  return backoff_.enabled() && range.delivery_count < delivery_count_limit_ &&
         !range.lock->unsent_fetch;
}

// A last attempt is never stored ahead, so a failover causes no dead letter.
bool DeliveryWindow::IsStoredAsReleased(const Range& range) const {
  return range.lock->release_revision > 0 && range.delivery_count < delivery_count_limit_;
}

void DeliveryWindow::SummarizeLock(Offset first, const Range& range) {
  if (!first_acquired_) first_acquired_ = first;
  last_acquired_ = range.last;
  const Lock& lock = *range.lock;
  if (lock.release_revision > stored_revision_) {
    has_unstored_releases_ = true;
    return;
  }
  const bool is_to_store = lock.release_revision == 0 && IsDelayedIfReleased(range);
  next_lock_check_ = std::min(next_lock_check_.value_or(MonoTime::max()),
                              is_to_store ? lock.half_over_at : lock.expires_at);
}

void DeliveryWindow::MarkSent(int64_t fetch_id, const ShareSettings& settings, MonoTime now) {
  std::shared_ptr<Lock> sent;
  for (auto& [first, range] : RangesWithLocks()) {
    if (!range.AwaitsFetch(fetch_id)) continue;
    if (!sent) sent = NewLock(range.lock->member, settings.lock_duration, now);
    range.lock = sent;
  }
  Normalize();
}

void DeliveryWindow::UndoAcquire(int64_t fetch_id) {
  for (auto& [first, range] : RangesWithLocks()) {
    if (range.AwaitsFetch(fetch_id)) UndoDelivery(range);
  }
  Normalize();
}

void DeliveryWindow::UndoDelivery(Range& range) {
  GARAM_CHECK(range.state == DeliveryState::kAcquired);
  range.state = DeliveryState::kAvailable;
  range.lock = nullptr;
  --range.delivery_count;
}

void DeliveryWindow::Renew(const std::shared_ptr<Lock>& renewed, Range& range) {
  if (range.lock->unsent_fetch) return;
  if (IsStoredAsReleased(range)) ++revision_;
  range.lock = renewed;
}

// The ranges of one call share `released`, which is null at first, so that neighbours are joined.
void DeliveryWindow::ReleaseRange(const ShareSettings& settings, MonoTime now,
                                  std::shared_ptr<Lock>& released, Range& range) {
  if (!IsDelayedIfReleased(range)) return EndLock(settings, range);
  if (!released) released = NewLock(range.lock->member, Duration(0), now);
  released->released = true;
  released->release_revision = ++revision_;
  range.lock = released;
}

// The delivery counts only if the records were sent.
void DeliveryWindow::EndLock(const ShareSettings& settings, Range& range) {
  if (range.lock->unsent_fetch) return UndoDelivery(range);
  if (!IsStoredAsReleased(range)) return Apply(AcknowledgeType::kRelease, settings, range);
  range.state = DeliveryState::kAvailable;
  StartDelay(range.lock->expires_at, /*is_next_delay=*/false, range);
  range.lock = nullptr;
}

void DeliveryWindow::Release(const std::string& member, const ShareSettings& settings,
                             MonoTime now) {
  UseSettings(settings);
  std::shared_ptr<Lock> released;
  for (auto& [first, range] : RangesWithLocks()) {
    if (range.HeldBy(member)) ReleaseRange(settings, now, released, range);
  }
  Normalize();
}

int64_t DeliveryWindow::CheckLocks(const ShareSettings& settings, MonoTime now) {
  UseSettings(settings);
  int64_t expired = 0;
  for (auto& [first, range] : RangesWithLocks()) {
    if (!range.lock) continue;
    Lock& lock = *range.lock;
    if (lock.release_revision == 0 && lock.half_over_at <= now && IsDelayedIfReleased(range)) {
      lock.release_revision = ++revision_;
    }
    if (lock.expires_at > now || lock.release_revision > stored_revision_) continue;
    if (!lock.released) expired += range.last - first + 1;
    EndLock(settings, range);
  }
  Normalize();
  return expired;
}

bool DeliveryWindow::WithdrawExpiries(MonoTime now) {
  const uint64_t before = revision_;
  for (auto& [first, range] : RangesWithLocks()) {
    if (!range.lock || range.lock->released || range.lock->expires_at <= now) continue;
    if (std::exchange(range.lock->release_revision, 0) > 0) ++revision_;
  }
  Normalize();
  return revision_ != before;
}

int64_t DeliveryWindow::MarkStored(uint64_t revision, const ShareSettings& settings, MonoTime now) {
  stored_revision_ = revision;
  return has_unstored_releases_ ? CheckLocks(settings, now) : 0;
}

}  // namespace garam
