// The bytes that all background work of one broker may move, at the rate that RateControl chooses.
// The kinds of work that are waiting get equal shares.
//
// Threads: any.
#pragma once

#include <array>
#include <cstddef>
#include <map>

#include "common/background/rate_control.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"

namespace garam {

// The requests for segments have a timeout, so they do not wait behind the copies of entries.
enum class BackgroundWork { kCopy, kSegmentCopy, kCompaction, kScrubbing, kDeletion };
inline constexpr size_t kBackgroundWorkKinds = 5;

class BackgroundBudget {
 public:
  explicit BackgroundBudget(double rate_min) : control_(rate_min) {}

  // Takes `bytes`, and returns when their step may begin. They go to `peer`, unless it is kNoNode.
  MonoTime Reserve(BackgroundWork work, size_t bytes, NodeId peer, MonoTime now);

  // One of the producers' writes took `latency`. Since the caller's last call, they wrote `bytes`.
  void OnProducerWrite(size_t bytes, Duration latency, MonoTime now);
  // This broker has received `bytes` to catch up. Their sender has reserved them.
  void OnCatchUpReceived(size_t bytes, MonoTime now);
  // The heartbeat of `peer` says that it has slow writes.
  void OnPeerHasSlowWrites(NodeId peer, MonoTime now);

  bool HasSlowWrites(MonoTime now);
  // In bytes per second.
  double Rate(MonoTime now);

 private:
  void EndIntervals(MonoTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Mutex mutex_;
  RateControl control_ ABSL_GUARDED_BY(mutex_);
  RateControl::Interval interval_ ABSL_GUARDED_BY(mutex_);
  MonoTime interval_end_ ABSL_GUARDED_BY(mutex_){};
  std::array<MonoTime, kBackgroundWorkKinds> free_at_ ABSL_GUARDED_BY(mutex_){};
  std::map<NodeId, MonoTime> last_sent_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
