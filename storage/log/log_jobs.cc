// Log: jobs, syncs, marks, footers, and the end.
#include <algorithm>
#include <iterator>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"
#include "storage/log/append_journal.h"
#include "storage/log/log.h"

namespace garam::storage {
namespace {

constexpr Millis kMarkInterval{1000};

}  // namespace

void Log::MoveWritten(const LogPoint& end, uint64_t seq) {
  GARAM_CHECK(written_.at.index <= end.at.index && end.at.index <= appended_.at.index,
              "{}: written end {} would become {}; appended end {}", dir_,
              written_.at.index.value(), end.at.index.value(), appended_.at.index.value());
  written_ = end;
  written_seq_ = seq;
  while (!unwritten_.empty() && unwritten_.front().at.index < end.at.index) unwritten_.pop_front();
}

void Log::MaybeStartJob() {
  if (flight_ || installing_ || !failed_.ok() || retry_timer_ != kNoTimer) return;
  const bool writes = !ops_.empty() || written_seq_ < appended_seq_;
  const bool sync =
      sync_wanted_ || (ModeF() && !closing_ && (writes || durable_seq_ < written_seq_));
  if (writes || sync) StartJob(sync);
}

void Log::StartJob(bool sync) {
  const bool uses_journal = MayUseJournal();
  Flight flight;
  flight.writes = !ops_.empty() || written_seq_ < appended_seq_;
  flight.sync = sync;
  flight.seq = appended_seq_;
  flight.end = appended_;
  flight.bytes = dirty_bytes_;
  flight.records = dirty_records_;
  auto job = std::make_unique<WriteJob>();
  job->identity = &identity_;
  job->ops.swap(ops_);
  job->dirty.swap(dirty_);
  job->sealed.swap(sealed_indexes_);
  job->sync = sync && !uses_journal;
  if (job->sync) {
    sync_wanted_ = false;
    StageMark(*job, flight);
    if (env_.journal != nullptr) env_.journal->SyncStarted();
  }
  flight_ = std::move(flight);
  ++in_flight_;
  if (uses_journal) return SubmitToJournal(std::move(job));
  env_.pool.Submit([this, job = std::move(job)]() mutable {
    absl::Status status = job->Run(env_.fs, rows_, env_.kv, dir_);
    env_.home.Post([this, job = std::move(job), status = std::move(status)]() mutable {
      FinishJob(std::move(job), status);
      FlightEnded();
    });
  });
}

// Only for a single append to a log that is durable up to there, and whose mark is not needed now.
bool Log::MayUseJournal() const {
  if (env_.journal == nullptr || !ModeF() || sync_wanted_ || !held_.ok() || !mark_) return false;
  if (durable_seq_ != written_seq_ || ops_.size() != 1) return false;
  const WriteOp& op = ops_.front();
  // Opening a file may wait for the sync of another, and would delay the whole batch.
  return op.kind == WriteOp::Kind::kAppend && env_.journal->Accepts(op.bytes) && op.file->IsOpen();
}

void Log::SubmitToJournal(std::unique_ptr<WriteJob> job) {
  const bool is_token_new = journal_token_ == 0;
  if (is_token_new) journal_token_ = env_.journal->NewToken();
  const auto request_sync = [this] {
    sync_wanted_ = true;
    MaybeStartJob();
  };
  const auto done = [this](std::unique_ptr<WriteJob> ended, const absl::Status& status,
                           bool durable) {
    if (!durable) {
      // The token may not have been stored. The next job syncs the segment.
      flight_->sync = false;
      sync_wanted_ = true;
      LeaveJournal();
    }
    FinishJob(std::move(ended), status);
    FlightEnded();
  };
  env_.journal->Submit(
      {identity_.group, journal_token_, is_token_new, std::move(job), request_sync, done});
}

// Queues what makes the log's records in the journal unnecessary, and then invalid.
void Log::LeaveJournal() {
  if (std::exchange(journal_token_, 0) == 0 || !failed_.ok()) return;
  WriteOp leave;
  leave.kind = WriteOp::Kind::kLeaveJournal;
  rows_.StageDropJournalToken(leave.rows);
  ops_.push_back(std::move(leave));
}

void Log::StageMark(WriteJob& job, Flight& flight) {
  const MonoTime now = env_.clock.Mono();
  const bool due =
      closing_ || drop_waits_ || !job.sealed.empty() || !mark_ || now - mark_at_ >= kMarkInterval;
  if (!due || (mark_ && mark_->at.index == flight.end.at.index)) return;
  mark_at_ = now;
  flight.mark = flight.end;
  for (const SegmentPtr& segment : segments_) {
    if (segment->sealed) continue;
    const size_t rows = segment->index->rows().size();
    uint32_t pieces = segment->index_pieces;
    if (segment->index_rows < rows) {
      if (pieces == 0) rows_.StageDropUnsealed(segment->header.base_index, job.mark);
      rows_.StagePiece(segment->header.base_index, pieces++,
                       segment->index->Encode(segment->index_rows, rows), job.mark);
      flight.indexed.emplace_back(segment, rows);
    }
    if (segment == segments_.back()) {
      rows_.StageMark({flight.end, pieces, segment->created_ms}, job.mark);
    }
  }
  rows_.StageTerms(*terms_, flight.end.at.index, job.mark);
  rows_.StageConfigurations(configurations_, flight.end.at.index, job.mark);
  rows_.StagePendingStarts(pending_starts_, flight.end.at.index, job.mark);
}

void Log::ApplyMark(Flight& flight) {
  if (!flight.mark) return;
  mark_ = *std::exchange(flight.mark, std::nullopt);
  for (auto& [segment, rows] : flight.indexed) {
    ++segment->index_pieces;
    segment->index_rows = rows;
  }
  flight.indexed.clear();
}

void Log::FinishJob(std::unique_ptr<WriteJob> job, const absl::Status& status) {
  const Flight flight = *std::exchange(flight_, std::nullopt);
  for (WriteJob::GivenUp& gone : job->given_up) {
    if (gone.file != nullptr) {
      reaper_.Free(std::move(gone.file), std::move(gone.users));
    } else {
      reaper_.Reap(std::move(gone.path), BoundedMillis(options_.file_delete_delay_ms),
                   std::move(gone.users));
    }
  }
  if (env_.journal != nullptr) {
    if (job->sync) env_.journal->SyncEnded();
    if (job->sync && status.ok()) env_.journal->Synced(identity_.group);
    if (!failed_.ok()) env_.journal->Abandon(identity_.group);
  }
  MaybeStartInstall();
  if (!failed_.ok()) return;
  if (!status.ok() && !IsPassing(status)) return Fail(status);
  for (std::shared_ptr<SegmentFile>& file : job->dirty) {
    if (std::find(dirty_.begin(), dirty_.end(), file) == dirty_.end()) {
      dirty_.push_back(std::move(file));
    }
  }
  if (status.ok()) {
    ResumeWrites();
    return JobSucceeded(flight);
  }
  // What is left is tried again, in order, before anything that came later.
  std::move(job->ops.rbegin(), job->ops.rend(), std::front_inserter(ops_));
  std::move(job->sealed.begin(), job->sealed.end(), std::back_inserter(sealed_indexes_));
  sync_wanted_ = sync_wanted_ || flight.sync;
  HoldWrites(status);
}

void Log::JobSucceeded(Flight flight) {
  if (flight.writes) MoveWritten(flight.end, flight.seq);
  if (flight.sync) {
    if (flight.end.at.index > durable_.at.index) durable_ = flight.end;
    GARAM_CHECK(durable_index() <= written_index(), "{}: durable index {}, written index {}", dir_,
                durable_index().value(), written_index().value());
    durable_seq_ = flight.seq;
    dirty_bytes_ -= std::min(dirty_bytes_, flight.bytes);
    dirty_records_ -= std::min(dirty_records_, flight.records);
    ApplyMark(flight);
    DropSegments();
  }
  // The disk goes on before anybody is told.
  const bool inline_too = MayWriteInline() && !ops_.empty();
  if (inline_too) WriteInline();
  MaybeStartJob();
  ArmFlushTimer();
  if (flight.writes || inline_too) observer_.OnWritten(written_seq_);
  if (flight.sync) observer_.OnDurable(flight.seq);
}

void Log::ArmFlushTimer() {
  if (ModeF() || closing_ || !failed_.ok() || durable_seq_ >= written_seq_) return;
  const int64_t in_flight = flight_ && flight_->sync ? flight_->records : 0;
  if (dirty_records_ - in_flight >= options_.flush_messages) {
    sync_wanted_ = true;
    return MaybeStartJob();
  }
  if (flush_timer_ != kNoTimer) return;
  flush_timer_ = env_.home.PostAt(env_.clock.Mono() + BoundedMillis(options_.flush_ms), [this] {
    flush_timer_ = kNoTimer;
    Flush();
  });
}

void Log::Flush() {
  if (durable_seq_ >= appended_seq_) return;
  sync_wanted_ = true;
  MaybeStartJob();
}

void Log::SetOptions(const LogOptions& options) {
  options_ = options;
  if (!ModeF()) return ArmFlushTimer();
  env_.home.Cancel(flush_timer_);
  flush_timer_ = kNoTimer;
  MaybeStartJob();
}

void Log::OnCommitted(LogIndex index) {
  committed_ = std::max(committed_, index);
  if (!failed_.ok()) return;
  SealCommitted();
  const bool moved = ApplyStarts();
  const bool dropped = DropSegments();
  if (moved || dropped) MaybeStartJob();
  // Not before the disk has it: a loss of power would leave neither the old one nor the new one.
  // And a manifest wants the one at its end.
  DropReplacedRows(configurations_, std::min(LastSealedIndex(), durable_index()));
}

void Log::SealCommitted() {
  bool sealed = false;
  size_t first = segments_.size() - 1;
  while (first > 0 && !segments_[first - 1]->sealed) --first;
  for (size_t i = first; i + 1 < segments_.size(); ++i) {
    if (segments_[i]->end.index - 1 > committed_) break;
    QueueSeal(*segments_[i]);
    sealed = true;
  }
  if (!sealed) return;
  sync_wanted_ = true;
  MaybeStartJob();
}

void Log::QueueSeal(Segment& segment) {
  GARAM_CHECK(segment.rolled && segment.end.index - 1 <= committed_,
              "{}: sealing up to entry {}, commit index {}", dir_, segment.end.index.value() - 1,
              committed_.value());
  QueueAppend(segment.file, segment.end.position, EncodeFooter(FooterOf(segment)));
  segment.sealed = true;
  // What was reserved behind it goes back.
  WriteOp trim;
  trim.kind = WriteOp::Kind::kTruncate;
  trim.file = segment.file;
  trim.position = segment.size_bytes();
  ops_.push_back(std::move(trim));
  sealed_indexes_.push_back({segment.header.base_index, segment.index_stamp(), segment.index});
  loaded_.push_back(segment.header.base_index);
  TrimIndexes();
}

// What is committed is the same everywhere, so every replica drops the same records.
// Whether the log start has moved.
bool Log::ApplyStarts() {
  Offset start = start_offset_;
  const LogIndex through = Mutated(Mutation::kStartBeforeCommit) ? last_index() : committed_;
  while (!pending_starts_.empty() && pending_starts_.front().index <= through) {
    start = std::max(start, pending_starts_.front().start);
    pending_starts_.erase(pending_starts_.begin());
  }
  start = std::min(start, appended_.at.offset);
  if (start <= start_offset_) return false;
  AdvanceStart(start);
  return true;
}

void Log::DropBefore(LogIndex index) {
  if (!failed_.ok() || index <= drop_before_) return;
  drop_before_ = index;
  DropSegments();
  MaybeStartJob();
}

void Log::KeepFrom(LogIndex index) {
  const bool raised = keep_from_ && index > *keep_from_;
  keep_from_ = index;
  if (!failed_.ok() || !raised) return;
  DropSegments();
  MaybeStartJob();
}

// Sets the log start offset and queues a synced write of it.
void Log::AdvanceStart(Offset start) {
  GARAM_CHECK(start >= start_offset_, "{}: log start offset {} would become {}", dir_,
              start_offset_.value(), start.value());
  start_offset_ = start;
  WriteOp row;
  row.kind = WriteOp::Kind::kRows;
  rows_.StageStart(start_offset_, row.rows);
  ops_.push_back(std::move(row));
}

// Whole sealed segments that nobody needs go, once the mark and the rows beside it speak for them:
// terms and configurations of what they held are nowhere else. After a start the log start is known
// before it is known again what is committed; a leader has to have all above that. Whether one has
// gone.
bool Log::DropSegments() {
  const LogIndex marked = mark_ ? mark_->at.index : LogIndex(0);
  size_t count = 0;
  drop_waits_ = false;
  while (count + 1 < segments_.size() && segments_[count]->sealed && !drop_waits_) {
    const SegmentPoint& end = segments_[count]->end;
    const bool below_start = start_offset_ > Offset(0) && end.offset <= start_offset_;
    if (!below_start && end.index > drop_before_) break;
    if (end.index > std::min(keep_from_.value_or(end.index), committed_ + 1)) break;
    drop_waits_ = end.index > marked;
    if (!drop_waits_) ++count;
  }
  sync_wanted_ = sync_wanted_ || drop_waits_;
  if (count == 0) return false;
  const SegmentHeader& first_kept = segments_[count]->header;
  GARAM_CHECK(first_kept.base_index <= committed_ + 1,
              "{}: deleting entries before {}, commit index {}", dir_,
              first_kept.base_index.value(), committed_.value());
  // Says that the first segments are gone on purpose, and is synced, with the mark before it.
  AdvanceStart(std::max(start_offset_, first_kept.base_offset));
  for (size_t i = 0; i < count; ++i) {
    WriteOp removal;
    removal.kind = WriteOp::Kind::kGiveUp;
    removal.file = segments_[i]->file;
    ops_.push_back(std::move(removal));
    WriteOp index;
    index.kind = WriteOp::Kind::kRows;
    rows_.StageDropSealed(segments_[i]->header.base_index, index.rows);
    ops_.push_back(std::move(index));
  }
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(count));
  auto terms = std::make_shared<TermRows>(*terms_);
  terms->DropBefore(first_index());
  terms_ = std::move(terms);
  return true;
}

