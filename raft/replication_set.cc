// The parts of Core for a group with a witness (raft/witness.h): requesting the witness's vote, and
// keeping unavailable replicas out of the replication set.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"
#include "raft/core.h"

namespace garam::raft {

// --- Elections ---

// Requests the witnesses' votes at most once per election round, and only if they decide it. The
// request lists the other voters, because a witness's decision depends on them.
void Core::AskWitnesses() {
  Candidate& candidate = candidacy();
  const Configuration& members = configuration();
  if (!members.has_witness() || !candidate.witnesses.asked_with.empty()) return;
  if (!candidate.votes.contains(self())) return;  // A candidate in doubt has not voted for itself.
  const bool decided =
      !candidate.last_resort && members.Count(candidate.votes, {}) == VoteResult::kWon;
  const bool decides = members.Count(candidate.votes, {}, {WitnessNodes(), {}}) == VoteResult::kWon;
  if (decided || !decides || (candidate.last_resort && !EverybodyIn(candidate.votes))) return;
  candidate.witnesses.asked_with = candidate.votes;
  WitnessVoteRequest request;
  request.term = candidate.pre ? term() + 1 : term();
  request.pre = candidate.pre;
  // Request an unclean vote only after a refusal, so that clean elections are reported as clean.
  request.unclean = candidate.witnesses.unclean = log_status_.lacks_records && MayElectUncleanly();
  request.incarnation = options_.incarnation;
  request.last_term = log_.last_term();
  request.configuration_index = configuration_index();
  // In a last-resort election the other voters only confirm that their logs are no better than
  // ours. They may have lost entries, so their votes prove nothing to the witness.
  request.voters = candidate.last_resort
                       ? std::vector<NodeId>{self()}
                       : std::vector<NodeId>(candidate.votes.begin(), candidate.votes.end());
  for (const auto& [witness, incarnation] : members.Witnesses()) {
    request.to = incarnation;
    Send(witness, request);
  }
}

void Core::StepWitnessVoteReply(NodeId from, const WitnessVoteReply& reply, MonoTime now) {
  if (!reply.granted && reply.term > term()) return BecomeFollower(reply.term, kNoNode, now);
  if (role() != (reply.pre ? Role::kPreCandidate : Role::kCandidate)) return;
  const Term requested_term = reply.pre ? term() + 1 : term();
  if (reply.granted && reply.term == requested_term) {
    candidacy().witnesses.votes.yes.insert(from);
  } else if (!reply.granted) {
    candidacy().witnesses.votes.no.insert(from);
    log_status_.lacks_records = true;
    // An immediate retry would be refused too, and a replica with a more complete log starts its
    // own election. Retry after a full election timeout in case none does.
    if (!MayElectUncleanly()) {
      ArmElection(options_.timing.election, options_.timing.election_jitter, now);
    }
  }
  CountVotes(now);
}

// A witness's vote counts only together with the votes that the request to it listed.
VoteResult Core::CountWithWitnesses() const {
  const Candidate& candidate = candidacy();
  const Configuration& members = configuration();
  GARAM_CHECK(std::ranges::includes(candidate.votes, candidate.witnesses.asked_with));
  const VoteResult all =
      members.Count(candidate.votes, candidate.refusals, candidate.witnesses.votes);
  if (all != VoteResult::kWon) return all;
  if (candidate.last_resort) {
    const bool agreed = candidate.witnesses.votes.yes == WitnessNodes();
    return agreed || MayElectUncleanly() ? VoteResult::kWon : VoteResult::kPending;
  }
  const bool won_with_witness = members.Count(candidate.witnesses.asked_with, {},
                                              candidate.witnesses.votes) == VoteResult::kWon;
  const bool won_without_witness = members.Count(candidate.votes, {}) == VoteResult::kWon;
  return won_with_witness || won_without_witness ? VoteResult::kWon : VoteResult::kPending;
}

bool Core::MayElectUncleanly() const {
  if (!UncleanIsAllowed()) return false;
  const std::vector<NodeId> voters = configuration().VoterNodes();
  return std::all_of(voters.begin(), voters.end(), [this](NodeId voter) {
    return candidacy().votes.contains(voter) || StateOf(voter) == NodeState::kDown;
  });
}

// Whether the election just won would have been lost if unclean elections were not allowed.
bool Core::IsUnclean() const {
  const Candidate& candidate = candidacy();
  if (candidate.witnesses.unclean && !candidate.witnesses.votes.yes.empty()) return true;
  const bool all_agreed = candidate.votes.size() == configuration().VoterNodes().size() &&
                          candidate.witnesses.votes.yes == WitnessNodes();
  return candidate.last_resort && !all_agreed;
}

// --- The replication set of a leader ---

bool Core::InReplicationSet(NodeId node) const {
  return Mutated(Mutation::kSetGrowsEarly) ||
         std::none_of(configurations_.begin(), configurations_.end(),
                      [node](const auto& known) { return known.configuration.IsExcluded(node); });
}

void Core::SetCanAppend(NodeId node, bool can_append, MonoTime now) {
  const bool changed =
      can_append ? nodes_.cannot_append.erase(node) > 0 : nodes_.cannot_append.insert(node).second;
  if (changed && is_leader()) FitReplicationSet(now);
}

// Whether `voter` can remain in the replication set. A voter that a newer incarnation on its node
// has replaced never responds again, even if that node is this one.
bool Core::Stays(const Member& voter) const {
  if (configuration().IsReplaced(voter)) return false;
  return voter.node == self() ||
         (StateOf(voter.node) == NodeState::kUp && !nodes_.cannot_append.contains(voter.node));
}

// Whether the excluded `voter` can rejoin the replication set. Commits will wait for it and it will
// be electable, so it must have all committed entries, the current configuration, and this leader's
// first entry, which follows everything that earlier leaders committed.
bool Core::Returns(const Member& voter) const {
  if (!Stays(voter)) return false;
  const LogIndex required = std::max({commit_, configuration_index(), leading().term_start});
  return voter.node == self() ||  // A leader has all committed entries.
         MatchOf(voter.node) >= required || Mutated(Mutation::kSetGrowsEarly);
}

// The voter to exclude. An excluded voter stays excluded until it can rejoin. Returns kNoNode if
// all voters are available, or if the witness is not available to take the place of one.
NodeId Core::WhomToExclude(const std::vector<Member>& voters,
                           const std::optional<WitnessSeat>& witness) const {
  if (!witness) return kNoNode;
  const NodeId before = witness->excluded;
  for (const Member& voter : voters) {
    if (voter.node == before && !Returns(voter)) return before;
  }
  if (StateOf(witness->node) != NodeState::kUp || IsHung(witness->node)) return kNoNode;
  const auto missing = std::find_if(voters.begin(), voters.end(), [&](const Member& voter) {
    return voter.node != before && !Stays(voter);
  });
  return missing == voters.end() ? kNoNode : missing->node;
}

// The invariants of a change of the excluded voter from `before` to `after`.
void Core::CheckExclusion(const std::vector<Member>& voters, NodeId before, NodeId after) const {
  if (after == before) return;
  // Only a voter is excluded, and never the leader itself.
  const auto is_excluded = [&](const Member& voter) {
    return voter.node == after && (after != self() || configuration().IsReplaced(voter));
  };
  GARAM_CHECK(after == kNoNode || std::ranges::any_of(voters, is_excluded), "node {}",
              after.value());
  // A voter that rejoins can be elected, so it has all committed entries.
  const bool rejoins = before != self() && std::ranges::contains(voters, before, &Member::node);
  GARAM_CHECK(!rejoins || MatchOf(before) >= commit_ || Mutated(Mutation::kSetGrowsEarly),
              "node {} has {}, commit index {}", before.value(), MatchOf(before).value(),
              commit_.value());
}

// Appends a configuration if the replication set must change. It takes effect immediately. Unlike a
// membership change, it need not wait for the previous configuration to commit, because the members
// stay the same.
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
  if (next.witness) {
    CheckExclusion(next.voters, next.witness->excluded, incoming);
    next.witness->excluded = incoming;
  }
  if (next.outgoing_witness) {
    CheckExclusion(next.outgoing, next.outgoing_witness->excluded, outgoing);
    next.outgoing_witness->excluded = outgoing;
  }
  const Bytes encoded = Bytes::Take(next.Encode());
  AppendToLog({last_index() + 1, term(), EntryKind::kConfiguration, encoded});
  GARAM_CHECK(configuration_index() == last_index() && configuration() == next);
  Leader& leader = leading();
  leader.uncommitted.Add(last_index(), encoded.size());
  leader.witnesses = {};
  // A leader that receives nothing suspects its peers one after the other. If it informed the
  // witness in between, the healthy replica could not replace it.
  if (StateOf(incoming) == NodeState::kSuspect || StateOf(outgoing) == NodeState::kSuspect)
    leader.witnesses.tell_again_at = now + 2 * options_.timing.heartbeat;
  CheckQuorum(now);  // An unreachable witness counted only for the previous set.
  SendToAll(now);
}

