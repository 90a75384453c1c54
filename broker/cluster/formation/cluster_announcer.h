// Announces this node's cluster at the addresses that its configuration names, while no member
// responds there. A node that returns to such an address with an empty disk has no other way to
// learn of the cluster (docs/design/membership.md#clusters-that-are-formed-again).
//
// Threads:   executor 0.
// Ownership: the objects that Options refers to outlive it.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/peers/peers.h"
#include "common/alarm.h"
#include "common/lifetime.h"

namespace garam {

class ClusterAnnouncer {
 public:
  struct Options {
    Executor& executor;
    const Clock& clock;
    NodeId self;
    std::function<FormationStatus()> status;
    std::function<std::set<NodeId>()> available;  // See MetadataHost::AvailableNodes.
    // False for a node that was unregistered: its host may be in use for another cluster.
    std::function<bool(NodeId)> may_return;
    std::function<void(const FormationStatus&)> on_response;
  };

  explicit ClusterAnnouncer(Options options);

  // `node` is kNoNode for a bootstrap server. Any other node has only its latest address.
  void Add(NodeId node, const HostPort& address);
  // Adds the nodes that ZooKeeper lists as running at the moment.
  void SetRunning(const std::vector<ListedNode>& nodes);
  // Call it once this node belongs to a cluster.
  void Start(PeerControl& control);
  void Stop();

 private:
  struct Target {
    HostPort address{};
    NodeId configured = kNoNode;
    NodeId node = kNoNode;        // The configured node, or else the last one that responded.
    bool is_member = false;       // By the last response, while the node is not available.
    bool has_cluster_id = false;  // The last response had the id of this cluster.
    bool in_flight = false;
    MonoTime sent_at{};
  };

  void Tick();
  bool IsOnlyFounder(const Target& target) const;
  bool MayInvite(const Target& target) const;
  void Contact(Target& target);

  const Options options_;
  PeerControl* control_ = nullptr;
  FormationProposal cluster_;
  std::map<std::string, Target> targets_;  // By node id or address. None is ever removed.
  std::set<NodeId> running_;
  Alarm next_tick_;
  Lifetime lifetime_;
};

}  // namespace garam
