// The delivery state of each offset of a share partition, from its start offset to the last offset
// that was acquired. Pure: the time, the settings and the log's batches are passed in.
//
// With a retry backoff, a released record is available but *delayed*: no fetch acquires it until
// EndDelays has found it due. Each method that receives settings applies their backoff to the
// records that are already delayed. A delay must survive a failover, so it begins only once it is
// stored: the record keeps its lock until MarkStored has reported that.
//
// Invariants, between calls:
//   - The ranges cover [start, end) without gaps, and equal neighbours are joined.
//   - The first range is not finished. The start offset never decreases.
//   - A range has a lock if and only if it is acquired.
//   - Only an available range with a delivery count is delayed.
//   - A finished offset stays finished. With a backoff, a joined mix of finished ones is archived.
// The class checks what it can in constant time. delivery_window_model_test.cc checks all of them.
//
// Threads: the owner's.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/config/share_settings.h"
#include "broker/share/acquisition.h"
#include "broker/share/share_types.h"
#include "common/clock.h"
#include "common/types/share_state.h"

namespace garam {

// A batch of the log, as the window sees it.
struct LogBatch {
  Offset first;
  Offset last;
  bool deliverable = true;  // False for a transaction marker or an aborted batch.
};

// Checks the form of a request's acknowledgements for one partition. kInvalidRequest.
absl::Status CheckAcknowledgements(std::span<const Acknowledgement> acknowledgements);

class DeliveryWindow {
 public:
  // `state` has a start offset. Times are not stored, so its delays start again at `now`. Each is
  // the delay after the record's next delivery, which the previous leader may have made.
  explicit DeliveryWindow(const ShareState& state, const ShareSettings& settings = {},
                          MonoTime now = {});

  Offset start() const { return start_; }
  Offset end() const { return end_; }
  // The number of offsets in the window that have `state`.
  int64_t count(DeliveryState state) const { return counts_[static_cast<size_t>(state)]; }
  int64_t delayed_count() const { return delayed_count_; }
  // Whether a new window with the stored state would delay any record.
  bool has_retries() const { return has_retries_ && backoff_.enabled(); }
  // The number of offsets in the window, which `size_max` limits. With a backoff, a finished range
  // counts as one offset, so that other records continue while the first one is delayed.
  int64_t size() const { return backoff_.enabled() ? backoff_size_ : end_ - start_; }
  // When to call CheckLocks.
  std::optional<MonoTime> next_lock_check() const { return next_lock_check_; }
  // Whether the release of an acquired record waits for MarkStored.
  bool has_unstored_releases() const { return has_unstored_releases_; }
  // When to call EndDelays. It is slightly late, so that one call ends many delays.
  std::optional<MonoTime> next_delay_end() const;
  // The most ranges that the window can have before it gains offsets, however members split them.
  size_t range_capacity() const { return range_capacity_; }

  // Increases whenever the result of StateToStore changes.
  uint64_t revision() const { return revision_; }
  // Increases the revision, so that the state is stored again.
  void RaiseRevision() { ++revision_; }
  // An acquired record is stored as it was before its acquisition. With a backoff, it is stored as
  // released once its member has released it, or half of its lock's duration has passed.
  ShareState StateToStore() const;
  // Ends the locks that have waited for `revision` to be stored. Returns what CheckLocks returns.
  int64_t MarkStored(uint64_t revision, const ShareSettings& settings, MonoTime now);

  // The first offset that a fetch can acquire. Nothing if the window has reached `size_max` and
  // has no available record that is not delayed.
  std::optional<Offset> NextOffset(int64_t size_max) const;

  struct Fetch {
    const std::string& member;
    const AcquireLimits& limits;
    int64_t size_max;                   // As for NextOffset.
    Offset from;                        // Where the read began.
    std::span<const LogBatch> batches;  // The result of the read.
    int64_t id = 0;
  };
  // Acquires available records of the batches. On the way, it archives the available offsets that
  // are in no deliverable batch. The deliveries count only after MarkSent.
  std::vector<AcquiredRange> Acquire(const Fetch& fetch, const ShareSettings& settings,
                                     MonoTime now);
  // Starts the lock duration of the records that a fetch has acquired.
  void MarkSent(int64_t fetch_id, const ShareSettings& settings, MonoTime now);
  // Undoes an acquisition whose records were not sent to the member.
  void UndoAcquire(int64_t fetch_id);

  // Applies all acknowledgements or none. It ignores offsets below the start offset.
  // kInvalidRequest, kInvalidRecordState.
  absl::Status Acknowledge(const std::string& member,
                           std::span<const Acknowledgement> acknowledgements,
                           const ShareSettings& settings, MonoTime now);
  // Releases all records that the member holds.
  void Release(const std::string& member, const ShareSettings& settings, MonoTime now);
  // Releases the records whose locks have expired, and returns their number. With a backoff, it
  // also changes the state to store for the locks that are half over.
  int64_t CheckLocks(const ShareSettings& settings, MonoTime now);
  // For the end of a leadership: the records whose locks have not expired are no longer stored as
  // released. Returns whether there were any.
  bool WithdrawExpiries(MonoTime now);
  // Ends the delays that are due. Returns false, in constant time, if nothing changes.
  bool EndDelays(const ShareSettings& settings, MonoTime now);
  // Archives the available records below the log start offset. A record that a member holds, or
  // that waits for its dead letter, keeps its state.
  void FollowLogStart(Offset log_start);

