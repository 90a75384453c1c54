#include "storage/log/write_pipeline.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "storage/log/append_journal.h"

namespace garam::storage {

WritePipeline::WritePipeline(const LogContext& context, PendingWork& pending, LogEnds& ends,
                             WriteQueue& queue, MarkWriter& mark,
                             absl::AnyInvocable<void()> on_synced)
    : context_(context),
      pending_(pending),
      ends_(ends),
      queue_(queue),
      mark_(mark),
      on_synced_(std::move(on_synced)),
      rows_(context.env.kv, context.identity.group),
      reaper_({context.env.fs, context.env.pool, context.env.home, context.env.clock,
               context.env.background, context.dir}) {}

void WritePipeline::Write() {
  if (MayWriteInline()) WriteInline();
  MaybeStartJob();
}

// An inline write must not overtake a job's writes, or wait for the disk.
bool WritePipeline::MayWriteInline() const {
  if (AcknowledgesAfterSync() || paused_ || !held_.ok()) return false;
  if (running_ && running_->writes) return false;
  if (queue_.empty()) return true;
  const WriteOp* op = queue_.SoleAppend();
  return op != nullptr && op->file->IsOpen() &&
         op->file->Reserved(op->position + static_cast<int64_t>(op->bytes)) &&
         ends_.unsynced_bytes() <= context_.options.inline_dirty_bytes_max;
}

void WritePipeline::WriteInline() {
  if (const WriteOp* op = queue_.SoleAppend()) {
    std::vector<std::string_view> pieces;
    pieces.reserve(op->pieces.size());
    for (const Bytes& piece : op->pieces) pieces.push_back(piece.view());
    if (absl::Status status = op->file->GetIfOpen()->Write(op->position, pieces); !status.ok()) {
      return IsPassing(status) ? HoldWrites(status) : Fail(status);
    }
    queue_.PopSoleAppend();
  }
  GARAM_CHECK(queue_.empty(), "{}", context_.dir);
  ends_.RaiseWritten(ends_.appended(), ends_.appended_seq());
  ScheduleFlush();
}

// Syncs acknowledged writes after flush_messages records or flush_ms, whichever comes first.
void WritePipeline::ScheduleFlush() {
  if (AcknowledgesAfterSync() || closing_ || failed()) return;
  if (ends_.durable_seq() >= ends_.written_seq()) return;
  const int64_t syncing = running_ && running_->syncs ? running_->target.unsynced_records : 0;
  if (ends_.unsynced_records() - syncing >= context_.options.flush_messages) {
    sync_wanted_ = true;
    return MaybeStartJob();
  }
  if (flush_timer_ != kNoTimer) return;
  const MonoTime due = context_.env.clock.Mono() + BoundedMillis(context_.options.flush_ms);
  flush_timer_ = context_.env.home.PostAt(due, [this] {
    flush_timer_ = kNoTimer;
    Flush();
  });
}

void WritePipeline::Flush() {
  if (ends_.durable_seq() >= ends_.appended_seq()) return;
  sync_wanted_ = true;
  MaybeStartJob();
}

void WritePipeline::OnOptionsChanged() {
  if (!AcknowledgesAfterSync()) return ScheduleFlush();
  context_.env.home.Cancel(std::exchange(flush_timer_, kNoTimer));
  MaybeStartJob();
}

void WritePipeline::OnTruncated(const LogPoint& end) {
  // The running job must not raise the ends again (docs/design/raft-pitfalls.md, 8 and 9).
  if (running_) running_->target.LowerTo(end);
  if (!Mutated(Mutation::kJournalOutlivesTruncation)) LeaveJournal();
}

void WritePipeline::MaybeStartJob() {
  if (running_ || paused_ || failed() || retry_timer_ != kNoTimer) return;
  const bool writes = !queue_.empty() || ends_.written_seq() < ends_.appended_seq();
  const bool syncs = sync_wanted_ || (AcknowledgesAfterSync() && !closing_ &&
                                      (writes || ends_.durable_seq() < ends_.written_seq()));
  if (writes || syncs) StartJob(writes, syncs);
}

void WritePipeline::StartJob(bool writes, bool syncs) {
  const bool uses_journal = MayUseJournal();
  running_ = RunningJob{ends_.target(), writes, syncs, queue_.has_sealed_segments()};
  std::unique_ptr<WriteJob> job = queue_.TakeJob();
  job->identity = &context_.identity;
  job->sync = syncs && !uses_journal;
  if (job->sync) {
    sync_wanted_ = false;
    mark_.Stage(ends_.appended(), /*urgent=*/closing_ || !job->sealed.empty(), job->mark);
    if (context_.env.journal != nullptr) context_.env.journal->SyncStarted();
  }
  pending_.Begin();
  if (uses_journal) return SubmitToJournal(std::move(job));
  // Unlike PendingWork::Submit, this task is small enough to need no allocation.
  context_.env.pool.Submit([this, job = std::move(job)]() mutable {
    absl::Status status = job->Run(context_.env.fs, rows_, context_.env.kv, context_.dir);
    context_.env.home.Post([this, job = std::move(job), status = std::move(status)]() mutable {
      FinishJob(std::move(job), status);
      pending_.End();
    });
  });
}

void WritePipeline::FinishJob(std::unique_ptr<WriteJob> job, const absl::Status& status) {
  GARAM_CHECK(running_.has_value(), "{}", context_.dir);
  GARAM_CHECK(!status.ok() || (job->ops.empty() && (!job->sync || job->dirty.empty())),
              "{}: a successful job has left work undone", context_.dir);
  const RunningJob finished = *running_;
  running_.reset();
  if (failed() || !status.ok()) mark_.Discard();
  if (!job->mark_status.ok()) OnMarkRefused(job->mark_status);
  ReapFiles(*job);
  if (AppendJournal* journal = context_.env.journal) {
    if (job->sync) journal->SyncEnded();
    if (job->sync && status.ok()) journal->Synced(context_.identity.group);
    if (failed()) journal->Abandon(context_.identity.group);
  }
  if (on_paused_) std::exchange(on_paused_, nullptr)();
  if (failed()) return;
  if (!status.ok() && !IsPassing(status)) return Fail(status);
  queue_.ReturnDirty(*job);
  if (status.ok()) {
    ResumeWrites();
    return OnJobSucceeded(finished);
  }
  queue_.ReturnUnfinished(*job);
  sync_wanted_ = sync_wanted_ || finished.syncs;
  HoldWrites(status);
}

void WritePipeline::OnJobSucceeded(const RunningJob& job) {
  if (job.writes) ends_.RaiseWritten(job.target.end, job.target.seq);
  if (job.syncs) {
    ends_.RaiseDurable(job.target);
    mark_.Confirm();
    on_synced_();
  }
  // The next write starts first, so that the disk is busy while the observer runs.
  const bool writes_inline = MayWriteInline() && !queue_.empty();
  if (writes_inline) WriteInline();
  MaybeStartJob();
  ScheduleFlush();
  if (job.writes || writes_inline) context_.observer.OnWritten(ends_.written_seq());
  if (job.syncs) context_.observer.OnDurable(job.target.seq);
}

void WritePipeline::OnMarkRefused(const absl::Status& status) {
  if (!mark_.refused()) {
    LogWarn("{}: cannot store the recovery point, so retention and compaction wait: {}",
            context_.dir, std::string(status.message()));
  }
  mark_.Refuse();
  if (closing_ || failed()) return;
  // The timer starts again, because an earlier sync would not stage a mark.
  context_.env.home.Cancel(mark_timer_);
  mark_timer_ = context_.env.home.PostAt(context_.env.clock.Mono() + MarkWriter::kInterval, [this] {
    mark_timer_ = kNoTimer;
    sync_wanted_ = true;
    MaybeStartJob();
  });
}

void WritePipeline::ReapFiles(WriteJob& job) {
  for (WriteJob::GivenUp& gone : job.given_up) {
    if (gone.file != nullptr) {
      reaper_.Free(std::move(gone.file), std::move(gone.users));
    } else {
      const int64_t delay_ms = gone.needs_space ? 0 : context_.options.file_delete_delay_ms;
      reaper_.Reap(std::move(gone.path), BoundedMillis(delay_ms), std::move(gone.users));
    }
  }
}

void WritePipeline::HoldWrites(const absl::Status& status) {
  if (retry_timer_ == kNoTimer && !closing_) {
    retry_timer_ = context_.env.home.PostAt(context_.env.clock.Mono() + kPassingErrorRetry, [this] {
      retry_timer_ = kNoTimer;
      MaybeStartJob();
    });
  }
  if (!held_.ok()) return;
  LogError("{}: rejecting records until this error clears: {}", context_.dir,
           std::string(status.message()));
  held_ = status;
  pending_.Post([this, status] { context_.observer.OnWritesHeld(status); });
}

void WritePipeline::ResumeWrites() {
  if (held_.ok()) return;
  LogInfo("{}: the log accepts writes again", context_.dir);
  held_ = absl::OkStatus();
  pending_.Post([this] { context_.observer.OnWritesResumed(); });
}

void WritePipeline::Fail(const absl::Status& status) {
  GARAM_CHECK(!status.ok(), "{}", context_.dir);
  if (failed()) return;
  LogError("{}: the log has failed and accepts no more writes: {}", context_.dir,
           std::string(status.message()));
  failure_ = status;
  queue_.DropOperations();
  if (context_.env.journal != nullptr) context_.env.journal->Abandon(context_.identity.group);
  context_.env.home.Cancel(flush_timer_);
  context_.env.home.Cancel(retry_timer_);
  context_.env.home.Cancel(mark_timer_);
  pending_.Post([this, status] { context_.observer.OnFailed(status); });
}

// The journal takes only a single append to a log that is durable up to that append, and that does
// not need a new mark now.
bool WritePipeline::MayUseJournal() const {
  const AppendJournal* journal = context_.env.journal;
  if (journal == nullptr || !AcknowledgesAfterSync() || sync_wanted_ || !held_.ok()) return false;
  if (!mark_.point() || ends_.durable_seq() != ends_.written_seq()) return false;
  const WriteOp* op = queue_.SoleAppend();
  // Opening a file may wait for the sync of another, and would delay the whole batch.
  return op != nullptr && journal->Accepts(op->bytes) && op->file->IsOpen();
}

void WritePipeline::SubmitToJournal(std::unique_ptr<WriteJob> job) {
  AppendJournal& journal = *context_.env.journal;
  const bool is_token_new = journal_token_ == 0;
  if (is_token_new) journal_token_ = journal.NewToken();
  const auto request_sync = [this] {
    sync_wanted_ = true;
    MaybeStartJob();
  };
  const auto done = [this](std::unique_ptr<WriteJob> ended, const absl::Status& status,
                           bool durable) {
    if (!durable) {
      // The token may not have been stored. The next job syncs the segment.
      running_->syncs = false;
      sync_wanted_ = true;
      LeaveJournal();
    }
    FinishJob(std::move(ended), status);
    pending_.End();
  };
  journal.Submit(
      {context_.identity.group, journal_token_, is_token_new, std::move(job), request_sync, done});
}

// Queues a sync of the segment, which makes the log's records in the journal unnecessary, and the
// deletion of their token, which makes them invalid.
void WritePipeline::LeaveJournal() {
  if (std::exchange(journal_token_, 0) == 0 || failed()) return;
  rows_.StageDropJournalToken(queue_.RowsAfterSync());
}

void WritePipeline::Pause(Task idle) {
  GARAM_CHECK(!paused_, "{}", context_.dir);
  paused_ = true;
  if (!running_) return std::move(idle)();
  on_paused_ = std::move(idle);
}

void WritePipeline::DiscardWrites() {
  GARAM_CHECK(paused_ && !running_, "{}", context_.dir);
  queue_.Clear();
  journal_token_ = 0;  // Its row was deleted with the log's other rows.
  if (context_.env.journal != nullptr) context_.env.journal->Synced(context_.identity.group);
  context_.env.home.Cancel(std::exchange(flush_timer_, kNoTimer));
  context_.env.home.Cancel(std::exchange(retry_timer_, kNoTimer));
  ResumeWrites();
}

void WritePipeline::Close(const Segment& active, LogIndex first_index, Task done) {
  closing_ = true;
  context_.env.home.Cancel(flush_timer_);
  context_.env.home.Cancel(std::exchange(retry_timer_, kNoTimer));
  context_.env.home.Cancel(mark_timer_);
  pending_.Begin();
  reaper_.Stop([this] { pending_.End(); });
  const SegmentPoint& end = ends_.appended().at;
  const bool has_writes = ends_.appended_seq() > 0;
  if (!has_writes) {
    // The operations only create the active segment, and the next Open queues them again.
    queue_.DropOperations();
  } else if (!failed()) {
    queue_.Truncate(active.file, end.position);
    LeaveJournal();
  }
  // The trim alone needs no sync: recovery repeats it. That matters with thousands of idle logs.
  const bool unsynced = has_writes && (sync_wanted_ || ends_.durable_seq() < ends_.appended_seq());
  const bool needs_mark = end.index > first_index && mark_.index() != end.index;
  sync_wanted_ = unsynced || needs_mark;
  MaybeStartJob();
  pending_.WhenIdle([this, done = std::move(done)]() mutable {
    GARAM_CHECK(!running_ && !paused_, "{}", context_.dir);
    if (context_.env.journal != nullptr) context_.env.journal->Abandon(context_.identity.group);
    // Posted, because `done` may destroy the log.
    context_.env.home.Post(std::move(done));
  });
}

}  // namespace garam::storage
