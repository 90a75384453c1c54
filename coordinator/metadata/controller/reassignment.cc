#include "coordinator/metadata/controller/reassignment.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/controller/placement.h"
#include "coordinator/metadata/controller/recovery.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "coordinator/metadata/image/partition_state.h"
#include "proto/controller.pb.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

bool SameSet(std::vector<ReplicaImage> a, std::vector<ReplicaImage> b) {
  auto less = [](const ReplicaImage& x, const ReplicaImage& y) {
    return std::pair(x.node, x.incarnation.value()) < std::pair(y.node, y.incarnation.value());
  };
  std::sort(a.begin(), a.end(), less);
  std::sort(b.begin(), b.end(), less);
  return a == b;
}

std::string ChangeCommand(RaftGroupId group, const std::vector<ReplicaImage>& replicas,
                          const std::vector<ReplicaImage>& target,
                          const std::vector<ReplicaImage>& leaving = {},
                          std::optional<uint32_t> replicas_wanted = std::nullopt) {
  metadata::Command command = NewCommand();
  metadata::ChangeReplicas& change = *command.mutable_change_replicas();
  change.set_group(group.value());
  *change.mutable_replicas() = ToProto(replicas);
  *change.mutable_target() = ToProto(target);
  *change.mutable_leaving() = ToProto(leaving);
  if (replicas_wanted) change.set_replicas_wanted(*replicas_wanted);
  return command.SerializeAsString();
}

absl::StatusOr<std::vector<ReplicaImage>> Resolve(const MetadataImage& image,
                                                  const PartitionImage& partition,
                                                  const std::vector<NodeId>& nodes) {
  if (nodes.empty()) {
    return MakeError(Errc::kInvalidReplicaAssignment,
                     "The manual partition assignment includes an empty replica list.");
  }
  std::vector<ReplicaImage> replicas;
  std::set<NodeId> seen;
  for (NodeId node : nodes) {
    if (!seen.insert(node).second) {
      return MakeError(Errc::kInvalidReplicaAssignment,
                       absl::StrCat("The manual partition assignment includes the broker ",
                                    node.value(), " more than once."));
    }
    const BrokerImage* broker = image.FindBroker(node);
    if (broker == nullptr) {
      return MakeError(Errc::kInvalidReplicaAssignment,
                       absl::StrCat("The manual partition assignment includes broker ",
                                    node.value(), ", but no such broker is registered."));
    }
    const ReplicaImage* known = partition.Find(node, broker->incarnation);
    replicas.push_back(known != nullptr ? *known : ReplicaImage{node, broker->incarnation});
  }
  return replicas;
}

// A broker may have replaced its disk during a move. Its old replica would never catch up.
std::vector<ReplicaImage> OnCurrentDisks(const MetadataImage& image,
                                         std::vector<ReplicaImage> replicas) {
  for (ReplicaImage& replica : replicas) {
    const BrokerImage* const broker = image.FindBroker(replica.node);
    if (broker != nullptr) replica.incarnation = broker->incarnation;
  }
  return replicas;
}

// The restoration could put the next replica on a broker that this move has just emptied. A broker
// that is down gets none, and the restoration may be waiting for it.
absl::Status CheckNotBeingRestored(const PartitionImage& partition,
                                   const std::vector<NodeId>& wanted,
                                   const std::set<NodeId>& live) {
  const auto leaves = [&](const ReplicaImage& replica) {
    return live.contains(replica.node) && std::ranges::count(wanted, replica.node) == 0;
  };
  if (partition.replicas_wanted <= partition.destination().size() ||
      std::ranges::none_of(partition.destination(), leaves)) {
    return absl::OkStatus();
  }
  return MakeError(Errc::kInvalidReplicationFactor,
                   absl::StrCat("The replication factor is being restored to ",
                                partition.replicas_wanted, " after a recovery"));
}

// Removes replicas that do not work first, then those whose rack has another one, and otherwise the
// last, which is where a recovery adds its leader.
std::vector<ReplicaImage> WithoutSurplus(const MetadataImage& image,
                                         const PartitionImage& partition,
                                         const std::set<NodeId>& working) {
  std::vector<ReplicaImage> kept = partition.target;
  const auto importance = [&](const ReplicaImage& replica) {
    return std::pair(working.contains(replica.node), CountInRackOf(image, replica, kept) == 1);
  };
  while (kept.size() > partition.replicas_wanted) {
    const auto least = std::ranges::min_element(kept.rbegin(), kept.rend(), {}, importance);
    kept.erase(std::next(least).base());
  }
  return kept;
}

}  // namespace

// Whoever was a target before stays until its group is known not to have it.
std::string Redirect(const PartitionImage& partition, const std::vector<ReplicaImage>& wanted,
                     std::optional<uint32_t> replicas_wanted) {
  std::vector<ReplicaImage> leaving;
  for (const std::vector<ReplicaImage>* before : {&partition.target, &partition.leaving}) {
    for (const ReplicaImage& replica : *before) {
      const PartitionImage after{
          .replicas = partition.replicas, .target = wanted, .leaving = leaving};
      if (after.Find(replica.node, replica.incarnation) == nullptr) leaving.push_back(replica);
    }
  }
  return ChangeCommand(partition.group, partition.replicas, wanted, leaving, replicas_wanted);
}

