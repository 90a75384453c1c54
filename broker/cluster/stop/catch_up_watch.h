// Finds out when each replica of this node has caught up for the first time since the process
// started (docs/design/safe-stops.md#readiness). It does no work after the last one has.
//
// Threads: executor 0, except where marked.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/stop/stop_env.h"
#include "common/lifetime.h"
#include "common/mutex.h"

namespace garam {

// Whether `node` has nothing to catch up with. That includes a replica that a reassignment adds or
// removes. `state` has no leader unless one is running, and isr_version 0 unless its ISR describes
// the node's current process. Pure.
bool HasCaughtUp(NodeId node, const PartitionImage& partition, const LeaderState& state);

class CatchUpWatch {
 public:
  explicit CatchUpWatch(StopEnv env) : env_(std::move(env)) {}

  // Call it once the node accepts clients.
  void Start() { BeginPass(); }
  void Stop() { lifetime_.End(); }

  // Empty if no replica is catching up from a live leader. It names no topic. Any thread.
  std::string Problem() const;

 private:
  void BeginPass();
  void ListNewPartitions();
  bool Step();
  bool IsStranded(RaftGroupId group) const;
  bool IsVoterBeingReplaced() const;
  void EndPass(std::string problem);

  const StopEnv env_;
  RaftGroupId listed_until_{0};
  bool is_list_final_ = false;
  std::vector<RaftGroupId> unvisited_;  // In this pass.
  std::vector<RaftGroupId> pending_;    // Visited in this pass, and not caught up.
  size_t behind_ = 0;                   // Those of them that are not stranded.
  Lifetime lifetime_;

  mutable Mutex mutex_;
  std::string problem_ ABSL_GUARDED_BY(mutex_) = "not accepting clients yet";
};

}  // namespace garam
