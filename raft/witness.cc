#include "raft/witness.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "common/mutation.h"

namespace garam::raft {

std::optional<Message> Witness::Step(NodeId from, const Message& message) {
  const bool any_incarnation = Mutated(Mutation::kWipedWitnessVotes);
  if (const auto* request = std::get_if<WitnessVoteRequest>(&message)) {
    if (request->to == self_ || any_incarnation) return Vote(from, *request);
  } else if (const auto* update = std::get_if<WitnessUpdate>(&message)) {
    if (update->to == self_ || any_incarnation) return Update(*update);
  }
  return std::nullopt;
}

Message Witness::Vote(NodeId from, const WitnessVoteRequest& request) {
  HardState& current = state_.hard_state;
  const WitnessVoteReply refused{current.term, request.pre, false, request.to};
  if (!MayLead(request) && !request.unclean) return refused;
  if (request.pre) {
    if (request.term <= current.term) return refused;
    return WitnessVoteReply{request.term, true, true, request.to};
  }
  const HardState vote{request.term, from, request.incarnation};
  const bool can_vote =
      request.term > current.term ||
      (request.term == current.term && (current.voted_for == kNoNode || current == vote));
  if (!can_vote) return refused;
  current = vote;
  return WitnessVoteReply{request.term, false, true, request.to};
}

// Whether the candidate has every entry that was committed with this witness's help. Compares its
// last term and configuration index with those of the stored replication set.
// - Newer: its log contains everything that was committed under the stored set.
// - Equal: the members of the set together have all those entries, and each votes only for a log at
//   least as up to date as its own. So no excluded replica may be among the voters, which include
//   the candidate.
// - Older: it lacks at least the configuration itself.
bool Witness::MayLead(const WitnessVoteRequest& request) const {
  if (Mutated(Mutation::kWitnessVotesForLaggard)) return true;
  const std::tuple stored(state_.told_term, state_.told_index);
  const std::tuple candidate(request.last_term, request.configuration_index);
  if (candidate != stored) return candidate > stored;
  return std::none_of(request.voters.begin(), request.voters.end(), [this](NodeId voter) {
    return std::count(state_.excluded.begin(), state_.excluded.end(), voter) > 0;
  });
}

Message Witness::Update(const WitnessUpdate& update) {
  if (update.term < state_.hard_state.term) {
    return WitnessUpdateReply{state_.hard_state.term, LogIndex(0), update.to};
  }
  if (update.term > state_.hard_state.term) {
    state_.hard_state = {update.term, kNoNode, Incarnation(0)};
  }
  // A delayed update must not overwrite a newer one.
  if (std::tuple(update.term, update.configuration_index) >
      std::tuple(state_.told_term, state_.told_index)) {
    state_.told_term = update.term;
    state_.told_index = update.configuration_index;
    state_.excluded = update.excluded;
  }
  return WitnessUpdateReply{update.term, update.configuration_index, update.to};
}

}  // namespace garam::raft
