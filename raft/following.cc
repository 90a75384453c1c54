// What a follower does with appends: Raft thesis 3.5, with acknowledgements by stage.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"
#include "raft/core.h"
#include "raft/limits.h"

namespace garam::raft {

void Core::StepAppend(NodeId from, Append message, MonoTime now) {
  if (message.to != Incarnation(0) && message.to != options_.incarnation) return;
  if (message.term < term()) {
    // Answered, so that a leader of the past learns of the present (pitfall 31).
    AppendReply reply;
    reply.term = term();
    reply.session = message.session;
    reply.rejected = true;
    reply.prev_index = message.prev_index;
    return Send(from, reply);
  }
  if (!IsSound(message)) return;
  rounds_.heard = message.round;
  if (message.term == term() && leader() != kNoNode && leader() != from) return;
  if (message.term > term() || role() != Role::kFollower) {
    BecomeFollower(message.term, from, now);
  } else {
    GetRole<Follower>(role_, group()).leader = from;
    HeardLeader(now);
  }
  if (message.session < this_term_.session) return;  // Sent before the leader started over with us.
  if (message.session > this_term_.session) {
    this_term_.session = message.session;
    this_term_.replied_written = this_term_.replied_durable = LogIndex(0);
  }
  // Where its log ended when it learned of this life: an earlier end may lack what was
  // acknowledged.
  const bool knows_us = message.life == options_.life;
  if (in_doubt() && !this_term_.doubt_until && knows_us)
    this_term_.doubt_until = message.leader_last;
  const bool was_up_to_date = std::exchange(log_status_.was_up_to_date, false);
  if (Contradicts(message)) {
    log_status_.diverged = true;
    return;
  }
  if (!AgreesAt(message.prev_index, message.prev_term)) return Reject(from, message);
  const LogIndex last = message.prev_index + static_cast<int64_t>(message.entries.size());
  if (const std::optional<LogIndex> abandoned = FirstAbandoned(message)) {
    if (MayHaveApplied(*abandoned, message.term)) {
      log_status_.diverged = true;
      return;
    }
    TruncateLog(*abandoned);
  }
  const bool took = TakeEntries(message);
  // Pitfall 5.
  const LogIndex commit =
      std::min(message.commit, Mutated(Mutation::kCommitBeyondMessage) ? last_index() : last);
  // Pitfall 4: what this leader has shown to agree, never simply what we have.
  this_term_.verified =
      std::max(this_term_.verified, Mutated(Mutation::kAckOwnLast) ? last_index() : last);
  MoveCommit(commit, now);
  if (commit_ == last_index() && commit_ == message.leader_last) log_status_.settled_term = term();
  // A new leader does not know the commit index at first.
  log_status_.was_up_to_date =
      commit_ >= message.commit &&
      (was_up_to_date || log_status_.settled_term == term() || HasCommittedInTerm());
  compact_before_ = std::max(compact_before_, message.compact_before);
  MaybeEndDoubt();
  // New entries are answered when they are written or durable; anything else at once.
  Acknowledge(/*always=*/!took);
}

void Core::HeardLeader(MonoTime now) {
  timer_.late_rounds = 0;
  timer_.pause_credited = false;
  log_status_.lacks_records = false;
  unclean_until_.reset();
  WatchLeader(now);
}

// Runs the election timer only while there is a reason to replace the leader.
void Core::WatchLeader(MonoTime now) {
  const Timing& timing = options_.timing;
  if (StateOf(leader()) != NodeState::kUp) {
    ArmElection(timing.election, timing.election_jitter, now);
  } else if (has_degraded_nodes() && IsHung(leader()) && !Mutated(Mutation::kHungLeaderFollowed)) {
    // The leader's own transfer comes first, unless the disk also blocks its event loop.
    ArmElection(2 * timing.election, timing.election_jitter, now);
  } else {
    timer_.election_at.reset();
  }
}

bool Core::IsSound(const Append& message) const {
  Term before = message.prev_term;
  LogIndex expected = message.prev_index + 1;
  for (const LogEntry& entry : message.entries) {
    if (entry.index != expected || entry.term < before || entry.term > message.term) return false;
    if (entry.kind == EntryKind::kConfiguration &&
        !Configuration::Decode(entry.bytes.view()).ok()) {
      return false;
    }
    before = entry.term;
    ++expected;
  }
  return message.prev_index >= LogIndex(0);
}

// Whether the leader has something else where we have what is committed. Only an unclean election
// makes such a leader. Where two logs agree, they agree on all that is before.
bool Core::Contradicts(const Append& message) const {
  LogIndex index = message.prev_index;
  Term theirs = message.prev_term;
  if (const int64_t known = commit_ - message.prev_index; known > 0 && !message.entries.empty()) {
    const size_t count = std::min(static_cast<size_t>(known), message.entries.size());
    index = message.entries[count - 1].index;
    theirs = message.entries[count - 1].term;
  }
  if (index > commit_) return false;
  const std::optional<Term> ours = log_.TermAt(index);
  if (ours) return *ours != theirs;
  // The entry is below the start of this log, and terms never decrease along a log.
  return theirs > log_.terms().TermAt(commit_);
}

// What is committed agrees with every leader that can be, whether we still have it or not.
bool Core::AgreesAt(LogIndex prev_index, Term prev_term) const {
  return prev_index <= commit_ || log_.TermAt(prev_index) == prev_term;
}

// The first entry of this log that `message` shows the leader not to have.
std::optional<LogIndex> Core::FirstAbandoned(const Append& message) const {
  for (const LogEntry& entry : message.entries) {
    if (entry.index > last_index()) break;
    // Pitfall 7: at the first real conflict only.
    if (entry.index > commit_ && log_.TermAt(entry.index) != entry.term) return entry.index;
  }
  // A leader without a no-op has no entry that would conflict with those of earlier terms beyond
  // its log end. They cannot be committed, or it would have them.
  const LogIndex next = message.prev_index + 1;
  const bool at_leader_end = message.entries.empty() && message.prev_index == message.leader_last;
  if (!at_leader_end || next <= commit_ || next > last_index()) return std::nullopt;
  return log_.TermAt(next) < message.term ? std::optional(next) : std::nullopt;
}

// Whether an entry that the leader lacks may have been committed before this replica's start. A
// truncation would not undo its effects, such as a deletion or a compaction. The metadata has no
// such effects beyond its snapshot.
bool Core::MayHaveApplied(LogIndex index, Term leader_term) const {
  return index <= log_status_.last_at_start && options_.group != kMetadataGroup &&
         LossBetween(log_.terms().TermAt(index), leader_term);
}

// Appends what the log lacks; says whether there was any.
bool Core::TakeEntries(Append& message) {
  bool took = false;
  if (Mutated(Mutation::kBlindTruncate)) log_.TruncateFrom(message.prev_index + 1);
  for (LogEntry& entry : message.entries) {
    if (entry.index <= std::max(commit_, last_index())) continue;
    AppendToLog(std::move(entry));
    took = true;
  }
  return took;
}

void Core::Reject(NodeId to, const Append& message) {
  AppendReply reply;
  reply.term = term();
  reply.session = this_term_.session;
  reply.rejected = true;
  reply.commit = commit_;
  reply.prev_index = message.prev_index;
  reply.hint_index = std::max(commit_, log_.LastAtOrBelow(message.prev_index, message.prev_term));
  reply.hint_term = log_.terms().TermAt(reply.hint_index);
  reply.from = options_.incarnation;
  if (!IsHung(self())) reply.round = rounds_.heard;
  if (TooFarBehind(message, reply.hint_index)) {
    // A copy would hide whether a recovery or an unclean election has discarded entries that are
    // committed here. The metadata group's copy is a snapshot, which replaces everything.
    if (options_.group != kMetadataGroup && commit_ > LogIndex(0) &&
        (RecoveredBetween(last_term(), message.term) || LossBetween(last_term(), message.term))) {
      log_status_.diverged = true;
    } else {
      output_.copy_from = to;
    }
  }
  Send(to, reply);
}

// Whether the leader has nothing that could follow what we have, `hint` at most. That we do not
// even agree on what is before its first entry says so too.
bool Core::TooFarBehind(const Append& message, LogIndex hint) {
  return hint < message.leader_first - 1 || message.prev_index < message.leader_first;
}

bool Core::NeedsInstall(LogIndex last, Term last_term) const {
  if (is_leader() || role() == Role::kCandidate || last <= commit_) return false;
  return last > last_index() || log_.TermAt(last) != last_term;
}

void Core::Install(InitialState state, MonoTime now) {
  // Pitfall 15. The replica may have begun a pre-vote since its owner called NeedsInstall.
  GARAM_CHECK(!is_leader() && state.last_index > commit_ &&
                  log_.TermAt(state.last_index) != state.terms.TermAt(state.last_index),
              "the copy ends at {}; commit index {}, last index {}", state.last_index.value(),
              commit_.value(), last_index().value());
  log_ = RaftLog(state.first_index, state.last_index, std::move(state.terms));
  if (!state.configurations.empty()) {
    const bool newer = state.configurations.back().index > configurations_.back().index;
    if (newer || !Mutated(Mutation::kMembersOutliveLog)) {
      configurations_ = std::move(state.configurations);
    }
  } else {
    configurations_.resize(1);
  }
  if (log_.last_term() > term()) BecomeFollower(log_.last_term(), kNoNode, now);
  output_.copy_from.reset();
  log_status_.last_at_start = LogIndex(0);
  this_term_.verified = last_index();  // It is committed: every leader to come has it.
  MoveCommit(last_index(), now);
  MaybeEndDoubt();
  Acknowledge(/*always=*/true);
}

// What we acknowledged before the power went was in the leader's log when it found us again.
void Core::MaybeEndDoubt() {
  if (!this_term_.doubt_until) return;
  const bool durable = options_.stage == Stage::kDurable;
  const LogIndex has =
      std::min(durable ? log_.durable_index() : log_.written_index(), this_term_.verified);
  if (has < *this_term_.doubt_until) return;
  options_.in_doubt = false;
  this_term_.doubt_until.reset();
}

void Core::Acknowledge(bool always) {
  if (role() != Role::kFollower || leader() == kNoNode || this_term_.session == 0) return;
  LogIndex written = std::min(log_.written_index(), this_term_.verified);
  LogIndex durable = std::min(log_.durable_index(), this_term_.verified);
  if (Mutated(Mutation::kAckBeforeWritten) || (always && Mutated(Mutation::kEmptyAppendAcks))) {
    written = durable = this_term_.verified;
  }
  // Where durable counts here, nothing keeps what is only written from being lost unnoticed: a
  // leader whose stage is another, for the topic has just been altered, must not count it.
  if (options_.stage == Stage::kDurable) written = durable;
  const bool stage_moved =
      options_.stage == Stage::kWritten && written > this_term_.replied_written;
  if (!always && !stage_moved && durable <= this_term_.replied_durable) return;
  this_term_.replied_written = written;
  this_term_.replied_durable = durable;
  AppendReply reply;
  reply.term = term();
  reply.session = this_term_.session;
  reply.written = written;
  reply.durable = durable;
  reply.commit = commit_;
  reply.from = options_.incarnation;
  reply.round = rounds_.heard;
  Send(leader(), reply);
}

}  // namespace garam::raft
