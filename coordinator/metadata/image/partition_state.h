// The state of a partition as clients and metrics see it (docs/design/reporting.md).
//
// Threads: any. Pure.
#pragma once

#include <set>
#include <vector>

#include "common/ids.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

struct PartitionState {
  NodeId leader = kNoNode;  // kNoNode: nobody leads, or its leader is not alive.
  Term leader_epoch;
  std::vector<NodeId> replicas;
  std::vector<NodeId> isr;
  std::vector<NodeId> offline;
  // If the partition has lost its majority: the broker that serves its committed records.
  NodeId read_only_at = kNoNode;

  // The broker that clients are told is the leader.
  NodeId serving() const { return leader != kNoNode ? leader : read_only_at; }
};

// False for a repair, which also has a target: a replica is rebuilt on a new disk, or the
// replication factor is restored after a recovery.
bool IsBeingReassigned(const PartitionImage& partition);

// Whether the ISR is smaller than the replication factor, with or without a leader. The replicas
// that a reassignment adds do not raise the factor.
bool IsUnderReplicated(const PartitionImage& partition, const PartitionState& state);

// The one broker whose metrics count the partition, so that sums over brokers are correct: the one
// that serves it, or else its first live replica, or else the first of the `live` brokers.
NodeId ReporterOf(const PartitionState& state, const std::set<NodeId>& live);

}  // namespace garam
