// When the process of each node has started, and whether it has been told to stop, as its
// heartbeats say.
//
// Threads: any. Time is passed in.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"

namespace garam {

class NodeProcesses {
 public:
  // How long a node that has not been told to stop still counts as running after its last
  // heartbeat: if its connections have closed, and if it has only become silent.
  static constexpr Duration kClosedGrace = Millis(2000);
  static constexpr Duration kSilentGrace = Millis(30'000);

  enum class Contact { kLive, kSilent, kClosed };

  // `suspect_after` is garam.suspect.ms.
  NodeProcesses(NodeId self, Duration suspect_after, MonoTime now);

  void SetOwnPhase(StopPhase phase);
  StopPhase own_phase() const;

  // Call it only for the peer's current process.
  void OnHeartbeat(NodeId peer, const Heartbeat& heartbeat, MonoTime now);
  void OnRestarted(NodeId peer, MonoTime now);

  // Whether an ISR may still list `node`, which may be this one, because of its previous process.
  bool HasJustStarted(NodeId node, MonoTime now) const;
  // Whether `peer` has not been told to stop, and runs or may be running.
  bool KeepsRunning(NodeId peer, Contact contact, MonoTime now) const;
  // Those of `nodes` that wait until they can stop.
  std::vector<NodeId> WaitingAmong(const std::set<NodeId>& nodes) const;

 private:
  struct Process {
    MonoTime seen_at{};
    std::optional<MonoTime> started_at{};  // Known from its first heartbeat on.
    StopPhase phase = StopPhase::kRunning;
  };

  Process Of(NodeId node) const;

  const NodeId self_;
  const Duration settle_time_;
  const MonoTime started_at_;
  mutable Mutex mutex_;
  std::map<NodeId, Process> processes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
