#include "coordinator/metadata/controller/witnesses.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

constexpr uint32_t kWitnessLevel = 3;

// A live broker that may become a witness.
struct WitnessCandidate {
  bool is_empty = true;  // It has no replicas, so it may be drained and about to leave.
  size_t witness_count = 0;
};
using WitnessCandidates = std::map<NodeId, WitnessCandidate>;

bool HasWitness(const MetadataImage& image, const PartitionImage& partition,
                const std::set<NodeId>& dead) {
  if (!partition.witness || dead.contains(partition.witness->node)) return false;
  return image.FindBroker(partition.witness->node) != nullptr;
}

bool HasReplica(const PartitionImage& partition, NodeId node) {
  for (const auto* list : {&partition.replicas, &partition.target, &partition.leaving}) {
    for (const ReplicaImage& replica : *list) {
      if (replica.node == node) return true;
    }
  }
  return false;
}

bool SharesRack(const MetadataImage& image, const PartitionImage& partition, NodeId node) {
  const std::optional<std::string>& rack = image.FindBroker(node)->rack;
  const std::vector<ReplicaImage>& replicas = partition.destination();
  return rack && std::any_of(replicas.begin(), replicas.end(), [&](const ReplicaImage& replica) {
           const BrokerImage* broker = image.FindBroker(replica.node);
           return broker != nullptr && broker->rack == rack;
         });
}

// Returns null if every candidate has a replica of the partition.
WitnessCandidates::value_type* ChooseWitness(const MetadataImage& image,
                                             const PartitionImage& partition,
                                             WitnessCandidates& candidates) {
  WitnessCandidates::value_type* best = nullptr;
  std::tuple<bool, size_t, bool> least;
  for (WitnessCandidates::value_type& candidate : candidates) {
    if (HasReplica(partition, candidate.first)) continue;
    const std::tuple rank(candidate.second.is_empty, candidate.second.witness_count,
                          SharesRack(image, partition, candidate.first));
    if (best != nullptr && rank >= least) continue;
    best = &candidate;
    least = rank;
  }
  return best;
}

// The brokers whose witnesses should be replaced: unregistered, dead or drained ones. A broker
// that has been down only briefly keeps its witnesses, because it may return soon.
std::set<NodeId> UnfitWitnesses(const MetadataImage& image, const std::set<NodeId>& dead,
                                const WitnessCandidates& candidates) {
  std::set<NodeId> unfit;
  for (const auto& [node, assigned] : image.assigned()) {
    const bool drained = candidates.contains(node) && assigned.replicas == 0;
    const bool gone = dead.contains(node) || image.FindBroker(node) == nullptr;
    if (assigned.witnesses > 0 && (drained || gone)) unfit.insert(node);
  }
  return unfit;
}

// The partitions that lack a witness or whose witness should be replaced. All partitions are
// scanned only if there are witnesses to replace.
std::vector<const PartitionImage*> PartitionsNeedingWitness(const MetadataImage& image,
                                                            const std::set<NodeId>& dead,
                                                            const WitnessCandidates& candidates) {
  std::vector<const PartitionImage*> needing;
  // Skip them if every candidate has a replica of each of them, as in a cluster of two brokers.
  const auto lacking = static_cast<int64_t>(image.without_witness().size());
  if (std::any_of(candidates.begin(), candidates.end(),
                  [&](const WitnessCandidates::value_type& candidate) {
                    return image.AssignedTo(candidate.first).replicas_without_witness < lacking;
                  })) {
    image.without_witness().ForEach([&](const RaftGroupId& group, const std::monostate&) {
      needing.push_back(&image.FindGroup(group)->image());
    });
  }
  const std::set<NodeId> unfit = UnfitWitnesses(image, dead, candidates);
  if (unfit.empty()) return needing;
  image.ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      if (partition.witness && unfit.contains(partition.witness->node))
        needing.push_back(&partition);
    }
  });
  return needing;
}

}  // namespace

std::string PlanWitnesses(const MetadataImage& image, const std::set<NodeId>& live,
                          const std::set<NodeId>& dead) {
  if (!RequireLevel(image, kWitnessLevel, "witnesses").ok()) return std::string();
  WitnessCandidates candidates;
  for (const auto& [node, broker] : image.brokers()) {
    if (!live.contains(node)) continue;
    const AssignedCounts assigned = image.AssignedTo(node);
    candidates.emplace(node,
                       WitnessCandidate{.is_empty = assigned.replicas == 0,
                                        .witness_count = static_cast<size_t>(assigned.witnesses)});
  }
  const std::vector<const PartitionImage*> needing =
      PartitionsNeedingWitness(image, dead, candidates);
  metadata::Command command = NewCommand(kWitnessLevel);
  auto& witnesses = *command.mutable_set_witnesses()->mutable_witnesses();
  for (const PartitionImage* partition : needing) {
    if (static_cast<size_t>(witnesses.size()) == kWitnessesPerCommandMax) break;
    WitnessCandidates::value_type* candidate = ChooseWitness(image, *partition, candidates);
    if (candidate == nullptr) continue;
    if (candidate->second.is_empty && HasWitness(image, *partition, dead)) continue;
    ++candidate->second.witness_count;
    metadata::PartitionWitness& set = *witnesses.Add();
    set.set_group(partition->group.value());
    *set.mutable_witness() = ToProto(ReplicaImage{
        .node = candidate->first, .incarnation = image.FindBroker(candidate->first)->incarnation});
  }
  return witnesses.empty() ? std::string() : command.SerializeAsString();
}

std::string WitnessWatch::Plan(const MetadataImage& image, const std::set<NodeId>& live,
                               const std::set<NodeId>& dead) {
  Inputs inputs{image.applied_index(), live, dead};
  if (inputs == settled_) return std::string();
  std::string command = PlanWitnesses(image, live, dead);
  if (command.empty()) settled_ = std::move(inputs);
  return command;
}

}  // namespace garam
