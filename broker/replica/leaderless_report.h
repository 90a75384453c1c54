// Describes the log of a replica that has no leader.
#pragma once

#include "broker/replica/replica.h"
#include "coordinator/metadata/controller/replica_view.h"

namespace garam {

// Sets the fields that do not depend on the replica's owner. Call it on the replica's shard.
inline LeaderlessReplica LeaderlessReportOf(const Replica& replica) {
  const raft::Core& core = replica.core();
  const bool is_lost = core.damaged() && core.last_index() == LogIndex(0);
  return {.group = replica.group(),
          .term = core.term(),
          .last_term = core.last_term(),
          .last_index = is_lost ? kLogIsLost : core.last_index(),
          .end_offset = replica.log().next_offset(),
          .was_leader = core.has_led_term() && !core.damaged()};
}

}  // namespace garam
