#include "broker/partition/producer_keeper.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "broker/replica/replica.h"
#include "broker/replica/shard.h"
#include "common/byte_codec.h"
#include "common/endian.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/records/record_batch.h"
#include "common/status.h"
#include "common/types/expire_producers.h"

namespace garam {
namespace {

// What a start reads again at most, as long as the state is small: a snapshot may cost that much.
constexpr size_t kSnapshotEveryBytes = 8 << 20;
// Each segment is a file to be opened and a read of its own.
constexpr int kSnapshotEveryRolls = 8;
constexpr size_t kSnapshotSizes = 4;
// About what a producer takes in a snapshot.
constexpr size_t kProducerBytes = 128;
// Bytes of batches between two snapshots for each aborted transaction: eight times what it takes in
// a snapshot. It stays there for as long as its records stay in the log.
constexpr size_t kBytesPerAborted = 256;

// At a time, of the log at a start.
constexpr size_t kReplayBytes = 1 << 20;
constexpr Duration kReplayAgain = Millis(20);
constexpr Duration kDamagedReplayDelay = Millis(1000);

// With a ProducerState alone, as older builds read it; or with its size before it and a
// TransactionIndex behind it.
constexpr char kRowFormat = 1;
constexpr char kRowWithTransactions = 2;
constexpr size_t kRowHeaderBytes = 1 + sizeof(int32_t);

// Marks this many to the expiry: so much later than it may, at most, a producer goes.
constexpr int kMarksToExpiry = 100;
// A leader without commits looks so often in that time. The longest interval is the default of
// Kafka's producer.id.expiration.check.interval.ms.
constexpr int kLooksToExpiry = 10;
constexpr Duration kLookEveryMin = Millis(100);
constexpr Duration kLookEveryMax = std::chrono::minutes(10);

// Whether compaction has left only the header of a batch.
bool IsEmptiedBatch(const LogEntry& entry) {
  return entry.kind == EntryKind::kBatch && RecordBatchView(entry.bytes.data()).record_count() == 0;
}

}  // namespace

ProducerKeeper::ProducerKeeper(Shard& shard, Replica& replica, Events events)
    : shard_(shard),
      replica_(replica),
      events_(std::move(events)),
      expiry_(shard.executor(), [this] { MaybeExpire(); }) {}

ProducerKeeper::~ProducerKeeper() = default;

std::string ProducerKeeper::RowKey(RaftGroupId group) {
  std::string key(1 + sizeof(uint64_t), 's');
  StoreBigEndian<uint64_t>(key.data() + 1, group.value());
  return key;
}

void ProducerKeeper::Start() { Restart(); }

void ProducerKeeper::Close(Task closed) {
  // So that the next start reads nothing. What was proposed may not have come to the log, and what
  // has come from a leader not to a log that takes no writes.
  const LogIndex last = replica_.core().last_index();
  const bool whole = last == replica_.core().commit_index() && state_.last_index() == last &&
                     replica_.log().terms().TermAt(last) == replica_.core().last_term();
  if (ready_ && bytes_ > 0 && whole) Save(MakeSnapshot(state_, last));
  closing_ = true;
  expiry_.Cancel();
  ready_ = false;
  ++restarts_;
  shard_.executor().Cancel(std::exchange(retry_timer_, kNoTimer));
  closed_ = std::move(closed);
  if (under_way_ == 0) std::exchange(closed_, nullptr)();
}

void ProducerKeeper::OneLess() {
  if (--under_way_ == 0 && closed_) std::exchange(closed_, nullptr)();
}

// From the last snapshot, or from nothing.
void ProducerKeeper::Restart() {
  ready_ = false;
  is_damaged_ = false;
  if (std::exchange(is_damage_logged_, false)) {
    LogInfo("{}: rebuilding the producer state again", replica_.name());
  }
  state_ = ProducerState();
  transactions_ = TransactionIndex();
  first_sequences_.Clear();
  snapshot_.reset();
  marks_.clear();  // After an unclean election their indexes may be of other entries.
  awaited_.reset();
  row_through_ = LogIndex(0);
  if (!Mutated(Mutation::kRowNotAwaited)) replica_.KeepFrom(LogIndex(0));
  bytes_ = 0;
  rolls_ = 0;
  const uint64_t restart = ++restarts_;
  ++under_way_;
  shard_.pool().Submit([this, restart, group = replica_.group(), &kv = shard_.log_env().kv,
                        &home = shard_.executor()] {
    auto row = LoadRow(kv, group);
    home.Post([this, restart, row = std::move(row)]() mutable {
      OnLoaded(restart, std::move(row));
      OneLess();
    });
  });
}

// Blocks.
absl::StatusOr<std::optional<ProducerKeeper::Row>> ProducerKeeper::LoadRow(storage::KvStore& kv,
                                                                           RaftGroupId group) {
  ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                   kv.Get(storage::KvFamily::kPartition, RowKey(group)));
  if (!bytes) return std::optional<Row>();
  ASSIGN_OR_RETURN(Row row, DecodeRow(*bytes));
  return std::optional<Row>(std::move(row));
}

