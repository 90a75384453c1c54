#include "raft/membership_plan.h"

#include <algorithm>

#include "common/mutation.h"

namespace garam::raft {
namespace {

bool Contains(const std::vector<Member>& members, const Member& member) {
  return std::any_of(members.begin(), members.end(), [&member](const Member& other) {
    return other.node == member.node && other.incarnation == member.incarnation;
  });
}

// Equal but for order and roles.
bool SameNodes(const std::vector<Member>& a, const std::vector<Member>& b) {
  return a.size() == b.size() && std::all_of(a.begin(), a.end(), [&b](const Member& member) {
           return Contains(b, member);
         });
}

// Those who are not among the voters, as learners.
std::vector<Member> LearnersBeside(const std::vector<Member>& voters,
                                   const std::vector<Member>& members) {
  std::vector<Member> learners;
  for (const Member& member : members) {
    if (Contains(voters, member)) continue;
    learners.push_back({member.node, member.incarnation, MemberRole::kLearner});
  }
  return learners;
}

bool HasWitness(const Configuration& current, const std::optional<Member>& wanted) {
  if (!current.witness || !wanted) return current.witness.has_value() == wanted.has_value();
  return current.witness->node == wanted->node &&
         current.witness->incarnation == wanted->incarnation;
}

// Who is left out of the replication set stays so, if it is among the new voters. Another replica
// on its node has just caught up.
std::optional<WitnessSeat> SeatFor(const Configuration& current, const WantedMembers& wanted) {
  if (!wanted.witness) return std::nullopt;
  WitnessSeat seat{wanted.witness->node, wanted.witness->incarnation};
  for (const Member& voter : wanted.voters) {
    const bool stays = Contains(current.voters, voter);
    if (stays && current.IsExcluded(voter.node)) seat.excluded = voter.node;
  }
  return seat;
}

// The joint configuration that adds the wanted voters that have caught up, if there are any.
std::optional<Configuration> PromoteCaughtUp(Configuration next, const WantedMembers& wanted,
                                             const std::function<bool(NodeId)>& caught_up) {
  next.outgoing = next.voters;
  next.outgoing_witness = next.witness;
  for (const Member& voter : wanted.voters) {
    if (!Contains(next.outgoing, voter) && caught_up(voter.node)) next.voters.push_back(voter);
  }
  if (next.voters.size() == next.outgoing.size()) return std::nullopt;
  next.learners = LearnersBeside(next.voters, next.learners);
  return next;
}

// The configuration without the witness and the excluded voter. It needs no joint step if that
// voter cannot help to elect a leader: every other quorum contains a majority of the other voters.
Configuration WithoutWitness(Configuration members) {
  const NodeId excluded = members.witness->excluded;
  std::erase_if(members.voters, [excluded](const Member& voter) { return voter.node == excluded; });
  members.witness.reset();
  return members;
}

bool WitnessCanAgree(const std::optional<WitnessSeat>& seat, const std::vector<Member>& voters,
                     const NodeView& view) {
  if (!seat) return true;
  if (!view.lost.contains(seat->node)) return view.is_available(seat->node) && view.has_seat(*seat);
  // A lost witness is not worth waiting for if the voters are a quorum without it.
  const auto agreeing = std::ranges::count_if(voters, [&](const Member& voter) {
    return voter.node != seat->excluded && view.is_available(voter.node) &&
           !view.lost.contains(voter.node);
  });
  return 2 * agreeing > std::ssize(voters) + 1;
}

}  // namespace

bool HasMembers(const Configuration& current, const WantedMembers& wanted) {
  return !current.joint() && SameNodes(current.learners, wanted.learners) &&
         SameNodes(current.voters, wanted.voters) && HasWitness(current, wanted.witness);
}

bool IsAsWanted(const Configuration& current, const WantedMembers& wanted) {
  return current.version == wanted.version && HasMembers(current, wanted);
}

std::optional<Configuration> NextConfiguration(const Configuration& current, bool committed,
                                               const WantedMembers& wanted,
                                               const std::function<bool(NodeId)>& caught_up) {
  if (!committed || wanted.voters.empty() || current.version > wanted.version ||
      IsAsWanted(current, wanted)) {
    return std::nullopt;
  }
  Configuration next;
  next.version = wanted.version;
  next.voters = current.voters;
  next.learners = current.learners;
  next.witness = current.witness;
  if (current.joint()) return next;  // Out of it, whatever is wanted by now.
  if (current.witness && LostVoters(current, wanted).contains(current.witness->excluded)) {
    return WithoutWitness(current);
  }

  const std::vector<Member> staying = LearnersBeside(current.voters, wanted.learners);
  const std::vector<Member> newcomers = LearnersBeside(current.voters, wanted.voters);
  next.learners = staying;
  next.learners.insert(next.learners.end(), newcomers.begin(), newcomers.end());
  if (!SameNodes(current.learners, next.learners)) return next;
  if (SameNodes(current.voters, wanted.voters) && HasWitness(current, wanted.witness)) {
    return next;  // A new wish for the same.
  }
  if (!std::ranges::all_of(newcomers, caught_up, &Member::node)) {
    return wanted.recovering ? PromoteCaughtUp(std::move(next), wanted, caught_up) : std::nullopt;
  }
  next.voters = wanted.voters;
  next.learners = staying;
  next.witness = SeatFor(current, wanted);
  if (Mutated(Mutation::kNoJointStep)) return next;
  next.outgoing = current.voters;
  next.outgoing_witness = current.witness;
  return next;
}

std::optional<Configuration> StepThatCanCommit(const Configuration& current, Configuration next,
                                               const WantedMembers& wanted, const NodeView& view) {
  if (!next.has_excluded() || (WitnessCanAgree(next.witness, next.voters, view) &&
                               WitnessCanAgree(next.outgoing_witness, next.outgoing, view))) {
    return next;
  }
  // With four voters, the excluded one, the witness and one other could still elect a leader.
  if (current.joint() || !current.has_excluded() || current.voters.size() != 2) return std::nullopt;
  const WitnessSeat& seat = *current.witness;
  if (!view.lost.contains(seat.node) || !view.witness_refuses_excluded ||
      std::ranges::contains(wanted.voters, seat.excluded, &Member::node)) {
    return std::nullopt;
  }
  return WithoutWitness(current);
}

std::set<NodeId> LostVoters(const Configuration& current, const WantedMembers& wanted) {
  std::set<NodeId> lost;
  if (wanted.version < current.version) return lost;  // The caller's metadata is behind.
  for (const Member& voter : wanted.voters) {
    if (current.IsVoter(voter.node) && !current.MayStand(voter.node, voter.incarnation)) {
      lost.insert(voter.node);
    }
  }
  for (const auto& [node, incarnation] : current.Witnesses()) {
    const std::optional<Member>& witness = wanted.witness;
    if (witness && witness->node == node && witness->incarnation != incarnation) lost.insert(node);
  }
  return lost;
}

std::vector<OutgoingMember> OutgoingVoters(const Configuration& current,
                                           const WantedMembers& wanted) {
  std::vector<OutgoingMember> voters = wanted.outgoing;
  std::erase_if(voters, [&current](const OutgoingMember& each) {
    // In a joint configuration, Find prefers a successor on the same node, which does vote.
    return current.Find(each.node) != Member{each.node, each.member, MemberRole::kVoter};
  });
  return voters;
}

}  // namespace garam::raft
