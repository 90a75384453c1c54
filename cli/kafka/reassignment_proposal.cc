// Computes the assignment that kafka-reassign-partitions --generate proposes.
#include <fmt/format.h>

#include <algorithm>

#include "cli/kafka/reassignment.h"

namespace garam::cli {
namespace {

// Orders the brokers round robin by rack, so that adjacent brokers are in different racks.
Nodes Interleaved(const std::vector<CandidateBroker>& brokers) {
  std::map<std::string, Nodes> racks;
  for (const CandidateBroker& broker : brokers) racks[broker.rack].push_back(broker.id);
  Nodes order;
  for (size_t i = 0; order.size() < brokers.size(); ++i) {
    for (const auto& [rack, nodes] : racks) {
      if (i < nodes.size()) order.push_back(nodes[i]);
    }
  }
  return order;
}

}  // namespace

absl::StatusOr<Assignment> Propose(const Assignment& current,
                                   const std::vector<CandidateBroker>& brokers,
                                   std::mt19937& random) {
  const Nodes order = Interleaved(brokers);
  Assignment proposed;
  std::string topic;
  size_t first = 0;
  size_t count = 0;
  for (const auto& [partition, nodes] : current) {
    if (proposed.empty() || partition.topic != topic) {
      // Start each topic at a random broker, so that small topics do not all use the same ones.
      topic = partition.topic;
      first = random();
      count = nodes.size();
    }
    if (count > order.size()) {
      return absl::InvalidArgumentError(
          fmt::format("The target replication factor of {} cannot be reached because only {} "
                      "broker(s) are registered or some brokers have all their log directories "
                      "cordoned.",
                      count, order.size()));
    }
    Nodes& chosen = proposed[partition];
    for (size_t i = 0; i < count; ++i) chosen.push_back(order[(first + i) % order.size()]);
    ++first;
  }
  return proposed;
}

}  // namespace garam::cli