void ProducerKeeper::OnLoaded(uint64_t restart, absl::StatusOr<std::optional<Row>> row) {
  if (restart != restarts_) return;
  next_ = replica_.log().first_index();
  if (!row.ok()) {
    LogWarn("{}: cannot load the producer snapshot; replaying the log instead: {}", replica_.name(),
            row.status().ToString());
  } else if (row->has_value()) {
    TakeRow(**std::move(row));
  }
  if (!awaited_) Replay();
}

absl::StatusOr<ProducerKeeper::Row> ProducerKeeper::DecodeRow(std::string_view bytes) {
  ByteReader reader(bytes);
  const auto format = reader.Get<char>();
  Row row{Term(reader.Get<int32_t>()), ProducerState(), TransactionIndex()};
  if (!reader.ok() || (format != kRowFormat && format != kRowWithTransactions)) {
    return MakeError(Errc::kCorruptRecord, "the producer snapshot has an unknown format");
  }
  const bool both = format == kRowWithTransactions;
  const size_t size = both ? reader.Get<uint32_t>() : reader.left();
  ASSIGN_OR_RETURN(row.state, ProducerState::DecodeSnapshot(reader.GetBytes(size)));
  if (both) {
    ASSIGN_OR_RETURN(row.transactions, TransactionIndex::Decode(reader.GetBytes(reader.left())));
  }
  return row;
}

// If it is of this log: everything up to a committed entry is the same wherever that is. Also one
// that came beside a copy, and is as of an entry which is still on its way.
void ProducerKeeper::TakeRow(Row row) {
  const LogIndex through = row.state.last_index();
  if (through < replica_.log().first_index() - 1) return;
  if (through > replica_.core().last_index()) {
    if (replica_.leads()) return;
    awaited_ = through;
  } else {
    if (replica_.TermAt(through) != row.term) return;
    state_ = std::move(row.state);
    transactions_ = std::move(row.transactions);
    if (Mutated(Mutation::kRewrittenIsCleaned) && through + 1 < replica_.log().whole_from()) {
      EndCleanedTransactions(through);
    }
    // A pass since then may have dropped the markers of what it has cleaned.
    transactions_.ForgetBelow(replica_.log().clean_point().before);
    next_ = through + 1;
  }
  OnStored(through);
}

void ProducerKeeper::Replay() {
  const LogIndex last = replica_.core().last_index();
  if (Mutated(Mutation::kProducersForgotten)) next_ = last + 1;
  if (is_damaged_ && (next_ < replica_.log().first_index() || next_ > last)) return Restart();
  next_ = std::max(next_, replica_.log().first_index());
  if (next_ > last) {
    ready_ = true;
    Follow(replica_.core().commit_index());
    MaybeSave();  // An idle partition has no further commit.
    return events_.on_ready();
  }
  const uint64_t restart = restarts_;
  replica_.ReadEntries(
      next_, last, kReplayBytes,
      lifetime_.Guard([this, restart](absl::StatusOr<std::vector<LogEntry>> entries) {
        OnReplayed(restart, std::move(entries));
      }));
}

void ProducerKeeper::OnReplayed(uint64_t restart, absl::StatusOr<std::vector<LogEntry>> entries) {
  if (restart != restarts_) return;
  if (storage::IsDamaged(entries.status())) return OnDamaged();
  if (!entries.ok() || entries->empty()) return ReplayLater(kReplayAgain);
  if (is_damaged_) return Restart();  // The log must keep its entries again.
  for (const LogEntry& entry : *entries) {
    // What was read may have been replaced meanwhile. Compaction keeps what matters here.
    const bool follows =
        entry.index == next_ || (entry.index > next_ && next_ < replica_.log().whole_from());
    if (!follows || replica_.TermAt(entry.index) != entry.term) break;
    if (entry.index > next_ || IsEmptiedBatch(entry)) EndCleanedTransactions(entry.index - 1);
    if (!Apply(entry)) return Restart();
    next_ = entry.index + 1;
  }
  // Each piece in a turn of its own: others share the shard.
  shard_.executor().Post(lifetime_.Guard([this, restart] {
    if (restart == restarts_) Replay();
  }));
}

