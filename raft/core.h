// The Raft state machine of one group: messages, ticks, proposals and completions go in, numbered
// Readys come out. No I/O, clock, randomness, lock or thread inside; the same inputs give the same
// outputs.
//
// Durability. Nothing leaves before what it promises is on stable storage: messages wait inside the
// core for OnHardStateDurable, append answers for OnWritten or OnDurable by the stage that counts;
// they come out in a later Ready. A leader sends entries before its own write is done, and counts
// itself only after it.
//
// Time. `now` never goes back. The owner calls Tick at NextDeadline(); without a deadline the group
// sleeps and costs nothing. Liveness comes from NodeUp/NodeSuspect/NodeDown, not from messages.
//
// Threads:   one at a time.
// Ownership: `random` must outlive the core.
// Errors:    inputs that cannot come from a correct peer are dropped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/random.h"
#include "raft/configuration.h"
#include "raft/hard_state_tracker.h"
#include "raft/messages.h"
#include "raft/progress.h"
#include "raft/raft_log.h"
#include "raft/ready.h"
#include "raft/roles.h"
#include "raft/types.h"

namespace garam::raft {

class Core {
 public:
  Core(CoreOptions options, InitialState state, Random& random, MonoTime now);
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  // --- Inputs ---

  // A message of `from`, of the incarnation that the owner knows by its handshake.
  void Step(NodeId from, Message message, MonoTime now);
  void Tick(MonoTime now);

  // Appends `entries` (index and term are filled in here; the payload must already name
  // `expected_term` where it does). Returns the index of the first. kNotLeader: this core does not
  // lead `expected_term`, or is handing it over; kThrottled: too much is uncommitted;
  // kInvalidRequest: a configuration that may not be proposed now. Nothing was taken then.
  absl::StatusOr<LogIndex> Propose(Term expected_term, std::vector<LogEntry> entries, MonoTime now);

  // What the liveness of node pairs says. A leader that is down is forgotten and an election is
  // staggered by rank; one that is suspect is given a normal election timeout.
  void NodeUp(NodeId node, MonoTime now);
  void NodeSuspect(NodeId node, MonoTime now);
  void NodeDown(NodeId node, MonoTime now);
  // `node`, which may be this one, should not lead while another voter can. This changes only when
  // elections begin, never who may win one (docs/design/degraded-brokers.md).
  void NodeDegraded(NodeId node, Degradation degradation, MonoTime now);
  // The process of `node`, which may be this one, runs since `at`. Who is never said to have
  // started has always been there.
  void NodeStarted(NodeId node, MonoTime at) { nodes_.started_at[node] = at; }
  // The peer's stream broke, or its process is another one: what it acknowledged before counts no
  // longer, and a sleeping leader asks it again. A leader among them is forgotten only by NodeDown.
  void PeerReset(NodeId node, MonoTime now);
  // Messages of the last Ready to `node` were dropped before they left: probes again a bit later.
  void SendFailed(NodeId node, MonoTime now);
  // `node` says that it does not lead this group in `term` any more.
  void LeaderLost(NodeId node, Term term, MonoTime now);

  // Hands the leadership to `target`, or with kNoNode to the best one. Proposals are
  // refused meanwhile; gives up after an election timeout. kNotLeader, or kInvalidRequest when
  // there is nobody to take it.
  absl::Status Transfer(NodeId target, MonoTime now);
  // Stands at once (with a pre-vote): the first start of a group on its preferred replica.
  void Campaign(MonoTime now);
  // Becomes the leader of `new_term` without an election, after the loss of a majority. `entries`
  // are the first of that term, and end with a configuration whose only voter is this replica.
  void SeizeLeadership(Term new_term, std::vector<LogEntry> entries, MonoTime now);
  // Raises the commit index to one that an earlier process has stored. Ignored by a leader.
  void RestoreCommit(LogIndex commit, MonoTime now);
  // Gives up the leadership now, telling the best voter to stand. Nothing when it does not lead.
  void StepDown(MonoTime now);
  // kNone also steps down.
  void SetStanding(Standing standing, MonoTime now);
  void SetStage(Stage stage, MonoTime now);
  // min.insync.replicas. It only decides whether a degraded leader is replaced.
  void SetMinIsr(size_t min_isr) { options_.min_isr = min_isr; }
  void SetUncleanElection(bool unclean) { options_.unclean_election = unclean; }
  // An operator's request: the next election may be unclean. Ends as soon as a leader is known, and
  // after kUncleanRequestDuration. Ignored while a leader is known.
  void RequestUncleanElection(MonoTime now);
  // Where there is a witness, a leader keeps its replication set without voters that it cannot
  // reach. These are others: `node` cannot append now, or has lagged for too long. The latter comes
  // back when it has caught up.
  void SetCanAppend(NodeId node, bool can_append, MonoTime now);
  void Exclude(NodeId node, MonoTime now);
  // As leader: what every replica may compact. It only grows; followers are told, also while the
  // group would sleep.
  void RaiseCompactBefore(LogIndex before, MonoTime now);

