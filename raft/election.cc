// How a core comes to lead, and how it lets another: Raft thesis 3.4, 9.6 (pre-vote), 3.10
// (transfer), and staggered candidates (docs/design/replication.md#elections).
#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"
#include "common/types/unclean_election.h"
#include "raft/core.h"
#include "raft/digest.h"
#include "raft/limits.h"

namespace garam::raft {
namespace {

// Of processes that run for longer than this none is the younger one.
constexpr Duration kGrownUp = std::chrono::minutes(1);

// The election timeouts grow to at most 16 times their configured values.
constexpr int kLateRoundsMax = 4;

// No election can follow this term. Only an invalid message brings a replica there.
constexpr Term kLastTerm{std::numeric_limits<Term::rep>::max()};

}  // namespace

// Raft thesis 4.2.2: who is let go by a configuration that may not be committed still stands, for
// nobody else may have it, and whoever lacks it needs our vote.
bool Core::MayStand() const {
  if (options_.standing != Standing::kFull) return false;
  // This replica has the term of a recovery, but not yet its configuration.
  if (RecoveredBetween(last_term(), term()) && configuration().VoterNodes().size() > 1)
    return false;
  if (configuration().MayStand(self(), options_.incarnation)) return true;
  return configuration_index() > commit_ && configurations_.size() > 1 &&
         configurations_[configurations_.size() - 2].configuration.MayStand(self(),
                                                                            options_.incarnation);
}

// A learner may be asked before it knows that it was promoted (pitfall 13), so membership as far as
// we know it does not matter; but a blank replica, and one whose place belongs to another
// incarnation of this node, have forgotten what they promised (pitfall 16).
bool Core::MayVote() const {
  if (Mutated(Mutation::kBlankVotes)) return true;
  if (options_.standing == Standing::kNone || configuration().empty()) return false;
  return configuration().Contains(self(), options_.incarnation) ||
         !configuration().Find(self()).has_value();
}

// Whether, in doubt, it has a vote of last resort to give.
bool Core::MayHelpOut() const { return !options_.damaged || UncleanIsAllowed(); }

void Core::RequestUncleanElection(MonoTime now) {
  if (leader_ == kNoNode) unclean_until_ = now + kUncleanRequestDuration;
}

void Core::ExpireUncleanRequest(MonoTime now) {
  if (unclean_until_ && now >= *unclean_until_) unclean_until_.reset();
}

bool Core::LeaderSticks(NodeId candidate) const {
  if (is_leader()) return QuorumAmong(NodeState::kUp);
  return has_live_leader() && leader_ != candidate && (!IsHung(leader_) || WritesNeedHungVoter());
}

bool Core::LogIsUpToDate(const VoteRequest& request) const {
  const Term own = log_.last_term();
  if (Mutated(Mutation::kVoteIgnoresTerm)) return request.last_index >= last_index();
  return request.last_term > own ||
         (request.last_term == own && request.last_index >= last_index());
}

void Core::RefuseVote(NodeId from, const VoteRequest& request, MonoTime now, bool in_doubt) {
  Send(from, VoteReply{term(), request.pre, false, in_doubt});
  // Whoever asks its leader for a vote does not know of it.
  if (is_leader()) Nudge(from, now);
}

void Core::StepPreVoteRequest(NodeId from, const VoteRequest& request, MonoTime now) {
  if (request.term <= term() || !MayVote()) return RefuseVote(from, request, now);
  if (!LogIsUpToDate(request)) {
    // The candidate that ranks before this replica cannot win, so this one need not wait for it.
    if (role_ == Role::kFollower && election_at_ && election_staggered_) election_at_ = now;
    return RefuseVote(from, request, now);
  }
  if (in_doubt()) return RefuseVote(from, request, now, /*in_doubt=*/MayHelpOut());
  Send(from, VoteReply{request.term, true, true});
  YieldTo(from, now);
}

// On busy brokers the pre-votes of two replicas can cross, and both would win them and split the
// vote. The one that ranks later withdraws, but only once in a term: the other may never win.
void Core::YieldTo(NodeId candidate, MonoTime now) {
  const bool may_withdraw = role_ == Role::kFollower || role_ == Role::kPreCandidate;
  if (!may_withdraw || !election_at_ || yielded_in_ == term()) return;
  if (Turn(self(), now) < Turn(candidate, now)) return;
  yielded_in_ = term();
  role_ = Role::kFollower;
  ArmElection(options_.timing.election, options_.timing.election_jitter, now);
}

void Core::StepVoteRequest(NodeId from, const VoteRequest& request, MonoTime now) {
  if (!request.transfer && request.term >= term() && LeaderSticks(from)) {
    if (request.pre) refused_prevote_ = {from, request, now};
    return RefuseVote(from, request, now);
  }
  if (request.pre) return StepPreVoteRequest(from, request, now);
  if (request.term < term()) return RefuseVote(from, request, now);
  const std::optional<MonoTime> own_turn = election_at_;
  if (request.term > term()) BecomeFollower(request.term, kNoNode, now);
  const bool free_to_vote =
      hard_state_.voted_for == kNoNode ||
      (hard_state_.voted_for == from && hard_state_.voted_incarnation == request.incarnation);
  const bool sure = !in_doubt() || (request.last_resort && MayHelpOut());
  if (role_ != Role::kFollower || leader_ != kNoNode || !free_to_vote || !MayVote() || !sure ||
      !LogIsUpToDate(request)) {
    // Its term is new, but its log is not good enough: our own turn must not be put off for it.
    if (role_ == Role::kFollower && own_turn && election_at_) {
      election_at_ = std::min(*election_at_, *own_turn);
    }
    return RefuseVote(from, request, now);
  }
  SetHardState({term(), from, request.incarnation});
  Send(from, VoteReply{term(), false, true});
  ArmElection(options_.timing.election, options_.timing.election_jitter, now);
}

void Core::StepVoteReply(NodeId from, const VoteReply& reply, MonoTime now) {
  const bool another = reply.from != Incarnation(0) && reply.from != configuration().LatestOf(from);
  if (another && !Mutated(Mutation::kBlankVotes)) return;
  const Term asked = role_ == Role::kPreCandidate ? term() + 1 : term();
  if (!reply.granted && reply.term > term()) return BecomeFollower(reply.term, kNoNode, now);
  if (role_ != (reply.pre ? Role::kPreCandidate : Role::kCandidate)) return;
  if (reply.granted) {
    if (reply.term == asked) votes_.insert(from);
  } else if (reply.in_doubt && role_ == Role::kPreCandidate) {
    doubtful_.insert(from);
  } else if (reply.pre || reply.term == asked) {
    refusals_.insert(from);
  }
  CountVotes(now);
}

void Core::StepTimeoutNow(NodeId from, const TimeoutNow& message, MonoTime now) {
  if (message.term < term()) return;
  if (message.term > term()) BecomeFollower(message.term, kNoNode, now);
  if (role_ != Role::kFollower || (leader_ != kNoNode && leader_ != from) || !MayStand()) return;
  if (!in_doubt()) StartElection(Round::kTransfer, now);
}

void Core::BecomeFollower(Term new_term, NodeId leader, MonoTime now) {
  if (is_leader() && Mutated(Mutation::kStepDownTruncates)) TruncateLog(commit_ + 1);
  if (new_term > term()) {
    SetHardState({new_term, kNoNode, Incarnation(0)});
    verified_ = LogIndex(0);
    session_ = 0;
    replied_written_ = replied_durable_ = LogIndex(0);
    doubt_until_.reset();
  }
  role_ = Role::kFollower;
  leader_ = leader;
  votes_.clear();
  refusals_.clear();
  doubtful_.clear();
  ballot_ = {};
  ForgetTold();
  progress_.clear();
  reads_.clear();
  uncommitted_bytes_ = 0;
  uncommitted_.clear();
  transferee_ = kNoNode;
  transfer_until_.reset();
  quorum_lost_at_.reset();
  if (leader != kNoNode) {
    HeardLeader(now);
  } else {
    ArmElection(options_.timing.election, options_.timing.election_jitter, now);
  }
}

void Core::StartElection(Round round, MonoTime now) {
  const Timing& timing = options_.timing;
  const bool pre = round == Round::kPreVote;
  leader_ = kNoNode;
  votes_.clear();
  refusals_.clear();
  doubtful_.clear();
  ballot_ = {};
  last_resort_ = round == Round::kLastResort;
  if (!MayStand() || !QuorumAmong(NodeState::kSuspect) || term() == kLastTerm) {
    role_ = Role::kFollower;
    return ArmElection(timing.election, timing.election_jitter, now);
  }
  if (pre) {
    role_ = Role::kPreCandidate;
    if (!in_doubt()) votes_.insert(self());
    if (in_doubt() && !options_.damaged) doubtful_.insert(self());
    ArmElection(timing.prevote_retry, timing.prevote_retry_jitter, now);
  } else {
    role_ = Role::kCandidate;
    SetHardState({term() + 1, self(), options_.incarnation});
    candidate_version_ = hard_state_version_;
    verified_ = LogIndex(0);
    session_ = 0;
    replied_written_ = replied_durable_ = LogIndex(0);
    doubt_until_.reset();
    ArmElection(timing.election, timing.election_jitter, now);
  }
  const VoteRequest request{pre ? term() + 1 : term(),
                            pre,
                            round == Round::kTransfer,
                            options_.incarnation,
                            last_index(),
                            log_.last_term(),
                            last_resort_};
  for (NodeId voter : configuration().VoterNodes()) {
    if (voter != self() && StateOf(voter) != NodeState::kDown) Send(voter, request);
  }
  CountVotes(now);
}

void Core::CountVotes(MonoTime now) {
  const bool own_vote_stands =
      durable_version_ >= candidate_version_ || Mutated(Mutation::kVoteRequestEarly);
  const bool sure = !in_doubt() || last_resort_;
  if (role_ == Role::kCandidate && own_vote_stands && sure) votes_.insert(self());
  AskWitnesses();
  switch (Tally()) {
    case VoteResult::kPending:
      if (LastResortIsOpen()) StartElection(Round::kLastResort, now);
      return;
    case VoteResult::kWon:
      if (role_ == Role::kPreCandidate) {
        StartElection(Round::kVote, now);
      } else if (term() != repeated_in_ && (IsUnclean() || (last_resort_ && UncleanIsAllowed()))) {
        RepeatUncleanElection(now);
      } else {
        BecomeLeader(now);
      }
      return;
    case VoteResult::kLost:
      role_ = Role::kFollower;  // Until the timer that is armed asks again.
      return;
  }
}

// An absent or damaged voter may have had more entries. The winner leads only after a second vote
// in a much higher term, so that its log and its leader epoch show the loss (see LossBetween).
void Core::RepeatUncleanElection(MonoTime now) {
  // Failed attempts must not add up to the step of a recovery.
  const int64_t raised = std::min({int64_t{term().value()} + kUncleanTermStep,
                                   int64_t{last_term().value()} + kRecoveryTermStep / 4,
                                   int64_t{kLastTerm.value()} - 1});
  if (raised > term().value()) {
    SetHardState({Term(static_cast<Term::rep>(raised)), kNoNode, Incarnation(0)});
  }
  StartElection(last_resort_ ? Round::kLastResort : Round::kVote, now);
  repeated_in_ = term();  // No vote counts before the hard state is stored.
}

// A vote of last resort counts those in doubt as well, so it wants everybody that can be asked:
// whoever is left out may be the one that had more.
VoteResult Core::Tally() const {
  const VoteResult result = configuration().has_witness()
                                ? CountWithWitnesses()
                                : configuration().Count(votes_, refusals_);
  if (!last_resort_ || result != VoteResult::kWon) return result;
  if (!refusals_.empty()) return VoteResult::kLost;
  return EverybodyIn(votes_) ? VoteResult::kWon : VoteResult::kPending;
}

// Everybody has answered our pre-vote, nobody has a better log, and too few are sure of theirs.
bool Core::LastResortIsOpen() const {
  if (role_ != Role::kPreCandidate || doubtful_.empty()) return false;
  std::set<NodeId> answered = doubtful_;
  answered.insert(votes_.begin(), votes_.end());
  return EverybodyIn(answered) && configuration().Count(answered, {}) == VoteResult::kWon;
}

// Whether every voter is in `nodes`; with unclean elections, every one that is not down.
bool Core::EverybodyIn(const std::set<NodeId>& nodes) const {
  for (NodeId voter : configuration().VoterNodes()) {
    const bool wanted = !UncleanIsAllowed() || StateOf(voter) != NodeState::kDown;
    if (wanted && !nodes.contains(voter)) return false;
  }
  return true;
}

// Of a replica that has just won a clean election: whether a no-op would tell it nothing new. A
// leader between the settled term and this one may have left entries that differ from committed
// ones, if its election was unclean, and only an entry of this term would outrank those.
bool Core::KnowsLogCommitted() const {
  const Configuration& members = configuration();
  if (members.has_witness() || configuration_index() > commit_) return false;
  // The log of an only replica must not stay empty: its entries show that the disk was not
  // replaced.
  if (progress_.empty()) return last_index() > LogIndex(0) && durable_index() == last_index();
  return commit_ == last_index() && (last_index() == LogIndex(0) || settled_term_ + 1 == term());
}

void Core::BecomeLeader(MonoTime now) {
  GARAM_CHECK(role_ == Role::kCandidate && voted_for() == self(), "term {}", term().value());
  role_ = Role::kLeader;
  leader_ = self();
  led_term_ = term();
  late_rounds_ = 0;
  options_.in_doubt = false;  // Elected by all: what is lost is lost, this log is the group's.
  election_at_.reset();
  pause_credited_ = false;
  CountUncommitted(tail().BytesFrom(std::max(commit_ + 1, tail().first())));
  progress_.clear();
  commit_moved_at_ = now;
  RebuildProgress(now);
  const bool recovers = RecoveredBetween(last_term(), term());
  const bool is_clean = !recovers && !last_resort_ && !IsUnclean();
  if (options_.may_omit_noop && is_clean && KnowsLogCommitted()) {
    MoveCommit(last_index(), now);
  } else if (!Mutated(Mutation::kNoNoop)) {
    AppendNoop();  // Only an entry of our own term can commit what came before it (pitfall 1).
  }
  term_start_ = Mutated(Mutation::kNoNoop) ? commit_ : last_index();
  elected_uncleanly_ = IsUnclean() || recovers;
  unclean_until_.reset();
  lacks_records_ = false;
  FitReplicationSet(now);
  CheckQuorum(now);
  SendToAll(now);
}

// The entries precede the leadership, so that nothing is sent to the members that they remove.
void Core::SeizeLeadership(Term new_term, std::vector<LogEntry> entries, MonoTime now) {
  GARAM_CHECK(!is_leader() && RecoveredBetween(term(), new_term), "term {} would become {}",
              term().value(), new_term.value());
  BecomeFollower(new_term, kNoNode, now);
  SetHardState({new_term, self(), options_.incarnation});
  for (LogEntry& entry : entries) {
    entry.index = last_index() + 1;
    entry.term = new_term;
    AppendToLog(std::move(entry));
  }
  GARAM_CHECK(configuration().VoterNodes() == std::vector<NodeId>{self()});
  role_ = Role::kCandidate;
  BecomeLeader(now);
}

void Core::Campaign(MonoTime now) {
  if (is_leader() || !MayStand()) return;
  StartElection(Round::kPreVote, now);
}

absl::Status Core::Transfer(NodeId target, MonoTime now) {
  if (!is_leader())
    return MakeError(Errc::kNotLeader, "only the leader can transfer the leadership");
  if (target == self()) return absl::OkStatus();
  if (target == kNoNode) target = BestSuccessor(now);
  const std::optional<Member> member = configuration().Find(target);
  if (!member || !configuration().MayStand(target, member->incarnation)) {
    return MakeError(Errc::kInvalidRequest, "no voter can take over the leadership");
  }
  transferee_ = target;
  timeout_now_sent_ = false;
  transfer_until_ = now + options_.timing.election;
  MaybeFinishTransfer();
  return absl::OkStatus();
}

void Core::StepDown(MonoTime now) {
  if (!is_leader()) return;
  const NodeId successor = BestSuccessor(now);
  if (successor != kNoNode) Send(successor, TimeoutNow{term()});
  BecomeFollower(term(), kNoNode, now);
}

// The reachable voter that lacks least of what is committed; of those that lack nothing the first
// by Turn, so that the groups of a broker that goes spread over the others.
NodeId Core::BestSuccessor(MonoTime now) const {
  NodeId best = kNoNode;
  std::tuple<int64_t, TurnOrder> best_is;
  for (const auto& [node, peer] : progress_) {
    const std::optional<Member> member = configuration().Find(node);
    if (!member || !configuration().MayStand(node, member->incarnation)) continue;
    if (StateOf(node) != NodeState::kUp || IsHung(node)) continue;
    const int64_t lacks = commit_.value() - std::min(MatchOf(node), commit_).value();
    const std::tuple is(lacks, Turn(node, now));
    if (best == kNoNode || is < best_is) {
      best = node;
      best_is = is;
    }
  }
  return best;
}

void Core::NodeUp(NodeId node, MonoTime now) {
  nodes_.erase(node);
  late_rounds_ = 0;
  if (is_leader()) {
    FitReplicationSet(now);
    CheckQuorum(now);
    Nudge(node, now);
    tell_again_at_.reset();  // It may be a witness, and not have heard.
    TellWitnesses(now);
  } else if (role_ == Role::kFollower && leader_ == node) {
    WatchLeader(now);
    pause_credited_ = false;
  }
}

void Core::NodeSuspect(NodeId node, MonoTime now) {
  nodes_[node] = NodeState::kSuspect;
  if (is_leader()) {
    FitReplicationSet(now);
    CheckQuorum(now);
  } else if (role_ == Role::kFollower && leader_ == node) {
    ArmElection(options_.timing.election, options_.timing.election_jitter, now);
  }
}

void Core::NodeDown(NodeId node, MonoTime now) {
  nodes_[node] = NodeState::kDown;
  if (is_leader()) {
    FitReplicationSet(now);
    CheckQuorum(now);
  } else if (leader_ == node) {
    ForgetLeader(now);
  } else if (role_ == Role::kFollower && leader_ == kNoNode && configuration().IsVoter(node)) {
    ForgetLeader(now);  // It may have led before we knew of it.
  }
}

void Core::LeaderLost(NodeId node, Term lost_term, MonoTime now) {
  if (!is_leader() && leader_ == node && term() <= lost_term) ForgetLeader(now);
}

void Core::ForgetLeader(MonoTime now) {
  leader_ = kNoNode;
  const std::optional<MonoTime> before = election_at_;
  ArmStaggered(now);
  if (before && election_at_) election_at_ = std::min(*before, *election_at_);
  // The candidate has learned of the loss a moment before this replica, and is still counting.
  const std::optional<RefusedPreVote> refused = std::exchange(refused_prevote_, std::nullopt);
  if (refused && now - refused->at < options_.timing.stagger) {
    StepPreVoteRequest(refused->from, refused->request, now);
  }
}

void Core::ArmElection(Duration base, Duration jitter, MonoTime now) {
  election_at_.reset();
  if (!MayStand()) return;
  election_staggered_ = false;
  election_at_ = now + CandidacyDelay() + (base + RandomUpTo(jitter)) * (1 << late_rounds_);
}

void Core::ArmStaggered(MonoTime now) {
  election_at_.reset();
  if (!MayStand()) return;
  election_staggered_ = true;
  election_at_ =
      now + Rank(now) * options_.timing.stagger + RandomUpTo(options_.timing.stagger_jitter);
}

Duration Core::AgeOf(NodeId node, MonoTime now) const {
  const auto started = started_.find(node);
  return started == started_.end() ? kGrownUp : std::min(now - started->second, kGrownUp);
}

// Whether another voter runs for more than twice as long. Clients whose connections a dead broker
// refused wait for up to ten seconds before they try it again, and would wait for it as a leader.
bool Core::HasJustCome(NodeId node, MonoTime now) const {
  Duration oldest = Duration::zero();
  for (NodeId voter : configuration().VoterNodes()) {
    if (StateOf(voter) != NodeState::kDown) oldest = std::max(oldest, AgeOf(voter, now));
  }
  return 2 * AgeOf(node, now) < oldest;
}

// The order in which a group's voters take their turns, another one for each group.
Core::TurnOrder Core::Turn(NodeId node, MonoTime now) const {
  const auto bits = static_cast<uint64_t>(static_cast<uint32_t>(node.value()));
  return {DegradationOf(node), HasJustCome(node, now), node != options_.preferred,
          Mix64(Mix64(group().value()) ^ bits)};
}

// The place of this node among the voters that are not down: each group has an order of its own, so
// that the groups of a dead leader spread over the survivors, one candidate at a time (pitfall 33).
int64_t Core::Rank(MonoTime now) const {
  int64_t rank = 0;
  const auto own_turn = Turn(self(), now);
  for (NodeId voter : configuration().VoterNodes()) {
    if (StateOf(voter) != NodeState::kDown && Turn(voter, now) < own_turn) ++rank;
  }
  return rank;
}

Duration Core::RandomUpTo(Duration bound) {
  if (bound <= Duration::zero()) return Duration::zero();
  return Duration(static_cast<Duration::rep>(random_.Below(static_cast<uint64_t>(bound.count()))));
}

bool Core::AwaitsVoterThatIsUp() const {
  if (role_ != Role::kPreCandidate && role_ != Role::kCandidate) return false;
  const auto awaits_witness = [this](NodeId witness) {
    return StateOf(witness) == NodeState::kUp && !ballot_.votes.yes.contains(witness) &&
           !ballot_.votes.no.contains(witness);
  };
  if (!ballot_.asked_with.empty() && std::ranges::any_of(WitnessNodes(), awaits_witness))
    return true;
  return std::ranges::any_of(configuration().VoterNodes(), [this](NodeId voter) {
    return voter != self() && StateOf(voter) == NodeState::kUp && !votes_.contains(voter) &&
           !refusals_.contains(voter) && !doubtful_.contains(voter);
  });
}

void Core::TickElection(MonoTime now) {
  if (!election_at_ || now < *election_at_) return;
  // A hung leader that cannot be replaced still serves reads.
  if (has_live_leader() && IsHung(leader_) &&
      (!HasQuorumWithout(NodesUnableToVote()) || WritesNeedHungVoter())) {
    return WatchLeader(now);
  }
  const Timing& timing = options_.timing;
  const bool alone = configuration().VoterNodes().size() == 1;
  // Late by that much, it was we who slept: what the leader said meanwhile may still be unread.
  if (now - *election_at_ > timing.own_pause && !pause_credited_ && !alone) {
    pause_credited_ = true;
    if (election_staggered_) return ArmStaggered(now);
    return ArmElection(timing.election, timing.election_jitter, now);
  }
  pause_credited_ = false;
  // A voter or witness that is up but has not responded may have a slow disk, or thousands of other
  // elections. If the timeout stayed shorter than its delay, no round would win.
  if (AwaitsVoterThatIsUp()) late_rounds_ = std::min(late_rounds_ + 1, kLateRoundsMax);
  StartElection(Round::kPreVote, now);
}

}  // namespace garam::raft