// Compaction has removed or emptied the entry at `index` or the next one, which may have been a
// marker. It cleans a log from the front, so no transactional record is left up to `index`. A
// rewritten segment does not prove this: a pass that stops inside a segment leaves the rest
// unchanged.
void ProducerKeeper::EndCleanedTransactions(LogIndex index) {
  Follow(index);
  if (!transactions_.open_from()) return;
  transactions_.EndAll();
  state_.EndTransactions();
}

// Skipping the damage could hide an abort marker. The only replica waits until the damaged segment
// is deleted, which it must not prevent, and then begins again with the remaining segments.
void ProducerKeeper::OnDamaged() {
  ReplayLater(kDamagedReplayDelay);
  if (replica_.core().configuration().VoterNodes().size() > 1) return;  // It will be rebuilt.
  is_damaged_ = true;
  KeepLogFrom(next_);
  const storage::Log& log = replica_.log();
  if (next_ < log.first_index()) return;
  if (next_ >= log.last_segment().base_index) return events_.roll();
  const Offset end = log.SegmentEndOf(next_);
  if (end <= log.local_start_offset() || std::exchange(is_damage_logged_, true)) return;
  LogError(
      "{}: cannot rebuild the producer state from a damaged log; producers and read_committed "
      "consumers wait until the records below offset {} are deleted",
      replica_.name(), end.value());
}

void ProducerKeeper::KeepLogFrom(LogIndex index) {
  replica_.KeepFrom(is_damaged_ ? LogIndex(INT64_MAX) : index);
}

// The log may not have written yet what it has, or it has dropped its beginning.
void ProducerKeeper::ReplayLater(Duration delay) {
  shard_.executor().Cancel(retry_timer_);
  retry_timer_ =
      shard_.executor().PostAt(shard_.now() + delay, lifetime_.Guard([this, restart = restarts_] {
        if (restart != restarts_) return;
        retry_timer_ = kNoTimer;
        Replay();
      }));
}

// False when the state must be made again.
bool ProducerKeeper::Apply(const LogEntry& entry) {
  ProducerBatch batch;
  if (entry.kind == EntryKind::kBatch) {
    batch = ProducerBatch::Of(RecordBatchView(entry.bytes.data()));
    bytes_ += entry.bytes.size();
    first_sequences_.Forget({batch.producer_id, batch.epoch});
    if (batch.step != TransactionStep::kNone) transactions_.Apply(entry.index, batch);
    if (Mutated(Mutation::kSequencesNotTakenOver) && !replica_.leads()) batch = ProducerBatch();
  }
  std::optional<LogIndex> expire_before;
  if (entry.kind == EntryKind::kExpireProducers) {
    expire_before = DecodeExpireProducers(entry.bytes.view());
    first_sequences_.Clear();  // A duplicate that arrived during a replay may have been noted.
    if (Mutated(Mutation::kExpiryByOwnClock) && marks_.empty()) expire_before.reset();
  }
  if (expire_before || !state_.Has(entry.index, batch)) {
    if (!state_.TruncateTo(entry.index)) return false;
    if (expire_before) {
      state_.Expire(entry.index, *expire_before);
    } else {
      state_.Apply(entry.index, batch);
    }
  }
  return KeepAsOf(entry);
}

// A snapshot, if one is due. When the log is to begin later, it has what the log will not have.
bool ProducerKeeper::KeepAsOf(const LogEntry& entry) {
  if (entry.kind == EntryKind::kRoll) ++rolls_;
  if (entry.kind != EntryKind::kSetLogStart && !SnapshotIsDue()) return true;
  if (!state_.TruncateTo(entry.index + 1)) return false;
  snapshot_ = MakeSnapshot(state_, entry.index);
  bytes_ = 0;
  rolls_ = 0;
  return true;
}

// A larger state is stored less often.
bool ProducerKeeper::SnapshotIsDue() const {
  const size_t bytes_min = kSnapshotSizes * kProducerBytes * state_.size() +
                           kBytesPerAborted * transactions_.aborted_count();
  return !snapshot_ && bytes_ >= bytes_min &&
         (bytes_ >= kSnapshotEveryBytes || rolls_ >= kSnapshotEveryRolls);
}

ProducerKeeper::Snapshot ProducerKeeper::MakeSnapshot(const ProducerState& state,
                                                      LogIndex through) const {
  return {through, replica_.TermAt(through), state.EncodeSnapshot(through),
          transactions_.AsOf(through)};
}

