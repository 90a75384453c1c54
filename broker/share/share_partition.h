// One share group on one partition, during one leadership of this broker. It connects the window to
// the log, the waiting fetches, the clock and the group's coordinator:
//   ShareStateLoader  loads the state, before which there is no window
//   DeliveryWindow    decides
//   ShareStateWriter  stores each change
//   DeadLetterSender  writes the dead letters
//
// It closes when the leadership ends, when its state is fenced, and when nobody has used it for a
// while, unless that would start the delays of records again.
//
// Threads:   the partition's shard. Callbacks must not call back into it.
// Ownership: ShareShard, which must not destroy it within `on_closed`.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/share/dead_letter_sender.h"
#include "broker/share/delivery_window.h"
#include "broker/share/log_batches.h"
#include "broker/share/share_context.h"
#include "broker/share/share_state_loader.h"
#include "broker/share/share_state_writer.h"
#include "common/alarm.h"
#include "common/lifetime.h"

namespace garam {

// One attempt of a fetch to acquire records from one share partition.
struct AcquireRequest {
  int64_t fetch_id = 0;  // Waiting fetches are woken in this order.
  std::string member{};
  AcquireLimits limits{};
  std::optional<MonoTime> acknowledged_at{};  // See ShareFetchPlan.
  // Called once. If there are no records, the fetch waits until `wake` or StopWaiting is called.
  absl::AnyInvocable<void(AcquiredRecords) &&> done{};
  // Called with OK if the fetch should try again, or with its error. It may come before `done`.
  absl::AnyInvocable<void(absl::Status) &&> wake{};
  // Called if `done` has records. They may be sent only if the status is OK.
  absl::AnyInvocable<void(absl::Status) &&> confirmed{};

  // Ends the attempt without records and without a wait.
  void End(const absl::Status& status) {
    std::move(wake)(status);
    std::move(done)({});
  }
};

class SharePartition {
 public:
  // Receives the last state if the next leader needs it to delay the right records.
  using Closed = std::function<void(std::optional<ShareStateWrite>)>;

  SharePartition(ShareContext context, Closed on_closed);

  // Starts loading. It may close at once; Acquire then reports why.
  void Start();
  // Ends all requests. Fetches get `reason`; OK makes them try again with a new share partition.
  void Close(const absl::Status& reason);

  // See ShareService.
  void Attach();
  void CheckOwner();
  void Acquire(AcquireRequest request);
  void Acknowledge(const std::string& member, std::span<const Acknowledgement> acknowledgements,
                   ShareStateWriter::Done done);
  void Release(const std::string& member);
  WindowDescription Describe(size_t ranges_max) const;

  // A fetch that has got no records must call this when it ends, even if it was woken. Only one
  // fetch is woken at a time, and the next one must get the records that it leaves.
  void StopWaiting(int64_t fetch_id);
  // A fetch that has got records must call one of these when it ends. See DeliveryWindow.
  void MarkSent(int64_t fetch_id);
  void UndoAcquire(int64_t fetch_id);

 private:
  // The memory for a window of this many offsets is reserved when the share partition opens.
  static constexpr int64_t kSmallWindowOffsets = 32;

  // The parts that exist once the state is loaded.
  struct Loaded {
    Loaded(SharePartition& owner, const ShareStateLoader::Loaded& loaded);

    const Term leader_epoch;
    DeliveryWindow window;
    ShareStateWriter writer;
    DeadLetterSender dead_letters;
    uint64_t deliver_from_revision = 0;  // No record is acquired until this revision is stored.
  };
  struct Waiter {
    size_t bytes_min;
    absl::AnyInvocable<void(absl::Status) &&> wake;
  };
  // This share partition's part of the gauges in ShareMetrics.
  struct Usage {
    int64_t partitions = 0;
    int64_t bytes = 0;
    int64_t locked = 0;
    int64_t delayed = 0;
    int64_t waiting_dead_letters = 0;
  };

  void OnLoaded(const absl::StatusOr<ShareStateLoader::Loaded>& loaded);
  void OnPartitionChanged(size_t new_bytes);
  void OnStored();
  void OnWindowChanged();
  void OnAlarm();
  void OnUnused();
  void StoreBeforeDelivering();
  void PostponeClose();
  bool IsIdle() const;
  void UpdateUsage();
  bool WindowMayGrow() const;

  std::vector<AcquiredRange> AcquireFrom(const ReadResult& read, Offset from,
                                         const AcquireRequest& request);
  int64_t WindowSizeMax(const ShareSettings& settings) const;
  std::optional<ReadSpec> NextRead() const;
  bool HasBytes(ReadSpec spec, size_t bytes_min) const;
  size_t BytesToRead(Offset from, AcquireLimits limits) const;
  void ServeRequests();
  void OnRead(Offset from, absl::StatusOr<ReadResult> read);
  void Confirm(AcquireRequest& request);
  void OnReadFailed(Offset from, const absl::Status& status, AcquireRequest request);
  void Wait(AcquireRequest request);
  void WakeOne();

  const ShareContext context_;
  const Closed on_closed_;
  std::atomic<int64_t>& group_bytes_;  // Invalid once the share partition has closed.
  std::optional<absl::Status> closed_;
  Partition::WatchId watch_ = 0;
  ShareStateLoader loader_;
  std::unique_ptr<Loaded> loaded_;
  bool checks_after_load_ = false;
  // The log is read for the first request only, because the next one starts where that one ends.
  std::deque<AcquireRequest> requests_;
  bool reading_ = false;
  bool serving_ = false;  // True during ServeRequests.
  ReadSizeEstimate read_size_;
  std::map<int64_t, Waiter> waiters_;
  MonoTime closes_at_;  // Each use postpones it.
  Usage usage_;
  Alarm alarm_;  // For the next lock or delay that ends, and for closing when idle.
  Lifetime lifetime_;
};

}  // namespace garam
