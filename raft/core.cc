// Construction, the ways in and out, and what every role shares. election.cc, leading.cc and
// following.cc hold the rest of the class.
#include "raft/core.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/functional/function_ref.h"
#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"
#include "raft/limits.h"

namespace garam::raft {
namespace {

// A newcomer that lacks so little of what is committed votes from now on: it will have it soon.
constexpr int64_t kCaughtUpEntries = 64;

// Whether `voters` and `witnesses` make a quorum together with the members that `counts` accepts.
bool IsQuorum(const Configuration& members, std::set<NodeId> voters, WitnessVotes witnesses,
              absl::FunctionRef<bool(NodeId)> counts) {
  for (NodeId voter : members.VoterNodes()) {
    if (counts(voter)) voters.insert(voter);
  }
  for (const auto& [witness, incarnation] : members.Witnesses()) {
    if (counts(witness)) witnesses.yes.insert(witness);
  }
  return members.Count(voters, {}, witnesses) == VoteResult::kWon;
}

}  // namespace

const std::map<NodeId, Progress> Core::kNoPeers;

Core::Core(CoreOptions options, InitialState state, Random& random, MonoTime now)
    : options_(std::move(options)),
      random_(random),
      hard_state_(state.hard_state),
      log_(state.first_index, state.last_index, std::move(state.terms)),
      commit_(std::clamp(state.commit, state.first_index - 1, state.last_index)),
      configurations_(std::move(state.configurations)) {
  if (configurations_.empty()) configurations_.push_back({});
  log_status_.last_at_start = last_index();
  if (Mutated(Mutation::kDoubtIgnored)) options_.in_doubt = false;
  // Entries are written beside the hard state, not after it: a crash may keep an entry of a term
  // and lose the term. Nothing was promised in that term, for promises wait for both.
  if (log_.last_term() > term()) SetHardState({log_.last_term(), kNoNode, Incarnation(0)});
  output_.commit_told = commit_;
  output_.role_told = CurrentRole();
  const std::vector<NodeId> voters = configuration().VoterNodes();
  if (voters.size() == 1 && voters[0] == self() && MayStand()) {
    timer_.election_at = now;  // Nobody to wait for.
  } else {
    ArmElection(options_.timing.election, options_.timing.election_jitter, now);
  }
}

void Core::Step(NodeId from, Message message, MonoTime now) {
  if (from == self()) return;
  ExpireUncleanRequest(now);
  if (auto* request = std::get_if<VoteRequest>(&message)) {
    if (!PrecedesRecovery(request->term)) StepVoteRequest(from, *request, now);
  } else if (auto* vote = std::get_if<VoteReply>(&message)) {
    StepVoteReply(from, *vote, now);
  } else if (auto* append = std::get_if<Append>(&message)) {
    if (!PrecedesRecovery(append->term)) StepAppend(from, std::move(*append), now);
  } else if (auto* reply = std::get_if<AppendReply>(&message)) {
    StepAppendReply(from, *reply, now);
  } else if (auto* timeout_now = std::get_if<TimeoutNow>(&message)) {
    StepTimeoutNow(from, *timeout_now, now);
  } else if (auto* witness_vote = std::get_if<WitnessVoteReply>(&message)) {
    StepWitnessVoteReply(from, *witness_vote, now);
  } else if (auto* told = std::get_if<WitnessUpdateReply>(&message)) {
    StepWitnessUpdateReply(from, *told, now);
  }
}

// Such a sender gets no reply. The reply would give it the current term, and the replicas that the
// recovery left out could then elect a leader in a later one.
bool Core::PrecedesRecovery(Term sender) const {
  return RecoveredBetween(sender, term()) && !Mutated(Mutation::kRecoveredTermRevealed);
}

void Core::RestoreCommit(LogIndex commit, MonoTime now) {
  if (!is_leader()) MoveCommit(commit, now);
}

void Core::Tick(MonoTime now) {
  ExpireUncleanRequest(now);
  if (is_leader()) {
    TickLeader(now);
  } else {
    TickElection(now);
  }
}

std::optional<MonoTime> Core::NextDeadline() const {
  return is_leader() ? LeaderDeadline() : timer_.election_at;
}

bool Core::has_ready() const {
  return hard_state_.has_write() || log_.has_write() || !output_.messages.empty() ||
         !output_.reads.empty() || commit_ != output_.commit_told ||
         !(CurrentRole() == output_.role_told) || output_.copy_from.has_value() ||
         rounds_.confirmed != output_.round_told;
}

Ready Core::TakeReady() {
  GARAM_CHECK(output_.commit_told <= commit_ && commit_ <= last_index(),
              "commit index {}, reported {}, last index {}", commit_.value(),
              output_.commit_told.value(), last_index().value());
  Ready ready;
  ready.seq = ++output_.last_seq;
  if (hard_state_.has_write()) ready.hard_state = hard_state_.TakeWrite(ready.seq);
  if (log_.has_write()) log_.TakeWrite(ready.seq, &ready.truncate_from, &ready.entries);
  ready.messages = std::exchange(output_.messages, {});
  ready.reads = std::exchange(output_.reads, {});
  ready.copy_from = std::exchange(output_.copy_from, std::nullopt);
  if (rounds_.confirmed != output_.round_told) {
    ready.confirmed_round = rounds_.confirmed;
    output_.round_told = rounds_.confirmed;
  }
  if (commit_ != output_.commit_told) {
    ready.commit = commit_;
    output_.commit_told = commit_;
  }
  if (!(CurrentRole() == output_.role_told)) {
    CheckRole();
    output_.role_told = CurrentRole();
    ready.role = output_.role_told;
  }
  return ready;
}

// The invariants of each role. They are checked when a new role is reported, and before a
// transition to follower.
void Core::CheckRole() const {
  GARAM_CHECK(in_doubt() || !this_term_.doubt_until);
  // A known leader ends the wait for an unclean election.
  GARAM_CHECK(leader() == kNoNode || (!unclean_until_ && !lacks_records()));
  if (role() == Role::kCandidate || is_leader()) {
    // It has begun this term itself, and has followed no leader in it.
    GARAM_CHECK(voted_for() == self() && this_term_.session == 0,
                "term {}, vote for {}, session {}", term().value(), voted_for().value(),
                this_term_.session);
    GARAM_CHECK(this_term_.has_led == is_leader(), "term {}", term().value());
  }
  if (is_campaigning()) {
    GARAM_CHECK(candidacy().pre ? !candidacy().last_resort : candidacy().doubtful.empty());
  } else if (is_leader()) {
    GARAM_CHECK(!in_doubt() && !timer_.election_at && FindPeer(self()) == nullptr);
    GARAM_CHECK(leading().term_start <= last_index(), "term start {}, last index {}",
                leading().term_start.value(), last_index().value());
    GARAM_CHECK(commit_ < last_index() || uncommitted_bytes() == 0, "{} uncommitted bytes",
                uncommitted_bytes());
  } else {
    GARAM_CHECK(output_.reads.empty());
  }
}

void Core::OnHardStateDurable(uint64_t seq, MonoTime now) {
  hard_state_.OnDurable(seq, output_.messages);
  if (role() == Role::kCandidate) CountVotes(now);
}

void Core::OnWritten(uint64_t seq, MonoTime now) {
  if (log_.OnWritten(seq)) AfterLogMoved(now);
}

void Core::OnDurable(uint64_t seq, MonoTime now) {
  if (log_.OnDurable(seq)) AfterLogMoved(now);
}

void Core::AfterLogMoved(MonoTime now) {
  if (is_leader()) {
    MaybeCommit(now);
  } else {
    MaybeEndDoubt();
    Acknowledge(/*always=*/false);
  }
}

void Core::SetStage(Stage stage, MonoTime now) {
  options_.stage = stage;
  AfterLogMoved(now);
}

void Core::SetStanding(Standing standing, MonoTime now) {
  options_.standing = standing;
  if (standing == Standing::kNone) StepDown(now);
  if (!MayStand()) {
    if (is_campaigning()) role_.emplace<Follower>();
    if (!is_leader()) timer_.election_at.reset();
  } else if (role() == Role::kFollower && !timer_.election_at &&
             (leader() == kNoNode || StateOf(leader()) != NodeState::kUp)) {
    ArmElection(options_.timing.election, options_.timing.election_jitter, now);
  }
}

void Core::TrimTail(size_t bytes_max) { log_.TrimTail(bytes_max, commit_); }

void Core::DropPrefix(LogIndex first_index) { log_.DropPrefix(std::min(first_index, commit_ + 1)); }

NodeState Core::StateOf(NodeId node) const {
  auto found = nodes_.states.find(node);
  return found == nodes_.states.end() ? NodeState::kUp : found->second;
}

const Progress* Core::FindPeer(NodeId node) const {
  if (!is_leader()) return nullptr;
  const auto found = leading().progress.find(node);
  return found == leading().progress.end() ? nullptr : &found->second;
}

Progress* Core::FindPeer(NodeId node) {
  return const_cast<Progress*>(std::as_const(*this).FindPeer(node));
}

// A voter that lost its configuration in a power loss could not vote, even as a last resort. Nor
// could one that is still rebuilding a damaged log.
bool Core::IsCaughtUp(NodeId node) const {
  if (const Progress* peer = FindPeer(node)) {
    if (!peer->doubt_ends_at || MatchOf(node) < *peer->doubt_ends_at) return false;
  }
  return DurableOn(node) >= configuration_index() && MatchOf(node) + kCaughtUpEntries >= commit_;
}

LogIndex Core::KnownCommit(NodeId node) const {
  if (node == self()) return commit_;
  const Progress* peer = FindPeer(node);
  return peer == nullptr ? LogIndex(0) : peer->commit;
}

LogIndex Core::MatchOf(NodeId node) const {
  const bool durable = options_.stage == Stage::kDurable;
  if (node == self() && Mutated(Mutation::kLeaderCountsEarly)) return last_index();
  if (node == self()) return durable ? log_.durable_index() : log_.written_index();
  const Progress* peer = FindPeer(node);
  if (peer == nullptr) return LogIndex(0);
  return durable ? peer->durable : peer->written;
}

// Whether this node and the voters that are at worst `worst` make a quorum. A witness that has been
// told does its part without being there.
bool Core::QuorumAmong(NodeState worst, const std::set<NodeId>& without) const {
  WitnessVotes witnesses;
  // After an unclean election there may be two leaders: who was told does not keep the older one.
  if (is_leader() && !options_.unclean_election) witnesses.yes = leading().witnesses.told;
  return IsQuorum(configuration(), {self()}, std::move(witnesses),
                  [&](NodeId node) { return StateOf(node) <= worst && !without.contains(node); });
}

bool Core::HasQuorumWithout(const std::set<NodeId>& missing) const {
  return IsQuorum(configuration(), {}, {}, [&](NodeId node) { return !missing.contains(node); });
}

bool Core::HasQuorumIn(const std::set<NodeId>& nodes) const {
  return IsQuorum(configuration(), {}, {}, [&](NodeId node) { return nodes.contains(node); });
}

void Core::Send(NodeId to, Message message) {
  if (auto* vote = std::get_if<VoteReply>(&message)) vote->from = options_.incarnation;
  if (auto* reply = std::get_if<AppendReply>(&message)) reply->life = options_.life;
  // Notes 3.5: no message of a term leaves before the term is durable, requests included.
  const bool early = (Mutated(Mutation::kVoteReplyEarly) && std::get_if<VoteReply>(&message)) ||
                     (Mutated(Mutation::kVoteRequestEarly) && std::get_if<VoteRequest>(&message));
  if (!is_hard_state_durable() && !early && !ReportsGapOfHungNode(message)) {
    hard_state_.Hold({to, std::move(message)});
  } else {
    output_.messages.push_back({to, std::move(message)});
  }
}

void Core::SetHardState(HardState state) {
  if (state == hard_state_.current()) return;
  if (state.term > term()) this_term_ = {};
  hard_state_.Set(state);
}

void Core::MoveCommit(LogIndex to, MonoTime now) {
  if (to <= commit_) return;
  GARAM_CHECK(to <= last_index(), "commit index {}, last index {}", to.value(),
              last_index().value());
  commit_ = to;
  if (auto* leader = std::get_if<Leader>(&role_)) {
    leader->uncommitted.OnCommit(to);
    leader->commit_moved_at = now;
    log_status_.was_up_to_date = true;
  }
  while (configurations_.size() > 1 && configurations_[1].index <= commit_) {
    configurations_.erase(configurations_.begin());
  }
  // Thesis 4.2.2: a leader that is no member of the new configuration leads until it is committed.
  if (is_leader() && configuration_index() <= commit_ && !configuration().IsVoter(self())) {
    StepDown(now);
  }
}

void Core::AppendToLog(LogEntry entry) {
  GARAM_CHECK(is_leader() ? entry.term == term() : entry.term <= term(),
              "entry of term {} in term {}", entry.term.value(), term().value());
  if (entry.kind == EntryKind::kConfiguration) {
    // In force from the moment it is in the log (thesis 4.1). Callers checked that it decodes.
    absl::StatusOr<Configuration> decoded = Configuration::Decode(entry.bytes.view());
    if (decoded.ok()) configurations_.push_back({entry.index, *std::move(decoded)});
  }
  log_.Append(std::move(entry));
}

void Core::TruncateLog(LogIndex from) {
  // Committed entries are never truncated, and a leader only appends.
  GARAM_CHECK(from > commit_ && !is_leader(), "truncation from {}, commit index {}", from.value(),
              commit_.value());
  log_.TruncateFrom(from);
  log_status_.last_at_start = std::min(log_status_.last_at_start, from - 1);
  while (configurations_.size() > 1 && configurations_.back().index >= from) {
    configurations_.pop_back();  // Pitfall 12.
  }
}

}  // namespace garam::raft
