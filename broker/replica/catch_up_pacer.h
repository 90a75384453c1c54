// Delays what one leader sends to followers that no client waits for, until the broker's budget for
// background work allows it (docs/design/scheduling.md#background-work). A quarter more than the
// log gains meanwhile is not delayed, so every follower catches up eventually.
//
// Threads:   the shard's.
// Ownership: the scheduler outlives it. Steps that are waiting are destroyed with it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "common/background/scheduler.h"
#include "common/ids.h"
#include "common/lifetime.h"

namespace garam {

class CatchUpPacer {
 public:
  // Limits the burst of a follower that has asked for nothing for a while.
  static constexpr uint64_t kFreeBytesMax = 8 << 20;

  CatchUpPacer(BackgroundScheduler& scheduler, std::function<bool(NodeId follower)> may_delay)
      : scheduler_(scheduler), may_delay_(std::move(may_delay)) {}

  // Runs `step`, which sends about `bytes` to `follower`, inside this call or later.
  void Run(BackgroundWork work, NodeId follower, size_t bytes, Task step);
  void OnAppended(size_t bytes) { granted_ += bytes + bytes / 4; }
  // A step has sent this many bytes fewer than it announced.
  void Refund(NodeId follower, size_t bytes);
  // The follower has requested a segment that the log no longer has, and must begin again.
  void OnOvertaken(NodeId follower) { ++overtaken_[follower]; }
  bool MayDelay(NodeId follower) const;
  // Runs the waiting steps that may no longer be delayed, or for which the log has gained enough.
  void RunDue();

 private:
  struct Waiting {
    NodeId follower;
    size_t bytes = 0;
    Task step;
    Lifetime lifetime;
  };

  bool TakeFreeBytes(NodeId follower, size_t bytes);
  void RunWaiting(uint64_t id);

  BackgroundScheduler& scheduler_;
  const std::function<bool(NodeId)> may_delay_;
  uint64_t granted_ = 0;                  // The free bytes of each follower so far.
  std::map<NodeId, uint64_t> free_from_;  // The part of `granted_` that a follower has used.
  std::map<NodeId, int> overtaken_;       // How often, in the follower's current catch-up.
  std::map<uint64_t, Waiting> waiting_;
  uint64_t last_id_ = 0;
};

}  // namespace garam
