// What a Raft member must not forget: one atomic record, synced before anything it promises leaves.
#pragma once

#include <vector>

#include "common/ids.h"

namespace garam {

struct HardState {
  Term term;
  NodeId voted_for = kNoNode;     // Nobody yet in this term: kNoNode.
  Incarnation voted_incarnation;  // The incarnation of voted_for.

  friend bool operator==(const HardState&, const HardState&) = default;
};

// The same of a witness (raft/witness.h), which has no log: also the newest replication set that a
// leader told it.
struct WitnessState {
  HardState hard_state;
  Term told_term;       // Of the leader that told it.
  LogIndex told_index;  // Of the configuration with that replication set; 0: none was told.
  std::vector<NodeId> excluded;  // The voters that are not in it.

  friend bool operator==(const WitnessState&, const WitnessState&) = default;
};

}  // namespace garam
