// Compares DeliveryWindow with a model that has one state per offset, in random runs.
#include <gtest/gtest.h>

#include "broker/share/delivery_window.h"
#include "common/random.h"
#include "common/testing/seeds.h"

namespace garam {
namespace {

struct ModelRecord {
  DeliveryState state = DeliveryState::kAvailable;
  int16_t deliveries = 0;
  std::string member{};
  MonoTime expires_at{};
  bool rejected = false;
  std::optional<MonoTime> delayed_since{};
  bool has_next_delay = false;
  bool is_released = false;            // Its lock only waits for a write.
  bool is_stored_as_released = false;  // From the next write on.
  bool awaits_write = false;

  bool is_acquired() const { return state == DeliveryState::kAcquired; }
  bool IsHeldBy(const std::string& holder) const { return member == holder && !is_released; }
};

// Acquired and delayed ranges can look equal and have different locks or times.
bool AreJoinable(const WindowDescription::Range& a, const WindowDescription::Range& b) {
  return a.range.state != DeliveryState::kAcquired && a.range.state == b.range.state &&
         a.range.delivery_count == b.range.delivery_count && a.range.rejected == b.range.rejected &&
         !a.delay_remaining && !b.delay_remaining;
}

class WindowModel {
 public:
  WindowModel(uint64_t seed, bool has_backoff) : random_(seed), has_backoff_(has_backoff) {
    settings_.record_locks_max = static_cast<int32_t>(5 + Below(60));
    settings_.delivery_count_limit = static_cast<int16_t>(2 + Below(5));
    settings_.lock_duration = Millis(20);
    if (Below(2) == 0) settings_.dead_letter_topic = "dlq.jobs";
    for (int64_t next = 0; next < 300;) {
      const int64_t first = next + (Below(8) == 0 ? Below(20) : 0);
      next = first + 1 + Below(12);
      log_.push_back({Offset(first), Offset(next - 1), Below(8) != 0});
      records_.resize(static_cast<size_t>(next));
      deliverable_.resize(static_cast<size_t>(first), false);
      deliverable_.resize(static_cast<size_t>(next), log_.back().deliverable);
    }
  }

  void Step() {
    now_ += Millis(1);
    if (has_backoff_) EndDelays();
    const std::string member(1, static_cast<char>('a' + Below(3)));
    const int64_t choice = Below(100);
    if (choice < 35) {
      Fetch(member);
    } else if (choice < 85) {
      Acknowledge(member);
    } else if (choice < 88) {
      window_.Release(member, settings_, now_);
      for (ModelRecord& record : records_) {
        if (record.IsHeldBy(member)) Acknowledge(AcknowledgeType::kRelease, record);
      }
    } else if (choice < 92) {
      window_.CheckLocks(settings_, now_);
      CheckLocks();
    } else if (choice < 98) {
      WriteLetters();
    } else if (choice < 99) {
      log_start_ = std::min(log_start_ + Below(20), log_.back().last);
    } else {
      FailOver();
    }
    if (has_backoff_ && Below(3) == 0) MarkStored();
    CompareRecords();
    CompareSummaries();
    CheckStoredState();
  }

  bool drained() const { return window_.start() == log_.back().last + 1; }