std::string ProducerKeeper::Snapshot::EncodeRow() const {
  std::string row;
  ByteWriter writer(row);
  writer.Put(transactions.empty() ? kRowFormat : kRowWithTransactions);
  writer.Put(term.value());
  if (transactions.empty()) return row + producers;
  writer.Put(static_cast<uint32_t>(producers.size()));
  return row + producers + transactions.Encode();
}

absl::StatusOr<std::string> ProducerKeeper::RowForCopy() const {
  if (!ready_) {
    return MakeError(Errc::kLeaderNotReady, "the producer state is still being loaded; try again");
  }
  // After a start the commit index is behind.
  const LogIndex commit = std::max(replica_.core().commit_index(), row_through_);
  const LogIndex through = std::min(commit, replica_.log().last_index());
  const std::optional<ProducerState> state = state_.AsOf(through);
  if (state) return MakeSnapshot(*state, through).EncodeRow();
  LogWarn("{}: sending a segment copy without producer state: too many entries are uncommitted",
          replica_.name());
  return "";
}

void ProducerKeeper::Keep(std::string row, absl::AnyInvocable<void(const absl::Status&) &&> done) {
  if (row.empty() || closing_) return std::move(done)(absl::OkStatus());
  if (saving_) {  // A row of the log that goes, which must not come later.
    shard_.executor().PostAt(
        shard_.now() + kReplayAgain,
        [this, owner = lifetime_.token(), row = std::move(row), done = std::move(done)]() mutable {
          if (owner.ended()) {
            return std::move(done)(absl::AbortedError("the replica was closed"));
          }
          Keep(std::move(row), std::move(done));
        });
    return;
  }
  const absl::StatusOr<Row> decoded = DecodeRow(row);
  if (!decoded.ok()) {
    LogWarn("{}: ignoring the invalid producer snapshot of a segment copy: {}", replica_.name(),
            decoded.status().ToString());
    return std::move(done)(absl::OkStatus());
  }
  saving_ = true;
  Store([row = std::move(row)]() mutable { return std::move(row); }, /*sync=*/true,
        [this, through = decoded->state.last_index(),
         done = std::move(done)](const absl::Status& stored) mutable {
          saving_ = false;
          // No older one takes its place, whatever becomes of the copy.
          if (stored.ok()) row_through_ = through;
          std::move(done)(stored);
        });
}

void ProducerKeeper::Store(absl::AnyInvocable<std::string() &&> encode, bool sync,
                           absl::AnyInvocable<void(const absl::Status&) &&> done) {
  ++under_way_;
  shard_.pool().Submit([this, group = replica_.group(), encode = std::move(encode), sync,
                        done = std::move(done), &kv = shard_.log_env().kv,
                        &home = shard_.executor()]() mutable {
    storage::KvBatch batch;
    batch.Put(storage::KvFamily::kPartition, RowKey(group), std::move(encode)());
    absl::Status stored = kv.Write(batch, sync);
    home.Post([this, stored = std::move(stored), done = std::move(done)]() mutable {
      std::move(done)(stored);
      OneLess();
    });
  });
}

void ProducerKeeper::MaybeSave() {
  if (closing_ || saving_ || !snapshot_ || snapshot_->through > replica_.core().commit_index()) {
    return;
  }
  Save(*std::exchange(snapshot_, std::nullopt));
}

void ProducerKeeper::Save(Snapshot snapshot) {
  if (saving_) return;
  // What came beside a copy that was not needed in the end has it all.
  if (snapshot.through <= row_through_) return KeepLogFrom(snapshot.through + 1);
  saving_ = true;
  const LogIndex through = snapshot.through;
  // Unsynced: should it be lost, the one before it serves, and the log still has the rest.
  Store([snapshot = std::move(snapshot)] { return snapshot.EncodeRow(); }, /*sync=*/false,
        [this, restart = restarts_, through](const absl::Status& saved) {
          saving_ = false;
          if (!saved.ok()) {
            LogWarn("{}: cannot store the producer snapshot: {}", replica_.name(),
                    saved.ToString());
          } else if (restart == restarts_) {  // Else the log is read from an older one on.
            OnStored(through);
          }
          MaybeSave();
        });
}

// The log may forget what the row has.
void ProducerKeeper::OnStored(LogIndex through) {
  row_through_ = through;
  KeepLogFrom(through + 1);
}

void ProducerKeeper::OnArrived(const ProducerIdentity& producer, int32_t base_sequence) {
  if (producer.id < 0 || base_sequence < 0 || Mutated(Mutation::kFirstBatchOvertaken)) return;
  if (!state_.Knows(producer.id)) first_sequences_.Note(producer, base_sequence, shard_.now());
}