absl::Status CheckFactorKept(const MetadataImage& image, const MoveSpec& spec) {
  if (!spec.keeps_factor || !spec.replicas) return absl::OkStatus();
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(spec.topic);
  const PartitionImage* const partition = topic == nullptr ? nullptr : topic->Find(spec.partition);
  if (partition == nullptr) return absl::OkStatus();
  const size_t factor = partition->destination().size();
  if (spec.replicas->size() == factor) return absl::OkStatus();
  return MakeError(Errc::kInvalidReplicationFactor,
                   absl::StrCat("The replication factor is changed from ", factor, " to ",
                                spec.replicas->size()));
}

absl::StatusOr<std::string> PlanMove(const MetadataImage& image, const MoveSpec& spec,
                                     const std::set<NodeId>& live) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(spec.topic);
  const PartitionImage* found = topic == nullptr ? nullptr : topic->Find(spec.partition);
  if (found == nullptr) {
    return MakeError(
        Errc::kUnknownTopic,
        topic == nullptr
            ? absl::StrCat("Unable to find a topic named ", spec.topic, ".")
            : absl::StrCat("Unable to find partition ", spec.topic, ":", spec.partition, "."));
  }
  const PartitionImage& partition = *found;
  if (spec.leadership_only) {  // A wish for what is wished already; see DataPartition::SetWanted.
    return ChangeCommand(partition.group, partition.replicas, partition.target, partition.leaving);
  }
  if (!spec.replicas) {
    if (!IsBeingReassigned(partition)) {
      return MakeError(Errc::kNoReassignment, "No partition reassignment is in progress.");
    }
    // Newcomers may be in the group by now: its leader has to let them go.
    return Redirect(partition, OnCurrentDisks(image, partition.replicas));
  }
  RETURN_IF_ERROR(CheckFactorKept(image, spec));
  ASSIGN_OR_RETURN(const std::vector<ReplicaImage> wanted,
                   Resolve(image, partition, *spec.replicas));
  if (partition.target.empty()) {
    if (wanted == partition.replicas) return std::string();
    // Another order alone is another preferred leader, and moves nothing.
    if (SameSet(wanted, partition.replicas)) return ChangeCommand(partition.group, wanted, {});
  } else if (wanted == partition.target) {
    return std::string();
  }
  // An operator who chooses another replication factor ends the restoration of the earlier one.
  const bool removes_surplus =
      HasSurplusReplicas(partition) && wanted.size() == partition.replicas_wanted;
  const bool overrides = partition.replicas_wanted > 0 && !removes_surplus &&
                         wanted.size() != partition.destination().size();
  if (overrides) return Redirect(partition, wanted, /*replicas_wanted=*/0);
  RETURN_IF_ERROR(CheckNotBeingRestored(partition, *spec.replicas, live));
  return Redirect(partition, wanted);
}

std::string PlanMembersReached(const MetadataImage& image, RaftGroupId group, LogIndex wish,
                               const std::set<NodeId>& working) {
  const GroupPlace* place = image.FindGroup(group);
  if (place == nullptr) return "";
  const PartitionImage& partition = place->image();
  if (partition.target.empty() || partition.wish != wish) return "";
  if (!HasSurplusReplicas(partition) || partition.target.size() <= partition.replicas_wanted) {
    return ChangeCommand(group, partition.target, {});
  }
  // Every replica has joined the Raft group, so no removed one has the only copy of a record.
  return ChangeCommand(group, partition.target, WithoutSurplus(image, partition, working));
}

absl::StatusOr<MoveReplicas::Reply> MoveReplicas::Plan(ControllerTurn& turn) const {
  return ProposeEach(turn, moves, /*validate_only=*/false, [&turn](const MoveSpec& move) {
    return PlanMove(*turn.image, move, turn.live);
  });
}

void MoveReplicas::Write(controller::Request& to) const {
  controller::MoveReplicas& all = *to.mutable_move_replicas();
  for (const MoveSpec& spec : moves) {
    controller::Move& move = *all.add_moves();
    move.set_topic(spec.topic);
    move.set_partition(spec.partition);
    move.set_cancel(!spec.replicas.has_value());
    move.set_leadership_only(spec.leadership_only);
    move.set_keeps_factor(spec.keeps_factor);
    if (!spec.replicas.has_value()) continue;
    for (NodeId node : *spec.replicas) move.add_replicas(node.value());
  }
}

absl::StatusOr<MoveReplicas> MoveReplicas::Read(const controller::Request& proto) {
  MoveReplicas request;
  for (const controller::Move& move : proto.move_replicas().moves()) {
    MoveSpec& spec = request.moves.emplace_back();
    spec.topic = move.topic();
    spec.partition = move.partition();
    spec.leadership_only = move.leadership_only();
    spec.keeps_factor = move.keeps_factor();
    if (move.cancel()) continue;
    spec.replicas.emplace();
    for (int32_t node : move.replicas()) spec.replicas->push_back(NodeId(node));
  }
  return request;
}

absl::StatusOr<MembersReached::Reply> MembersReached::Plan(ControllerTurn& turn) const {
  std::set<NodeId> working = turn.live;
  std::erase_if(working, [&](NodeId node) { return !CanAppend(turn.replicas, node, group); });
  RETURN_IF_ERROR(turn.propose(PlanMembersReached(*turn.image, group, wish, working)));
  return Reply();
}

void MembersReached::Write(controller::Request& to) const {
  to.mutable_members_reached()->set_group(group.value());
  to.mutable_members_reached()->set_wish(static_cast<uint64_t>(wish.value()));
}

absl::StatusOr<MembersReached> MembersReached::Read(const controller::Request& proto) {
  return MembersReached{RaftGroupId(proto.members_reached().group()),
                        LogIndex(static_cast<int64_t>(proto.members_reached().wish()))};
}

}  // namespace garam