 private:
  int64_t Below(int64_t bound) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(bound)));
  }
  ModelRecord& At(Offset offset) { return records_.at(static_cast<size_t>(offset.value())); }

  Duration DelayRemaining(const ModelRecord& record) const {
    const auto count = static_cast<int16_t>(record.deliveries + (record.has_next_delay ? 1 : 0));
    return *record.delayed_since + settings_.backoff.After(count) - now_;
  }
  bool IsDelayedIfReleased(const ModelRecord& record) const {
    return settings_.backoff.enabled() && record.deliveries < settings_.delivery_count_limit;
  }
  void StartDelay(MonoTime from, ModelRecord& record) const {
    const bool is_retried = record.state == DeliveryState::kAvailable && record.deliveries > 0;
    if (is_retried && settings_.backoff.enabled()) record.delayed_since = from;
  }
  // The settings change now and then.
  void EndDelays() {
    const RetryBackoff before = settings_.backoff;
    if (Below(50) == 0) settings_.backoff = {Millis(10 * Below(4)), 2, Millis(70)};
    window_.EndDelays(settings_, now_);
    for (ModelRecord& record : records_) {
      if (record.delayed_since && DelayRemaining(record) <= Duration(0)) record.delayed_since = {};
      if (settings_.backoff != before) record.awaits_write = record.is_stored_as_released;
    }
  }

  void Fetch(const std::string& member) {
    window_.FollowLogStart(log_start_);
    const std::optional<Offset> from = window_.NextOffset(settings_.record_locks_max);
    if (!from) return;
    const auto first = std::ranges::lower_bound(log_, *from, {}, &LogBatch::last);
    const auto stop = first + std::min<int64_t>(log_.end() - first, 1 + Below(6));
    const AcquireLimits limits{static_cast<AcquireMode>(Below(2)), 1 + Below(20), 1 + Below(20)};
    int64_t count = 0;
    const std::vector<AcquiredRange> acquired = window_.Acquire(
        {member, limits, settings_.record_locks_max, *from, {first, stop}}, settings_, now_);
    if (Below(10) == 0) return window_.UndoAcquire(0);
    window_.MarkSent(0, settings_, now_);
    for (const AcquiredRange& range : acquired) {
      for (Offset offset = range.first; offset <= range.last; ++offset, ++count) {
        ModelRecord& record = At(offset);
        ASSERT_EQ(record.state, DeliveryState::kAvailable) << offset;
        ASSERT_FALSE(record.delayed_since) << offset;
        ASSERT_TRUE(deliverable_[static_cast<size_t>(offset.value())]) << offset;
        record = {DeliveryState::kAcquired, ++record.deliveries, member,
                  now_ + settings_.lock_duration};
        ASSERT_EQ(record.deliveries, range.delivery_count);
        ASSERT_LE(record.deliveries, settings_.delivery_count_limit);
      }
    }
    if (limits.mode == AcquireMode::kRecordLimit) {
      EXPECT_LE(count, limits.records_max);
    }
  }

  void Acknowledge(const std::string& member) {
    if (window_.start() == window_.end()) return;
    Acknowledgement sent{window_.start() + Below(window_.end() - window_.start()), Offset(0)};
    sent.last = std::min(sent.first + Below(4), window_.end() - 1);
    sent.types.resize(Below(2) == 0 ? 1 : static_cast<size_t>(sent.last - sent.first + 1));
    for (AcknowledgeType& type : sent.types) type = static_cast<AcknowledgeType>(Below(5));
    bool holds_all = true;
    for (Offset offset = sent.first; offset <= sent.last; ++offset) {
      holds_all = holds_all && At(offset).IsHeldBy(member);
    }
    const size_t capacity = window_.range_capacity();
    ASSERT_EQ(window_.Acknowledge(member, {&sent, 1}, settings_, now_).ok(), holds_all);
    ASSERT_LE(window_.range_capacity(), capacity);
    for (Offset offset = sent.first; holds_all && offset <= sent.last; ++offset) {
      Acknowledge(sent.types[static_cast<size_t>(offset - sent.first) % sent.types.size()],
                  At(offset));
    }
  }

  void Acknowledge(AcknowledgeType type, ModelRecord& record) const {
    if (type == AcknowledgeType::kRenew) {
      record = {record.state, record.deliveries, record.member, now_ + settings_.lock_duration};
    } else if (type == AcknowledgeType::kRelease && IsDelayedIfReleased(record)) {
      record.expires_at = now_;
      record.is_released = record.is_stored_as_released = record.awaits_write = true;
    } else {
      EndLock(type, record);
    }
  }

  void EndLock(AcknowledgeType type, ModelRecord& record) const {
    const MonoTime expires_at = record.expires_at;
    record = {.deliveries = record.deliveries};
    record.rejected = type == AcknowledgeType::kReject;
    const bool at_limit = record.deliveries == settings_.delivery_count_limit;
    record.state =
        settings_.dead_letter_topic.empty() ? DeliveryState::kArchived : DeliveryState::kArchiving;
    if (type == AcknowledgeType::kGap) record.state = DeliveryState::kArchived;
    if (type == AcknowledgeType::kAccept) record.state = DeliveryState::kAcknowledged;
    if (type == AcknowledgeType::kRelease && !at_limit) record.state = DeliveryState::kAvailable;
    StartDelay(expires_at, record);
  }

  MonoTime NextCheckOf(const ModelRecord& record) const {
    const bool is_to_store = !record.is_stored_as_released && IsDelayedIfReleased(record);
    return record.expires_at - (is_to_store ? settings_.lock_duration / 2 : Duration(0));
  }

  void CheckLocks() {
    for (ModelRecord& record : records_) {
      if (!record.is_acquired() || record.awaits_write || NextCheckOf(record) > now_) continue;
      if (!record.is_stored_as_released && IsDelayedIfReleased(record)) {
        record.is_stored_as_released = record.awaits_write = true;
      } else {
        EndLock(AcknowledgeType::kRelease, record);
      }
    }
  }

  void MarkStored() {
    window_.MarkStored(window_.revision(), settings_, now_);
    window_.CheckLocks(settings_, now_);
    for (ModelRecord& record : records_) record.awaits_write = false;
    CheckLocks();
  }

  void WriteLetters() {
    const std::vector<DeliveryRange> waiting = window_.WaitingDeadLetters(3);
    if (waiting.empty()) return;
    const Offset last = waiting.back().first + Below(waiting.back().size());
    window_.ArchiveDeadLetters(waiting, last);
    for (Offset offset(0); offset <= last; ++offset) {
      if (At(offset).state == DeliveryState::kArchiving)
        At(offset).state = DeliveryState::kArchived;
    }
  }

  // The next leader gets what was stored at the last change of the revision.
  void FailOver() {
    window_ = DeliveryWindow(stored_, settings_, now_);
    stored_revision_ = 0;
    for (ModelRecord& record : records_) {
      if (record.is_acquired() && !record.is_stored_as_released) --record.deliveries;
      if (record.is_acquired()) record = {.deliveries = record.deliveries};
      record.has_next_delay = record.deliveries + 1 < settings_.delivery_count_limit;
      StartDelay(now_, record);
    }
  }

  // The window may archive an available offset that has no deliverable record.
  void ExpectState(Offset offset, DeliveryState state) {
    ModelRecord& record = At(offset);
    const bool has_record =
        deliverable_[static_cast<size_t>(offset.value())] && offset >= log_start_;
    if (state == DeliveryState::kArchived && record.state == DeliveryState::kAvailable &&
        !has_record) {
      record.state = state;
      record.delayed_since.reset();
    }
    ASSERT_EQ(record.state, state) << offset;
  }

  // A joined range has one delivery count, and is acknowledged only if all of its records are.
  void AllowJoin(const DeliveryRange& range, Offset offset) {
    ModelRecord& record = At(offset);
    record.deliveries = range.delivery_count;
    if (record.state == DeliveryState::kAcknowledged) record.state = range.state;
  }

  void CompareRecords() {
    ASSERT_GE(window_.start(), std::exchange(previous_start_, window_.start()));
    for (Offset offset(0); offset < window_.start(); ++offset) {
      if (!IsFinished(At(offset).state)) ExpectState(offset, DeliveryState::kArchived);
    }
    const WindowDescription window = window_.Describe(kShareRangesMax, now_);
    std::array<int64_t, 5> counts{};
    Offset offset = window.start;
    for (const auto& [range, member, lock_remaining, delay_remaining] : window.ranges) {
      ASSERT_EQ(range.first, offset);
      for (; offset <= range.last; ++offset) {
        if (settings_.backoff.enabled() && IsFinished(range.state)) AllowJoin(range, offset);
        ExpectState(offset, range.state);
        ASSERT_EQ(At(offset).deliveries, range.delivery_count) << offset;
        ASSERT_EQ(At(offset).member, member) << offset;
        ASSERT_EQ(range.state == DeliveryState::kArchiving && At(offset).rejected, range.rejected)
            << offset;
        if (!member.empty()) {
          ASSERT_EQ(std::max<Duration>(At(offset).expires_at - now_, Duration(0)), lock_remaining)
              << offset;
        }
        ASSERT_EQ(delay_remaining, At(offset).delayed_since
                                       ? std::optional(DelayRemaining(At(offset)))
                                       : std::nullopt);
        ++counts[static_cast<size_t>(range.state)];
      }
    }
    ASSERT_EQ(offset, window.end);
    ASSERT_TRUE(window.ranges.empty() || !IsFinished(window.ranges.front().range.state));
    ASSERT_TRUE(std::ranges::adjacent_find(window.ranges, AreJoinable) == window.ranges.end());
    ASSERT_EQ(counts, window.counts);
    ASSERT_LE(window.ranges.size(), window_.range_capacity());
    for (; offset <= log_.back().last; ++offset) ASSERT_EQ(At(offset).deliveries, 0) << offset;
  }

  void CompareSummaries() {
    std::optional<Offset> next_offset;
    std::optional<MonoTime> next_lock_check;
    int64_t delayed = 0;
    for (Offset offset = window_.start(); offset < window_.end(); ++offset) {
      const ModelRecord& record = At(offset);
      delayed += record.delayed_since ? 1 : 0;
      const bool is_due = record.state == DeliveryState::kAvailable && !record.delayed_since;
      if (is_due && !next_offset) next_offset = offset;
      if (!record.is_acquired() || record.awaits_write) continue;
      next_lock_check = std::min(next_lock_check.value_or(MonoTime::max()), NextCheckOf(record));
    }
    int64_t size = 0;
    for (const auto& each : window_.Describe(kShareRangesMax, now_).ranges) {
      size += settings_.backoff.enabled() && IsFinished(each.range.state) ? 1 : each.range.size();
    }
    if (!next_offset && size < settings_.record_locks_max) next_offset = window_.end();
    ASSERT_EQ(window_.size(), size);
    ASSERT_EQ(window_.delayed_count(), delayed);
    ASSERT_EQ(window_.NextOffset(settings_.record_locks_max), next_offset);
    ASSERT_EQ(window_.next_lock_check(), next_lock_check);
    ASSERT_EQ(window_.has_unstored_releases(),
              std::ranges::any_of(records_, &ModelRecord::awaits_write));
  }

  // Without a new revision, an acquisition may only split the stored ranges. Loading joins them.
  void CheckStoredState() {
    const ShareState state = window_.StateToStore();
    if (std::exchange(stored_revision_, window_.revision()) != window_.revision()) stored_ = state;
    ASSERT_EQ(DeliveryWindow(state).StateToStore(), DeliveryWindow(stored_).StateToStore());
  }

  SeededRandom random_;
  const bool has_backoff_;
  ShareSettings settings_;
  std::vector<LogBatch> log_;
  Offset log_start_{0};
  Offset previous_start_{0};
  std::vector<bool> deliverable_;
  std::vector<ModelRecord> records_;
  MonoTime now_;
  ShareState stored_{Offset(0)};
  uint64_t stored_revision_ = 0;
  DeliveryWindow window_{stored_};
};

TEST(DeliveryWindowModelTest, AgreesWithOneStatePerOffsetAndDrainsTheLog) {
  for (uint64_t seed = 0; seed < SeedsToRun(30) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    WindowModel model(seed, /*has_backoff=*/seed % 2 == 1);
    for (int step = 0; step < 50'000 && !model.drained() && !HasFailure(); ++step) model.Step();
    EXPECT_TRUE(model.drained());
  }
}

}  // namespace
}  // namespace garam
