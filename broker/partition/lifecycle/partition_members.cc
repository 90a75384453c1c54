#include "broker/partition/lifecycle/partition_members.h"

#include <algorithm>
#include <vector>

#include "raft/digest.h"

namespace garam {
namespace {

std::vector<raft::Member> AsVoters(const std::vector<ReplicaImage>& replicas) {
  std::vector<raft::Member> voters;
  for (const ReplicaImage& replica : replicas) {
    voters.push_back({replica.node, MemberIdOf(replica), raft::MemberRole::kVoter});
  }
  return voters;
}

}  // namespace

// A replica that came back is another member than the one that left.
Incarnation MemberIdOf(const ReplicaImage& replica) {
  if (replica.since == LogIndex(0)) return replica.incarnation;
  const auto since = static_cast<uint64_t>(replica.since.value());
  return Incarnation(raft::Mix64(replica.incarnation.value() + raft::Mix64(since)));
}

// A partition loses its witness only with a move, which has the group let it go.
raft::WantedMembers WantedBy(const PartitionImage& partition) {
  raft::WantedMembers wanted{static_cast<uint64_t>(partition.wish.value()),
                             AsVoters(partition.target)};
  wanted.recovering = partition.recovery && partition.recovery->leader != kNoNode;
  for (const ReplicaImage& replica : partition.replicas) {
    if (std::ranges::contains(partition.destination(), replica.node, &ReplicaImage::node)) continue;
    wanted.outgoing.push_back({replica.node, MemberIdOf(replica), replica.incarnation});
  }
  if (!partition.witness) return wanted;
  wanted.voters = AsVoters(partition.destination());
  wanted.witness = {partition.witness->node, partition.witness->incarnation,
                    raft::MemberRole::kWitness};
  return wanted;
}

// Only a replica that was made with its group starts as a voter; a leader tells the others. One
// whose log was damaged does not vote either, but it asks, for its leader may sleep.
raft::Configuration FoundersFor(const PartitionImage& partition, const ReplicaImage& here,
                                bool damaged) {
  raft::Configuration configuration;
  if (here.since != LogIndex(0)) {
    if (damaged) configuration.voters = AsVoters(partition.replicas);
    return configuration;
  }
  configuration.voters =
      AsVoters(partition.founders.empty() ? partition.replicas : partition.founders);
  return configuration;
}

// A node that has lost its rows is somebody new, and its groups' other members let it in. Where
// there are none, nobody else ever counted a vote of its predecessor or had a record: with the log
// that is left it takes the predecessor's place by itself. Each start repeats this until
// the log has that configuration.
void TakeOwnPlace(const PartitionImage& partition, const ReplicaImage& here, NodeId self,
                  raft::InitialState& state) {
  const auto is_self = [self](const ReplicaImage& replica) { return replica.node == self; };
  for (const auto* some : {&partition.replicas, &partition.target, &partition.leaving}) {
    if (!std::all_of(some->begin(), some->end(), is_self)) return;
  }
  raft::Configuration& latest = state.configurations.back().configuration;
  const std::vector<NodeId> voters = latest.VoterNodes();
  if (here.since == LogIndex(0) || !latest.learners.empty()) return;
  if (!voters.empty() && voters != std::vector<NodeId>{self}) return;
  const uint64_t version = latest.version;
  latest = raft::Configuration();
  latest.version = version;
  latest.voters = {{self, MemberIdOf(here), raft::MemberRole::kVoter}};
}

bool InheritsLog(const PartitionImage& partition, const ReplicaImage& here) {
  return partition.recovery && partition.recovery->index == here.since;
}

bool LeadsRecovery(const PartitionImage& partition, const ReplicaImage& here) {
  return InheritsLog(partition, here) && partition.recovery->leader == here.node;
}

// The configuration exists only in memory until the replica, as the leader, appends its next one.
void StartRecovery(const PartitionImage& partition, const ReplicaImage& here,
                   raft::InitialState& state) {
  const Term first_term = partition.recovery->term;
  auto& [index, latest] = state.configurations.back();
  const bool is_new = index > LogIndex(0) && state.terms.TermAt(index) >= first_term;
  if (is_new || latest.Contains(here.node, MemberIdOf(here))) return;
  latest = raft::Configuration();
  latest.voters = AsVoters({here});
  if (state.hard_state.term < first_term - 1)
    state.hard_state = {first_term - 1, kNoNode, Incarnation(0)};
}

}  // namespace garam
