#include "broker/gateway/handlers/cluster_view.h"

#include <algorithm>

namespace garam {

std::vector<BrokerRow> BrokerRows(const Broker& broker, const MetadataImage& image,
                                  std::string_view listener) {
  const std::set<NodeId> live = broker.live_brokers();
  const std::set<NodeId> listed = broker.listed_brokers();
  std::vector<BrokerRow> rows;
  rows.reserve(image.brokers().size());
  for (const auto& [node, registered] : image.brokers()) {
    rows.push_back(BrokerRow{node, &registered->EndpointFor(listener), registered.get(),
                             live.contains(node), listed.contains(node)});
  }
  return rows;
}

int32_t ControllerId(const Broker& broker) {
  const NodeId controller = broker.controller();
  const std::set<NodeId> live = broker.live_brokers();
  if (live.contains(controller)) return controller.value();
  if (!broker.image()->controllers().contains(controller)) return broker.config().node_id.value();
  // Clients cannot reach a dedicated controller. Any broker forwards their requests, but one with a
  // hung disk may have old metadata.
  const std::set<NodeId> hung = broker.hung_nodes();
  const auto found = std::ranges::find_if(live, [&](NodeId node) { return !hung.contains(node); });
  return (found == live.end() ? broker.config().node_id : *found).value();
}

std::vector<int32_t> Numbers(const std::vector<NodeId>& nodes) {
  std::vector<int32_t> numbers;
  numbers.reserve(nodes.size());
  for (const NodeId node : nodes) numbers.push_back(node.value());
  return numbers;
}

}  // namespace garam