  // The log was replaced by what a leader's committed entries are: `state` is what the disk
  // says now, with no configurations where they are still the founders. Only while NeedsInstall.
  // What the old log had besides is forgotten, Readys that are under way with it: it was committed
  // nowhere, and nobody counts on it (docs/design/raft-pitfalls.md, 12 and 15).
  void Install(InitialState state, MonoTime now);
  // Whether a log that ends with the committed entry `last` of `last_term` is to replace ours: not
  // when ours has that entry, for what follows it may have been acknowledged.
  bool NeedsInstall(LogIndex last, Term last_term) const;
  // Asks a quorum whether this node still leads; Ready::confirmed_round says when it did. What was
  // committed before the question is then known here (Raft thesis 6.4), and no entry of an earlier
  // term that this log lacks can be committed any more. kNotLeader.
  absl::StatusOr<uint64_t> AskStillLeader(MonoTime now);

  // Learners may be filled slowly. `pace` is told what has just been sent to one and says until
  // when it gets no more entries, and is asked again then, with 0 bytes. `now`: it need not wait. A
  // pure function of that and its own state; null: nobody waits.
  using Pace = std::function<MonoTime(NodeId learner, size_t bytes, MonoTime now)>;
  void SetPace(Pace pace) { pace_ = std::move(pace); }

  // Completions of Readys. Each may come late, in any order between the kinds; within a kind a
  // higher seq covers the lower ones.
  void OnHardStateDurable(uint64_t seq, MonoTime now);
  void OnWritten(uint64_t seq, MonoTime now);
  void OnDurable(uint64_t seq, MonoTime now);  // Implies written.
  void OnEntriesRead(NodeId peer, LogIndex from, absl::StatusOr<std::vector<LogEntry>> entries,
                     MonoTime now);

  // Drops written, committed entries from memory, oldest first, until `bytes_max` are left: a slow
  // follower is then served from the disk.
  void TrimTail(size_t bytes_max);
  // Drops all written entries up to `limit` from memory, committed or not.
  void EvictTail(LogIndex limit) { log_.EvictTail(limit); }
  // The log now starts at `first_index` (retention); at most commit_index() + 1.
  void DropPrefix(LogIndex first_index);

  // --- Outputs ---

  bool has_ready() const;
  Ready TakeReady();
  std::optional<MonoTime> NextDeadline() const;

  // --- What it is ---

