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
  if (leader() == kNoNode) unclean_until_ = now + kUncleanRequestDuration;
}

void Core::ExpireUncleanRequest(MonoTime now) {
  if (unclean_until_ && now >= *unclean_until_) unclean_until_.reset();
}

bool Core::LeaderSticks(NodeId candidate) const {
  if (is_leader()) return QuorumAmong(NodeState::kUp);
  return has_live_leader() && leader() != candidate && (!IsHung(leader()) || WritesNeedHungVoter());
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
    if (role() == Role::kFollower && timer_.election_at && timer_.staggered)
      timer_.election_at = now;
    return RefuseVote(from, request, now);
  }
  if (in_doubt()) return RefuseVote(from, request, now, /*in_doubt=*/MayHelpOut());
  Send(from, VoteReply{request.term, true, true});
  YieldTo(from, now);
}

// On busy brokers the pre-votes of two replicas can cross, and both would win them and split the
// vote. The one that ranks later withdraws, but only once in a term: the other may never win.
void Core::YieldTo(NodeId candidate, MonoTime now) {
  const bool may_withdraw = role() == Role::kFollower || role() == Role::kPreCandidate;
  if (!may_withdraw || !timer_.election_at || this_term_.has_yielded) return;
  if (Turn(self(), now) < Turn(candidate, now)) return;
  this_term_.has_yielded = true;
  if (is_campaigning()) role_.emplace<Follower>();
  ArmElection(options_.timing.election, options_.timing.election_jitter, now);
}

