// Stores the state of a window at the group's coordinator. One write is in flight at a time, and
// the changes made meanwhile share the next one. A failed write is repeated with the newest state,
// so the window never has to undo a change.
//
// Threads:   the partition's shard.
// Ownership: a part of SharePartition; the objects that it refers to must outlive it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/share/delivery_window.h"
#include "broker/share/share_context.h"
#include "common/alarm.h"
#include "common/lifetime.h"

namespace garam {

// The arguments of ShareBackend::Store.
struct ShareStateWrite {
  SharePartitionKey key;
  ShareOwner owner;
  int64_t sequence = 0;  // That of the previous attempt.
  ShareState state{};
};

class ShareStateWriter {
 public:
  using Done = absl::AnyInvocable<void(absl::Status) &&>;
  struct Events {
    std::function<void()> stored;  // stored_revision() has increased.
    // Another owner has loaded the state, or it was reset or deleted. Nothing more can be stored.
    std::function<void()> fenced;
  };

  ShareStateWriter(const ShareContext& context, ShareOwner owner, const DeliveryWindow& window,
                   Events events);

  // Starts a write if the window has changed.
  void Flush();
  // Calls `done` once the window's current revision is stored. kCoordinatorNotAvailable after the
  // write timeout.
  void AwaitStored(Done done);
  // Whether a write that starts at or after `since` is in flight, or will follow the one that is.
  bool WritesSince(MonoTime since) const;
  // Calls `done` with the result of the first such write, which is not repeated. kFencedStateEpoch
  // if the writer stops before that.
  void AwaitWriteSince(MonoTime since, Done done);
  // Fails all waiters, and writes no more.
  void Stop(const absl::Status& reason);
  // The write that would store the window's current revision.
  ShareStateWrite NextWrite() const;

  uint64_t stored_revision() const { return stored_revision_; }

 private:
  struct Waiter {
    uint64_t revision;
    MonoTime deadline;
    Done done;
  };

  struct Write {
    uint64_t revision;
    MonoTime started;
    std::vector<Done> observers{};
  };

  void OnStored(const absl::Status& status);
  void EndObservers(const absl::Status& error);
  void FailOverdue();
  void CompleteFirst(const absl::Status& status);

  const ShareContext& context_;
  const ShareOwner owner_;
  const DeliveryWindow& window_;
  const Events events_;
  uint64_t stored_revision_ = 0;
  int64_t sequence_ = 0;
  std::optional<Write> write_;        // The one in flight.
  std::vector<Done> next_observers_;  // They await the write after it.
  std::deque<Waiter> waiters_;        // Revisions and deadlines ascend.
  RetryDelay delay_;
  Alarm retry_;
  Alarm timeout_;
  Lifetime lifetime_;
};

}  // namespace garam
