// Executes the queued operations of one log, syncs them, and raises the log's written and durable
// ends (docs/design/storage.md#writes). The operations run in order, in one of three ways:
//
// - A pool job takes the whole queue. At most one job runs, and the queue fills again meanwhile.
// - A job that has only a small append may go through the shard's journal (append_journal.h).
// - If the log acknowledges before fsync, an append is written inline on the executor. A job that
//   only syncs may run at the same time.
//
// Threads:   the log's executor; the jobs run on the pool.
// Ownership: the constructor's references outlive it. `pending` counts every job and notification,
//            so the rules of PendingWork say when it may be destroyed.
// Errors:    after a transient error (IsPassing), the unfinished operations return to the queue and
//            are retried. Any other error fails the log. The observer is notified of both.
//            A mark that RocksDB refuses is retried once a second, and does not hold the writes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/executor.h"
#include "common/ids.h"
#include "storage/files/file_reaper.h"
#include "storage/log/log_context.h"
#include "storage/log/log_ends.h"
#include "storage/log/log_rows.h"
#include "storage/log/mark_writer.h"
#include "storage/log/pending_work.h"
#include "storage/log/write_job.h"
#include "storage/log/write_queue.h"

namespace garam::storage {

class WritePipeline {
 public:
  // `on_synced` runs after each sync, which may have raised the mark, before the next job starts
  // and the observer is notified. It may queue operations and call RequestSync.
  WritePipeline(const LogContext& context, PendingWork& pending, LogEnds& ends, WriteQueue& queue,
                MarkWriter& mark, absl::AnyInvocable<void()> on_synced);
  WritePipeline(const WritePipeline&) = delete;
  WritePipeline& operator=(const WritePipeline&) = delete;

  // OK, the transient error that holds the writes, or the error that has failed the log.
  absl::Status status() const { return failed() ? failure_ : held_; }
  bool failed() const { return !failure_.ok(); }
  bool paused() const { return paused_; }
  bool closing() const { return closing_; }
  bool HasWrittenAllFooters() const {
    return !failed() && !queue_.has_sealed_segments() && !(running_ && running_->seals);
  }

  // Executes the operations of a LogWrite: inline if possible, or else as MaybeStartJob does.
  void Write();
  // Starts a job if there is work. If none can start now, it starts as soon as it can.
  void MaybeStartJob();
  // Makes the next job sync the segments, without the journal. Does not start that job.
  void RequestSync() { sync_wanted_ = true; }
  // Starts a sync unless every write is durable.
  void Flush();
  void OnOptionsChanged();
  // Call these before queueing the operations of a new segment or of a truncation.
  void OnRolled() { LeaveJournal(); }
  void OnTruncated(const LogPoint& end);
  // Fails the log permanently, and drops the queued operations. Only the first call has an effect.
  void Fail(const absl::Status& status);

  // Starts no job until Unpause. Calls `idle` once no job is running, possibly inside this call.
  void Pause(Task idle);
  // Forgets all unfinished writes, because the log's files and rows were replaced during the pause.
  void DiscardWrites();
  // Does not start a job.
  void Unpause() { paused_ = false; }

  // Trims the file of the `active` segment, syncs, and posts `done` once no work of the log is
  // pending. `first_index` is the log's first entry.
  void Close(const Segment& active, LogIndex first_index, Task done);

 private:
  struct RunningJob {
    LogEnds::Target target;
    bool writes = false;  // If false, the job only syncs.
    bool syncs = false;   // The job makes `target` durable, in the segments or in the journal.
    bool seals = false;   // The job writes a footer.
  };

  bool AcknowledgesAfterSync() const { return context_.options.flush_messages <= 1; }
  bool MayWriteInline() const;
  void WriteInline();
  void ScheduleFlush();

  void StartJob(bool writes, bool syncs);
  void FinishJob(std::unique_ptr<WriteJob> job, const absl::Status& status);
  void OnJobSucceeded(const RunningJob& job);
  void OnMarkRefused(const absl::Status& status);
  void ReapFiles(WriteJob& job);
  void HoldWrites(const absl::Status& status);
  void ResumeWrites();

  bool MayUseJournal() const;
  void SubmitToJournal(std::unique_ptr<WriteJob> job);
  void LeaveJournal();

  const LogContext& context_;
  PendingWork& pending_;
  LogEnds& ends_;
  WriteQueue& queue_;
  MarkWriter& mark_;
  absl::AnyInvocable<void()> on_synced_;
  LogRows rows_;
  FileReaper reaper_;

  std::optional<RunningJob> running_;
  bool sync_wanted_ = false;
  uint64_t journal_token_ = 0;  // 0 while the journal has no record of this log.
  TimerId flush_timer_ = kNoTimer;
  TimerId retry_timer_ = kNoTimer;
  TimerId mark_timer_ = kNoTimer;
  absl::Status failure_;
  absl::Status held_;
  bool closing_ = false;
  bool paused_ = false;
  Task on_paused_;  // Set while Pause waits for the running job.
};

}  // namespace garam::storage
