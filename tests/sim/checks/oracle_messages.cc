// The oracle's checks of the messages that nodes send: each promise must be stored first.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "storage/log/hard_state_store.h"
#include "tests/sim/checks/oracle.h"

namespace garam::sim {

void Oracle::OnVote(NodeId voter, uint64_t disk, RaftGroupId group, Term term, NodeId candidate) {
  auto [vote, added] = groups_[group].votes.try_emplace({voter, disk, term}, candidate);
  if (vote->second != candidate) {
    Fail(voter, group, absl::StrCat("votes twice in term ", term.value()));
  }
}

void Oracle::OnSend(NodeId node, const GroupMessage& message, storage::KvStore& kv, bool is_hung) {
  if (deleted_.contains(message.group)) return;
  if (std::holds_alternative<raft::WitnessVoteReply>(message.message) ||
      std::holds_alternative<raft::WitnessUpdateReply>(message.message)) {
    return OnWitness(node, message, kv);
  }
  CheckSeparation(node, message);
  Term term;
  bool promises = true;
  if (const auto* append = std::get_if<raft::Append>(&message.message)) {
    LogIndex& bound = groups_[message.group].compact_before;
    bound = std::max(bound, append->compact_before);
  }
  if (const auto* request = std::get_if<raft::VoteRequest>(&message.message)) {
    term = request->term;
    promises = !request->pre;
    if (promises) OnVote(node, disks_[node], message.group, term, node);
  } else if (const auto* asked = std::get_if<raft::WitnessVoteRequest>(&message.message)) {
    term = asked->term;
    promises = !asked->pre;
  } else if (const auto* reply = std::get_if<raft::VoteReply>(&message.message)) {
    term = reply->term;
    promises = !reply->pre;
  } else {
    term = std::visit([](const auto& body) { return body.term; }, message.message);
  }
  // A hung node reports a gap in its metadata log at once. That acknowledges no entry and no round.
  const auto* reply = std::get_if<raft::AppendReply>(&message.message);
  const bool is_gap =
      message.group == kMetadataGroup && reply != nullptr && reply->rejected && reply->round == 0;
  if (!promises || (is_gap && is_hung)) return;
  View& view = views_[{node, message.group}];
  if (is_gap && view.was_hung) return;
  view.term_promised = std::max(view.term_promised, term);
  Term& stored = stored_[{node, message.group}];
  if (term <= stored) return;
  absl::StatusOr<std::optional<HardState>> state = storage::HardStateStore(kv).Load(message.group);
  if (state.ok() && state->has_value()) stored = (*state)->term;
  if (term > stored) {
    Fail(node, message.group,
         absl::StrCat("sends a message of term ", term.value(), ", but the stored term is ",
                      stored.value()));
  }
}

// What a witness says is on its disk.
void Oracle::OnWitness(NodeId node, const GroupMessage& message, storage::KvStore& kv) {
  const auto row = storage::HardStateStore(kv).LoadWitness(message.group);
  const WitnessState state = row.ok() ? row->value_or(WitnessState()) : WitnessState();
  if (const auto* vote = std::get_if<raft::WitnessVoteReply>(&message.message)) {
    if (!vote->granted || vote->pre) return;
    if (state.hard_state.term < vote->term)
      Fail(node, message.group, "the witness sends a vote that it has not stored");
    if (state.hard_state.term != vote->term) return;
    // A witness and a replica of the same node each have a vote.
    constexpr int32_t kWitnesses = 1000;
    OnVote(NodeId(kWitnesses + node.value()), disks_[node], message.group, vote->term,
           state.hard_state.voted_for);
  } else if (const auto* told = std::get_if<raft::WitnessUpdateReply>(&message.message)) {
    const std::pair said(told->term, told->configuration_index);
    if (told->configuration_index == LogIndex(0)) return;
    if (std::pair(state.told_term, state.told_index) < said) {
      Fail(node, message.group,
           "the witness acknowledges a replication set that it has not stored");
    }
    told_[{node, message.group}] = std::max(told_[{node, message.group}], said);
  }
}

}  // namespace garam::sim