  RaftGroupId group() const { return options_.group; }
  NodeId self() const { return options_.self; }
  Incarnation incarnation() const { return options_.incarnation; }
  Role role() const {
    const auto* candidate = std::get_if<Candidate>(&role_);
    if (candidate != nullptr) return candidate->pre ? Role::kPreCandidate : Role::kCandidate;
    return is_leader() ? Role::kLeader : Role::kFollower;
  }
  bool is_leader() const { return std::holds_alternative<Leader>(role_); }
  Term term() const { return hard_state_.current().term; }
  // In this term; kNoNode: for nobody.
  NodeId voted_for() const { return hard_state_.current().voted_for; }
  // kNoNode: unknown.
  NodeId leader() const {
    if (const auto* follower = std::get_if<Follower>(&role_)) return follower->leader;
    return is_leader() ? self() : kNoNode;
  }
  bool has_live_leader() const {
    return leader() != kNoNode && StateOf(leader()) == NodeState::kUp;
  }
  Term last_term() const { return log_.last_term(); }
  // Whether the voters and witnesses that are not in `missing` could elect a leader.
  bool HasQuorumWithout(const std::set<NodeId>& missing) const;
  bool HasQuorumIn(const std::set<NodeId>& nodes) const;
  // Whether this process knew all committed entries when it last led or heard from a leader.
  bool was_up_to_date() const { return log_status_.was_up_to_date; }
  // Whether this leader keeps its quorum if the nodes `lost` count as down.
  bool CanLeadWithout(const std::set<NodeId>& lost) const {
    return QuorumAmong(NodeState::kUp, lost);
  }
  // Leads, and knows the commit index: what it says of the group is true (pitfall 17).
  bool confirmed() const { return is_leader() && commit_ >= leading().term_start; }
  // False for a leader that has omitted its no-op, until it appends an entry.
  bool has_entry_of_term() const { return last_term() == term(); }
  // Whether it is or was the leader of its current term. After a restart only its log can tell.
  bool has_led_term() const {
    return voted_for() == self() && (this_term_.has_led || has_entry_of_term());
  }
  // Whether the log may have lost its end. Ends by catching up, or by being elected by all.
  bool in_doubt() const { return options_.in_doubt; }
  // Whether the log was damaged, and has not been copied again in full.
  bool damaged() const { return options_.damaged && options_.in_doubt; }
  bool transferring() const { return is_leader() && leading().transfer.has_value(); }
  Stage stage() const { return options_.stage; }
  LogIndex commit_index() const { return commit_; }
  LogIndex first_index() const { return log_.first_index(); }
  LogIndex last_index() const { return log_.last_index(); }
  LogIndex written_index() const { return log_.written_index(); }
  LogIndex durable_index() const { return log_.durable_index(); }
  // Terms by index; the offsets in these rows are not kept up and are 0 for what was appended here.
  const TermRows& terms() const { return log_.terms(); }
  const LogTail& tail() const { return log_.tail(); }
  size_t uncommitted_bytes() const { return is_leader() ? leading().uncommitted.total() : 0; }
  // As this or the last leader has said; 0: not yet since the start.
  LogIndex compact_before() const { return compact_before_; }
  // The latest in the log, committed or not.
  const Configuration& configuration() const { return configurations_.back().configuration; }
  LogIndex configuration_index() const { return configurations_.back().index; }
  // Of a leader: its peers, ascending; itself is not among them. Empty otherwise.
  const std::map<NodeId, Progress>& progress() const {
    return is_leader() ? leading().progress : kNoPeers;
  }
  // The match of `node` at the stage that counts; of itself too. 0 when unknown.
  LogIndex MatchOf(NodeId node) const;
  NodeState StateOf(NodeId node) const;
  Degradation DegradationOf(NodeId node) const;
  bool IsDegraded(NodeId node) const { return nodes_.degraded.contains(node); }
  bool IsHung(NodeId node) const { return DegradationOf(node) == Degradation::kHungDisk; }
  bool is_hard_state_durable() const { return hard_state_.is_durable(); }
  bool has_degraded_nodes() const { return !nodes_.degraded.empty(); }
  // Of a leader: whether `node` may become a voter. It must know of its place as well: whoever has
  // no configuration cannot vote.
  bool IsCaughtUp(NodeId node) const;
  // False for a voter in whose place a witness counts, or did until the change that is not
  // committed yet: such a one may lack what is committed, and is not elected then.
  bool InReplicationSet(NodeId node) const;
  // A witness refused its vote: a voter that is down has records that this one lacks.
  bool lacks_records() const { return log_status_.lacks_records; }
  // Of a leader: it was elected only because elections may be unclean, and others may have had
  // more.
  bool elected_uncleanly() const { return is_leader() && leading().elected_uncleanly; }
  // The leader lacks an entry that is, or may have been, committed here. After such an unclean
  // election or recovery, this replica must be rebuilt.
  bool diverged() const { return log_status_.diverged; }
  // As leader: the commit index that the node said last it knows; 0 when it has said nothing.
  LogIndex KnownCommit(NodeId node) const;

