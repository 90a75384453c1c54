#include "coordinator/metadata/witnesses.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "coordinator/metadata/cluster_level.h"
#include "coordinator/metadata/metadata_codec.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

constexpr uint32_t kWitnessLevel = 3;

// A live broker.
struct Taker {
  bool is_empty = true;   // Has no replica: it may have been drained, and be about to go.
  size_t witness_of = 0;  // So many partitions.
};
using Takers = std::map<NodeId, Taker>;

bool HasWitness(const MetadataImage& image, const PartitionImage& partition,
                const std::set<NodeId>& dead) {
  if (!partition.witness || dead.contains(partition.witness->node)) return false;
  return image.FindBroker(partition.witness->node) != nullptr;
}

bool HasReplica(const PartitionImage& partition, NodeId node) {
  for (const auto* some : {&partition.replicas, &partition.target, &partition.leaving}) {
    for (const ReplicaImage& replica : *some) {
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

// Null when there is nobody.
Takers::value_type* TakerOf(const MetadataImage& image, const PartitionImage& partition,
                            Takers& takers) {
  Takers::value_type* best = nullptr;
  std::tuple<bool, size_t, bool> least;
  for (Takers::value_type& taker : takers) {
    if (HasReplica(partition, taker.first)) continue;
    const std::tuple rank(taker.second.is_empty, taker.second.witness_of,
                          SharesRack(image, partition, taker.first));
    if (best != nullptr && rank >= least) continue;
    best = &taker;
    least = rank;
  }
  return best;
}

// The brokers whose witnesses should go elsewhere: unregistered, dead or drained ones. A broker
// that is only away keeps them, because it may be back soon.
std::set<NodeId> UnfitWitnesses(const MetadataImage& image, const std::set<NodeId>& dead,
                                const Takers& takers) {
  std::set<NodeId> unfit;
  for (const auto& [node, assigned] : image.assigned()) {
    const bool drained = takers.contains(node) && assigned.replicas == 0;
    const bool gone = dead.contains(node) || image.FindBroker(node) == nullptr;
    if (assigned.witnesses > 0 && (drained || gone)) unfit.insert(node);
  }
  return unfit;
}

// The partitions that need another witness, or are better off with one. Only the replacement of
// witnesses visits all partitions.
std::vector<const PartitionImage*> FindOpen(const MetadataImage& image,
                                            const std::set<NodeId>& dead, const Takers& takers) {
  std::vector<const PartitionImage*> open;
  // A broker with a replica of each of them can take none, as in a cluster of two.
  const auto lacking = static_cast<int64_t>(image.without_witness().size());
  if (std::any_of(takers.begin(), takers.end(), [&](const Takers::value_type& taker) {
        return image.AssignedTo(taker.first).replicas_without_witness < lacking;
      })) {
    image.without_witness().ForEach([&](const RaftGroupId& group, const std::monostate&) {
      open.push_back(&image.FindGroup(group)->image());
    });
  }
  const std::set<NodeId> unfit = UnfitWitnesses(image, dead, takers);
  if (unfit.empty()) return open;
  image.ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      if (partition.witness && unfit.contains(partition.witness->node)) open.push_back(&partition);
    }
  });
  return open;
}

}  // namespace

std::string PlanWitnesses(const MetadataImage& image, const std::set<NodeId>& live,
                          const std::set<NodeId>& dead) {
  if (!RequireLevel(image, kWitnessLevel, "witnesses").ok()) return std::string();
  Takers takers;
  for (const auto& [node, broker] : image.brokers()) {
    if (!live.contains(node)) continue;
    const AssignedCounts assigned = image.AssignedTo(node);
    takers.emplace(node, Taker{.is_empty = assigned.replicas == 0,
                               .witness_of = static_cast<size_t>(assigned.witnesses)});
  }
  const std::vector<const PartitionImage*> open = FindOpen(image, dead, takers);
  metadata::Command command = NewCommand(kWitnessLevel);
  auto& witnesses = *command.mutable_set_witnesses()->mutable_witnesses();
  for (const PartitionImage* partition : open) {
    if (static_cast<size_t>(witnesses.size()) == kWitnessesAtOnceMax) break;
    Takers::value_type* taker = TakerOf(image, *partition, takers);
    if (taker == nullptr) continue;
    if (taker->second.is_empty && HasWitness(image, *partition, dead)) continue;
    ++taker->second.witness_of;
    metadata::PartitionWitness& set = *witnesses.Add();
    set.set_group(partition->group.value());
    *set.mutable_witness() = ToProto(ReplicaImage{
        .node = taker->first, .incarnation = image.FindBroker(taker->first)->incarnation});
  }
  return witnesses.empty() ? std::string() : command.SerializeAsString();
}

std::string WitnessWatch::Look(const MetadataImage& image, const std::set<NodeId>& live,
                               const std::set<NodeId>& dead) {
  Seen now{image.applied_index(), live, dead};
  if (now == complete_) return std::string();
  std::string command = PlanWitnesses(image, live, dead);
  if (command.empty()) complete_ = std::move(now);
  return command;
}

}  // namespace garam
