// The replicas that have no leader, as each broker has last reported them. A broker sends its own
// with its full state, which the others fetch when the hash in its heartbeat differs from theirs.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/container/btree_map.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "coordinator/metadata/controller/replica_view.h"

namespace garam {

class LeaderlessTable {
 public:
  // Sets or, with nothing, removes the report of one replica. Returns whether the replica served
  // reads before.
  bool Set(NodeId node, RaftGroupId group, const std::optional<LeaderlessReplica>& report);
  void Replace(NodeId node, const std::vector<LeaderlessReplica>& reports);

  std::vector<LeaderlessReplica> ReportsBy(NodeId node) const;
  LeaderlessReports ReportsOf(RaftGroupId group) const;
  // 0 if the node has no report.
  uint64_t HashOf(NodeId node) const;
  // The number of the node's replicas that serve reads.
  size_t ReadOnlyCount(NodeId node) const;
  // The groups for which one of `nodes` wants an unclean election.
  std::vector<RaftGroupId> WantingUncleanElection(const std::set<NodeId>& nodes) const;

 private:
  struct NodeReports {
    absl::btree_map<RaftGroupId, LeaderlessReplica> by_group;
    uint64_t hash = 0;
    size_t read_only = 0;

    bool Set(RaftGroupId group, const std::optional<LeaderlessReplica>& report);
  };

  mutable Mutex mutex_;
  std::map<NodeId, NodeReports> nodes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
