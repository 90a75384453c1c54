// Checks a leader against the metadata and the other nodes: the term that it leads in after a
// recovery, and whether the other of two replicas could replace it.
//
// Threads:   the world's.
// Ownership: the constructor's references outlive it.
#pragma once

#include <memory>
#include <vector>

#include "raft/core.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class LeaderCheck {
 public:
  LeaderCheck(World& world, Oracle& oracle, const std::vector<std::unique_ptr<SimNode>>& nodes)
      : world_(world), oracle_(oracle), nodes_(nodes) {}

  // The oracle recognizes a recovery by its term, so the members that a recovery has made must not
  // lead in a term that the earlier members could reach.
  void CheckRecoveredTerm(const SimNode& leader, const raft::Core& core);
  // While both replicas of two are in the ISR, the one that does not lead can take over with the
  // witness's vote.
  void CheckSuccessor(const SimNode& leader, const raft::Core& core);

 private:
  SimNode& At(NodeId node) { return *nodes_[static_cast<size_t>(node.value() - 1)]; }

  World& world_;
  Oracle& oracle_;
  const std::vector<std::unique_ptr<SimNode>>& nodes_;
};

}  // namespace garam::sim