void Core::StepVoteRequest(NodeId from, const VoteRequest& request, MonoTime now) {
  if (!request.transfer && request.term >= term() && LeaderSticks(from)) {
    if (request.pre) refused_prevote_ = {from, request, now};
    return RefuseVote(from, request, now);
  }
  if (request.pre) return StepPreVoteRequest(from, request, now);
  if (request.term < term()) return RefuseVote(from, request, now);
  const std::optional<MonoTime> own_turn = timer_.election_at;
  if (request.term > term()) BecomeFollower(request.term, kNoNode, now);
  const bool free_to_vote = voted_for() == kNoNode ||
                            hard_state_.current() == HardState{term(), from, request.incarnation};
  const bool sure = !in_doubt() || (request.last_resort && MayHelpOut());
  if (role() != Role::kFollower || leader() != kNoNode || !free_to_vote || !MayVote() || !sure ||
      !LogIsUpToDate(request)) {
    // Its term is new, but its log is not good enough: our own turn must not be put off for it.
    if (role() == Role::kFollower && own_turn && timer_.election_at) {
      timer_.election_at = std::min(*timer_.election_at, *own_turn);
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
  const Term asked = role() == Role::kPreCandidate ? term() + 1 : term();
  if (!reply.granted && reply.term > term()) return BecomeFollower(reply.term, kNoNode, now);
  if (role() != (reply.pre ? Role::kPreCandidate : Role::kCandidate)) return;
  Candidate& candidate = candidacy();
  if (reply.granted) {
    if (reply.term == asked) candidate.votes.insert(from);
  } else if (reply.in_doubt && candidate.pre) {
    candidate.doubtful.insert(from);
  } else if (reply.pre || reply.term == asked) {
    candidate.refusals.insert(from);
  }
  CountVotes(now);
}

void Core::StepTimeoutNow(NodeId from, const TimeoutNow& message, MonoTime now) {
  if (message.term < term()) return;
  if (message.term > term()) BecomeFollower(message.term, kNoNode, now);
  if (role() != Role::kFollower || (leader() != kNoNode && leader() != from) || !MayStand()) return;
  if (!in_doubt()) StartElection(Round::kTransfer, now);
}

void Core::BecomeFollower(Term new_term, NodeId leader, MonoTime now) {
  CheckRole();
  if (is_leader() && Mutated(Mutation::kStepDownTruncates)) TruncateLog(commit_ + 1);
  if (new_term > term()) SetHardState({new_term, kNoNode, Incarnation(0)});
  role_.emplace<Follower>().leader = leader;
  output_.reads.clear();
  if (leader != kNoNode) {
    HeardLeader(now);
  } else {
    ArmElection(options_.timing.election, options_.timing.election_jitter, now);
  }
}

void Core::StartElection(Round round, MonoTime now) {
  const Timing& timing = options_.timing;
  const bool pre = round == Round::kPreVote;
  if (!MayStand() || !QuorumAmong(NodeState::kSuspect) || term() == kLastTerm) {
    role_.emplace<Follower>();
    return ArmElection(timing.election, timing.election_jitter, now);
  }
  Candidate& candidate = role_.emplace<Candidate>();
  candidate.pre = pre;
  candidate.last_resort = round == Round::kLastResort;
  if (pre) {
    if (!in_doubt()) candidate.votes.insert(self());
    if (in_doubt() && !options_.damaged) candidate.doubtful.insert(self());
    ArmElection(timing.prevote_retry, timing.prevote_retry_jitter, now);
  } else {
    SetHardState({term() + 1, self(), options_.incarnation});
    ArmElection(timing.election, timing.election_jitter, now);
  }
  const VoteRequest request{pre ? term() + 1 : term(), pre,          round == Round::kTransfer,
                            options_.incarnation,      last_index(), log_.last_term(),
                            candidate.last_resort};
  for (NodeId voter : configuration().VoterNodes()) {
    if (voter != self() && StateOf(voter) != NodeState::kDown) Send(voter, request);
  }
  CountVotes(now);
}

void Core::CountVotes(MonoTime now) {
  Candidate& candidate = candidacy();
  // The hard state does not change during a candidacy, so it has the vote of this term.
  const bool own_vote_stands = is_hard_state_durable() || Mutated(Mutation::kVoteRequestEarly);
  const bool sure = !in_doubt() || candidate.last_resort;
  if (!candidate.pre && own_vote_stands && sure) candidate.votes.insert(self());
  AskWitnesses();
  switch (Tally()) {
    case VoteResult::kPending:
      if (LastResortIsOpen()) StartElection(Round::kLastResort, now);
      return;
    case VoteResult::kWon:
      if (candidate.pre) {
        StartElection(Round::kVote, now);
      } else if (!candidate.is_repeat &&
                 (IsUnclean() || (candidate.last_resort && UncleanIsAllowed()))) {
        RepeatUncleanElection(now);
      } else {
        BecomeLeader(now);
      }
      return;
    case VoteResult::kLost:
      role_.emplace<Follower>();  // Until the timer that is armed asks again.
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
  StartElection(candidacy().last_resort ? Round::kLastResort : Round::kVote, now);
  // No vote counts before the hard state is stored.
  if (is_campaigning()) candidacy().is_repeat = true;
}

// A vote of last resort counts those in doubt as well, so it wants everybody that can be asked:
// whoever is left out may be the one that had more.
VoteResult Core::Tally() const {
  const Candidate& candidate = candidacy();
  const VoteResult result = configuration().has_witness()
                                ? CountWithWitnesses()
                                : configuration().Count(candidate.votes, candidate.refusals);
  if (!candidate.last_resort || result != VoteResult::kWon) return result;
  if (!candidate.refusals.empty()) return VoteResult::kLost;
  return EverybodyIn(candidate.votes) ? VoteResult::kWon : VoteResult::kPending;
}

// Everybody has answered our pre-vote, nobody has a better log, and too few are sure of theirs.
bool Core::LastResortIsOpen() const {
  const Candidate& candidate = candidacy();
  if (!candidate.pre || candidate.doubtful.empty()) return false;
  std::set<NodeId> answered = candidate.doubtful;
  answered.insert(candidate.votes.begin(), candidate.votes.end());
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
  if (leading().progress.empty())
    return last_index() > LogIndex(0) && durable_index() == last_index();
  return commit_ == last_index() &&
         (last_index() == LogIndex(0) || log_status_.settled_term + 1 == term());
}

void Core::BecomeLeader(MonoTime now) {
  GARAM_CHECK(role() == Role::kCandidate && voted_for() == self(), "term {}", term().value());
  const bool uncleanly = IsUnclean() || RecoveredBetween(last_term(), term());
  const bool is_clean = !uncleanly && !candidacy().last_resort;
  Leader& leader = role_.emplace<Leader>();
  leader.elected_uncleanly = uncleanly;
  leader.uncommitted.Add(last_index(), tail().BytesFrom(std::max(commit_ + 1, tail().first())));
  leader.commit_moved_at = now;
  this_term_.has_led = true;
  timer_ = {};
  options_.in_doubt = false;  // Elected by all: what is lost is lost, this log is the group's.
  RebuildProgress(now);
  if (options_.may_omit_noop && is_clean && KnowsLogCommitted()) {
    MoveCommit(last_index(), now);  // This member is a voter, so it does not step down.
  } else if (!Mutated(Mutation::kNoNoop)) {
    AppendNoop();  // Only an entry of our own term can commit what came before it (pitfall 1).
  }
  leading().term_start = Mutated(Mutation::kNoNoop) ? commit_ : last_index();
  unclean_until_.reset();
  log_status_.lacks_records = false;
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
  role_.emplace<Candidate>();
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
  leading().transfer = Leader::Transfer{target, now + options_.timing.election};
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
  for (const auto& [node, peer] : leading().progress) {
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
  nodes_.states.erase(node);
  timer_.late_rounds = 0;
  if (is_leader()) {
    FitReplicationSet(now);
    CheckQuorum(now);
    Nudge(node, now);
    leading().witnesses.tell_again_at.reset();  // It may be a witness, and not have heard.
    TellWitnesses(now);
  } else if (role() == Role::kFollower && leader() == node) {
    WatchLeader(now);
    timer_.pause_credited = false;
  }
}

void Core::NodeSuspect(NodeId node, MonoTime now) {
  nodes_.states[node] = NodeState::kSuspect;
  if (is_leader()) {
    FitReplicationSet(now);
    CheckQuorum(now);
  } else if (role() == Role::kFollower && leader() == node) {
    ArmElection(options_.timing.election, options_.timing.election_jitter, now);
  }
}

void Core::NodeDown(NodeId node, MonoTime now) {
  nodes_.states[node] = NodeState::kDown;
  if (is_leader()) {
    FitReplicationSet(now);
    CheckQuorum(now);
  } else if (leader() == node) {
    ForgetLeader(now);
  } else if (role() == Role::kFollower && leader() == kNoNode && configuration().IsVoter(node)) {
    ForgetLeader(now);  // It may have led before we knew of it.
  }
}

void Core::LeaderLost(NodeId node, Term lost_term, MonoTime now) {
  if (!is_leader() && leader() == node && term() <= lost_term) ForgetLeader(now);
}

void Core::ForgetLeader(MonoTime now) {
  if (auto* follower = std::get_if<Follower>(&role_)) follower->leader = kNoNode;
  const std::optional<MonoTime> before = timer_.election_at;
  ArmStaggered(now);
  if (before && timer_.election_at) timer_.election_at = std::min(*before, *timer_.election_at);
  // The candidate has learned of the loss a moment before this replica, and is still counting.
  const std::optional<RefusedPreVote> refused = std::exchange(refused_prevote_, std::nullopt);
  if (refused && now - refused->at < options_.timing.stagger) {
    StepPreVoteRequest(refused->from, refused->request, now);
  }
}

void Core::ArmElection(Duration base, Duration jitter, MonoTime now) {
  timer_.election_at.reset();
  if (!MayStand()) return;
  timer_.staggered = false;
  timer_.election_at =
      now + CandidacyDelay() + (base + RandomUpTo(jitter)) * (1 << timer_.late_rounds);
}

void Core::ArmStaggered(MonoTime now) {
  timer_.election_at.reset();
  if (!MayStand()) return;
  timer_.staggered = true;
  timer_.election_at =
      now + Rank(now) * options_.timing.stagger + RandomUpTo(options_.timing.stagger_jitter);
}

Duration Core::AgeOf(NodeId node, MonoTime now) const {
  const auto started = nodes_.started_at.find(node);
  return started == nodes_.started_at.end() ? kGrownUp : std::min(now - started->second, kGrownUp);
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
  if (!is_campaigning()) return false;
  const Candidate& candidate = candidacy();
  const auto awaits_witness = [&](NodeId witness) {
    return StateOf(witness) == NodeState::kUp && !candidate.witnesses.votes.yes.contains(witness) &&
           !candidate.witnesses.votes.no.contains(witness);
  };
  if (!candidate.witnesses.asked_with.empty() &&
      std::ranges::any_of(WitnessNodes(), awaits_witness))
    return true;
  return std::ranges::any_of(configuration().VoterNodes(), [&](NodeId voter) {
    return voter != self() && StateOf(voter) == NodeState::kUp &&
           !candidate.votes.contains(voter) && !candidate.refusals.contains(voter) &&
           !candidate.doubtful.contains(voter);
  });
}

void Core::TickElection(MonoTime now) {
  if (!timer_.election_at || now < *timer_.election_at) return;
  // A hung leader that cannot be replaced still serves reads.
  if (has_live_leader() && IsHung(leader()) &&
      (!HasQuorumWithout(NodesUnableToVote()) || WritesNeedHungVoter())) {
    return WatchLeader(now);
  }
  const Timing& timing = options_.timing;
  const bool alone = configuration().VoterNodes().size() == 1;
  // Late by that much, it was we who slept: what the leader said meanwhile may still be unread.
  if (now - *timer_.election_at > timing.own_pause && !timer_.pause_credited && !alone) {
    timer_.pause_credited = true;
    if (timer_.staggered) return ArmStaggered(now);
    return ArmElection(timing.election, timing.election_jitter, now);
  }
  timer_.pause_credited = false;
  // A voter or witness that is up but has not responded may have a slow disk, or thousands of other
  // elections. If the timeout stayed shorter than its delay, no round would win.
  if (AwaitsVoterThatIsUp()) timer_.late_rounds = std::min(timer_.late_rounds + 1, kLateRoundsMax);
  StartElection(Round::kPreVote, now);
}

}  // namespace garam::raft