void Core::Exclude(NodeId node, MonoTime now) {
  if (!is_leader() || !configuration().has_witness() || nodes_.cannot_append.contains(node)) return;
  nodes_.cannot_append.insert(node);
  FitReplicationSet(now);
  nodes_.cannot_append.erase(node);
}

std::set<NodeId> Core::WitnessNodes() const {
  std::set<NodeId> nodes;
  for (const auto& [witness, incarnation] : configuration().Witnesses()) nodes.insert(witness);
  return nodes;
}

LogIndex Core::DurableOn(NodeId node) const {
  if (node == self()) return log_.durable_index();
  const Progress* peer = FindPeer(node);
  return peer == nullptr ? LogIndex(0) : peer->durable;
}

// Sends the replication set to the witnesses, but only once their acknowledgement would commit its
// configuration and this leader's first entry, counting only durable copies. If a power loss could
// still erase that configuration, a witness might refuse its vote to every surviving replica.
void Core::TellWitnesses(MonoTime now) {
  const Configuration& members = configuration();
  if (!is_leader() || !members.has_excluded()) return;
  Leader& leader = leading();
  if (leader.witnesses.tell_again_at) return;
  const std::set<NodeId> witnesses = WitnessNodes();
  if (leader.witnesses.told == witnesses) return;
  const LogIndex index =
      members.QuorumIndex([this](NodeId node) { return DurableOn(node); }, witnesses);
  if (index < std::max(configuration_index(), leader.term_start)) return;
  // A witness counts as having every entry, so it must never be a quorum by itself.
  GARAM_CHECK(index <= last_index(), "quorum at {}, last index {}", index.value(),
              last_index().value());
  leader.witnesses.tell_again_at = now + options_.timing.append_retry;
  WitnessUpdate update;
  update.term = term();
  update.configuration_index = configuration_index();
  for (const std::optional<WitnessSeat>& seat : {members.witness, members.outgoing_witness}) {
    if (seat && seat->excluded != kNoNode) update.excluded.push_back(seat->excluded);
  }
  for (const auto& [witness, incarnation] : members.Witnesses()) {
    if (leader.witnesses.told.contains(witness) || StateOf(witness) == NodeState::kSuspect)
      continue;
    update.to = incarnation;
    Send(witness, update);
    if (Mutated(Mutation::kWitnessCountsEarly)) leader.witnesses.told.insert(witness);
  }
}

void Core::StepWitnessUpdateReply(NodeId from, const WitnessUpdateReply& reply, MonoTime now) {
  if (reply.term > term()) return BecomeFollower(reply.term, kNoNode, now);
  if (!is_leader() || reply.term < term()) return;
  if (reply.configuration_index != configuration_index()) return;
  Leader& leader = leading();
  leader.witnesses.told.insert(from);
  if (leader.witnesses.told == WitnessNodes()) leader.witnesses.tell_again_at.reset();
  CheckQuorum(now);
  MaybeCommit(now);
}

}  // namespace garam::raft
