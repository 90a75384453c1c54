// Describes the log of a replica that has no leader.
#pragma once

#include "broker/replica/replica.h"
#include "coordinator/metadata/replica_view.h"

namespace garam {

// Sets the fields that do not depend on the replica's owner. Call it on the replica's shard.
inline LeaderlessReplica LeaderlessReportOf(const Replica& replica) {
  const raft::Core& core = replica.core();
  return {.group = replica.group(),
          .term = core.term(),
          .last_term = core.last_term(),
          .last_index = core.last_index(),
          .end_offset = replica.log().next_offset(),
          .was_leader = core.has_led_term()};
}

}  // namespace garam