void Log::Close(absl::AnyInvocable<void() &&> done) {
  closing_ = true;
  closed_ = std::move(done);
  env_.home.Cancel(flush_timer_);
  env_.home.Cancel(retry_timer_);
  retry_timer_ = kNoTimer;
  ++in_flight_;
  reaper_.Stop([this] { FlightEnded(); });
  if (appended_seq_ == 0) {
    // Nothing was written since Open: a segment that was only planned is planned again then.
    ops_.clear();
  } else if (failed_.ok()) {
    WriteOp trim;
    trim.kind = WriteOp::Kind::kTruncate;
    trim.file = active().file;
    trim.position = appended_.at.position;
    ops_.push_back(std::move(trim));
    LeaveJournal();
  }
  const bool mark_behind = !mark_ || mark_->at.index != appended_.at.index;
  // The trim alone needs no sync: recovery repeats it. That matters with thousands of idle logs.
  const bool unsynced = appended_seq_ > 0 && (sync_wanted_ || durable_seq_ < appended_seq_);
  sync_wanted_ = unsynced || (mark_behind && last_index() >= first_index());
  MaybeStartJob();
  MaybeFinishClose();
}

void Log::FlightEnded() {
  --in_flight_;
  if (closing_) MaybeFinishClose();
}

void Log::MaybeFinishClose() {
  if (in_flight_ > 0 || !closed_) return;
  if (env_.journal != nullptr) env_.journal->Abandon(identity_.group);
  env_.home.Post(std::move(closed_));
  closed_ = nullptr;
}

}  // namespace garam::storage