 private:
  // The nodes' states, whose changes the owner reports in any role.
  struct Nodes {
    std::map<NodeId, NodeState> states;      // Only those not kUp.
    std::map<NodeId, Degradation> degraded;  // Only those not kNone.
    std::map<NodeId, MonoTime> started_at;
    std::set<NodeId> cannot_append;
  };
  // The state of one term, in which a follower may lose a pre-vote and follow its leader again.
  struct TermState {
    LogIndex verified;  // Up to here this log agrees with the leader's.
    uint32_t session = 0;
    LogIndex replied_written;
    LogIndex replied_durable;
    std::optional<LogIndex> doubt_until;  // Where the leader's log ended when it found us.
    bool has_yielded = false;             // See YieldTo.
    bool has_led = false;
  };
  // The timer keeps running when a candidate loses and becomes a follower.
  struct Timer {
    std::optional<MonoTime> election_at;
    bool staggered = false;  // How election_at was armed, to arm it again after a pause.
    // The last deadline, which may be a leader's quorum_lost_at, passed in this process's own
    // pause. Such a deadline is extended, but not twice in a row.
    bool pause_credited = false;
    int late_rounds = 0;  // Each one doubles the election timeouts; see TickElection.
  };
  // How this log compares with the others, as last learned in any role.
  struct LogStatus {
    // The last term whose leader was seen with the same log as this one, all of it committed.
    Term settled_term;
    LogIndex last_at_start;  // The last entry that remains of those with which the replica started.
    bool was_up_to_date = false;
    bool lacks_records = false;
    bool diverged = false;
  };
  // The numbers of AskStillLeader, which keep rising from one leadership to the next.
  struct Rounds {
    uint64_t asked = 0;
    uint64_t confirmed = 0;
    uint64_t heard = 0;  // The round of the latest append that this replica has received.
  };
  // The contents of the next Ready besides writes, and the values that earlier ones have reported.
  struct Output {
    uint64_t last_seq = 0;
    std::vector<Outgoing> messages;
    std::vector<ReadRequest> reads;
    std::optional<NodeId> copy_from;
    uint64_t round_told = 0;
    LogIndex commit_told;
    RoleChange role_told;
  };
  struct RefusedPreVote {
    NodeId from;
    VoteRequest request;
    MonoTime at;
  };

  // The state of the current role; these abort in another one. BecomeFollower, StartElection and
  // BecomeLeader destroy it, also by way of StepDown, MoveCommit, MaybeCommit and CountVotes.
  Leader& leading() { return GetRole<Leader>(role_, group()); }
  const Leader& leading() const { return GetRole<Leader>(role_, group()); }
  Candidate& candidacy() { return GetRole<Candidate>(role_, group()); }
  const Candidate& candidacy() const { return GetRole<Candidate>(role_, group()); }
  bool is_campaigning() const { return std::holds_alternative<Candidate>(role_); }
  // Null unless this replica leads and `node` is another member.
  Progress* FindPeer(NodeId node);
  const Progress* FindPeer(NodeId node) const;

  // core.cc
  void Send(NodeId to, Message message);
  void SetHardState(HardState state);
  bool PrecedesRecovery(Term sender) const;
  RoleChange CurrentRole() const { return {role(), term(), leader()}; }
  void CheckRole() const;
  void MoveCommit(LogIndex to, MonoTime now);
  void AppendToLog(LogEntry entry);
  void TruncateLog(LogIndex from);
  void RebuildProgress(MonoTime now);
  void AfterLogMoved(MonoTime now);
  bool QuorumAmong(NodeState worst, const std::set<NodeId>& without = {}) const;

  // election.cc
  void StepVoteRequest(NodeId from, const VoteRequest& request, MonoTime now);
  void StepPreVoteRequest(NodeId from, const VoteRequest& request, MonoTime now);
  void RefuseVote(NodeId from, const VoteRequest& request, MonoTime now, bool in_doubt = false);
  void YieldTo(NodeId candidate, MonoTime now);
  void StepVoteReply(NodeId from, const VoteReply& reply, MonoTime now);
  void StepTimeoutNow(NodeId from, const TimeoutNow& message, MonoTime now);
  void BecomeFollower(Term term, NodeId leader, MonoTime now);
  enum class Round { kPreVote, kVote, kTransfer, kLastResort };
  void StartElection(Round round, MonoTime now);
  void BecomeLeader(MonoTime now);
  bool KnowsLogCommitted() const;
  void CountVotes(MonoTime now);
  VoteResult Tally() const;
  bool LastResortIsOpen() const;
  bool EverybodyIn(const std::set<NodeId>& nodes) const;
  bool MayStand() const;
  bool MayVote() const;
  bool MayHelpOut() const;
  bool UncleanIsAllowed() const { return options_.unclean_election || unclean_until_.has_value(); }
  void ExpireUncleanRequest(MonoTime now);
  bool LeaderSticks(NodeId candidate) const;
  bool LogIsUpToDate(const VoteRequest& request) const;
  void ArmElection(Duration base, Duration jitter, MonoTime now);
  bool AwaitsVoterThatIsUp() const;
  void ArmStaggered(MonoTime now);
  void ForgetLeader(MonoTime now);
  void TickElection(MonoTime now);
  int64_t Rank(MonoTime now) const;
  Duration AgeOf(NodeId node, MonoTime now) const;
  bool HasJustCome(NodeId node, MonoTime now) const;
  using TurnOrder = std::tuple<Degradation, bool, bool, uint64_t>;
  TurnOrder Turn(NodeId node, MonoTime now) const;
  NodeId BestSuccessor(MonoTime now) const;
  Duration RandomUpTo(Duration bound);

