#include "coordinator/metadata/controller/internal_topics.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/majority.h"
#include "coordinator/metadata/controller/placement.h"

namespace garam {
namespace {

// How many replicas a partition is to have that has `replicas`.
size_t SizeFor(const std::vector<NodeId>& replicas, size_t takers, int32_t wanted) {
  const size_t reach = std::min(static_cast<size_t>(wanted), replicas.size() + takers);
  return ToleratesMoreFailures(reach, replicas.size()) ? reach : replicas.size();
}

}  // namespace

void CompleteInternal(TopicSpec& spec, const InternalTopicSettings& offsets,
                      const InternalTopicSettings& transactions) {
  if (!IsInternalTopic(spec.name)) return;
  const InternalTopicSettings& settings = spec.name == kOffsetsTopic ? offsets : transactions;
  if (spec.assignments.empty()) {
    if (spec.num_partitions == -1) spec.num_partitions = settings.partitions;
    if (spec.replication_factor == -1) {
      spec.replication_factor = settings.replication_factor.value_or(-1);
    }
  }
  const auto complete = [&](const std::string& name, const std::string& value) {
    const bool given = std::any_of(spec.configs.begin(), spec.configs.end(),
                                   [&](const ConfigEntry& entry) { return entry.name == name; });
    if (!given) spec.configs.push_back({.name = name, .value = value});
  };
  // What was said last of a key is all that counts, however long ago that was.
  complete("cleanup.policy", "compact");
  complete("segment.bytes", std::to_string(settings.segment_bytes));
  if (settings.min_insync_replicas) {
    complete("min.insync.replicas", std::to_string(*settings.min_insync_replicas));
  }
}

std::vector<MoveSpec> PlanRaise(const MetadataImage& image, const std::set<NodeId>& live,
                                int32_t wanted, Random& random) {
  size_t under_way = 0;
  std::vector<MoveSpec> moves;
  for (const std::string_view name : {kOffsetsTopic, kTransactionsTopic}) {
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(name);
    if (topic == nullptr) continue;
    std::optional<Placement> placement;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& partition = topic->partitions[i];
      under_way += partition.target.empty() ? 0 : 1;
      if (!partition.target.empty() || under_way + moves.size() >= kRaisedAtOnceMax) continue;
      if (partition.replicas_wanted > 0) continue;  // RecoveryWatch adds its replicas.
      const std::vector<NodeId> replicas = NodesOf(partition.replicas);
      const size_t size = SizeFor(replicas, TakersOf(image, live, replicas), wanted);
      if (size == replicas.size()) continue;
      if (!placement) placement.emplace(image, live, random).EnterTopic(*topic);
      moves.push_back({.topic = topic->name,
                       .partition = static_cast<int32_t>(i),
                       .replicas = placement->Grow(replicas, size)});
    }
  }
  return moves;
}

}  // namespace garam
