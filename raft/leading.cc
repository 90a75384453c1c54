// What a leader does: proposals, replication, commit, check-quorum. Raft thesis 3.5, 3.6, 6.2.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"
#include "raft/core.h"
#include "raft/limits.h"

namespace garam::raft {
namespace {

// What an entry weighs in the window beside its payload.
constexpr size_t kEntryOverhead = 64;

}  // namespace

absl::StatusOr<LogIndex> Core::Propose(Term expected_term, std::vector<LogEntry> entries,
                                       MonoTime now) {
  if (!is_leader() || expected_term != term()) {
    return MakeError(Errc::kNotLeader, absl::StrCat("this replica is not the leader in epoch ",
                                                    expected_term.value()));
  }
  if (transferring()) return MakeError(Errc::kNotLeader, "the leadership is being transferred");
  if (entries.empty()) return MakeError(Errc::kInvalidRequest, "the proposal has no entries");
  const size_t bytes = PayloadBytes(entries);
  Leader& leader = leading();
  const size_t uncommitted = leader.uncommitted.total();
  if (uncommitted > 0 && uncommitted + bytes > options_.uncommitted_bytes_max) {
    return MakeError(Errc::kThrottled, "too many uncommitted bytes are waiting for a quorum");
  }
  bool new_members = false;
  for (const LogEntry& entry : entries) {
    if (entry.bytes.size() > kEntryBytesMax) {
      return MakeError(Errc::kRecordTooLarge,
                       absl::StrCat("an entry of ", entry.bytes.size(),
                                    " bytes exceeds the replication limit of ", kEntryBytesMax));
    }
    if (entry.kind != EntryKind::kConfiguration) continue;
    // Pitfall 11: one at a time, and none before our own term has committed something.
    if (new_members || !HasCommittedInTerm() || configuration_index() > commit_) {
      return MakeError(Errc::kInvalidRequest, "another membership change is not committed yet");
    }
    RETURN_IF_ERROR(Configuration::Decode(entry.bytes.view()).status());
    new_members = true;
  }
  // A batch's CRC does not cover its term, so an entry whose checksum does begins the term.
  if (!has_entry_of_term() && entries.front().kind == EntryKind::kBatch) AppendNoop();
  const LogIndex first = last_index() + 1;
  for (LogEntry& entry : entries) {
    entry.index = last_index() + 1;
    entry.term = term();
    AppendToLog(std::move(entry));
  }
  leader.uncommitted.Add(last_index(), bytes);
  if (new_members) {
    RebuildProgress(now);
    leader.witnesses = {};
    FitReplicationSet(now);
    CheckQuorum(now);
  }
  SendToAll(now);
  return first;
}

void Core::RebuildProgress(MonoTime now) {
  Leader& leader = leading();
  const std::vector<NodeId> nodes = configuration().Nodes();
  std::erase_if(leader.progress, [&](const auto& peer) {
    return !std::binary_search(nodes.begin(), nodes.end(), peer.first) ||
           peer.second.member != configuration().LatestOf(peer.first);
  });
  for (NodeId node : nodes) {
    if (node == self() || leader.progress.contains(node)) continue;
    Progress peer;
    peer.member = configuration().LatestOf(node);
    peer.session = Mutated(Mutation::kOldConversation) ? 1 : ++last_session_;
    peer.next = last_index() + 1;
    peer.last_ack = now;
    EnterProbe(node, peer, Probe::kWithEntries);
    leader.progress.emplace(node, std::move(peer));
  }
  ScheduleResignation(now);
}

// Makes the next append to `node` a probe, and returns true. A node that skips probes enters the
// replicate state instead.
bool Core::EnterProbe(NodeId node, Progress& peer, Probe probe) {
  const bool probes = !SkipsProbes(node);
  peer.state = probes ? PeerState::kProbe : PeerState::kReplicate;
  peer.rejected = probes && probe == Probe::kEmpty;
  peer.awaiting = false;
  if (!probes) {
    peer.ClearInflight();
    peer.session = ++last_session_;  // Rejections of earlier appends would repeat the entries.
  }
  return probes;
}

void Core::SendToAll(MonoTime now) {
  for (auto& [node, peer] : leading().progress) MaybeSend(node, peer, now);
}

void Core::MaybeSend(NodeId node, Progress& peer, MonoTime now) {
  if (peer.reading || StateOf(node) == NodeState::kDown) return;
  if (peer.state == PeerState::kTooFarBehind) return;
  if (peer.next < first_index()) {
    LeaveBehind(peer, now);
    return SendEmpty(node, peer, now);
  }
  if (peer.state == PeerState::kProbe && peer.awaiting) return;
  if (peer.state == PeerState::kProbe && (peer.rejected || peer.next > last_index())) {
    return SendEmpty(node, peer, now);
  }
  if (IsHeldBack(node, peer)) return;
  // With one entry at a time the bug shows in less than a day.
  const bool slowly = Mutated(Mutation::kCommitOldTerm);
  const size_t bytes_max = slowly ? 1 : options_.append_bytes_max;
  const size_t inflight_max = slowly ? 1 : options_.inflight_bytes_max;
  while (peer.next <= last_index() && peer.inflight_bytes < inflight_max) {
    if (!tail().Has(peer.next)) {
      peer.reading = peer.next;
      output_.reads.push_back({node, peer.next, bytes_max});
      return;
    }
    SendEntries(node, peer, tail().Copy(peer.next, bytes_max), now);
    if (peer.state == PeerState::kProbe || IsHeldBack(node, peer)) return;
  }
}

void Core::SendEntries(NodeId node, Progress& peer, std::vector<LogEntry> entries, MonoTime now) {
  const LogIndex prev = peer.next - 1;
  const std::optional<Term> prev_term = log_.TermAt(prev);
  if (!prev_term) {  // Pitfall 27: below our log start.
    peer.state = PeerState::kTooFarBehind;
    return;
  }
  const LogIndex last = prev + static_cast<int64_t>(entries.size());
  if (!entries.empty()) {
    GARAM_CHECK(entries.front().index == peer.next && last <= last_index(),
                "sending entries {} to {}; next index {}, last index {}",
                entries.front().index.value(), last.value(), peer.next.value(),
                last_index().value());
    const size_t bytes = PayloadBytes(entries) + entries.size() * kEntryOverhead;
    peer.inflight.push_back({last, bytes});
    peer.inflight_bytes += bytes;
    KeepPace(node, peer, bytes, now);
  }
  Send(node, Append{term(), peer.session, prev, *prev_term, commit_, std::move(entries),
                    last_index(), configuration().LatestOf(node), first_index(), rounds_.asked,
                    peer.life, compact_before_});
  peer.next = last + 1;
  peer.told_commit = std::max(peer.told_commit, std::min(commit_, last));
  peer.told_compact = compact_before_;
  if (peer.state == PeerState::kProbe) {
    peer.probe_prev = prev;
    peer.awaiting = true;
  }
  if (!peer.retry_at) peer.retry_at = now + options_.timing.append_retry;
}

void Core::KeepPace(NodeId node, Progress& peer, size_t bytes, MonoTime now) {
  peer.held_until.reset();
  if (!pace_ || configuration().MayStand(node, peer.member)) return;
  if (const MonoTime until = pace_(node, bytes, now); until > now) peer.held_until = until;
}

// A commit may wait for a voter, so nothing holds back what one lacks.
bool Core::IsHeldBack(NodeId node, const Progress& peer) const {
  return peer.held_until.has_value() && !configuration().MayStand(node, peer.member);
}

void Core::SendEmpty(NodeId node, Progress& peer, MonoTime now) {
  peer.next = std::max(peer.next, first_index());
  SendEntries(node, peer, {}, now);
}

void Core::StepAppendReply(NodeId from, const AppendReply& reply, MonoTime now) {
  if (reply.term > term()) return BecomeFollower(reply.term, kNoNode, now);
  if (!is_leader() || reply.term < term()) return;
  Progress* const found = FindPeer(from);
  if (found == nullptr || reply.session != found->session) return;
  // What a replica said that was on this node before does not count for the one that is.
  if (reply.from != Incarnation(0) && reply.from != configuration().LatestOf(from)) return;
  Progress& peer = *found;
  peer.last_ack = now;
  if (reply.life != peer.life) {
    peer.life = reply.life;
    return PeerReset(from, now);
  }
  peer.round = std::max(peer.round, reply.round);
  MaybeConfirmRound();
  if (Mutated(Mutation::kMatchGoesBack)) peer.written = peer.durable = LogIndex(0);
  if (reply.rejected) return HandleReject(from, peer, reply, now);
  if (!peer.doubt_ends_at) peer.doubt_ends_at = last_index();
  // Pitfall 10: a late answer may say less than an earlier one; a match only grows.
  peer.written = std::max(peer.written, std::min(reply.written, last_index()));
  peer.durable = std::max(peer.durable, std::min(reply.durable, peer.written));
  peer.commit = std::max(peer.commit, std::min(reply.commit, commit_));
  peer.next = std::max(peer.next, peer.written + 1);
  peer.FreeInflight(peer.written);
  peer.state = PeerState::kReplicate;
  peer.rejected = peer.awaiting = false;
  MaybeCommit(now);
  if (!is_leader()) return;  // The commit was of a configuration without us.
  if (configuration().has_excluded()) FitReplicationSet(now);
  MaybeSend(from, peer, now);
  peer.retry_at.reset();
  if (Outstanding(from, peer)) peer.retry_at = now + options_.timing.append_retry;
  MaybeFinishTransfer();
}

void Core::HandleReject(NodeId from, Progress& peer, const AppendReply& reply, MonoTime now) {
  const bool stale = peer.state == PeerState::kReplicate
                         ? reply.prev_index <= peer.written
                         : !peer.awaiting || reply.prev_index != peer.probe_prev;
  if (stale) return;
  if (reply.prev_index <= peer.written) {
    // It lost what it acknowledged, and nobody told us of another process: no use in haste.
    return Hold(peer, options_.timing.append_retry, now);
  }
  // Pitfall 36: both sides jump over whole terms.
  const LogIndex agree_at_most = log_.LastAtOrBelow(reply.hint_index, reply.hint_term);
  if (reply.hint_index < first_index() - 1 || reply.prev_index < first_index()) {
    return LeaveBehind(peer, now);
  }
  peer.next = std::max(std::min(reply.prev_index, agree_at_most + 1), peer.written + 1);
  peer.ClearInflight();
  peer.told_commit = peer.commit;
  peer.reading.reset();
  peer.retry_at.reset();
  EnterProbe(from, peer, Probe::kEmpty);
  MaybeSend(from, peer, now);
}

// The peer was told where our log begins, and copies what lies before that. We ask now and then
// whether it has it.
void Core::LeaveBehind(Progress& peer, MonoTime now) {
  peer.next = first_index();
  peer.ClearInflight();
  peer.told_commit = peer.commit;
  peer.state = PeerState::kTooFarBehind;
  peer.reading.reset();
  peer.awaiting = true;
  peer.probe_prev = peer.next - 1;
  peer.retry_at = now + options_.timing.append_retry;
}

absl::StatusOr<uint64_t> Core::AskStillLeader(MonoTime now) {
  if (!confirmed()) return MakeError(Errc::kNotLeader, "this replica is not the confirmed leader");
  if (transferring() && !has_entry_of_term()) {
    return MakeError(Errc::kNotLeader, "the leadership is being transferred");
  }
  const uint64_t round = ++rounds_.asked;
  if (!has_entry_of_term()) {
    AppendNoop();
    SendToAll(now);
  }
  for (auto& [node, peer] : leading().progress) {
    if (StateOf(node) != NodeState::kDown) SendEmpty(node, peer, now);
  }
  MaybeConfirmRound();
  return round;
}

void Core::AppendNoop() { AppendToLog({last_index() + 1, term(), EntryKind::kNoop, Bytes()}); }

// Raft thesis 6.4: an answer to an append of this term says that nobody newer led when it was sent.
void Core::MaybeConfirmRound() {
  if (rounds_.confirmed == rounds_.asked || !HasCommittedInTerm()) return;
  const LogIndex heard = configuration().QuorumIndex(
      [this](NodeId node) {
        const Progress* peer = FindPeer(node);
        const uint64_t round = peer != nullptr ? peer->round : node == self() ? rounds_.asked : 0;
        return LogIndex(static_cast<int64_t>(round));
      },
      leading().witnesses.told);
  rounds_.confirmed = std::max(rounds_.confirmed, static_cast<uint64_t>(heard.value()));
}

// The peer may not know of us, or we not of what it has: one empty append tells both.
void Core::Nudge(NodeId node, MonoTime now) {
  Progress* const found = FindPeer(node);
  if (found == nullptr || StateOf(node) == NodeState::kDown) return;
  Progress& peer = *found;
  if (peer.state == PeerState::kProbe && peer.awaiting) peer.rejected = true;
  if (peer.reading) return;
  peer.retry_at = now + options_.timing.append_retry;
  SendEmpty(node, peer, now);
}

void Core::PeerReset(NodeId node, MonoTime now) {
  Progress* const found = FindPeer(node);
  if (found == nullptr) return;
  Progress fresh;
  fresh.member = found->member;
  fresh.life = found->life;
  fresh.session = ++last_session_;
  fresh.next = last_index() + 1;
  fresh.last_ack = found->last_ack;
  EnterProbe(node, fresh, Probe::kEmpty);  // It probably has most of the log.
  *found = std::move(fresh);
  MaybeSend(node, *found, now);
}

void Core::SendFailed(NodeId node, MonoTime now) {
  Progress* const found = FindPeer(node);
  if (found != nullptr) Hold(*found, options_.timing.send_retry, now);
}

// Asks again, with an empty append, after `wait` and not before.
void Core::Hold(Progress& peer, Duration wait, MonoTime now) {
  if (peer.state == PeerState::kTooFarBehind) return;
  peer.state = PeerState::kProbe;
  peer.ClearInflight();
  peer.told_commit = peer.commit;
  peer.probe_prev = peer.next - 1;
  peer.rejected = peer.awaiting = true;
  peer.retry_at = now + wait;
}

void Core::OnEntriesRead(NodeId node, LogIndex from, absl::StatusOr<std::vector<LogEntry>> entries,
                         MonoTime now) {
  Progress* const found = FindPeer(node);
  if (found == nullptr) return;
  Progress& peer = *found;
  if (peer.reading != from) return;
  peer.reading.reset();
  // The follower had them, or has copied them meanwhile: what it lacks is behind them.
  if (peer.next != from) return MaybeSend(node, peer, now);
  // What was read may be older than a truncation before we led: it must be what our log says.
  bool sound = entries.ok() && !entries->empty();
  for (size_t i = 0; sound && i < entries->size(); ++i) {
    const LogEntry& entry = (*entries)[i];
    sound = entry.index == from + static_cast<int64_t>(i) && log_.TermAt(entry.index) == entry.term;
  }
  if (!sound) return Hold(peer, options_.timing.append_retry, now);
  if (StateOf(node) == NodeState::kDown || (peer.state == PeerState::kProbe && peer.awaiting)) {
    return;
  }
  SendEntries(node, peer, *std::move(entries), now);
  MaybeSend(node, peer, now);
}

void Core::MaybeCommit(MonoTime now) {
  const LogIndex index = configuration().QuorumIndex([this](NodeId node) { return MatchOf(node); },
                                                     leading().witnesses.told);
  // Raft 3.6.2: only an entry of our own term commits by counting replicas. With a witness the same
  // is true of the replication set.
  const bool own_term = log_.TermAt(index) == term() || Mutated(Mutation::kCommitOldTerm);
  const bool own_set = !configuration().has_witness() || index >= configuration_index();
  if (index > commit_ && own_term && own_set) MoveCommit(index, now);
  if (is_leader()) MaybeConfirmRound();
  if (configuration().has_witness()) TellWitnesses(now);
}

void Core::MaybeFinishTransfer() {
  std::optional<Leader::Transfer>& transfer = leading().transfer;
  if (!transfer || transfer->timeout_now_sent) return;
  const Progress* target = FindPeer(transfer->target);
  if (target == nullptr || target->written < last_index()) return;
  transfer->timeout_now_sent = true;
  Send(transfer->target, TimeoutNow{term()});
}

// Pitfalls 31 and 32: a leader that cannot reach a quorum of nodes makes room.
void Core::CheckQuorum(MonoTime now) {
  Leader& leader = leading();
  if (QuorumAmong(NodeState::kUp) || Mutated(Mutation::kNoCheckQuorum)) {
    leader.quorum_lost_at.reset();
    timer_.pause_credited = false;
  } else if (!leader.quorum_lost_at) {
    leader.quorum_lost_at = now + options_.timing.election;
  }
}

// Whether something is to come back from the peer, so that its silence means something.
bool Core::Outstanding(NodeId node, const Progress& peer) const {
  if (StateOf(node) != NodeState::kUp) return false;
  return peer.state != PeerState::kReplicate || peer.round < rounds_.asked ||
         MatchOf(node) < last_index() || peer.commit < commit_;
}

bool Core::NeedsCommitNotice(NodeId node, const Progress& peer) const {
  if (Mutated(Mutation::kSleepUntold)) return false;
  return peer.state == PeerState::kReplicate && StateOf(node) == NodeState::kUp &&
         (peer.told_commit < std::min(commit_, peer.next - 1) ||
          peer.told_compact < compact_before_);
}

void Core::RaiseCompactBefore(LogIndex before, MonoTime now) {
  if (!is_leader() || before <= compact_before_) return;
  compact_before_ = before;
  Leader& leader = leading();
  leader.commit_moved_at = std::max(leader.commit_moved_at, now);  // There may be more to say soon.
}

std::optional<MonoTime> Core::LeaderDeadline() const {
  const Leader& leader = leading();
  std::optional<MonoTime> deadline = leader.quorum_lost_at;
  auto consider = [&deadline](MonoTime at) { deadline = deadline ? std::min(*deadline, at) : at; };
  if (leader.transfer) consider(leader.transfer->until);
  if (leader.resign_at) consider(*leader.resign_at);
  if (leader.witnesses.tell_again_at) consider(*leader.witnesses.tell_again_at);
  for (const auto& [node, peer] : leader.progress) {
    if (NeedsCommitNotice(node, peer))
      consider(leader.commit_moved_at + options_.timing.commit_notice);
    if (peer.retry_at && Outstanding(node, peer)) consider(*peer.retry_at);
    if (peer.held_until) consider(*peer.held_until);
  }
  return deadline;
}

void Core::TickLeader(MonoTime now) {
  Leader& leader = leading();
  const Timing& timing = options_.timing;
  if (leader.quorum_lost_at && now >= *leader.quorum_lost_at) {
    if (now - *leader.quorum_lost_at <= timing.own_pause || timer_.pause_credited) {
      timer_.pause_credited = false;
      return BecomeFollower(term(), kNoNode, now);
    }
    timer_.pause_credited = true;
    leader.quorum_lost_at = now + timing.election;
  }
  if (leader.transfer && now >= leader.transfer->until) leader.transfer.reset();
  if (leader.resign_at && now >= *leader.resign_at) TryToResign(now);
  if (leader.witnesses.tell_again_at && now >= *leader.witnesses.tell_again_at) {
    leader.witnesses.tell_again_at.reset();
    TellWitnesses(now);
  }
  for (auto& [node, peer] : leader.progress) {
    if (peer.held_until && now >= *peer.held_until) {
      KeepPace(node, peer, 0, now);
      MaybeSend(node, peer, now);
    }
    if (NeedsCommitNotice(node, peer) && now >= leader.commit_moved_at + timing.commit_notice) {
      SendEmpty(node, peer, now);
    }
    if (!peer.retry_at || now < *peer.retry_at || !Outstanding(node, peer)) continue;
    peer.retry_at = now + timing.append_retry;
    peer.awaiting = false;
    if (peer.state == PeerState::kProbe) {
      const bool probes = EnterProbe(node, peer, Probe::kEmpty);
      MaybeSend(node, peer, now);
      if (probes) continue;
    }
    if (!peer.reading) SendEmpty(node, peer, now);  // Pitfall 37: also when the window is full.
  }
}

}  // namespace garam::raft
