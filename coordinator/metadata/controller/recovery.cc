#include "coordinator/metadata/controller/recovery.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/controller.pb.h"
#include "proto/metadata.pb.h"
#include "raft/limits.h"

namespace garam {
namespace {

// Compares logs as a Raft election does.
bool IsBetterLog(const LeaderlessReplica& log, const LeaderlessReplica& other) {
  return std::tie(log.last_term, log.last_index) > std::tie(other.last_term, other.last_index);
}

void Consider(NodeId node, const LeaderlessReplica& log, Survivors& survivors) {
  const bool better = IsBetterLog(log, survivors.log);
  if (survivors.best != kNoNode && better == Mutated(Mutation::kRecoveryFromWorstLog)) return;
  survivors.best = node;
  survivors.log = log;
}

// The node's data directory in the image. A founder may never have registered.
std::optional<Incarnation> KnownIncarnation(const MetadataImage& image, NodeId node) {
  if (const BrokerImage* const registered = image.FindNode(node)) return registered->incarnation;
  const auto voter = std::ranges::find(image.voters(), node, &FormationVoter::node);
  return voter == image.voters().end() ? std::nullopt : std::optional(voter->incarnation);
}

// The incarnations that fencing `lost` adds. A repeated request may name brokers that have been
// fenced already, even ones that have joined again since.
absl::StatusOr<std::vector<NodeIncarnation>> IncarnationsToFence(
    const MetadataImage& image, const std::set<NodeId>& lost, const std::set<NodeId>& available) {
  std::vector<NodeIncarnation> brokers;
  for (const NodeId node : lost) {
    const std::optional<Incarnation> incarnation = KnownIncarnation(image, node);
    const bool responds = available.contains(node) && image.FindNode(node) != nullptr;
    if (incarnation && !responds) {
      brokers.emplace_back(node, *incarnation);
    } else if (!std::ranges::contains(image.fenced(), node, &NodeIncarnation::first)) {
      return InvalidRequest(absl::StrCat(
          "broker ", node.value(),
          responds ? " is running, so it is not lost" : " is not a member of this cluster"));
    }
  }
  return brokers;
}

absl::Status CheckOthersSupportRecovery(const MetadataImage& image,
                                        const std::vector<NodeIncarnation>& lost) {
  for (const auto& [node, registered] : image.nodes()) {
    if (std::ranges::contains(lost, node, &NodeIncarnation::first)) continue;
    RETURN_IF_ERROR(CheckSupportsLevel(*registered, kRecoveryLevel));
  }
  return absl::OkStatus();
}

// Old metadata would lack brokers, topics and replicas, and would name the wrong disks as lost.
absl::Status CheckHasNewestMetadata(const MetadataImage& image, const ReplicaView& view) {
  const NodeId newer = NodeWithNewerMetadata(image.applied_index(), view);
  if (newer == kNoNode) return absl::OkStatus();
  return MakeError(
      Errc::kLeaderNotReady,
      absl::StrCat("this broker has not copied the newer metadata of node ", newer.value(),
                   " yet; if this lasts, name only that node in --brokers"));
}

// A node that reports supports recovery, even if it was upgraded after its last registration.
absl::Status ChooseSuccessor(const MetadataImage& image, const ReplicaView& view,
                             FenceBrokers& request) {
  const LeaderlessReports reports = view.reports(kMetadataGroup);
  Survivors survivors;
  // The successor of an interrupted recovery may be lost by now.
  request.term = view.leader(kMetadataGroup).second;
  for (const auto& [node, registered] : image.nodes()) {
    if (!view.available.contains(node)) continue;
    const auto report = reports.find(node);
    if (report == reports.end()) {
      return MakeError(
          Errc::kLeaderNotReady,
          absl::StrCat("node ", node.value(), " has not reported its metadata log yet"));
    }
    request.term = std::max(request.term, report->second.term);
    Consider(node, report->second, survivors);
  }
  for (const auto& [node, report] : reports) {
    const bool is_member = view.available.contains(node) && image.FindNode(node) != nullptr;
    if (is_member || !view.running.contains(node) || !IsBetterLog(report, survivors.log)) continue;
    return InvalidRequest(absl::StrCat(
        "node ", node.value(),
        " has the newest metadata, but this broker does not know its data "
        "directory: name only that node in --brokers, or stop it to recover without its data"));
  }
  request.successor = survivors.best;
  if (request.successor != kNoNode) {
    GARAM_CHECK(request.term >= survivors.log.term, "the successor's term would go back");
    GARAM_CHECK(!std::ranges::contains(request.brokers, request.successor, &NodeIncarnation::first),
                "node {} would fence itself", request.successor.value());
  }
  return absl::OkStatus();
}

// An emptied broker registers right after the fence. Until it sends heartbeats, it counts as
// running only at times.
bool MayBeJoining(const MetadataImage& image, const ReplicaView& view, NodeId node) {
  return view.running.contains(node) ||
         std::ranges::contains(image.fenced(), node, &NodeIncarnation::first);
}

absl::StatusOr<std::string> PlanOneRecovery(const RecoverPartitions& request, RaftGroupId group,
                                            const ControllerTurn& turn, absl::Status& waits) {
  const GroupPlace* const place = turn.image->FindGroup(group);
  if (place == nullptr) return MakeError(Errc::kUnknownTopic, "the topic was deleted");
  if (turn.replicas.leader(group).first != kNoNode) return std::string();
  const Survivors survivors = FindSurvivors(*turn.image, place->image(), turn.replicas);
  std::optional<NodeId> awaited = survivors.unreported;
  if (!awaited && !request.ignore_down) awaited = survivors.joining;
  if (awaited) {
    waits = MakeError(Errc::kNoController, NotReported(*awaited, *place->topic, place->partition));
    return std::string();
  }
  if (survivors.some_down && !request.ignore_down) {
    return MakeError(Errc::kNotEnoughReplicas, "a broker that has a replica is down");
  }
  if (survivors.best == kNoNode && !request.allow_empty) {
    return MakeError(Errc::kNotEnoughReplicas, "no live broker has a log of the partition");
  }
  return PlanRecoverPartition(*turn.image, place->image(), survivors, turn.replicas.available);
}

}  // namespace

Survivors FindSurvivors(const MetadataImage& image, const PartitionImage& partition,
                        const ReplicaView& view) {
  Survivors survivors{.term = view.leader(partition.group).second};
  if (partition.recovery) survivors.term = std::max(survivors.term, partition.recovery->term);
  const LeaderlessReports reports = view.reports(partition.group);
  for (const auto* list : {&partition.replicas, &partition.target, &partition.leaving}) {
    for (const ReplicaImage& replica : *list) {
      if (!image.HasDirectoryOf(replica)) continue;
      const auto report = reports.find(replica.node);
      if (!view.available.contains(replica.node)) {
        survivors.some_down = true;
        if (MayBeJoining(image, view, replica.node)) survivors.joining = replica.node;
      } else if (report == reports.end() || report->second.since != replica.since) {
        if (!view.has_failed(replica.node, partition.group)) survivors.unreported = replica.node;
      } else {
        survivors.term = std::max(survivors.term, report->second.term);
        // A replica that was added later and has received nothing says nothing about the records.
        const LogIndex last = report->second.last_index;
        const bool has_log =
            last > LogIndex(0) || (last != kLogIsLost && replica.since == LogIndex(0));
        if (has_log) Consider(replica.node, report->second, survivors);
      }
    }
  }
  GARAM_CHECK(survivors.some_down || !survivors.joining);
  if (survivors.best != kNoNode) {
    GARAM_CHECK(view.available.contains(survivors.best), "broker {}", survivors.best.value());
    GARAM_CHECK(survivors.term >= survivors.log.term, "the best replica's term would go back");
  }
  return survivors;
}

std::string NotReported(NodeId node, const TopicImage& topic, int32_t partition) {
  return absl::StrCat("broker ", node.value(), " has not reported its replica of ", topic.name, "-",
                      partition, " yet; if this lasts, restart that broker");
}

NodeId NodeWithNewerMetadata(LogIndex applied, const ReplicaView& view) {
  if (Mutated(Mutation::kRecoveryFromOldImage)) return kNoNode;
  LeaderlessReports reports = view.reports(kMetadataGroup);
  std::erase_if(reports, [&view](const auto& each) { return !view.running.contains(each.first); });
  Term last_term(0);
  for (const auto& [node, report] : reports) last_term = std::max(last_term, report.last_term);
  NodeId newer = kNoNode;
  for (const auto& [node, report] : reports) {
    const LogIndex index(report.high_watermark.value());
    if (index <= applied || raft::RecoveredBetween(report.last_term, last_term)) continue;
    newer = node;
    applied = index;
  }
  return newer;
}

absl::StatusOr<std::string> PlanRecoverPartition(const MetadataImage& image,
                                                 const PartitionImage& partition,
                                                 const Survivors& survivors,
                                                 const std::set<NodeId>& available) {
  GARAM_CHECK(!survivors.is_lossless || survivors.best != kNoNode, "an empty log loses records");
  RETURN_IF_ERROR(RequireLevel(image, kRecoveryLevel, "an election without a majority"));
  std::vector<ReplicaImage> replicas;
  const auto add = [&](NodeId node) {
    const BrokerImage* const broker = image.FindBroker(node);
    if (broker == nullptr || std::ranges::contains(replicas, node, &ReplicaImage::node)) return;
    replicas.push_back({node, broker->incarnation});
  };
  for (const ReplicaImage& replica : partition.replicas) add(replica.node);
  PartitionRecovery recovery{.leader = survivors.best, .empty = survivors.best == kNoNode};
  ASSIGN_OR_RETURN(recovery.term, TermAfterRecovery(survivors.term));
  if (survivors.is_lossless) recovery.term = survivors.term + raft::kLosslessRecoveryTermStep;
  GARAM_CHECK(recovery.term > survivors.term, "the earlier members' messages would still count");
  if (recovery.empty) {
    // An assigned broker if possible, and otherwise the one with the fewest replicas.
    const auto rank = [&](const auto& broker) {
      return std::tuple(!available.contains(broker.first),
                        !std::ranges::contains(replicas, broker.first, &ReplicaImage::node),
                        image.AssignedTo(broker.first).replicas);
    };
    const auto chosen = std::ranges::min_element(image.brokers(), {}, rank);
    if (chosen == image.brokers().end() || !available.contains(chosen->first)) {
      return MakeError(Errc::kNotEnoughReplicas, "no broker is available for the partition");
    }
    recovery.leader = chosen->first;
  }
  add(recovery.leader);
  const size_t wanted = FactorToRestore(partition);
  metadata::Command command = NewCommand(kRecoveryLevel);
  metadata::RecoverPartition& recover = *command.mutable_recover_partition();
  recover.set_group(partition.group.value());
  *recover.mutable_replicas() = ToProto(replicas);
  *recover.mutable_recovery() = ToProto(recovery);
  recover.set_replicas_wanted(wanted != replicas.size() ? static_cast<uint32_t>(wanted) : 0);
  return command.SerializeAsString();
}

bool HasSurplusReplicas(const PartitionImage& partition) {
  return partition.recovery && partition.recovery->leader != kNoNode &&
         partition.replicas_wanted > 0 && partition.replicas_wanted < partition.replicas.size();
}

size_t FactorToRestore(const PartitionImage& partition) {
  if (HasSurplusReplicas(partition)) return partition.replicas_wanted;
  return std::max<size_t>(
      {partition.replicas_wanted, partition.replicas.size(), partition.target.size()});
}

bool CanAppend(const ReplicaView& view, NodeId node, RaftGroupId group) {
  return !view.has_failed(node, group) && !view.full.contains(node) && !view.hung.contains(node);
}

absl::StatusOr<FenceBrokers> PlanFencing(const MetadataImage& image, const std::set<NodeId>& lost,
                                         const ReplicaView& view) {
  if (!view.is_settled) {
    return MakeError(Errc::kLeaderNotReady, "the running brokers are still connecting");
  }
  // Such a node can neither take over nor keep its metadata current, and may have the best log.
  if (!view.hung.empty()) {
    return MakeError(Errc::kLeaderNotReady,
                     absl::StrCat("the disk of node ", view.hung.begin()->value(),
                                  " hangs: repair it, or stop that node and name it as lost"));
  }
  const bool has_controller = view.leader(kMetadataGroup).first != kNoNode;
  if (!has_controller) RETURN_IF_ERROR(CheckHasNewestMetadata(image, view));
  FenceBrokers request;
  ASSIGN_OR_RETURN(request.brokers, IncarnationsToFence(image, lost, view.available));
  std::set<NodeId> down;
  for (const auto& [node, registered] : image.nodes()) {
    if (!view.available.contains(node) && !lost.contains(node)) down.insert(node);
  }
  if (!down.empty() && has_controller && std::ranges::includes(view.running, down)) {
    return MakeError(
        Errc::kLeaderNotReady,
        absl::StrCat("broker ", down.begin()->value(),
                     " has not registered yet; if this lasts, stop it and name it as lost"));
  }
  if (!down.empty()) {
    std::set<NodeId> all = lost;
    all.insert(down.begin(), down.end());
    return InvalidRequest(absl::StrCat(BrokersAreDown(down),
                                       ": start every broker that still has its data, and name the "
                                       "others as lost (--lost ",
                                       JoinNodes(all), ")"));
  }
  RETURN_IF_ERROR(has_controller ? CheckOthersSupportRecovery(image, request.brokers)
                                 : ChooseSuccessor(image, view, request));
  return request;
}

std::string FenceCommand(const std::vector<NodeIncarnation>& brokers) {
  metadata::Command command = NewCommand(kRecoveryLevel);
  for (const NodeIncarnation& broker : brokers) {
    *command.mutable_fence_brokers()->add_brokers() = ToProto(broker);
  }
  return brokers.empty() ? std::string() : command.SerializeAsString();
}

absl::Status CheckNotFenced(const MetadataImage& image, NodeId node, Incarnation incarnation) {
  if (!image.fenced().contains({node, incarnation})) return absl::OkStatus();
  return MakeError(Errc::kBrokerIdNotRegistered,
                   absl::StrCat("broker ", node.value(),
                                " was declared lost, and the cluster was recovered without it"));
}

absl::StatusOr<Term> TermAfterRecovery(Term term) {
  if (term.value() > std::numeric_limits<Term::rep>::max() - 2 * raft::kRecoveryTermStep) {
    return InvalidRequest("the leader epoch is too high for another recovery");
  }
  return term + (Mutated(Mutation::kRecoveryKeepsTerm) ? 1 : raft::kRecoveryTermStep);
}

absl::StatusOr<FenceBrokers::Reply> FenceBrokers::Plan(ControllerTurn& turn) const {
  std::vector<NodeIncarnation> left = brokers;
  std::erase_if(left, [&](const auto& broker) { return turn.image->fenced().contains(broker); });
  for (const auto& [node, incarnation] : left) {
    if (turn.replicas.available.contains(node) &&
        KnownIncarnation(*turn.image, node) == incarnation &&
        turn.image->FindNode(node) != nullptr) {
      return InvalidRequest(
          absl::StrCat("broker ", node.value(), " is running, so it is not lost"));
    }
  }
  if (left.empty()) return Reply();
  RETURN_IF_ERROR(CheckOthersSupportRecovery(*turn.image, left));
  RETURN_IF_ERROR(turn.propose(FenceCommand(left)));
  return Reply();
}

void FenceBrokers::Write(controller::Request& to) const {
  controller::FenceBrokers& fence = *to.mutable_fence_brokers();
  for (const NodeIncarnation& broker : brokers) *fence.add_brokers() = ToProto(broker);
  fence.set_successor(successor.value());
  fence.set_term(term.value());
}

absl::StatusOr<FenceBrokers> FenceBrokers::Read(const controller::Request& proto) {
  const controller::FenceBrokers& fence = proto.fence_brokers();
  FenceBrokers request{.successor = NodeId(fence.successor()), .term = Term(fence.term())};
  for (const auto& broker : fence.brokers()) request.brokers.push_back(FromProto(broker));
  return request;
}

// The caller repeats the request after kNoController. The reports of a partition that was recovered
// in the meantime are those of its earlier members, so it is not recovered a second time.
absl::StatusOr<RecoverPartitions::Reply> RecoverPartitions::Plan(ControllerTurn& turn) const {
  absl::Status waits;
  ASSIGN_OR_RETURN(Reply reply,
                   ProposeEach(turn, groups, /*validate_only=*/false, [&](RaftGroupId group) {
                     return PlanOneRecovery(*this, group, turn, waits);
                   }));
  RETURN_IF_ERROR(waits);
  return reply;
}

void RecoverPartitions::Write(controller::Request& to) const {
  controller::RecoverPartitions& recover = *to.mutable_recover_partitions();
  for (const RaftGroupId group : groups) recover.add_groups(group.value());
  recover.set_ignore_down(ignore_down);
  recover.set_allow_empty(allow_empty);
}

absl::StatusOr<RecoverPartitions> RecoverPartitions::Read(const controller::Request& proto) {
  const controller::RecoverPartitions& recover = proto.recover_partitions();
  RecoverPartitions request{.ignore_down = recover.ignore_down(),
                            .allow_empty = recover.allow_empty()};
  for (const uint64_t group : recover.groups()) request.groups.emplace_back(group);
  return request;
}

}  // namespace garam
