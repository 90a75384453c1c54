// The groups of one shard: whose deadline is next, and whom an event about a node concerns. A group
// that sleeps is in no queue and costs nothing.
//
// After anything that was done to a core directly, call `Touch`. Each function that returns groups
// has already touched them: the owner drains their Readys.
//
// Threads: the shard's. Ownership: the cores belong to the caller and outlive their entry.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "common/clock.h"
#include "common/ids.h"
#include "raft/core.h"

namespace garam::raft {

class GroupTable {
 public:
  // Tells the core what is known of the nodes.
  void Add(Core& core, MonoTime now);
  void Remove(RaftGroupId group);
  Core* Find(RaftGroupId group) const;  // nullptr when there is none.
  size_t size() const { return groups_.size(); }
  size_t awake() const { return deadlines_.size(); }

  // Reads the core's next deadline again.
  void Touch(RaftGroupId group);
  std::optional<MonoTime> NextDeadline() const;
  // Ticks every group whose deadline has come.
  std::vector<RaftGroupId> Tick(MonoTime now);

  // To every group. The result has those that the node is a member of, except for the ones that
  // just go on following a third node.
  std::vector<RaftGroupId> NodeUp(NodeId node, MonoTime now);
  std::vector<RaftGroupId> NodeSuspect(NodeId node, MonoTime now);
  std::vector<RaftGroupId> NodeDown(NodeId node, MonoTime now);
  std::vector<RaftGroupId> NodeDegraded(NodeId node, Degradation degradation, MonoTime now);
  // The node's process is another: its old one is down, and its answers count no longer.
  std::vector<RaftGroupId> NodeRestarted(NodeId node, MonoTime now);
  std::vector<RaftGroupId> PeerReset(NodeId node, MonoTime now);
  // As Core::NodeStarted.
  void NodeStarted(NodeId node, MonoTime at);

  NodeState StateOf(NodeId node) const;
  bool IsDegraded(NodeId node) const { return degraded_.contains(node); }

 private:
  struct Entry {
    Core* core = nullptr;
    std::optional<MonoTime> deadline;
  };

  void Touch(RaftGroupId group, Entry& entry);
  template <class Tell>
  std::vector<RaftGroupId> TellMembers(NodeId node, Tell tell);

  absl::btree_map<RaftGroupId, Entry> groups_;
  absl::btree_set<std::pair<MonoTime, RaftGroupId>> deadlines_;
  std::map<NodeId, NodeState> nodes_;  // Only those not kUp.
  std::map<NodeId, MonoTime> started_;
  std::map<NodeId, Degradation> degraded_;  // Only those not kNone.
};

}  // namespace garam::raft
