#include "coordinator/metadata/controller/recovery_watch.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/status.h"
#include "coordinator/metadata/controller/placement.h"
#include "coordinator/metadata/controller/reassignment.h"
#include "coordinator/metadata/controller/recovery.h"

namespace garam {
namespace {

// Partitions that RemoveFenced examines in one call.
constexpr size_t kExaminedMax = 1000;

bool IsFenced(const MetadataImage& image, const ReplicaImage& replica) {
  return image.fenced().contains({replica.node, replica.incarnation});
}

bool HasFenced(const MetadataImage& image, const PartitionImage& partition) {
  const auto is_fenced = [&image](const ReplicaImage& replica) { return IsFenced(image, replica); };
  return std::ranges::any_of(partition.replicas, is_fenced) ||
         std::ranges::any_of(partition.target, is_fenced);
}

// Whether the target has a new replica in a data directory that has a current one.
bool ReplacesOwnReplica(const PartitionImage& partition) {
  return std::ranges::any_of(partition.target, [&partition](const ReplicaImage& replica) {
    return partition.Find(replica.node, replica.incarnation)->since != replica.since;
  });
}

// Those of `replicas` whose brokers still have the same data directories.
std::vector<ReplicaImage> Existing(const MetadataImage& image, std::vector<ReplicaImage> replicas) {
  std::erase_if(replicas, [&image](const auto& replica) { return !image.HasDirectoryOf(replica); });
  return replicas;
}

// Adds outgoing replicas to `target` in place of fenced ones, because the move would delete logs
// that are needed again. A replica that cannot append could stop all commits, so it is not added.
void KeepOutgoing(const MetadataImage& image, const PartitionImage& partition,
                  const ReplicaView& view, std::vector<ReplicaImage>& target) {
  std::vector<ReplicaImage> outgoing = Existing(image, partition.replicas);
  std::erase_if(outgoing, [&](const ReplicaImage& replica) {
    const NodeId node = replica.node;
    return std::ranges::contains(target, node, &ReplicaImage::node) ||
           !view.available.contains(node) || !CanAppend(view, node, partition.group);
  });
  const size_t factor = FactorToRestore(partition);
  const NodeId leader = view.leader(partition.group).first;
  // With two replicas, commits could wait for a follower that lags.
  const auto rank = [&](const ReplicaImage& replica) {
    return std::pair(factor == 2 && replica.node != leader, CountInRackOf(image, replica, target));
  };
  while (target.size() < factor && !outgoing.empty()) {
    const auto best = std::ranges::min_element(outgoing, {}, rank);
    target.push_back(*best);
    outgoing.erase(best);
  }
}

// The command that moves the partition to `target`, the rest of its destination. It cancels the
// move if nothing is left of that.
std::optional<std::string> MoveToRemaining(const MetadataImage& image,
                                           const PartitionImage& partition, const ReplicaView& view,
                                           std::vector<ReplicaImage> target) {
  const size_t factor = FactorToRestore(partition);
  if (target.empty()) {
    target = Existing(image, partition.replicas);
  } else {
    KeepOutgoing(image, partition, view, target);
  }
  // The leader belongs to an abandoned move.
  if (target.empty()) target = Existing(image, partition.leaving);
  if (target.empty()) return std::nullopt;
  if (target.size() >= factor) return Redirect(partition, target);
  return Redirect(partition, target, static_cast<uint32_t>(factor));
}

// The next command for a partition that has a fenced replica, or nothing if it must wait.
std::optional<absl::StatusOr<std::string>> WithoutFenced(const MetadataImage& image,
                                                         const PartitionImage& partition,
                                                         const ReplicaView& view) {
  const NodeId leader = view.leader(partition.group).first;
  Survivors survivors = FindSurvivors(image, partition, view);
  std::vector<ReplicaImage> remaining = partition.destination();
  std::erase_if(remaining, [&image](const auto& replica) { return IsFenced(image, replica); });
  if (leader == kNoNode) {
    if (survivors.unreported || survivors.some_down || survivors.best == kNoNode)
      return std::nullopt;
  } else if (partition.target.empty() && 2 * remaining.size() == partition.replicas.size() &&
             std::ranges::contains(remaining, leader, &ReplicaImage::node)) {
    // Every commit needs this leader, but it cannot change the members if its witness is lost too.
    survivors.best = leader;
    survivors.is_lossless = true;
  } else {
    // It is being moved.
    if (remaining.size() == partition.destination().size()) return std::nullopt;
    return MoveToRemaining(image, partition, view, std::move(remaining));
  }
  return PlanRecoverPartition(image, partition, survivors, view.available);
}

// `group` is one of image.short_of_replicas().
const GroupPlace& PlaceOfShortPartition(const MetadataImage& image, RaftGroupId group) {
  const GroupPlace* const place = image.FindGroup(group);
  GARAM_CHECK(place != nullptr, "the deleted Raft group {} lacks replicas", group.value());
  return *place;
}

// The replication factor to which the partition can be restored now, or zero if it must wait.
size_t RestorableFactor(const MetadataImage& image, const PartitionImage& partition,
                        const std::set<NodeId>& available) {
  if (!partition.target.empty() || HasFenced(image, partition)) return 0;
  const std::vector<NodeId> nodes = NodesOf(partition.replicas);
  const size_t size =
      std::min<size_t>(partition.replicas_wanted, nodes.size() + TakersOf(image, available, nodes));
  return size > nodes.size() ? size : 0;
}

}  // namespace

size_t CountRestorable(const MetadataImage& image, const std::set<NodeId>& available) {
  size_t count = 0;
  image.short_of_replicas().ForEach([&](RaftGroupId group, std::monostate) {
    if (RestorableFactor(image, PlaceOfShortPartition(image, group).image(), available) > 0)
      ++count;
  });
  return count;
}

bool MayGetRestoredReplica(const MetadataImage& image, NodeId node) {
  bool found = false;
  image.short_of_replicas().ForEach([&](RaftGroupId group, std::monostate) {
    const PartitionImage& partition = PlaceOfShortPartition(image, group).image();
    const std::vector<ReplicaImage>& replicas = partition.destination();
    found = found || (partition.replicas_wanted > replicas.size() &&
                      !std::ranges::contains(replicas, node, &ReplicaImage::node));
  });
  return found;
}

void RecoveryWatch::Add(const GroupPlace& place, absl::StatusOr<std::string> command, Plan& plan) {
  const RaftGroupId group = place.image().group;
  if (command.ok()) {
    failed_.erase(group);
    plan.commands.push_back(*std::move(command));
  } else if (plan.error.ok() && failed_.insert(group).second) {  // A later plan reports the next.
    plan.error = MakeError(ErrcOf(command.status()),
                           absl::StrCat("cannot recover partition ", place.topic->name, "-",
                                        place.partition, ": ", command.status().message()));
  }
}

std::vector<std::string> RecoveryWatch::KeepReturned(const MetadataImage& image) {
  std::vector<std::string> commands;
  if (returned_for_ == image.members_index()) return commands;
  image.ForEachTopic([&commands](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      if (commands.size() == kCommandsMax) return;
      // Applying the command gives each data directory the replica that it already has.
      if (ReplacesOwnReplica(partition)) commands.push_back(Redirect(partition, partition.target));
    }
  });
  if (commands.empty()) returned_for_ = image.members_index();
  return commands;
}