void ProducerKeeper::OnProposed(LogIndex index, const ProducerBatch& batch) {
  if (ready_) state_.Apply(index, batch);
}

void ProducerKeeper::OnAppended(const std::vector<LogEntry>& entries) {
  // A leader has all that is committed: if it lacks that entry, the entry was lost on every disk.
  if (awaited_ && (entries.back().index >= *awaited_ || replica_.leads())) return Restart();
  if (!ready_) return;  // They are in the log, and will be read there.
  for (const LogEntry& entry : entries) {
    if (!Apply(entry)) return Restart();
  }
  if (!state_.TruncateTo(entries.back().index + 1)) Restart();
}

void ProducerKeeper::OnTruncated(LogIndex from) {
  if (snapshot_ && snapshot_->through >= from) snapshot_.reset();
  transactions_.TruncateTo(from);
  if (!state_.TruncateTo(from)) return Restart();
  if (!ready_) next_ = std::min(next_, from);
}

void ProducerKeeper::OnLeaderConfirmed() {
  if (awaited_) Restart();  // The awaited entry is lost, as in OnAppended.
  MaybeExpire();
}

void ProducerKeeper::OnLeadershipEnd() {
  if (ready_ && !state_.TruncateTo(replica_.log().last_index() + 1)) Restart();
}

void ProducerKeeper::OnInstalled() { Restart(); }

void ProducerKeeper::OnCommitted(LogIndex commit) {
  if (closing_) return;
  Follow(commit);
  MaybeSave();
  MaybeExpire();
}

void ProducerKeeper::Follow(LogIndex commit) {
  state_.Committed(std::min(commit, state_.last_index()));
  transactions_.Committed(commit);
  transactions_.ForgetBelow(replica_.log().local_start_offset());
}

absl::StatusOr<std::optional<ProducerState::Original>> ProducerKeeper::Check(
    const ProducerBatch& batch) const {
  if (batch.step == TransactionStep::kRecords &&
      transactions_.IsFull(shard_.transaction_limits()) &&
      !state_.InTransaction(batch.producer_id, batch.epoch)) {
    return MakeError(Errc::kThrottled,
                     "the partition has reached garam.partition.transactions.open.max or "
                     "garam.partition.transactions.aborted.max");
  }
  if (batch.base_sequence >= 0 && !state_.Knows(batch.producer_id)) {
    const std::optional<int32_t> awaited = first_sequences_.AwaitedBefore(
        {batch.producer_id, batch.epoch}, batch.base_sequence, shard_.now());
    if (awaited) {
      return MakeError(Errc::kOutOfOrderSequence,
                       absl::StrCat("producer ", batch.producer_id, " must send sequence ",
                                    *awaited, " again before sequence ", batch.base_sequence));
    }
  }
  return state_.Check(batch);
}

Offset ProducerKeeper::EndFor(Isolation isolation, Offset high_watermark) const {
  if (isolation == Isolation::kReadUncommitted) return high_watermark;
  // After a restart, a replica can know a local log start offset above its high watermark.
  const storage::Log& log = replica_.log();
  const Offset start =
      std::max(log.start_offset(), std::min(log.local_start_offset(), high_watermark));
  return ready_ ? std::max(start, transactions_.LastStableOffset(high_watermark)) : start;
}

void ProducerKeeper::MaybeExpire() {
  if (!replica_.leads()) return;
  const int64_t now = shard_.clock().WallMs();
  const int64_t kept = std::chrono::duration_cast<Millis>(shard_.producer_expiration()).count();
  const LogIndex commit = replica_.core().commit_index();
  if (marks_.empty() || commit > marks_.back().commit) {
    const bool shares = !marks_.empty() && now - marks_.back().first_ms < kept / kMarksToExpiry;
    if (!shares) marks_.push_back({now, now, commit});
    marks_.back().last_ms = now;
    marks_.back().commit = commit;
  }
  // The last mark that is old enough stays, so that a refused proposal is made again.
  while (marks_.size() > 1 && now - marks_[1].last_ms >= kept) marks_.pop_front();
  const std::optional<LogIndex> oldest = state_.oldest_index();
  if (ready_ && !oldest) return;
  expiry_.ArmNoLaterThan(shard_.now() + std::clamp(shard_.producer_expiration() / kLooksToExpiry,
                                                   kLookEveryMin, kLookEveryMax));
  const Mark& mark = marks_.front();
  const bool due = ready_ && now - mark.last_ms >= kept;
  if (due && oldest && *oldest <= mark.commit) events_.expire(mark.commit + 1);
}

}  // namespace garam
