#include "coordinator/metadata/image/topic_image.h"

#include <cstddef>
#include <set>

namespace garam {

bool AreReplicas(const std::vector<ReplicaImage>& replicas) {
  std::set<NodeId> nodes;
  for (const ReplicaImage& replica : replicas) nodes.insert(replica.node);
  return !nodes.empty() && nodes.size() == replicas.size();
}

const ReplicaImage* PartitionImage::Find(NodeId node, Incarnation incarnation) const {
  for (const std::vector<ReplicaImage>* list : {&replicas, &target, &leaving}) {
    for (const ReplicaImage& replica : *list) {
      if (replica.node == node && replica.incarnation == incarnation) return &replica;
    }
  }
  return nullptr;
}

const PartitionImage* TopicImage::Find(int32_t partition) const {
  const bool exists = partition >= 0 && static_cast<size_t>(partition) < partitions.size();
  return exists ? &partitions[static_cast<size_t>(partition)] : nullptr;
}

bool IsInternalTopic(std::string_view name) {
  return name == kOffsetsTopic || name == kTransactionsTopic;
}

}  // namespace garam
