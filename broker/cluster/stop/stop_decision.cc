#include "broker/cluster/stop/stop_decision.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "coordinator/metadata/image/partition_state.h"

namespace garam {
namespace {

// A voter that lacks no more entries than this stores the next one without a noticeable delay.
constexpr int64_t kVoterLagMax = 64;

bool HasNode(const std::vector<ReplicaImage>& members, NodeId node) {
  return std::ranges::contains(members, node, &ReplicaImage::node);
}

bool IsWitness(const PartitionImage& members, NodeId node) {
  return members.witness && members.witness->node == node;
}

bool IsMember(const PartitionImage& members, NodeId node) {
  return HasNode(members.replicas, node) || HasNode(members.target, node) ||
         IsWitness(members, node);
}

// A witness is one more voter beside an even number of replicas, so it does not raise the majority.
bool AcceptsWrites(size_t replicas, size_t in_sync, bool has_witness, size_t min_isr) {
  const size_t votes = in_sync + (has_witness && replicas % 2 == 0 ? 1 : 0);
  return votes > replicas / 2 && in_sync >= std::min(min_isr, replicas);
}

std::string WhyUnprotected(size_t replicas, size_t min_isr) {
  if (replicas == 1) return "it has only one replica";
  if (min_isr < replicas) return "it has two replicas and no witness";
  return absl::StrCat("min.insync.replicas needs all of its ", replicas, " replicas");
}

void AddObstacle(StopObstacles& obstacles, const std::string& topic, int32_t index,
                 std::string reason) {
  if (++obstacles.count > StopObstacles::kExamplesMax) return;
  obstacles.examples.push_back({topic, index, std::move(reason)});
}

}  // namespace

void StopDecision::AddMetadata(const std::vector<FormationVoter>& voters,
                               const QuorumState& quorum) {
  PartitionImage members;
  std::vector<NodeId> current;
  for (const QuorumMember& member : quorum.members) {
    if (!member.votes) continue;
    members.replicas.push_back({member.node, member.incarnation});
    if (member.last_index > LogIndex(0) && member.last_index + kVoterLagMax >= quorum.commit) {
      current.push_back(member.node);
    }
  }
  for (const FormationVoter& voter : voters) {
    members.target.push_back({voter.node, voter.incarnation});
  }
  const Group group{members, 1, current};
  if (!TakesPart(group)) return;
  if (!CanEverTolerateStop(members, 1)) {
    const bool is_single = members.destination().size() == 1;
    AddObstacle(verdict_.unprotected, "", 0,
                is_single ? "it has only one voter" : "it has only two voters");
  } else if (std::string reason = WhyBlocked(group); !reason.empty()) {
    AddObstacle(verdict_.blocking, "", 0, std::move(reason));
  }
}

void StopDecision::AddPartition(const std::string& topic, int32_t index,
                                const PartitionImage& partition, size_t min_isr,
                                const LeaderState& state, const Reports& reports) {
  Group group{partition, min_isr, state.isr};
  if (!TakesPart(group)) return;
  const bool can_keep_leader = CanEverTolerateStop(partition, 1);
  if (can_keep_leader && state.leader == kNoNode &&
      IsOfflineForGood(partition, reports.leaderless)) {
    return AddObstacle(verdict_.unprotected, topic, index,
                       "it is offline, because the disks of too many replicas are lost");
  }
  if (!CanEverTolerateStop(partition, min_isr)) {
    AddObstacle(verdict_.unprotected, topic, index,
                WhyUnprotected(partition.destination().size(), min_isr));
    if (!can_keep_leader) return;
    // The partition must reject acks=all during the stop, but it need not lose its leader.
    group.min_isr = 1;
  }
  // A witness can still report the failure of a replica that it had earlier.
  const bool is_only_witness =
      IsWitness(partition, stopping_) && !HasNode(partition.replicas, stopping_);
  std::string reason;
  if (reports.has_failed && !is_only_witness) {
    // The replica stores no writes, and the others may need the restart that repairs it.
    if (NodeOf(stopping_).has_full_disk) reason = WhyOthersAreUnavailable(partition);
  } else if (state.leader == kNoNode) {
    reason = "it has no leader";
  } else if (state.isr_version == 0) {
    verdict_.unknown = "a new leader has not reported its in-sync replicas yet";
  } else {
    reason = WhyBlocked(group);
  }
  if (!reason.empty()) AddObstacle(verdict_.blocking, topic, index, std::move(reason));
}

bool StopDecision::TakesPart(const Group& group) const {
  const PartitionImage& members = group.members;
  return IsMember(members, stopping_) ||
         (HasNode(members.leaving, stopping_) && std::ranges::contains(group.isr, stopping_));
}

// A move in progress may end this state, so only its target counts.
bool StopDecision::CanEverTolerateStop(const PartitionImage& members, size_t min_isr) const {
  const std::vector<ReplicaImage>& replicas = members.destination();
  return !HasNode(replicas, stopping_) ||
         AcceptsWrites(replicas.size(), replicas.size() - 1, members.witness.has_value(), min_isr);
}

// Whether only an operator can give the partition a leader: half or more of its replicas are on
// lost disks, and the other members run but have not elected one.
bool StopDecision::IsOfflineForGood(const PartitionImage& partition,
                                    const LeaderlessReports& reports) const {
  const auto runs = [&](const ReplicaImage& member) {
    return member.node == stopping_ ||
           WhyNotCounted(partition, member, /*is_behind=*/false) == nullptr;
  };
  size_t lost = 0;
  for (const ReplicaImage& replica : partition.replicas) {
    const auto node = nodes_.find(replica.node);
    if (node != nodes_.end() && node->second.incarnation != replica.incarnation) {
      ++lost;
      continue;
    }
    // An unclean election must be able to choose the best log.
    const auto report = reports.find(replica.node);
    if (!runs(replica) || report == reports.end() || report->second.wants_unclean_election) {
      return false;
    }
  }
  return 2 * lost >= partition.replicas.size() && (!partition.witness || runs(*partition.witness));
}

// A replica on a full disk stores no writes, but still serves reads. It ignores the ISR, because
// two such replicas would otherwise wait for each other.
std::string StopDecision::WhyOthersAreUnavailable(const PartitionImage& partition) const {
  std::vector<NodeId> all;
  all.reserve(partition.replicas.size());
  for (const ReplicaImage& replica : partition.replicas) all.push_back(replica.node);
  return WhyBlocked({partition, 1, all});
}

// A move can enter its joint configuration at any moment, so both sets of voters must suffice.
std::string StopDecision::WhyBlocked(const Group& group) const {
  const PartitionImage& members = group.members;
  for (const NodeId node : group.isr) {
    // The Raft group still follows an abandoned target.
    if (!HasNode(members.replicas, node) && !HasNode(members.target, node)) {
      return "its replicas are changing";
    }
  }
  // The metadata names only the witness of the target.
  const bool keeps_witness =
      !IsBeingReassigned(members) && members.destination().size() == members.replicas.size();
  std::string reason = WhyTooFew(group, members.replicas, keeps_witness && members.witness);
  if (!reason.empty() || members.target.empty()) return reason;
  return WhyTooFew(group, members.target, members.witness.has_value());
}

std::string StopDecision::WhyTooFew(const Group& group, const std::vector<ReplicaImage>& voters,
                                    bool has_witness) const {
  NodeId missing = kNoNode;
  const char* why_missing = nullptr;
  const auto counts = [&](const ReplicaImage& member, bool is_behind) {
    if (member.node == stopping_) return false;
    const char* const why = WhyNotCounted(group.members, member, is_behind);
    if (why != nullptr && why_missing == nullptr) {
      missing = member.node;
      why_missing = why;
    }
    return why == nullptr;
  };
  size_t in_sync = 0;
  for (const ReplicaImage& voter : voters) {
    // A new replica becomes a voter only when it has caught up.
    const bool is_new = !std::ranges::contains(group.members.replicas, voter);
    if (counts(voter, !is_new && !std::ranges::contains(group.isr, voter.node))) ++in_sync;
  }
  const bool witness_votes = has_witness && counts(*group.members.witness, false);
  if (AcceptsWrites(voters.size(), in_sync, witness_votes, group.min_isr)) return "";
  if (why_missing != nullptr) return Describe(missing, why_missing);
  return Describe(stopping_, "is needed until the reassignment has finished");
}

// Null if the member can vote and store new entries.
const char* StopDecision::WhyNotCounted(const PartitionImage& members, const ReplicaImage& member,
                                        bool is_behind) const {
  const Node& node = NodeOf(member.node);
  if (node.state == NodeState::kDown) return "is down";
  if (node.state == NodeState::kStopping) return "is stopping";
  if (node.state == NodeState::kHung) return "has a hung disk";
  if (node.has_full_disk && !IgnoresFullDisks(members)) return "has a full disk";
  if (!ReachesRemainingMembers(members, node)) return "cannot reach another replica";
  if (node.incarnation != member.incarnation) return "is still copying it";
  if (is_behind) return "is not in sync";
  return node.state == NodeState::kJustStarted ? "has just started" : nullptr;
}

// Two replicas on full disks must not wait for each other. A witness on a full disk may still be
// needed, because it stores no records.
bool StopDecision::IgnoresFullDisks(const PartitionImage& members) const {
  return NodeOf(stopping_).has_full_disk && !IsWitness(members, stopping_);
}

// Both ends of a broken link stay in sync with a leader that reaches them.
bool StopDecision::ReachesRemainingMembers(const PartitionImage& members, const Node& node) const {
  return std::ranges::none_of(
      node.unreached, [&](NodeId other) { return other != stopping_ && IsMember(members, other); });
}

const StopDecision::Node& StopDecision::NodeOf(NodeId node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? unknown_node_ : found->second;
}

std::string StopDecision::Describe(NodeId node, const char* condition) const {
  const bool is_controller = NodeOf(node).is_controller;
  return absl::StrCat(is_controller ? "controller " : "broker ", node.value(), " ", condition);
}

}  // namespace garam
