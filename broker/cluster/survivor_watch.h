// Keeps a node from acting on outdated metadata before and after a recovery
// (docs/design/recovery.md#old-metadata). Without a controller, it reports the node's metadata log,
// finds the running nodes and copies newer metadata from them. After a recovery, it finds out
// whether this node was left out.
//
// Threads:   executor 0, except where marked.
// Ownership: the objects that Options refers to outlive it.
#pragma once

#include <atomic>
#include <functional>
#include <set>
#include <string>

#include "broker/cluster/metadata/metadata_host.h"
#include "broker/cluster/nodes/leader_table.h"
#include "broker/cluster/nodes/node_manager.h"
#include "common/lifetime.h"
#include "coordinator/metadata/controller/replica_view.h"

namespace garam {

class SurvivorWatch {
 public:
  struct Options {
    NodeManager& nodes;
    LeaderTable& leaders;
    MetadataHost& metadata;
    std::function<ReplicaView()> replicas;
    std::function<void(const std::string& reason)> on_fenced;
  };

  explicit SurvivorWatch(Options options);

  // Call it once a second.
  void Check(PeerControl& control);
  // Whether the controller comes from a recovery that this member's log lacks. The node must not
  // register then: it could take the place of its own replacement.
  bool MayBeLeftOut() const;
  // See ReplicaView. Any thread.
  bool is_settled() const { return settled_; }

 private:
  bool IsRegistered() const;
  void CheckWithoutController(const Replica& replica);
  void OnQuorum(const absl::StatusOr<std::string>& bytes);

  const Options options_;
  int leaderless_checks_ = 0;
  int quiet_checks_ = 0;  // Those since a node last joined `running_`.
  // The nodes that ran at the last check, and those without a reported metadata log that have run
  // since the controller was lost.
  std::set<NodeId> running_;
  std::atomic<bool> settled_ = false;
  bool was_missing_ = false;  // The controller's last response lacked this node.
  Lifetime lifetime_;
};

}  // namespace garam
