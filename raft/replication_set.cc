// What a core does where its group has a witness (raft/witness.h): asks for its vote, and keeps the
// replication set to those who are there.
#include <algorithm>
#include <utility>

#include "common/mutation.h"
#include "raft/core.h"

namespace garam::raft {

// --- Elections ---

// Asked once in a round, and only where its vote decides: what it says depends on who else votes.
void Core::AskWitnesses() {
  const Configuration& members = configuration();
  const bool standing = role_ == Role::kPreCandidate || role_ == Role::kCandidate;
  if (!members.has_witness() || !standing || !ballot_.asked_with.empty()) return;
  if (!votes_.contains(self())) return;  // In doubt.
  const bool decided = !last_resort_ && members.Count(votes_, {}) == VoteResult::kWon;
  const bool decides = members.Count(votes_, {}, {WitnessNodes(), {}}) == VoteResult::kWon;
  if (decided || !decides || (last_resort_ && !EverybodyIn(votes_))) return;
  ballot_.asked_with = votes_;
  const bool pre = role_ == Role::kPreCandidate;
  WitnessVoteRequest request;
  request.term = pre ? term() + 1 : term();
  request.pre = pre;
  // Only after a refusal: so we know whether the election was a clean one.
  request.unclean = ballot_.unclean = lacks_records_ && MayElectUncleanly();
  request.incarnation = options_.incarnation;
  request.last_term = log_.last_term();
  request.configuration_index = configuration_index();
  // In a vote of last resort the others have only agreed that nobody has more than we.
  request.voters = last_resort_ ? std::vector<NodeId>{self()}
                                : std::vector<NodeId>(votes_.begin(), votes_.end());
  for (const auto& [witness, incarnation] : members.Witnesses()) {
    request.to = incarnation;
    Send(witness, request);
  }
}

void Core::StepWitnessVoteReply(NodeId from, const WitnessVoteReply& reply, MonoTime now) {
  if (!reply.granted && reply.term > term()) return BecomeFollower(reply.term, kNoNode, now);
  if (role_ != (reply.pre ? Role::kPreCandidate : Role::kCandidate)) return;
  const Term asked = reply.pre ? term() + 1 : term();
  if (reply.granted && reply.term == asked) {
    ballot_.votes.yes.insert(from);
  } else if (!reply.granted) {
    ballot_.votes.no.insert(from);
    lacks_records_ = true;
    // That does not change soon, and who has more stands by itself. If nobody does, we ask again.
    if (!MayElectUncleanly()) {
      ArmElection(options_.timing.election, options_.timing.election_jitter, now);
    }
  }
  CountVotes(now);
}

// A witness's vote counts with those that it was told of, and with no others.
VoteResult Core::CountWithWitnesses() const {
  const Configuration& members = configuration();
  const VoteResult all = members.Count(votes_, refusals_, ballot_.votes);
  if (all != VoteResult::kWon) return all;
  if (last_resort_) {
    const bool agreed = ballot_.votes.yes == WitnessNodes();
    return agreed || MayElectUncleanly() ? VoteResult::kWon : VoteResult::kPending;
  }
  const bool with_those_told =
      members.Count(ballot_.asked_with, {}, ballot_.votes) == VoteResult::kWon;
  const bool without = members.Count(votes_, {}) == VoteResult::kWon;
  return with_those_told || without ? VoteResult::kWon : VoteResult::kPending;
}

bool Core::MayElectUncleanly() const {
  if (!UncleanIsAllowed()) return false;
  const std::vector<NodeId> voters = configuration().VoterNodes();
  return std::all_of(voters.begin(), voters.end(), [this](NodeId voter) {
    return votes_.contains(voter) || StateOf(voter) == NodeState::kDown;
  });
}

// Whether the vote that we have won would have been lost if elections had to be clean.
bool Core::IsUnclean() const {
  if (ballot_.unclean && !ballot_.votes.yes.empty()) return true;
  const bool all_agreed =
      votes_.size() == configuration().VoterNodes().size() && ballot_.votes.yes == WitnessNodes();
  return last_resort_ && !all_agreed;
}

// --- The replication set of a leader ---

bool Core::InReplicationSet(NodeId node) const {
  return Mutated(Mutation::kSetGrowsEarly) ||
         std::none_of(configurations_.begin(), configurations_.end(),
                      [node](const auto& known) { return known.configuration.IsExcluded(node); });
}

void Core::SetCanAppend(NodeId node, bool can_append, MonoTime now) {
  const bool changed =
      can_append ? cannot_append_.erase(node) > 0 : cannot_append_.insert(node).second;
  if (changed && is_leader()) FitReplicationSet(now);
}

// One whose node has another replica by now never answers again, be it this node.
bool Core::Stays(const Member& voter) const {
  if (configuration().IsReplaced(voter)) return false;
  return voter.node == self() ||
         (StateOf(voter.node) == NodeState::kUp && !cannot_append_.contains(voter.node));
}

// Nothing may wait for one that has yet to catch up: up to where it was left out, at least, and to
// our first entry, behind all that was committed before.
bool Core::Returns(const Member& voter) const {
  if (!Stays(voter)) return false;
  const LogIndex wanted = std::max({commit_, configuration_index(), term_start_});
  return voter.node == self() ||  // A leader has all that is committed.
         MatchOf(voter.node) >= wanted || Mutated(Mutation::kSetGrowsEarly);
}

// One that is missing; nobody, when all are there or nobody can take the place.
NodeId Core::WhomToExclude(const std::vector<Member>& voters,
                           const std::optional<WitnessSeat>& witness) const {
  if (!witness) return kNoNode;
  const NodeId before = witness->excluded;
  for (const Member& voter : voters) {
    if (voter.node == before && !Returns(voter)) return before;
  }
  if (StateOf(witness->node) != NodeState::kUp) return kNoNode;
  const auto missing = std::find_if(voters.begin(), voters.end(), [&](const Member& voter) {
    return voter.node != before && !Stays(voter);
  });
  return missing == voters.end() ? kNoNode : missing->node;
}

// Each change is a configuration of its own, and in force from the moment it is in the log. Other
// members would have to wait until the last change is committed; here they are the same.
void Core::FitReplicationSet(MonoTime now) {
  const Configuration& members = configuration();
  if (!members.has_witness()) return;
  const NodeId incoming = WhomToExclude(members.voters, members.witness);
  const NodeId outgoing = WhomToExclude(members.outgoing, members.outgoing_witness);
  if ((!members.witness || members.witness->excluded == incoming) &&
      (!members.outgoing_witness || members.outgoing_witness->excluded == outgoing)) {
    return;
  }
  Configuration next = members;
  if (next.witness) next.witness->excluded = incoming;
  if (next.outgoing_witness) next.outgoing_witness->excluded = outgoing;
  const Bytes encoded = Bytes::Take(next.Encode());
  AppendToLog({last_index() + 1, term(), EntryKind::kConfiguration, encoded});
  CountUncommitted(encoded.size());
  ForgetTold();
  CheckQuorum(now);  // A witness that is away counted only for what it was told.
  SendToAll(now);
}

void Core::Exclude(NodeId node, MonoTime now) {
  if (!is_leader() || !configuration().has_witness() || cannot_append_.contains(node)) return;
  cannot_append_.insert(node);
  FitReplicationSet(now);
  cannot_append_.erase(node);
}

std::set<NodeId> Core::WitnessNodes() const {
  std::set<NodeId> nodes;
  for (const auto& [witness, incarnation] : configuration().Witnesses()) nodes.insert(witness);
  return nodes;
}

void Core::ForgetTold() {
  told_.clear();
  tell_again_at_.reset();
}

LogIndex Core::DurableOn(NodeId node) const {
  if (node == self()) return log_.durable_index();
  const auto found = progress_.find(node);
  return found == progress_.end() ? LogIndex(0) : found->second.durable;
}

// The witness is told once its word would commit the configuration, and no loss of power can take
// that back: otherwise it might let nobody lead who is left.
void Core::TellWitnesses(MonoTime now) {
  const Configuration& members = configuration();
  if (!is_leader() || !members.has_excluded() || tell_again_at_) return;
  const std::set<NodeId> witnesses = WitnessNodes();
  if (told_ == witnesses) return;
  const LogIndex index =
      members.QuorumIndex([this](NodeId node) { return DurableOn(node); }, witnesses);
  if (index < std::max(configuration_index(), term_start_)) return;
  tell_again_at_ = now + options_.timing.append_retry;
  WitnessUpdate update;
  update.term = term();
  update.configuration_index = configuration_index();
  for (const std::optional<WitnessSeat>& seat : {members.witness, members.outgoing_witness}) {
    if (seat && seat->excluded != kNoNode) update.excluded.push_back(seat->excluded);
  }
  for (const auto& [witness, incarnation] : members.Witnesses()) {
    if (told_.contains(witness)) continue;
    update.to = incarnation;
    Send(witness, update);
    if (Mutated(Mutation::kWitnessCountsEarly)) told_.insert(witness);
  }
}

void Core::StepWitnessUpdateReply(NodeId from, const WitnessUpdateReply& reply, MonoTime now) {
  if (reply.term > term()) return BecomeFollower(reply.term, kNoNode, now);
  if (!is_leader() || reply.term < term()) return;
  if (reply.configuration_index != configuration_index()) return;
  told_.insert(from);
  if (told_ == WitnessNodes()) tell_again_at_.reset();
  CheckQuorum(now);
  MaybeCommit(now);
}

}  // namespace garam::raft
