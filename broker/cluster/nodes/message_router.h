// Passes the Raft messages and liveness events of other brokers to the shards that need them.
//
// Threads:   executor 0, except for Deliver.
// Ownership: the shards outlive it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/cluster/nodes/node_manager.h"
#include "broker/peers/peers.h"
#include "broker/replica/shard.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class MessageRouter {
 public:
  struct Options {
    const std::vector<std::unique_ptr<Shard>>& shards;            // Filled before the first call.
    std::function<size_t(const GroupPlace&)> shard_of;            // Any thread.
    std::function<std::shared_ptr<const MetadataImage>()> image;  // Any thread.
  };

  explicit MessageRouter(Options options) : options_(std::move(options)) {}

  // Call it on the executor of `arrival_shard`. That shard handles its messages before this
  // returns; the others are posted to their shards.
  void Deliver(NodeId from, size_t arrival_shard, std::vector<GroupMessage> messages) const;

  // These post to every shard.
  void BroadcastNodeEvent(NodeId node, NodeEvent event) const;
  void BroadcastNodeStart(NodeId node, MonoTime started_at) const;
  void BroadcastDegradation(NodeId node, raft::Degradation degradation) const;
  void BroadcastNewDisks(const std::set<NodeId>& nodes) const;

  // These post to the shard of each group.
  void ReportLeaderLost(NodeId leader, RaftGroupId group, Term term) const;
  void RequestUncleanElections(const std::vector<RaftGroupId>& groups) const;

 private:
  size_t ShardOfGroup(RaftGroupId group) const;

  const Options options_;
};

}  // namespace garam
