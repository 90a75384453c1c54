// MetadataGroup's part in a recovery from the loss of a majority (docs/design/recovery.md).
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/metadata/metadata_group.h"
#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/controller/recovery.h"

namespace garam {
namespace {

constexpr Duration kElectionGivenUp = std::chrono::seconds(10);

// `self` as the only voter, with the other members that are not `lost` as learners.
raft::Configuration WithOnlyVoter(const raft::Core& core, const std::set<NodeId>& lost) {
  raft::Configuration next;
  next.voters = {{core.self(), core.incarnation(), raft::MemberRole::kVoter}};
  for (const NodeId node : core.configuration().Nodes()) {
    if (node == core.self() || lost.contains(node)) continue;
    next.learners.push_back(
        {node, core.configuration().LatestOf(node), raft::MemberRole::kLearner});
  }
  return next;
}

}  // namespace

// Whether `request` registers a new data directory of a voter, and the other available voters are
// not a majority. The command could commit only after the old directories have returned, and the
// group would then send its entries to the new ones and lose its majority.
bool MetadataGroup::WouldReplaceMajority(const ControllerRequest& request) const {
  const auto* const registration = std::get_if<RegisterBroker>(&request);
  if (registration == nullptr) return false;
  const BrokerImage& broker = registration->broker;
  const raft::Configuration& members = replica_.core().configuration();
  if (!members.IsVoter(broker.node) || members.MayStand(broker.node, broker.incarnation)) {
    return false;
  }
  std::set<NodeId> others = options_.live();
  std::erase_if(others, [&](NodeId node) {
    if (node == options_.self.node) return false;
    // A node that has just restarted is live before a handshake has shown its incarnation.
    const Incarnation running = options_.incarnation(node);
    const BrokerImage* const registered = planned_->FindNode(node);
    return node == broker.node || !members.MayStand(node, running) ||
           (registered != nullptr && registered->incarnation != running);
  });
  return members.Count(others, {}) != raft::VoteResult::kWon;
}

// Does nothing unless this replica is the successor, and the group cannot elect a leader without
// the lost brokers. After an interrupted recovery, it may have a quorum and still be unable to.
absl::Status MetadataGroup::SeizeControl(const FenceBrokers& request) {
  if (!open_ || replica_.failed() || request.successor != shard_.self()) return absl::OkStatus();
  raft::Core& core = replica_.core();
  if (applied_ < core.commit_index()) return absl::OkStatus();
  const std::set<NodeId> available = options_.replicas().available;
  const std::shared_ptr<const MetadataImage> current = image();
  std::set<NodeId> lost;
  for (const auto& [node, incarnation] : request.brokers) {
    if (available.contains(node) && current->FindNode(node) != nullptr) return absl::OkStatus();
    lost.insert(node);
  }
  // A broker that was fenced or unregistered earlier may still be a voter.
  for (const NodeId node : core.configuration().VoterNodes()) {
    if (current->FindNode(node) == nullptr && !available.contains(node)) lost.insert(node);
  }
  const bool may_elect = core.HasQuorumWithout(lost) && shard_.now() < led_at_ + kElectionGivenUp;
  if (core.has_live_leader() || may_elect) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Term term, TermAfterRecovery(std::max(core.term(), request.term)));
  raft::Configuration members = WithOnlyVoter(core, lost);
  members.version = static_cast<uint64_t>(current->members_index().value());
  std::vector<LogEntry> entries;
  if (!request.brokers.empty()) {
    // The command comes first, so that no crash can leave the new voter without the fence.
    entries.push_back({{}, term, EntryKind::kCommand, Bytes::Take(FenceCommand(request.brokers))});
    members.version = static_cast<uint64_t>(core.last_index().value()) + 1;
  }
  entries.push_back({{}, term, EntryKind::kConfiguration, Bytes::Take(members.Encode())});
  LogWarn("recovering the cluster from this node's metadata: it becomes the controller");
  return replica_.SeizeLeadership(term, std::move(entries));
}

void MetadataGroup::ContinueRecovery() {
  // Waiting for the earlier commands bounds the work that is in progress.
  if (applied_ < replica_.core().last_index()) return;
  const ReplicaView view = options_.replicas();
  const auto propose_all = [this](std::vector<std::string> commands, const char* what) {
    if (!commands.empty()) LogWarn("{} partitions: {}", commands.size(), what);
    return std::ranges::all_of(
        commands, [this](std::string& command) { return Propose(std::move(command)).ok(); });
  };
  const auto propose_plan = [&propose_all](RecoveryWatch::Plan plan, const char* what) {
    if (!plan.error.ok()) LogWarn("{}", std::string(plan.error.message()));
    return propose_all(std::move(plan.commands), what);
  };
  if (!propose_all(recovery_watch_.KeepReturned(*planned_),
                   "keeping the replicas of data directories that have returned")) {
    return;
  }
  if (!propose_plan(recovery_watch_.RemoveFenced(*planned_, view),
                    "removing the replicas of lost brokers")) {
    return;
  }
  if (!propose_plan(
          recovery_watch_.ElectUncleanly(*planned_, options_.wanting_unclean_election(), view),
          "electing a leader without a majority, as unclean.leader.election.enable allows; "
          "records may be lost")) {
    return;
  }
  propose_all(recovery_watch_.RestoreReplicas(*planned_, view.available, shard_.random()),
              "adding replicas to restore the replication factor");
}

}  // namespace garam
