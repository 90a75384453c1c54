#include "broker/cluster/nodes/node_listing.h"

#include <utility>

#include "broker/config/config_listeners.h"

namespace garam {

void NodeListing::SetAnnounced(NodeId node, const std::string& address) {
  const absl::StatusOr<HostPort> parsed = ParseHostPort(address);
  if (parsed.ok()) nodes_[node].announced = *parsed;
}

HostPort NodeListing::AnnouncedBy(NodeId node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? HostPort{} : found->second.announced;
}

std::set<NodeId> NodeListing::Serving(std::set<NodeId> live) const {
  for (const auto& [node, addresses] : nodes_) {
    const bool are_known = addresses.announced.port != 0 && addresses.registered.port != 0;
    if (are_known && addresses.announced != addresses.registered) live.erase(node);
  }
  return live;
}

std::set<NodeId> NodeListing::Listed(std::set<NodeId> live, MonoTime now) const {
  std::set<NodeId> listed = Serving(std::move(live));
  for (const auto& [node, left_at] : left_at_) {
    if (now - left_at < kStaysListed) listed.insert(node);
  }
  return listed;
}

}  // namespace garam
