// Decides which nodes are listed for clients, given those that are live. NodeManager::serving and
// NodeManager::listed give the reasons.
//
// Threads: its owner's. Pure.
#pragma once

#include <map>
#include <set>
#include <string>

#include "broker/config/broker_config.h"
#include "common/clock.h"
#include "common/ids.h"

namespace garam {

class NodeListing {
 public:
  // As long as Kafka lists a broker that is silent (broker.session.timeout.ms).
  static constexpr Duration kStaysListed = Millis(9000);

  // The node's control address in the metadata.
  void SetRegistered(NodeId node, const HostPort& address) { nodes_[node].registered = address; }
  // The control address in the node's own handshake. A malformed one is ignored.
  void SetAnnounced(NodeId node, const std::string& address);
  // The port is 0 if the node has announced none.
  HostPort AnnouncedBy(NodeId node) const;

  void OnLive(NodeId node) { left_at_.erase(node); }
  // Only the first call after OnLive counts.
  void OnLeft(NodeId node, MonoTime at) { left_at_.try_emplace(node, at); }

  // `live` without the nodes that have announced another address than the registered one.
  std::set<NodeId> Serving(std::set<NodeId> live) const;
  // Those, and the nodes that have left within kStaysListed.
  std::set<NodeId> Listed(std::set<NodeId> live, MonoTime now) const;

 private:
  // A port of 0 means that the address is unknown.
  struct Addresses {
    HostPort announced{};
    HostPort registered{};
  };

  std::map<NodeId, Addresses> nodes_;
  std::map<NodeId, MonoTime> left_at_;
};

}  // namespace garam
