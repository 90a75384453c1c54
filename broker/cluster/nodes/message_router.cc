#include "broker/cluster/nodes/message_router.h"

#include <utility>

#include "broker/replica/replica.h"

namespace garam {

size_t MessageRouter::ShardOfGroup(RaftGroupId group) const {
  if (group == kMetadataGroup || options_.shards.size() == 1) return 0;
  const std::shared_ptr<const MetadataImage> image = options_.image();
  const GroupPlace* const place = image->FindGroup(group);
  // The local metadata does not have the group yet. The sender will retry.
  if (place == nullptr) return 0;
  return options_.shard_of(*place);
}

void MessageRouter::Deliver(NodeId from, size_t arrival_shard,
                            std::vector<GroupMessage> messages) const {
  if (options_.shards.size() == 1) {
    options_.shards[0]->Deliver(from, std::move(messages));
    return;
  }
  std::vector<std::vector<GroupMessage>> by_shard(options_.shards.size());
  for (GroupMessage& message : messages) {
    by_shard[ShardOfGroup(message.group)].push_back(std::move(message));
  }
  for (size_t to = 0; to < by_shard.size(); ++to) {
    if (by_shard[to].empty()) continue;
    Shard* const target = options_.shards[to].get();
    if (to == arrival_shard) {
      target->Deliver(from, std::move(by_shard[to]));
      continue;
    }
    target->executor().Post([target, from, routed = std::move(by_shard[to])]() mutable {
      target->Deliver(from, std::move(routed));
    });
  }
}

void MessageRouter::BroadcastNodeEvent(NodeId node, NodeEvent event) const {
  for (const auto& shard : options_.shards) {
    shard->executor().Post([shard = shard.get(), node, event] {
      switch (event) {
        case NodeEvent::kUp:
          return shard->NodeUp(node);
        case NodeEvent::kSuspect:
          return shard->NodeSuspect(node);
        case NodeEvent::kDown:
          return shard->NodeDown(node);
        case NodeEvent::kRestarted:
          return shard->NodeRestarted(node);
        case NodeEvent::kReset:
          return shard->PeerReset(node);
      }
    });
  }
}

void MessageRouter::BroadcastNodeStart(NodeId node, MonoTime started_at) const {
  for (const auto& shard : options_.shards) {
    shard->executor().Post(
        [shard = shard.get(), node, started_at] { shard->NodeStarted(node, started_at); });
  }
}

void MessageRouter::BroadcastDegradation(NodeId node, raft::Degradation degradation) const {
  for (const auto& shard : options_.shards) {
    shard->executor().Post(
        [shard = shard.get(), node, degradation] { shard->NodeDegraded(node, degradation); });
  }
}

void MessageRouter::BroadcastNewDisks(const std::set<NodeId>& nodes) const {
  for (const auto& shard : options_.shards) {
    shard->executor().Post([shard = shard.get(), nodes] {
      for (const auto& [group, replica] : shard->replicas()) replica->StepDownWithout(nodes);
    });
  }
}

void MessageRouter::ReportLeaderLost(NodeId leader, RaftGroupId group, Term term) const {
  Shard* const shard = options_.shards[ShardOfGroup(group)].get();
  shard->executor().Post([shard, leader, group, term] { shard->LeaderLost(leader, group, term); });
}

void MessageRouter::RequestUncleanElections(const std::vector<RaftGroupId>& groups) const {
  for (const RaftGroupId group : groups) {
    if (group == kMetadataGroup) continue;
    Shard* const shard = options_.shards[ShardOfGroup(group)].get();
    shard->executor().Post([shard, group] {
      if (Replica* replica = shard->Find(group)) replica->RequestUncleanElection();
    });
  }
}

}  // namespace garam
