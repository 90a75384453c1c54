#include "broker/replica/replica.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/replica/log_copy.h"
#include "broker/replica/shard.h"
#include "common/check.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/records/record_batch.h"
#include "common/status.h"

namespace garam {
namespace {

// What stays in memory for followers that are a little behind; slower ones are served from files.
constexpr size_t kTailBytesMax = size_t{1} << 20;

constexpr Duration kActiveAfterBatch = std::chrono::seconds(5);

// How often a damaged replica looks whether it can be done without.
constexpr Duration kAskForReplacement = Millis(200);

// A learner is promoted, and a witness is told of a replication set, only once the entry is synced.
// In mode P that could otherwise take long.
bool NeedsPromptSync(const LogEntry& entry, bool has_witness) {
  return entry.kind == EntryKind::kConfiguration || (has_witness && entry.kind == EntryKind::kNoop);
}

}  // namespace

bool HasBatch(const std::vector<LogEntry>& entries) {
  return std::any_of(entries.begin(), entries.end(),
                     [](const LogEntry& entry) { return entry.kind == EntryKind::kBatch; });
}

absl::StatusOr<std::string> ReplicaEvents::SnapshotForCopy() const { return ""; }

void ReplicaEvents::KeepSnapshot(std::string /*snapshot*/,
                                 absl::AnyInvocable<void(const absl::Status&) &&> done) {
  std::move(done)(absl::OkStatus());
}

Replica::Replica(Shard& shard, RaftGroupId group, ReplicaEvents& events)
    : shard_(shard),
      group_(group),
      events_(events),
      copy_(std::make_shared<LogCopy>(shard, *this)),
      pacer_(shard.background(), [this](NodeId follower) { return MayDelayCatchUp(follower); }) {}

// Once closed, it may be destroyed on any thread.
Replica::~Replica() {
  if (closed_) return;
  copy_->Abandon();
  if (core_ != nullptr) shard_.Remove(this);
}

void Replica::Attach(std::unique_ptr<raft::Core> core, std::unique_ptr<storage::Log> log,
                     bool noted) {
  GARAM_CHECK(!attached(), "{}", name());
  core_ = std::move(core);
  log_ = std::move(log);
  unflushed_.emplace(shard_, *core_, *log_, noted, [this] { MarkDirty(); });
  shard_.Add(this);
  MarkDirty();
}

absl::StatusOr<LogIndex> Replica::Propose(Term term, std::vector<LogEntry> entries) {
  if (failed_) return MakeError(Errc::kStorage, "the partition's log failed; see the broker's log");
  if (held_)
    return MakeError(Errc::kStorage,
                     "the broker temporarily cannot write to its disk; see its log");
  if (leads() && HasBatch(entries) && !shard_.tail_memory().AdmitProposal(group_, MeasureTail())) {
    return MakeError(Errc::kThrottled, "too many records are waiting for the disk or for a quorum");
  }
  absl::StatusOr<LogIndex> index = core_->Propose(term, std::move(entries), shard_.now());
  if (!index.ok()) return index;
  ReportTail();
  MarkDirty();
  return index;
}

absl::StatusOr<uint64_t> Replica::AskStillLeader() {
  absl::StatusOr<uint64_t> round = core_->AskStillLeader(shard_.now());
  if (round.ok()) MarkDirty();
  return round;
}

void Replica::HandOver(NodeId target) {
  if (closed_ || core_->transferring()) return;
  if (core_->Transfer(target, shard_.now()).ok()) MarkDirty();
}

// A leader that has no quorum even with those nodes is left to the Raft core's own timer.
bool Replica::StepDownWithout(const std::set<NodeId>& lost) {
  if (!leads() || core().CanLeadWithout(lost) || !core().CanLeadWithout({})) return false;
  core().StepDown(shard_.now());
  MarkDirty();
  return true;
}

void Replica::RequestUncleanElection() {
  if (closed_ || core_->leader() != kNoNode) return;
  LogWarn("{}: an unclean election was requested; records may be lost", name());
  core_->RequestUncleanElection(shard_.now());
}

absl::Status Replica::SeizeLeadership(Term term, std::vector<LogEntry> entries) {
  if (closed_ || failed_ || held_ || installing_) {
    return MakeError(Errc::kStorage, "the broker cannot write to its log now; see its log");
  }
  core_->SeizeLeadership(term, std::move(entries), shard_.now());
  ReportTail();
  MarkDirty();
  return absl::OkStatus();
}

bool Replica::RestoreCommit(LogIndex commit) {
  if (closed_ || failed_ || installing_ || leads() || commit <= core_->commit_index()) return false;
  core_->RestoreCommit(commit, shard_.now());
  MarkDirty();
  return true;
}

void Replica::CopyFrom(NodeId node) { copy_->Start(node); }

void Replica::Step(NodeId from, raft::Message message) {
  if (closed_ || installing_) return;  // As if it were lost: it is sent again.
  auto* const append = std::get_if<raft::Append>(&message);
  if (append != nullptr && Postpone(from, *append)) return;
  core_->Step(from, std::move(message), shard_.now());
  ReportTail();
  if (core_->diverged() && !std::exchange(replaceable_, true)) {
    LogWarn(
        "{}: an unclean election or a recovery may have discarded records of this replica; "
        "rebuilding it from the leader",
        name());
    events_.OnReplaceable();
  }
  MarkDirty();
}

// Drops the leader's batches while they could not be written. Resume then gives the core an empty
// append that follows them. The core rejects it, and the leader sends the batches again at once.
bool Replica::Postpone(NodeId from, raft::Append& append) {
  if (append.term != core_->term() || from != core_->leader()) return false;
  // The core rejects an append that cannot follow this log, and starts a copy.
  if (core_->last_index() + 1 < append.leader_first) return false;
  const bool follows_dropped = postponed_ && append.prev_index > core_->last_index();
  if (!follows_dropped && !HasBatch(append.entries)) return false;
  if (!failed_ && !held_ && shard_.tail_memory().AdmitAppend(group_)) return false;
  if (!append.entries.empty()) {
    append.prev_index = append.entries.back().index;
    append.prev_term = append.entries.back().term;
    append.entries.clear();
  }
  postponed_.emplace(from, std::move(append));
  return true;
}

void Replica::Resume() {
  if (auto postponed = std::exchange(postponed_, std::nullopt)) {
    Step(postponed->first, std::move(postponed->second));
  }
  MarkDirty();
}

TailMemory::Usage Replica::MeasureTail() const {
  const raft::LogTail& tail = core_->tail();
  const auto bytes_from = [&tail](LogIndex from) {
    from = std::clamp(from, tail.first(), tail.last() + 1);
    return tail.BytesFrom(from) + static_cast<size_t>(tail.last() + 1 - from) * kTailEntryBytes;
  };
  const size_t unwritten = bytes_from(core_->written_index() + 1);
  TailMemory::Usage usage{.written_bytes = bytes_from(tail.first()) - unwritten};
  // A log that takes no writes gets no more batches, and must not make the other logs wait.
  if (failed_ || held_) return usage;
  (leads() ? usage.proposed_bytes : usage.received_bytes) = unwritten;
  if (leads()) {
    usage.uncommitted_entries = static_cast<size_t>(core_->last_index() - core_->commit_index());
  }
  return usage;
}

void Replica::ReportTail() {
  const TailMemory::Usage usage = closed_ ? TailMemory::Usage() : MeasureTail();
  shard_.tail_memory().Update(group_, std::exchange(reported_, usage), usage);
}

void Replica::EvictTail(LogIndex limit) {
  core_->EvictTail(limit);
  ReportTail();
}

// This replica writes and sends no more.
void Replica::ReleaseMemory() {
  ReportTail();
  shard_.catch_up_windows().Release(group_, {}, shard_.now());
  shard_.ScheduleTurnEnd();
}

bool Replica::IsActive() const {
  return attached() && (core_->last_index() > log_->last_index() || shard_.now() < active_until_);
}

void Replica::MarkDirty() {
  if (dirty_ || closed_) return;
  dirty_ = shard_.MarkDirty(this);
}

void Replica::Drain() {
  dirty_ = false;
  if (closed_ || installing_) return;
  while (!failed_ && core_->has_ready()) Carry(core_->TakeReady());
  CheckLogMatchesCore();
  unflushed_->CheckDoubt();
  events_.OnProgress();
  if (closed_) return;
  pacer_.RunDue();
  core_->TrimTail(kTailBytesMax);
  if (group_ != kMetadataGroup && shard_.write_load().IsHigh(shard_.now())) EvictReplicated();
  ReportTail();
  shard_.catch_up_windows().Release(group_, core_->progress(), shard_.now());
  shard_.Touch(group_);
}

// Frees the entries that no follower needs, so that their memory is reused while it is still in the
// processor's cache.
void Replica::EvictReplicated() {
  LogIndex unneeded = core_->commit_index();
  for (const auto& [node, peer] : core_->progress()) unneeded = std::min(unneeded, peer.written);
  core_->EvictTail(unneeded);
}

// Once every Ready is carried out, the core and a healthy log end at the same entry. The core
// acknowledges entries by its written and durable indexes, so they must not be ahead of the log's.
void Replica::CheckLogMatchesCore() const {
  if (failed_ || !log_->status().ok()) return;
  GARAM_CHECK(core_->last_index() == log_->last_index(), "{}: Raft ends at {}, the log at {}",
              name(), core_->last_index().value(), log_->last_index().value());
  GARAM_CHECK(core_->written_index() <= log_->written_index(),
              "{}: Raft counts {} as written, the log {}", name(), core_->written_index().value(),
              log_->written_index().value());
  GARAM_CHECK(core_->durable_index() <= log_->durable_index(),
              "{}: Raft counts {} as durable, the log {}", name(), core_->durable_index().value(),
              log_->durable_index().value());
}

void Replica::Carry(raft::Ready ready) {
  // Entries leave first: they travel beside our own write.
  for (raft::Outgoing& outgoing : ready.messages) shard_.Send(group_, std::move(outgoing));
  if (ready.hard_state) {
    shard_.SaveHardState(group_, *ready.hard_state, lifetime_.Guard([this, seq = ready.seq] {
      core_->OnHardStateDurable(seq, shard_.now());
      MarkDirty();
    }));
  }
  if (ready.has_log_write()) Persist(ready);
  if (ready.role) {
    if (ready.role->role == raft::Role::kCandidate) shard_.CountElection();
    until_committed_.Cancel();
    events_.OnRole();
  }
  if (ready.commit) {
    GARAM_CHECK(*ready.commit <= log_->last_index() || !log_->status().ok(),
                "{}: commit index {}, but the log ends at {}", name(), ready.commit->value(),
                log_->last_index().value());
    log_->OnCommitted(*ready.commit);
    TimeCommit(*ready.commit);
    DropPrefix();
    events_.OnCommitted(*ready.commit);
  }
  for (const raft::ReadRequest& request : ready.reads) PaceRead(request);
  if (ready.copy_from) copy_->Start(*ready.copy_from);
  if (ready.confirmed_round) events_.OnStillLeader(*ready.confirmed_round);
}

void Replica::TimeCommit(LogIndex commit) {
  const std::optional<MonoTime> began = until_committed_.End(static_cast<uint64_t>(commit.value()));
  if (!began) return;
  if (*began < active_until_) shard_.NoteProducerWrite(*began);
  const Duration took = shard_.now() - *began;
  shard_.append_times().Observe(took);
  ++commit_times_.count;
  commit_times_.sum += took;
}

// What the log has dropped or compacted, followers can no longer be sent as entries.
void Replica::DropPrefix() {
  if (log_->whole_from() > core_->first_index()) core_->DropPrefix(log_->whole_from());
}

void Replica::DropBefore(LogIndex index) {
  if (closed_ || installing_) return;
  log_->DropBefore(index);
  DropPrefix();
  MarkDirty();
}

void Replica::KeepFrom(LogIndex index) {
  if (closed_ || installing_) return;
  log_->KeepFrom(index);
  DropPrefix();
  MarkDirty();
}

absl::Status Replica::ReplaceSegments(storage::CleanedSegment cleaned) {
  if (closed_ || installing_ || copy_->under_way()) {
    return absl::AbortedError("the log is being replaced or closed");
  }
  RETURN_IF_ERROR(log_->Replace(std::move(cleaned)));
  DropPrefix();
  MarkDirty();
  return absl::OkStatus();
}

LogIndex Replica::CompactBefore() const {
  if (Mutated(Mutation::kCompactsUncommitted)) return log_->last_index() + 1;
  // The core's written index is below a truncation that the log has not carried out yet.
  const LogIndex stored = std::min(core_->written_index(), log_->durable_index());
  return std::min({core_->compact_before(), core_->commit_index() + 1, stored + 1});
}

Term Replica::TermAt(LogIndex index) const {
  return index + 1 < core_->first_index() ? log_->terms().TermAt(index)
                                          : core_->terms().TermAt(index);
}

void Replica::Persist(const raft::Ready& ready) {
  const std::optional<Term> own_term = leads() ? std::optional(core_->term()) : std::nullopt;
  uint64_t written = log_->Write({ready.seq, ready.truncate_from, ready.entries, own_term});
  if (ready.truncate_from) events_.OnTruncated(*ready.truncate_from, OffsetBefore(ready.entries));
  const auto needs_sync = [this](const LogEntry& entry) {
    return NeedsPromptSync(entry, core_->configuration().has_witness());
  };
  if (std::ranges::any_of(ready.entries, needs_sync)) log_->Flush();
  if (!ready.entries.empty()) {
    NoteAppended(ready, written >= ready.seq);
    events_.OnAppended(ready.entries);
  }
  if (written >= ready.seq) unflushed_->OnWritten(written);
}

void Replica::NoteAppended(const raft::Ready& ready, bool is_written) {
  const MonoTime now = shard_.now();
  const LogIndex last = ready.entries.back().index;
  const bool catches_up = !leads() && last <= core_->commit_index();
  const size_t bytes = PayloadBytes(ready.entries);
  shard_.NoteWrite(bytes, catches_up, now);
  if (leads()) {
    until_committed_.Begin(static_cast<uint64_t>(last.value()), now);
    pacer_.OnAppended(bytes);
  }
  if (!HasBatch(ready.entries)) return;
  active_until_ = now + kActiveAfterBatch;
  if (leads() || catches_up) return;
  if (is_written) return shard_.NoteProducerWrite(now);
  until_written_.Begin(ready.seq, now);
}

void Replica::SetOptions(const storage::LogOptions& log, raft::Stage stage, bool unclean_election) {
  if (closed_) return;
  core_->SetUncleanElection(unclean_election);
  unflushed_->SetOptions(log, stage);
}

// Where the log ended before `entries`, which it has by now.
Offset Replica::OffsetBefore(const std::vector<LogEntry>& entries) const {
  for (const LogEntry& entry : entries) {
    if (entry.kind == EntryKind::kBatch) return RecordBatchView(entry.bytes.data()).base_offset();
  }
  return log_->next_offset();
}

void Replica::ReadEntries(LogIndex from, LogIndex last, size_t bytes_max,
                          absl::AnyInvocable<void(absl::StatusOr<std::vector<LogEntry>>) &&> done) {
  if (closed_) return;  // The log may be closed, or gone before the read comes back.
  const raft::LogTail& tail = core_->tail();
  if (tail.Has(from)) {
    std::vector<LogEntry> entries = tail.Copy(from, bytes_max);
    while (!entries.empty() && entries.back().index > last) entries.pop_back();
    std::move(done)(std::move(entries));
    return;
  }
  // Until the next Drain, the log may still have entries that those of the tail have replaced.
  log_->ReadEntries(from, std::min(last, tail.first() - 1), bytes_max,
                    lifetime_.Guard([done = std::move(done)](
                                        absl::StatusOr<std::vector<LogEntry>> entries) mutable {
                      std::move(done)(std::move(entries));
                    }));
}

void Replica::Close(Task closed) {
  closed_ = true;
  pacer_.RunDue();  // Requests for a copy get their error.
  shard_.Remove(this);
  ReleaseMemory();
  shard_.executor().Cancel(std::exchange(replacement_timer_, kNoTimer));
  lifetime_.End();
  unflushed_->Stop();
  copy_->Stop([this, closed = std::move(closed)]() mutable {
    if (failed_) return log_->Close(std::move(closed));
    unflushed_->CloseLog(std::move(closed));
  });
}

void Replica::OnWritten(uint64_t seq) {
  if (closed_) return;
  if (const std::optional<MonoTime> began = until_written_.End(seq))
    shard_.NoteProducerWrite(*began);
  unflushed_->OnWritten(seq);
  MarkDirty();
}

void Replica::OnDurable(uint64_t seq) {
  if (closed_) return;
  core_->OnDurable(seq, shard_.now());
  DropPrefix();
  MarkDirty();
}

void Replica::OnFailed(const absl::Status& status) {
  if (closed_) return;
  failed_ = true;
  LogError("{}: {}; the replica accepts no writes until the broker is restarted", name(),
           std::string_view(status.message().data(), status.message().size()));
  core_->SetStanding(raft::Standing::kNone, shard_.now());
  // What the core wants persisted can no longer be, but others must hear that it steps down.
  if (core_->has_ready()) {
    raft::Ready last = core_->TakeReady();
    if (last.role) events_.OnRole();
  }
  shard_.Touch(group_);
  ReleaseMemory();
  events_.OnStorageFailed(status);
}

void Replica::OnWritesHeld(const absl::Status& status) {
  if (closed_) return;
  LogError("{}: {}; the replica rejects writes until this error clears", name(),
           std::string_view(status.message().data(), status.message().size()));
  held_ = true;
  core_->SetStanding(raft::Standing::kVoteOnly, shard_.now());
  HandOver(kNoNode);
  MarkDirty();
  events_.OnStorageFailed(status);
}

void Replica::OnWritesResumed() {
  if (closed_) return;
  LogInfo("{}: the replica accepts writes again", name());
  held_ = false;
  core_->SetStanding(raft::Standing::kFull, shard_.now());
  Resume();
  events_.OnStorageFree();
}

void Replica::OnDamaged(const absl::Status& status) {
  if (closed_ || failed_) return;
  const bool alone = core_->configuration().VoterNodes().size() <= 1;
  LogError("{}: {}; {}", name(), std::string_view(status.message().data(), status.message().size()),
           alone ? "the damaged records cannot be read, and there is no other replica"
                 : "this replica will be rebuilt from the others");
  if (!alone) AskForReplacement();
}

// As long as nobody else leads, what can still be read here may be needed: a leader hands over to
// somebody who has everything, a follower waits for a leader.
void Replica::AskForReplacement() {
  replacement_timer_ = kNoTimer;
  const NodeId leader = core_->leader();
  if (leads()) {
    if (OthersHaveEverything()) HandOver(kNoNode);
  } else if (leader != kNoNode && core_->StateOf(leader) == raft::NodeState::kUp) {
    return events_.OnReplaceable();
  }
  replacement_timer_ = shard_.executor().PostAt(shard_.now() + kAskForReplacement,
                                                lifetime_.Guard([this] { AskForReplacement(); }));
}

// Whether those who have all that is committed, and this replica as it will be, are a quorum.
bool Replica::OthersHaveEverything() const {
  std::set<NodeId> having{core_->self()};
  for (NodeId voter : core_->configuration().VoterNodes()) {
    if (core_->MatchOf(voter) >= core_->commit_index()) having.insert(voter);
  }
  return having.size() > 1 && core_->configuration().Count(having, {}) == raft::VoteResult::kWon;
}

}  // namespace garam
