#include "broker/partition/leadership.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/mutation.h"

namespace garam {
namespace {

// A leadership transfer normally takes a tenth of this.
constexpr Duration kTransferWaitMax = Millis(300);

// A replica that is up and has all committed records is elected within this time.
constexpr Duration kElectionWaitMax = Millis(1000);
// If a timer is later than this, this process was paused.
constexpr Duration kOwnPauseMax = Millis(200);
// No event tells a replica that a member was fenced, or which data directory its node runs with.
constexpr Duration kDirectoryRecheck = Millis(500);

// A joint configuration commits nothing without a majority of its new voters, and cannot be undone.
bool NeedsHungVoter(const raft::Core& core, const raft::Configuration& next) {
  const auto is_hung = [&core](const raft::Member& voter) { return core.IsHung(voter.node); };
  return next.joint() && 2 * std::ranges::count_if(next.voters, is_hung) >= std::ssize(next.voters);
}

}  // namespace

Leadership::Leadership(PartitionContext& context, std::vector<NodeId> replicas,
                       Duration replica_lag_max, Events events)
    : context_(context),
      replica_lag_max_(replica_lag_max),
      events_(std::move(events)),
      replicas_(std::move(replicas)),
      replication_factor_(replicas_.size()),
      isr_(context.shard.self(), replica_lag_max, kOwnPauseMax),
      isr_alarm_(context.shard.executor(), [this] { TickIsr(); }),
      successor_alarm_(context.shard.executor(), [this] {
        if (context_.open) AnnounceState();
      }) {}

void Leadership::Open() {
  const Shard& shard = context_.shard;
  for (NodeId node : replicas_) isr_.SetReachable(node, shard.IsUp(node), shard.now());
}

void Leadership::Close() {
  isr_alarm_.Cancel();
  successor_alarm_.Cancel();
}

size_t Leadership::MinIsr() const {
  return std::min(static_cast<size_t>(context_.config->min_insync_replicas), replication_factor_);
}

bool Leadership::HasMinIsr() const { return isr_.expected_size() >= MinIsr(); }

bool Leadership::MinIsrHasStored(LogIndex index) const {
  if (Mutated(Mutation::kMinIsrIgnored)) return true;
  return isr_.CountHaving(index) >= MinIsr();
}

bool Leadership::CommitsWithout(NodeId node) const {
  if (!confirmed_ || isr_.Contains(node)) return false;
  const raft::Core& core = context_.replica.core();
  size_t healthy = 1;
  std::set<NodeId> others;
  for (const auto& [follower, progress] : core.progress()) {
    if (isr_.Contains(follower) && !core.IsDegraded(follower)) {
      ++healthy;
    } else {
      others.insert(follower);
    }
  }
  return healthy >= MinIsr() && !core.IsDegraded(core.self()) && core.CanLeadWithout(others);
}

bool Leadership::IsLongUnreachable(NodeId node) const {
  const std::optional<MonoTime> since = isr_.UnreachableSince(node);
  return since && context_.shard.now() - *since >= replica_lag_max_;
}

void Leadership::OnRole() {
  const Replica& replica = context_.replica;
  const Term leader_term = replica.leads() ? replica.core().term() : Term(0);
  if (leader_term != term_) {
    if (leading()) End();
    term_ = leader_term;
    members_reported_ = false;
    if (leading()) {
      SyncConfiguration();
      SyncReplicationSet();
      isr_.Start(replicas_, replica.core().last_index(), context_.shard.now(),
                 replica.core().has_entry_of_term());
    }
  }
  AnnounceState();
}

// With a witness, the ISR and the replication set must match. A replica outside the replication set
// may lack committed records, so it cannot be in the ISR. Conversely, commits must not wait for a
// replica outside the ISR.
void Leadership::SyncReplicationSet() {
  raft::Core& core = context_.replica.core();
  if (!with_witness_ && !core.configuration().has_witness()) return;
  with_witness_ = core.configuration().has_witness();
  const MonoTime now = context_.shard.now();
  const std::set<NodeId> lost = LostOutgoingVoters();
  for (NodeId node : replicas_) {
    const bool can_append = isr_.CanAppend(node) && !HasLostReplica(node) && !lost.contains(node);
    if (node != core.self()) core.SetCanAppend(node, can_append, now);
    const bool counts = core.InReplicationSet(node);
    isr_.SetCounts(node, counts, now);
    with_witness_ |= !counts;  // A replica can stay excluded after the witness is removed.
  }
  if (core.has_ready()) context_.replica.MarkDirty();
}

// Followers with degraded disks leave the ISR, unless the ISR would then be too small for writes.
// With two replicas, the follower stays until its disk is very slow: outside the ISR, it could not
// take over if the leader failed.
std::vector<NodeId> Leadership::DegradedFollowersToRemove() const {
  const raft::Core& core = context_.replica.core();
  const raft::Degradation limit =
      replicas_.size() > 2 ? raft::Degradation::kSlowDisk : raft::Degradation::kVerySlowDisk;
  std::vector<NodeId> degraded;
  size_t remaining = 0;
  for (const NodeId node : replicas_) {
    if (node != core.self() && core.DegradationOf(node) >= limit) {
      degraded.push_back(node);
    } else if (isr_.Contains(node) || isr_.Awaits(node)) {
      ++remaining;
    }
  }
  if (Mutated(Mutation::kDegradedStaysInIsr)) return {};
  if (remaining < MinIsr()) {
    // A hung follower cannot store a new term, so it never responds to a new leader. With two
    // replicas, that leader commits nothing until the witness takes the follower's place.
    std::erase_if(degraded, [&core](NodeId node) {
      return !core.IsHung(node) || core.MatchOf(node) > LogIndex(0);
    });
  }
  return degraded;
}

bool Leadership::HasLostReplica(NodeId node) const {
  const raft::Configuration& members = context_.replica.core().configuration();
  return std::any_of(wanted_.voters.begin(), wanted_.voters.end(), [&](const raft::Member& voter) {
    return voter.node == node && !members.Contains(node, voter.incarnation);
  });
}

std::set<NodeId> Leadership::LostVoters() const {
  const raft::Core& core = context_.replica.core();
  const raft::Configuration& members = core.configuration();
  std::set<NodeId> lost = raft::LostVoters(members, wanted_);
  // The metadata does not name a witness that is being replaced by another broker.
  for (const auto& [node, incarnation] : members.Witnesses()) {
    if (members.IsVoter(node)) continue;  // Its new directory has a replica, which does count.
    if (events_.directory_state(node, incarnation) == DirectoryState::kLost) lost.insert(node);
  }
  // The leader commits without a replica whose exclusion has committed, and the move removes it.
  const bool is_committed = confirmed_ && core.configuration_index() <= core.commit_index();
  for (const NodeId node : LostOutgoingVoters()) {
    if (!is_committed || !members.IsExcluded(node)) lost.insert(node);
  }
  return lost;
}

// The metadata names no successor for an outgoing replica, so it does not show this loss.
std::set<NodeId> Leadership::LostOutgoingVoters() const {
  const raft::Configuration& members = context_.replica.core().configuration();
  std::set<NodeId> lost;
  for (const auto& [node, member, directory] : raft::OutgoingVoters(members, wanted_)) {
    if (events_.directory_state(node, directory) == DirectoryState::kLost) lost.insert(node);
  }
  return lost;
}

void Leadership::TickIsr() {
  const std::vector<NodeId> before = isr_.Members();
  isr_.Tick(context_.shard.now());
  for (NodeId node : before) {
    if (isr_.Contains(node) || !with_witness_) continue;
    context_.replica.core().Exclude(node, context_.shard.now());
    context_.replica.MarkDirty();
  }
  events_.isr_changed();
}

void Leadership::WarnIfLackingRecords() {
  const raft::Core& core = context_.replica.core();
  if (!core.lacks_records()) return lacking_since_.reset();
  const MonoTime now = context_.shard.now();
  if (!lacking_since_) {
    lacking_since_ = now;
    lacking_logged_ = false;
  }
  if (now - *lacking_since_ < kElectionWaitMax || std::exchange(lacking_logged_, true)) return;
  std::string missing;
  for (NodeId voter : core.configuration().VoterNodes()) {
    if (core.StateOf(voter) != raft::NodeState::kUp) absl::StrAppend(&missing, " ", voter.value());
  }
  LogWarn(
      "partition {} has no leader: this replica lacks records that were written while it was "
      "out of sync. Start the broker that has them{}{}, or accept their loss with "
      "kafka-leader-election --election-type unclean or unclean.leader.election.enable=true",
      context_.identity.name(), missing.empty() ? "" : "; down:", missing);
}

void Leadership::End() {
  confirmed_ = false;
  preferred_awaited_ = false;
  isr_.SetDegraded({}, context_.shard.now());
  isr_alarm_.Cancel();
  events_.ended();
}

void Leadership::OnNode(NodeId node, bool reachable) {
  isr_.SetReachable(node, reachable, context_.shard.now());
}

void Leadership::SetCanAppend(NodeId node, bool can_append) {
  isr_.SetCanAppend(node, can_append, context_.shard.now());
}

bool Leadership::OnProgress() {
  SyncConfiguration();
  SyncReplicationSet();
  const raft::Core& core = context_.replica.core();
  const MonoTime now = context_.shard.now();
  // A configuration change or a timer can call this before the high watermark follows the commit.
  const bool confirmed_now =
      !confirmed_ && core.confirmed() && context_.offsets.commit_index() == core.commit_index();
  if (confirmed_now) {
    confirmed_ = true;
    isr_.Confirm(now);
  }
  isr_.OnLeaderEnd(core.last_index(), now);
  for (NodeId node : replicas_) isr_.OnMatch(node, core.MatchOf(node), now);
  isr_.OnCommit(core.commit_index(), now);
  if (core.has_degraded_nodes() || isr_.has_degraded()) {
    if (isr_.SetDegraded(DegradedFollowersToRemove(), now)) SyncReplicationSet();
  }
  if (confirmed_) AnnounceState();
  if (preferred_awaited_) LetPreferredLead();
  ArmIsr();
  return confirmed_now;
}

void Leadership::ArmIsr() {
  if (const std::optional<MonoTime> next = isr_.NextDeadline()) isr_alarm_.ArmNoLaterThan(*next);
}

// A configuration takes effect when it is appended, not when it is committed.
void Leadership::SyncConfiguration() {
  const raft::Configuration& members = context_.replica.core().configuration();
  // The usual case is decided without an allocation, because this runs for every request.
  if (!members.joint() && std::ranges::equal(members.voters, replicas_, {}, &raft::Member::node))
    return;
  std::vector<NodeId> voters = members.VoterNodes();
  if (voters.empty() || voters == replicas_) return;
  const Shard& shard = context_.shard;
  for (NodeId node : voters) {
    if (!std::ranges::contains(replicas_, node)) {
      isr_.SetReachable(node, shard.IsUp(node), shard.now());
    }
  }
  replicas_ = std::move(voters);
  isr_.SetReplicas(replicas_, shard.now());
}

bool Leadership::SetWanted(raft::WantedMembers wanted, NodeId preferred) {
  const bool witness_only = preferred == preferred_ && wanted.witness != wanted_.witness;
  wanted_ = std::move(wanted);
  preferred_ = preferred;
  members_reported_ = false;
  return !witness_only;
}

void Leadership::LetPreferredLead() {
  if (!context_.open || !confirmed_) return;
  preferred_awaited_ = isr_.Awaits(preferred_);
  if (!isr_.Contains(preferred_) || context_.replica.core().IsDegraded(preferred_)) return;
  if (preferred_ != context_.shard.self()) context_.replica.HandOver(preferred_);
}

raft::NodeView Leadership::ViewOfNodes(std::set<NodeId> lost) const {
  const raft::Core& core = context_.replica.core();
  const std::optional<raft::WitnessSeat>& witness = core.configuration().witness;
  return {.is_available =
              [&core](NodeId node) {
                return node == core.self() ||
                       (core.StateOf(node) == raft::NodeState::kUp && !core.IsHung(node));
              },
          .has_seat =
              [this](const raft::WitnessSeat& seat) {
                return events_.directory_state(seat.node, seat.incarnation) ==
                       DirectoryState::kInUse;
              },
          .lost = std::move(lost),
          .witness_refuses_excluded =
              witness && core.CanLeadWithout({witness->node, witness->excluded})};
}

void Leadership::Reconfigure() {
  if (wanted_.voters.empty() || members_reported_ || !confirmed_ || !leading()) return;
  const raft::Core& core = context_.replica.core();
  const RaftGroupId group = context_.identity.group;
  // The only voter would become that again if it lost the configuration that adds others.
  const bool was_only_voter = wanted_.recovering || core.configuration().outgoing.size() == 1;
  if (was_only_voter && core.configuration_index() > core.durable_index()) {
    return context_.replica.log().Flush();
  }
  const std::set<NodeId> lost = LostVoters();
  if (context_.replica.StepDownWithout(lost)) return;
  // Nothing can commit now, and adding a successor would shut out a lost voter that returns.
  if (!lost.empty() && !core.CanLeadWithout(lost)) return;
  // This broker has returned to its earlier data directory, and its registration will keep this
  // replica. With a successor in the configuration, it could not be elected again.
  if (lost.contains(core.self())) return;
  const bool committed = core.configuration_index() <= core.commit_index();
  if (raft::IsAsWanted(core.configuration(), wanted_)) {
    if (!committed) return;
    members_reported_ = true;
    return events_.members(group, LogIndex(static_cast<int64_t>(wanted_.version)));
  }
  if (core.configuration().has_excluded() || !wanted_.outgoing.empty()) {
    isr_alarm_.ArmNoLaterThan(context_.shard.now() + kDirectoryRecheck);
  }
  std::optional<raft::Configuration> next =
      raft::NextConfiguration(core.configuration(), committed, wanted_,
                              [&core](NodeId node) { return core.IsCaughtUp(node); });
  if (next)
    next =
        raft::StepThatCanCommit(core.configuration(), *std::move(next), wanted_, ViewOfNodes(lost));
  if (!next || NeedsHungVoter(core, *next)) return;
  LogEntry entry{LogIndex(0), core.term(), EntryKind::kConfiguration, Bytes::Take(next->Encode())};
  // A membership change must follow a committed entry of the leader's own term (pitfall 11).
  if (!core.has_entry_of_term()) entry = {LogIndex(0), core.term(), EntryKind::kNoop, Bytes()};
  // This fails during a leadership transfer; the next leader continues the reassignment.
  const absl::StatusOr<LogIndex> proposed = context_.replica.Propose(core.term(), {entry});
  if (!proposed.ok()) {
    LogDebug("{}: cannot propose the next configuration: {}", context_.identity.name(),
             proposed.status().ToString());
  }
}

// During a leadership transfer, the old leader stays announced until its successor leads or another
// election begins. Once the old leader may have stepped down, the wait is bounded: the successor
// may have missed the transfer, and other brokers wait until they learn that there is no leader.
bool Leadership::AwaitsSuccessor() {
  const raft::Core& core = context_.replica.core();
  const NodeId before = announced_.leader;
  const bool alive = before == core.self() || context_.shard.IsUp(before);
  const bool handed_over =
      core.term() > announced_.term || !core.configuration().IsVoter(core.self());
  if (core.leader() != kNoNode || before == kNoNode || !alive || !handed_over) return false;
  // The old leader keeps leading until the successor has stored its term and can request votes.
  if (core.voted_for() == core.self() && !core.is_hard_state_durable()) {
    successor_alarm_.ArmNoLaterThan(context_.shard.now() + kTransferWaitMax);
    return true;
  }
  if (core.role() == raft::Role::kPreCandidate) return false;
  if (!successor_due_) successor_due_ = context_.shard.now() + kTransferWaitMax;
  successor_alarm_.ArmNoLaterThan(*successor_due_);
  return context_.shard.now() < *successor_due_;
}

void Leadership::AnnounceState() {
  if (AwaitsSuccessor()) return;
  successor_due_.reset();
  successor_alarm_.Cancel();
  const raft::Core& core = context_.replica.core();
  LeaderState state;
  state.group = context_.identity.group;
  state.term = core.term();
  state.leader = core.leader();
  state.unclean = core.elected_uncleanly();
  // isr_version stays 0 until a new leader knows its ISR. Clients may already use that leader, and
  // see the previous ISR.
  if (core.is_leader() && confirmed_ && isr_.settled()) state.isr_version = isr_.version() + 1;
  if (state.term == announced_.term && state.leader == announced_.leader &&
      state.isr_version == announced_.isr_version) {
    return;
  }
  announced_ = state;
  if (state.isr_version > 0) state.isr = isr_.Members();
  events_.announce(state);
}

void Leadership::AnnounceNoLeader() const {
  LeaderState no_leader;
  no_leader.group = context_.identity.group;
  no_leader.term = context_.replica.core().term();
  events_.announce(no_leader);
}

}  // namespace garam