  // degraded.cc
  void ScheduleResignation(MonoTime at);
  void TryToResign(MonoTime now);
  NodeId HealthySuccessor(MonoTime now) const;
  std::set<NodeId> NodesUnableToVote() const;
  bool WritesNeedHungVoter() const;
  bool SkipsProbes(NodeId node) const;
  bool ReportsGapOfHungNode(const Message& message) const;
  Duration CandidacyDelay() const;

  // leading.cc
  void StepAppendReply(NodeId from, const AppendReply& reply, MonoTime now);
  void HandleReject(NodeId from, Progress& peer, const AppendReply& reply, MonoTime now);
  enum class Probe { kWithEntries, kEmpty };
  bool EnterProbe(NodeId node, Progress& peer, Probe probe);
  void MaybeSend(NodeId node, Progress& peer, MonoTime now);
  void SendEntries(NodeId node, Progress& peer, std::vector<LogEntry> entries, MonoTime now);
  void SendEmpty(NodeId node, Progress& peer, MonoTime now);
  void KeepPace(NodeId node, Progress& peer, size_t bytes, MonoTime now);
  bool IsHeldBack(NodeId node, const Progress& peer) const;
  void SendToAll(MonoTime now);
  void MaybeCommit(MonoTime now);
  void LeaveBehind(Progress& peer, MonoTime now);
  void AppendNoop();
  bool HasCommittedInTerm() const { return log_.TermAt(commit_) == term(); }
  void MaybeConfirmRound();
  void CheckQuorum(MonoTime now);
  void MaybeFinishTransfer();
  void Nudge(NodeId node, MonoTime now);
  void Hold(Progress& peer, Duration wait, MonoTime now);
  bool NeedsCommitNotice(NodeId node, const Progress& peer) const;
  void TickLeader(MonoTime now);
  bool Outstanding(NodeId node, const Progress& peer) const;
  std::optional<MonoTime> LeaderDeadline() const;

  // replication_set.cc
  void AskWitnesses();
  void StepWitnessVoteReply(NodeId from, const WitnessVoteReply& reply, MonoTime now);
  VoteResult CountWithWitnesses() const;
  bool MayElectUncleanly() const;
  bool IsUnclean() const;
  void RepeatUncleanElection(MonoTime now);
  void FitReplicationSet(MonoTime now);
  NodeId WhomToExclude(const std::vector<Member>& voters,
                       const std::optional<WitnessSeat>& witness) const;
  void CheckExclusion(const std::vector<Member>& voters, NodeId before, NodeId after) const;
  bool Stays(const Member& voter) const;
  bool Returns(const Member& voter) const;
  void TellWitnesses(MonoTime now);
  void StepWitnessUpdateReply(NodeId from, const WitnessUpdateReply& reply, MonoTime now);
  LogIndex DurableOn(NodeId node) const;
  std::set<NodeId> WitnessNodes() const;

  // following.cc
  void StepAppend(NodeId from, Append message, MonoTime now);
  bool IsSound(const Append& message) const;
  bool Contradicts(const Append& message) const;
  bool AgreesAt(LogIndex prev_index, Term prev_term) const;
  bool TakeEntries(Append& message);
  std::optional<LogIndex> FirstAbandoned(const Append& message) const;
  bool MayHaveApplied(LogIndex index, Term leader_term) const;
  static bool TooFarBehind(const Append& message, LogIndex hint);
  void Reject(NodeId to, const Append& message);
  void Acknowledge(bool always);
  void MaybeEndDoubt();
  void HeardLeader(MonoTime now);
  void WatchLeader(MonoTime now);

  static const std::map<NodeId, Progress> kNoPeers;

  CoreOptions options_;
  Random& random_;
  Pace pace_;

  HardStateTracker hard_state_;
  RaftLog log_;
  LogIndex commit_;
  LogIndex compact_before_;
  std::vector<InitialState::ConfigurationAt> configurations_;  // Never empty; ascending.

  RoleState role_;
  TermState this_term_;  // Reset when the term rises.

  // These outlast roles and terms.
  Nodes nodes_;
  Timer timer_;
  LogStatus log_status_;
  Rounds rounds_;
  uint32_t last_session_ = 0;  // A member that leaves and comes back must not hear an old number.
  // The last one that was refused only because the leader seemed to be up.
  std::optional<RefusedPreVote> refused_prevote_;
  std::optional<MonoTime> unclean_until_;  // See RequestUncleanElection.

  Output output_;
};

}  // namespace garam::raft
