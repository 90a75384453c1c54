#include "broker/share/delivery_window.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <numeric>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"

namespace garam {
namespace {

// A batch can take the window beyond share.partition.max.record.locks, but not beyond this size.
// Only one archived range can follow.
constexpr int64_t kWindowSizeMax = static_cast<int64_t>(kShareRangesMax) - 1;
// With a backoff, the finished ranges after this many are joined however they were finished.
// Otherwise transaction markers and retried records would fill the window behind a delayed record.
constexpr size_t kExactFinishedRangesMax = 16;
// A fetch can hold unsent records at least this long. It exceeds the time to confirm the leader.
constexpr Duration kUnsentLockDurationMin = Millis(15'000);
// WriteShareGroupState can store any count. That of an available record must not overflow when the
// record is delivered.
constexpr int16_t kAvailableDeliveryCountMax = std::numeric_limits<int16_t>::max() - 1;

// Calls `visit(first, last, type)` for each run of offsets with one type.
template <class Visit>
void ForEachTypeRun(const Acknowledgement& acknowledgement, Visit visit) {
  const std::vector<AcknowledgeType>& types = acknowledgement.types;
  if (types.size() == 1) return visit(acknowledgement.first, acknowledgement.last, types.front());
  for (auto run = types.begin(); run != types.end();) {
    const auto next = std::find_if(run, types.end(), [&](auto type) { return type != *run; });
    visit(acknowledgement.first + (run - types.begin()),
          acknowledgement.first + (next - types.begin() - 1), *run);
    run = next;
  }
}

}  // namespace

absl::Status CheckAcknowledgements(std::span<const Acknowledgement> acknowledgements) {
  Offset previous(-1);
  for (const Acknowledgement& each : acknowledgements) {
    if (each.first == previous && previous >= Offset(0)) {
      return MakeError(Errc::kInvalidRecordState, "an offset is acknowledged twice");  // As Kafka.
    }
    if (each.first <= previous || each.last < each.first) {
      return InvalidRequest("the acknowledged ranges must be ascending and must not overlap");
    }
    if (each.types.size() != 1 &&
        static_cast<int64_t>(each.types.size()) - 1 != each.last - each.first) {
      return InvalidRequest("a range needs one acknowledge type, or one for each offset");
    }
    if (std::ranges::any_of(each.types, [](AcknowledgeType type) {
          return type < AcknowledgeType::kGap || type > AcknowledgeType::kRenew;
        })) {
      return InvalidRequest("the acknowledge type is unknown");
    }
    previous = each.last;
  }
  return absl::OkStatus();
}

DeliveryWindow::DeliveryWindow(const ShareState& state, const ShareSettings& settings, MonoTime now)
    : epochs_(state.epochs),
      start_(state.start),
      end_(state.start),
      backoff_(settings.backoff),
      delivery_count_limit_(settings.delivery_count_limit) {
  GARAM_CHECK(start_ >= Offset(0));
  for (const DeliveryRange& range : state.ranges) {
    GARAM_CHECK(end_ <= range.first && range.first <= range.last);
    GARAM_CHECK(range.state != DeliveryState::kAcquired);
    if (end_ < range.first) Append(range.first - 1, DeliveryState::kAvailable);
    const int16_t deliveries = range.state == DeliveryState::kAvailable
                                   ? std::min(range.delivery_count, kAvailableDeliveryCountMax)
                                   : range.delivery_count;
    Range loaded{range.last, range.state, deliveries, range.rejected};
    if (!Mutated(Mutation::kShareDelayForgotten)) {
      StartDelay(now, /*is_next_delay=*/deliveries + 1 < delivery_count_limit_, loaded);
    }
    ranges_.emplace_hint(ranges_.end(), range.first, std::move(loaded));
    end_ = range.last + 1;
  }
  Normalize();
}

DeliveryRange DeliveryWindow::ToDeliveryRange(const Ranges::value_type& entry) {
  const auto& [first, range] = entry;
  return {first, range.last, range.state, range.delivery_count, range.rejected};
}

void DeliveryWindow::Append(Offset last, DeliveryState state) {
  GARAM_CHECK(last >= end_);
  ranges_.emplace_hint(ranges_.end(), end_, Range{last, state});
  backoff_size_ += last - end_ + 1;
  end_ = last + 1;
}

// Returns the range that begins at `first`.
DeliveryWindow::Ranges::iterator DeliveryWindow::SplitAt(Offset first) {
  GARAM_CHECK(start_ <= first && first <= end_);
  if (first == end_) return ranges_.end();
  const auto containing = std::prev(ranges_.upper_bound(first));
  if (containing->first == first) return containing;
  const auto second = ranges_.emplace_hint(std::next(containing), first, containing->second);
  containing->second.last = first - 1;
  return second;
}

// Calls `change` for the ranges of those offsets of [first, last] that are in the window.
template <class Change>
void DeliveryWindow::Update(Offset first, Offset last, Change change) {
  first = std::max(first, start_);
  last = std::min(last, end_ - 1);
  if (last < first) return;
  const auto stop = SplitAt(last + 1);
  for (auto it = SplitAt(first); it != stop; ++it) change(it->second);
}

void DeliveryWindow::AdvanceStart() {
  while (!ranges_.empty()) {
    const Range& range = ranges_.begin()->second;
    const bool skipped = Mutated(Mutation::kShareStartSkips) &&
                         range.state == DeliveryState::kAvailable && range.delivery_count > 0;
    if (!IsFinished(range.state) && !skipped) return;
    start_ = range.last + 1;
    ranges_.erase(ranges_.begin());
  }
}

// Every change ends with this. It joins equal neighbours, and derives the summaries.
void DeliveryWindow::Normalize() {
  AdvanceStart();
  counts_ = {};
  range_capacity_ = 0;
  backoff_size_ = delayed_count_ = 0;
  has_retries_ = false;
  first_available_.reset();
  next_due_.reset();
  next_lock_check_.reset();
  has_unstored_releases_ = false;
  first_acquired_.reset();
  size_t finished_ranges = 0;
  for (auto next = ranges_.begin(); next != ranges_.end();) {
    auto& [first, range] = *next++;
    if (IsFinished(range.state)) ++finished_ranges;
    const bool joins_finished =
        backoff_.enabled() && IsFinished(range.state) && finished_ranges > kExactFinishedRangesMax;
    while (next != ranges_.end() && Join(range, next->second, joins_finished)) {
      next = ranges_.erase(next);
    }
    Summarize(first, range);
  }
  CheckInvariants();
}

// Extends `range` over `next` if they need not be kept apart, and returns whether it did.
bool DeliveryWindow::Join(Range& range, const Range& next, bool joins_finished) {
  const bool is_equal =
      next.state == range.state && next.delivery_count == range.delivery_count &&
      next.rejected == range.rejected && next.lock == range.lock &&
      next.has_next_delay == range.has_next_delay && next.delayed() == range.delayed() &&
      (!range.delayed() || RoundUpDueTime(next.due_at) == RoundUpDueTime(range.due_at));
  if (!is_equal) {
    if (!joins_finished || !IsFinished(next.state)) return false;
    if (next.state != range.state) range.state = DeliveryState::kArchived;
    ++revision_;
  }
  range.last = next.last;
  range.due_at = std::max(range.due_at, next.due_at);
  return true;
}

void DeliveryWindow::Summarize(Offset first, const Range& range) {
  const int64_t offsets = range.last - first + 1;
  counts_[static_cast<size_t>(range.state)] += offsets;
  const bool may_split = !IsFinished(range.state) && range.state != DeliveryState::kArchiving;
  range_capacity_ += may_split ? static_cast<size_t>(offsets) : 1;
  backoff_size_ += IsFinished(range.state) ? 1 : offsets;
  has_retries_ |= range.state == DeliveryState::kAvailable && range.delivery_count > 0;
  if (!first_available_ && range.MayBeAcquired()) first_available_ = first;
  if (range.delayed()) {
    delayed_count_ += offsets;
    next_due_ = std::min(next_due_.value_or(MonoTime::max()), range.due_at);
  }
  if (range.lock) SummarizeLock(first, range);
}

bool DeliveryWindow::Range::MayBeAcquired() const {
  return (state == DeliveryState::kAvailable && !delayed()) ||
         (Mutated(Mutation::kShareLockIgnored) && lock);
}

void DeliveryWindow::CheckInvariants() const {
  const int64_t covered = std::accumulate(counts_.begin(), counts_.end(), int64_t{0});
  GARAM_CHECK(covered == end_ - start_, "the ranges have {} offsets, the window is [{}, {})",
              covered, start_.value(), end_.value());
  GARAM_CHECK((next_lock_check_ || has_unstored_releases_) ==
              (count(DeliveryState::kAcquired) > 0));
  GARAM_CHECK(delayed_count_ <= count(DeliveryState::kAvailable));
  if (ranges_.empty()) return;
  GARAM_CHECK(ranges_.begin()->first == start_ && ranges_.rbegin()->second.last + 1 == end_);
  GARAM_CHECK(!IsFinished(ranges_.begin()->second.state));
}

ShareState DeliveryWindow::StateToStore() const {
  ShareState state{.start = start_, .epochs = epochs_};
  if (backoff_.enabled()) state.ranges.reserve(ranges_.size());
  for (const auto& entry : ranges_) {
    DeliveryRange range = ToDeliveryRange(entry);
    if (range.state == DeliveryState::kAcquired) {
      range.state = DeliveryState::kAvailable;
      if (!IsStoredAsReleased(entry.second)) --range.delivery_count;
    }
    if (range.state == DeliveryState::kAvailable && range.delivery_count == 0) continue;
    // Ranges that differ only in their delays or locks are stored as one.
    DeliveryRange* const previous = state.ranges.empty() ? nullptr : &state.ranges.back();
    if (backoff_.enabled() && range.state == DeliveryState::kAvailable && previous != nullptr &&
        previous->last + 1 == range.first && previous->state == range.state &&
        previous->delivery_count == range.delivery_count) {
      previous->last = range.last;
    } else {
      state.ranges.push_back(range);
    }
  }
  return state;
}

std::optional<Offset> DeliveryWindow::NextOffset(int64_t size_max) const {
  if (first_available_) return first_available_;
  return size() < size_max ? std::optional(end_) : std::nullopt;
}

std::vector<AcquiredRange> DeliveryWindow::Acquire(const Fetch& fetch,
                                                   const ShareSettings& settings, MonoTime now) {
  GARAM_CHECK(fetch.from <= end_ && fetch.limits.records_max > 0);
  UseSettings(settings);
  const std::shared_ptr<Lock> lock = NewLock(
      fetch.member, std::max<Duration>(settings.lock_duration, kUnsentLockDurationMin), now);
  lock->unsent_fetch = fetch.id;
  Acquisition acquisition(fetch.limits, settings.delivery_count_limit);
  Offset next = fetch.from;
  for (const LogBatch& batch : fetch.batches) {
    ArchiveAvailable(next, batch.deliverable ? batch.first - 1 : batch.last);
    if (batch.deliverable && !AcquireInBatch(std::max({batch.first, next, start_}), batch.last,
                                             fetch.size_max, lock, acquisition)) {
      break;
    }
    next = batch.last + 1;
  }
  Normalize();
  return acquisition.TakeRanges();
}

// `first` is not above end_.
void DeliveryWindow::ArchiveAvailable(Offset first, Offset last) {
  if (last < first) return;
  if (last >= end_) Append(last, DeliveryState::kAvailable);
  Update(first, last, [this](Range& range) {
    if (range.state != DeliveryState::kAvailable) return;
    range.state = DeliveryState::kArchived;
    range.EndDelay();
    ++revision_;
  });
  AdvanceStart();
}

// Returns whether the fetch continues with the next batch.
bool DeliveryWindow::AcquireInBatch(Offset first, Offset last, int64_t size_max,
                                    const std::shared_ptr<Lock>& lock, Acquisition& acquisition) {
  while (first <= last) {
    if (first == end_) {
      if (size() >= size_max) return false;
      const int64_t room = (acquisition.exact() ? size_max : kWindowSizeMax) - size();
      const int64_t added = acquisition.Admit(0, std::min(last - first + 1, room));
      if (added == 0) return false;
      Append(first + (added - 1), DeliveryState::kAvailable);
    }
    Range& range = SplitAt(first)->second;
    Offset through = std::min(range.last, last);
    if (range.MayBeAcquired()) {
      const int64_t admitted = acquisition.Admit(range.delivery_count, range.last - first + 1);
      if (admitted == 0) return false;
      through = std::min(through, first + (admitted - 1));
      SplitAt(through + 1);
      range.state = DeliveryState::kAcquired;
      range.lock = lock;
      acquisition.Add({first, through, ++range.delivery_count});
    }
    first = through + 1;
  }
  return acquisition.EndBatch();
}

absl::Status DeliveryWindow::CheckHeld(const std::string& member,
                                       const Acknowledgement& acknowledgement) const {
  if (acknowledgement.last < start_) return absl::OkStatus();
  if (ranges_.empty()) return MakeError(Errc::kInvalidRecordState, "no record is acquired");
  if (acknowledgement.last >= end_) {
    return InvalidRequest("the acknowledged offsets are beyond the acquired records");
  }
  for (auto it = std::prev(ranges_.upper_bound(std::max(acknowledgement.first, start_)));
       it != ranges_.end() && it->first <= acknowledgement.last; ++it) {
    if (it->second.HeldBy(member)) continue;
    return MakeError(Errc::kInvalidRecordState,
                     it->second.lock && !it->second.lock->released
                         ? "another member has acquired the record"
                         : "the record is not acquired; its lock may have expired");
  }
  return absl::OkStatus();
}

absl::Status DeliveryWindow::Acknowledge(const std::string& member,
                                         std::span<const Acknowledgement> acknowledgements,
                                         const ShareSettings& settings, MonoTime now) {
  RETURN_IF_ERROR(CheckAcknowledgements(acknowledgements));
  std::shared_ptr<Lock> renewed;
  std::shared_ptr<Lock> released;
  if (std::ranges::any_of(acknowledgements, &Acknowledgement::has_renewal)) {
    if (!settings.renewals) {
      return MakeError(Errc::kInvalidRecordState,
                       "share.renew.acknowledge.enable is false for this group");
    }
    renewed = NewLock(member, settings.lock_duration, now);
  }
  for (const Acknowledgement& each : acknowledgements) RETURN_IF_ERROR(CheckHeld(member, each));
  UseSettings(settings);
  for (const Acknowledgement& each : acknowledgements) {
    ForEachTypeRun(each, [&](Offset first, Offset last, AcknowledgeType type) {
      Update(first, last, [&](Range& range) {
        GARAM_CHECK(range.lock != nullptr);  // CheckHeld has passed, and no offset comes twice.
        if (type == AcknowledgeType::kRenew) {
          Renew(renewed, range);
        } else if (type == AcknowledgeType::kRelease) {
          ReleaseRange(settings, now, released, range);
        } else {
          Apply(type, settings, range);
        }
      });
    });
  }
  Normalize();
  return absl::OkStatus();
}

// Ends the lock of an acquired range.
void DeliveryWindow::Apply(AcknowledgeType type, const ShareSettings& settings, Range& range) {
  GARAM_CHECK(range.state == DeliveryState::kAcquired && type != AcknowledgeType::kRenew);
  range.lock = nullptr;
  ++revision_;
  if (type == AcknowledgeType::kAccept) {
    range.state = DeliveryState::kAcknowledged;
  } else if (type == AcknowledgeType::kRelease &&
             range.delivery_count < settings.delivery_count_limit) {
    range.state = DeliveryState::kAvailable;
  } else if (type == AcknowledgeType::kGap || settings.dead_letter_topic.empty()) {
    range.state = DeliveryState::kArchived;
  } else {
    range.state = DeliveryState::kArchiving;
    range.rejected = type == AcknowledgeType::kReject;
  }
}

void DeliveryWindow::FollowLogStart(Offset log_start) {
  if (log_start <= start_) return;
  ArchiveAvailable(start_, log_start - 1);
  Normalize();
}

std::vector<DeliveryRange> DeliveryWindow::WaitingDeadLetters(size_t ranges_max) const {
  std::vector<DeliveryRange> waiting;
  for (auto it = ranges_.begin(); it != ranges_.end() && waiting.size() < ranges_max; ++it) {
    if (it->second.state == DeliveryState::kArchiving) waiting.push_back(ToDeliveryRange(*it));
  }
  return waiting;
}

void DeliveryWindow::ArchiveDeadLetters(std::span<const DeliveryRange> written, Offset last) {
  for (const DeliveryRange& each : written) {
    Update(each.first, std::min(each.last, last), [this](Range& range) {
      GARAM_CHECK(range.state == DeliveryState::kArchiving);
      range.state = DeliveryState::kArchived;
      range.rejected = false;
      ++revision_;
    });
  }
  Normalize();
}

WindowDescription DeliveryWindow::Describe(size_t ranges_max, MonoTime now) const {
  WindowDescription description{start_, end_, counts_};
  description.delayed = delayed_count_;
  description.size = size();
  for (const auto& entry : ranges_) {
    if (description.ranges.size() == ranges_max) break;
    description.ranges.push_back({ToDeliveryRange(entry)});
    if (const std::shared_ptr<Lock>& lock = entry.second.lock) {
      description.ranges.back().member = lock->member;
      description.ranges.back().lock_remaining = std::max(lock->expires_at - now, Duration(0));
    }
    if (entry.second.delayed()) {
      description.ranges.back().delay_remaining = std::max(entry.second.due_at - now, Duration(0));
    }
  }
  return description;
}

}  // namespace garam
