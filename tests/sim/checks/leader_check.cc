#include "tests/sim/checks/leader_check.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "broker/partition/lifecycle/partition_members.h"
#include "raft/witness.h"
#include "storage/log/hard_state_store.h"

namespace garam::sim {
namespace {

// Whether `node` knows of a recovery that has ended the leader's history.
bool KnowsLaterRecovery(const SimNode& node, const raft::Core& leader) {
  const std::shared_ptr<const MetadataImage> image = node.core().image();
  const GroupPlace* const place = image->FindGroup(leader.group());
  return place != nullptr && place->image().recovery &&
         place->image().recovery->term > leader.term();
}

bool MayLead(const raft::Core& core, SimNode& node, const raft::WitnessSeat& seat) {
  const auto row = storage::HardStateStore(node.kv()).LoadWitness(core.group());
  if (!row.ok()) return true;
  raft::WitnessVoteRequest request;
  request.pre = true;
  request.term = Term(INT32_MAX);
  request.to = seat.incarnation;
  request.last_term = core.terms().TermAt(core.last_index());
  request.configuration_index = core.configuration_index();
  request.voters = {core.self()};
  const auto answer =
      raft::Witness(seat.incarnation, row->value_or(WitnessState())).Step(core.self(), request);
  return std::get<raft::WitnessVoteReply>(*answer).granted;
}

}  // namespace

void LeaderCheck::CheckRecoveredTerm(const SimNode& leader, const raft::Core& core) {
  const std::shared_ptr<const MetadataImage> image = leader.core().image();
  const GroupPlace* const place = image->FindGroup(core.group());
  if (place == nullptr || !place->image().recovery) return;
  const PartitionImage& partition = place->image();
  const ReplicaImage* const here =
      partition.Find(leader.id(), leader.core().identity().incarnation);
  if (here == nullptr || MemberIdOf(*here) != core.incarnation()) return;
  if (HistoryOf(core.term()) > 0 && core.term() >= partition.recovery->term) return;
  world_.Fail(absl::StrCat("node ", leader.id().value(), ", group ", core.group().value(),
                           ": leads in term ", core.term().value(),
                           " after a recovery, which the earlier members can reach"));
}

void LeaderCheck::CheckSuccessor(const SimNode& leader, const raft::Core& core) {
  // Restarted nodes open a deleted group again, empty, until they have replayed the deletion.
  if (oracle_.IsDeleted(core.group()) || oracle_.IsAbandoned(core.group(), core.term())) return;
  const raft::Configuration& members = core.configuration();
  if (!members.witness || members.joint() || members.voters.size() != 2 || !core.confirmed()) {
    return;
  }
  const GroupPlace* place = leader.core().image()->FindGroup(core.group());
  const PartitionState state =
      place == nullptr ? PartitionState() : leader.core().StateOf(*place->topic, place->partition);
  if (state.leader != leader.id() || state.isr.size() != 2) return;
  // Until the new leader's own word has arrived, the last one's ISR is shown.
  if (!members.IsVoter(state.isr[0]) || !members.IsVoter(state.isr[1])) return;
  const SimNode& other = At(state.isr[state.isr[0] == leader.id() ? 1 : 0]);
  SimNode& witness = At(members.witness->node);
  if (!other.running() || KnowsLaterRecovery(other, core)) return;
  other.ForEachReplica([&](const Replica& replica) {
    if (replica.group() != core.group() || replica.core().in_doubt()) return;
    // A paused leader does not know that it was deposed, and its successor may remove this replica.
    if (replica.core().terms().TermAt(replica.core().last_index()) > core.term()) return;
    if (MayLead(replica.core(), witness, *members.witness) &&
        replica.core().last_index() >= core.commit_index()) {
      return;
    }
    world_.Fail(absl::StrCat("group ", core.group().value(), ": node ", other.id().value(),
                             " is in the ISR, but could not be elected"));
  });
}

}  // namespace garam::sim
