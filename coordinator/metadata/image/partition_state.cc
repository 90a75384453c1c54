#include "coordinator/metadata/image/partition_state.h"

#include <algorithm>

namespace garam {

bool IsBeingReassigned(const PartitionImage& partition) {
  if (partition.target.empty()) return false;
  const auto stays = [&](const ReplicaImage& replica) {
    return std::ranges::contains(partition.target, replica.node, &ReplicaImage::node);
  };
  if (partition.replicas_wanted > 0 && std::ranges::all_of(partition.replicas, stays)) return false;
  return !std::ranges::equal(partition.target, partition.replicas, {}, &ReplicaImage::node,
                             &ReplicaImage::node);
}

bool IsUnderReplicated(const PartitionImage& partition, const PartitionState& state) {
  return state.isr.size() <
         (IsBeingReassigned(partition) ? partition.replicas : partition.destination()).size();
}

NodeId ReporterOf(const PartitionState& state, const std::set<NodeId>& live) {
  if (state.serving() != kNoNode) return state.serving();
  const auto replica = std::ranges::find_first_of(state.replicas, live);
  if (replica != state.replicas.end()) return *replica;
  return live.empty() ? kNoNode : *live.begin();
}

}  // namespace garam
