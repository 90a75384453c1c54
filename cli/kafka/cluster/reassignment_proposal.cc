// Computes the assignment that kafka-reassign-partitions --generate proposes.
#include <fmt/format.h>

#include <algorithm>

#include "cli/kafka/cluster/reassignment.h"

namespace garam::cli {
namespace {

// Orders the brokers round robin by rack, so that adjacent brokers are in different racks.
std::vector<CandidateBroker> Interleaved(const std::vector<CandidateBroker>& brokers) {
  std::map<std::string, std::vector<CandidateBroker>> racks;
  for (const CandidateBroker& broker : brokers) racks[broker.rack].push_back(broker);
  std::vector<CandidateBroker> order;
  for (size_t i = 0; order.size() < brokers.size(); ++i) {
    for (const auto& [rack, nodes] : racks) {
      if (i < nodes.size()) order.push_back(nodes[i]);
    }
  }
  return order;
}

// Takes `count` brokers. Each is the first of `candidates` whose rack has the fewest replicas so
// far.
Nodes ChooseReplicas(std::vector<CandidateBroker> candidates, size_t count) {
  Nodes chosen;
  std::map<std::string, size_t> replicas_in_rack;
  while (chosen.size() < count) {
    const auto next = std::ranges::min_element(
        candidates, {}, [&](const CandidateBroker& each) { return replicas_in_rack[each.rack]; });
    chosen.push_back(next->id);
    ++replicas_in_rack[next->rack];
    candidates.erase(next);
  }
  return chosen;
}

}  // namespace

absl::StatusOr<Assignment> Propose(const Assignment& current,
                                   const std::vector<CandidateBroker>& brokers,
                                   std::mt19937& random) {
  const std::vector<CandidateBroker> order = Interleaved(brokers);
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
    std::vector<CandidateBroker> candidates;
    for (size_t i = 0; i < order.size(); ++i)
      candidates.push_back(order[(first + i) % order.size()]);
    proposed[partition] = ChooseReplicas(std::move(candidates), count);
    ++first;
  }
  return proposed;
}

}  // namespace garam::cli
