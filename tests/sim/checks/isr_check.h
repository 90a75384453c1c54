// Checks that the members of an ISR are caught up. Each member has had the leader's log as of the
// election, and everything that the leader had committed twice the lag limit ago.
//
// A replica is judged by the most complete log that it has ever had, because a leader cannot know
// immediately that a follower has lost its disk or its power.
//
// Threads: the world's.
#pragma once

#include <deque>
#include <map>
#include <utility>

#include "broker/replica/replica.h"
#include "common/clock.h"
#include "common/ids.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class IsrCheck {
 public:
  // `pauses` means that processes may be paused. A paused leader cannot shrink its ISR.
  IsrCheck(World& world, bool pauses) : world_(world), pauses_(pauses) {}

  // Call it for each open replica after an event loop iteration of `node`.
  void Check(NodeId node, const Replica& replica, Duration lag_max);

 private:
  using Position = std::pair<Term, LogIndex>;  // Ordered as elections compare logs.
  struct ReplicaState {
    Position best;  // The highest last entry that the log has had.
    // The state of the replica's latest term as leader:
    Term leader_term;
    Position required;                                  // Every ISR member must have it.
    std::deque<std::pair<MonoTime, Position>> commits;  // Too recent to be required.
  };

  void RaiseRequired(const raft::Core& core, Duration lag_max, ReplicaState& state) const;

  World& world_;
  const bool pauses_;
  std::map<std::pair<NodeId, RaftGroupId>, ReplicaState> replicas_;
};

}  // namespace garam::sim