RecoveryWatch::Plan RecoveryWatch::RemoveFenced(const MetadataImage& image,
                                                const ReplicaView& view) {
  if (std::exchange(fenced_count_, image.fenced().size()) != image.fenced().size()) {
    with_fenced_.clear();
    image.ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
      for (const PartitionImage& partition : topic->partitions) {
        if (HasFenced(image, partition)) with_fenced_.push_back(partition.group);
      }
    });
  }
  Plan plan;
  for (size_t left = std::min(with_fenced_.size(), kExaminedMax);
       left > 0 && plan.commands.size() < kCommandsMax; --left) {
    const GroupPlace* const place = image.FindGroup(with_fenced_.front());
    with_fenced_.pop_front();
    if (place == nullptr || !HasFenced(image, place->image())) continue;
    with_fenced_.push_back(place->image().group);
    if (auto command = WithoutFenced(image, place->image(), view)) {
      Add(*place, *std::move(command), plan);
    }
  }
  return plan;
}

RecoveryWatch::Plan RecoveryWatch::ElectUncleanly(const MetadataImage& image,
                                                  const std::vector<RaftGroupId>& groups,
                                                  const ReplicaView& view) {
  Plan plan;
  for (const RaftGroupId group : groups) {
    if (plan.commands.size() == kCommandsMax) break;
    const GroupPlace* const place = image.FindGroup(group);
    if (place == nullptr || view.leader(group).first != kNoNode) continue;
    const Survivors survivors = FindSurvivors(image, place->image(), view);
    if (survivors.unreported || survivors.best == kNoNode) continue;
    Add(*place, PlanRecoverPartition(image, place->image(), survivors, view.available), plan);
  }
  return plan;
}

std::vector<std::string> RecoveryWatch::RestoreReplicas(const MetadataImage& image,
                                                        const std::set<NodeId>& available,
                                                        Random& random) {
  std::vector<std::string> commands;
  const std::pair input(image.applied_index(), available);
  if (image.short_of_replicas().size() == 0 || std::exchange(restored_for_, input) == input) {
    return commands;
  }
  Placement placement(image, available, random);
  const TopicImage* entered = nullptr;
  image.short_of_replicas().ForEach([&](RaftGroupId group, std::monostate) {
    if (commands.size() == kCommandsMax) return;
    const GroupPlace& place = PlaceOfShortPartition(image, group);
    const PartitionImage& partition = place.image();
    const size_t size = RestorableFactor(image, partition, available);
    if (size == 0) return;
    if (std::exchange(entered, place.topic.get()) != place.topic.get()) {
      placement.EnterTopic(*place.topic);
    }
    std::vector<ReplicaImage> target;
    for (const NodeId node : placement.Grow(NodesOf(partition.replicas), size)) {
      const auto kept = std::ranges::find(partition.replicas, node, &ReplicaImage::node);
      if (kept != partition.replicas.end()) {
        target.push_back(*kept);
        continue;
      }
      // RestorableFactor has counted enough available brokers.
      const BrokerImage* const broker = image.FindBroker(node);
      GARAM_CHECK(broker != nullptr && available.contains(node), "broker {}", node.value());
      target.push_back({node, broker->incarnation});
    }
    GARAM_CHECK(target.size() > partition.replicas.size() &&
                target.size() <= partition.replicas_wanted);
    commands.push_back(Redirect(partition, target));
  });
  return commands;
}

}  // namespace garam
