// Checks that the members of an ISR are caught up. Each member has had the leader's log as of the
// election, and everything that the leader had committed twice the lag limit ago.
//
// A replica counts with the best log that it has ever had: a leader cannot know at once that a
// follower has lost its disk or its power.
//
// Threads: the world's one.
#pragma once

#include <deque>
#include <map>
#include <utility>

#include "broker/replica/replica.h"
#include "common/clock.h"
#include "common/ids.h"
#include "tests/sim/world.h"

namespace garam::sim {

class IsrCheck {
 public:
  // `pauses`: processes may be stopped, and a stopped leader removes nobody.
  IsrCheck(World& world, bool pauses) : world_(world), pauses_(pauses) {}

  // After a turn of `node`, for each of its open replicas.
  void Check(NodeId node, const Replica& replica, Duration lag_max);

 private:
  using Position = std::pair<Term, LogIndex>;  // Of an entry; ordered as votes order logs.
  struct Seen {
    Position best;  // The best end that the log has had.
    // Of its latest leadership:
    Term led;
    Position required;                                  // Of every member.
    std::deque<std::pair<MonoTime, Position>> commits;  // That are not required yet.
  };

  void RaiseRequired(const raft::Core& core, Duration lag_max, Seen& seen) const;

  World& world_;
  const bool pauses_;
  std::map<std::pair<NodeId, RaftGroupId>, Seen> seen_;
};

}  // namespace garam::sim
