// What a node's heartbeats say about its disk and its connections
// (docs/design/degraded-brokers.md).
#pragma once

#include <string>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/types/disk_level.h"
#include "raft/types.h"

namespace garam {

struct NodeCondition {
  Duration disk_latency{};        // The longest of the recent probes, including one in progress.
  std::vector<NodeId> reached{};  // The peers with lasting contact in both directions, ascending.
  bool controller_only = false;
  raft::Degradation degradation = raft::Degradation::kNone;
  bool resigns = false;  // Other nodes are in a better condition, and should lead instead.
  std::string
      detail{};  // Of a degraded node: its data directory, or the nodes that it cannot reach.
  // The data directory, if its disk is full. New partitions with one or two replicas avoid the
  // node.
  std::string full_directory{};

  // A broken link does not count: both its ends resign, and they still serve clients.
  bool FailsReadiness() const {
    return degradation == raft::Degradation::kHungDisk || (resigns && raft::IsOfDisk(degradation));
  }

  friend bool operator==(const NodeCondition&, const NodeCondition&) = default;
};

// It has these defaults in a cluster that has never had a tiered topic.
struct TieringCondition {
  DiskLevel disk = DiskLevel::kAmple;
  bool has_failures = false;  // The last attempt of an upload, a deletion or a read has failed.
  bool has_backlog = false;   // It leads a partition whose segments wait on a low disk.

  friend bool operator==(const TieringCondition&, const TieringCondition&) = default;
};

}  // namespace garam