  // The first ranges that wait for their dead letters.
  std::vector<DeliveryRange> WaitingDeadLetters(size_t ranges_max) const;
  // Archives `written`, a result of WaitingDeadLetters, up to and including `last`.
  void ArchiveDeadLetters(std::span<const DeliveryRange> written, Offset last);

  WindowDescription Describe(size_t ranges_max, MonoTime now) const;

 private:
  struct Lock {
    std::string member;
    MonoTime expires_at;
    MonoTime half_over_at{};
    std::optional<int64_t> unsent_fetch{};  // The ID of the fetch, until it sends the records.
    bool released = false;                  // The member has released the records at `expires_at`.
    // Unless it is 0, the records are stored as released from this revision on.
    uint64_t release_revision = 0;
  };
  // A range without its first offset, which is the key.
  struct Range {
    Offset last;
    DeliveryState state = DeliveryState::kAvailable;
    int16_t delivery_count = 0;
    bool rejected = false;
    bool has_next_delay = false;   // Its delay is the one after its next delivery.
    MonoTime due_at{};             // The end of the delay. Zero unless the range is delayed.
    std::shared_ptr<Lock> lock{};  // Set if and only if the state is kAcquired.

    bool delayed() const { return due_at != MonoTime(); }
    Duration DelayWith(const RetryBackoff& backoff) const;
    void EndDelay() {
      has_next_delay = false;
      due_at = {};
    }
    bool MayBeAcquired() const;
    bool HeldBy(const std::string& member) const {
      return lock && !lock->released && lock->member == member;
    }
    bool AwaitsFetch(int64_t id) const { return lock && lock->unsent_fetch == id; }
  };
  using Ranges = std::map<Offset, Range>;

  static DeliveryRange ToDeliveryRange(const Ranges::value_type& entry);
  void Append(Offset last, DeliveryState state);
  Ranges::iterator SplitAt(Offset first);
  template <class Change>
  void Update(Offset first, Offset last, Change change);
  void AdvanceStart();
  void Normalize();
  bool Join(Range& range, const Range& next, bool joins_finished);
  void Summarize(Offset first, const Range& range);
  void CheckInvariants() const;

  void ArchiveAvailable(Offset first, Offset last);
  bool AcquireInBatch(Offset first, Offset last, int64_t size_max,
                      const std::shared_ptr<Lock>& lock, Acquisition& acquisition);
  absl::Status CheckHeld(const std::string& member, const Acknowledgement& acknowledgement) const;
  void Apply(AcknowledgeType type, const ShareSettings& settings, Range& range);

  // In delivery_window_locks.cc.
  static std::shared_ptr<Lock> NewLock(const std::string& member, Duration duration, MonoTime now);
  static void UndoDelivery(Range& range);
  std::ranges::subrange<Ranges::iterator> RangesWithLocks();
  bool IsDelayedIfReleased(const Range& range) const;
  bool IsStoredAsReleased(const Range& range) const;
  void SummarizeLock(Offset first, const Range& range);
  void Renew(const std::shared_ptr<Lock>& renewed, Range& range);
  void ReleaseRange(const ShareSettings& settings, MonoTime now, std::shared_ptr<Lock>& released,
                    Range& range);
  void EndLock(const ShareSettings& settings, Range& range);

  // In delivery_window_delays.cc.
  void StartDelay(MonoTime from, bool is_next_delay, Range& range) const;
  MonoTime RoundUpDueTime(MonoTime due_at) const;
  void UseSettings(const ShareSettings& settings);

  std::vector<EpochStart> epochs_;  // See ShareState.
  Offset start_;
  Offset end_;
  Ranges ranges_;  // They cover [start_, end_).
  uint64_t revision_ = 0;
  uint64_t stored_revision_ = 0;
  RetryBackoff backoff_;
  int16_t delivery_count_limit_;

  // Normalize derives these from ranges_.
  std::array<int64_t, 5> counts_{};
  size_t range_capacity_ = 0;
  int64_t backoff_size_ = 0;  // Append adds to it, so it is never too low during a change.
  int64_t delayed_count_ = 0;
  bool has_retries_ = false;
  std::optional<Offset> first_available_;
  std::optional<MonoTime> next_due_;
  std::optional<MonoTime> next_lock_check_;
  bool has_unstored_releases_ = false;
  std::optional<Offset> first_acquired_;
  Offset last_acquired_{-1};
};

}  // namespace garam
