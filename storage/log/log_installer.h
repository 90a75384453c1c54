// Replaces the files and rows of an open log with a complete copy of the leader's segments
// (segment_install.h). It pauses the log's writes and waits for the running job. One pool job then
// commits the copy, moves it into place, and recovers the log from it.
//
// Threads:   the log's executor, and that pool job.
// Ownership: the constructor's references outlive it. `pending` counts the job.
// Errors:    an error before the commit leaves the log unchanged. One during or after it fails the
//            log, and the next Log::Open completes the installation if its plan is there.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/log/log_context.h"
#include "storage/log/log_recovery.h"
#include "storage/log/pending_work.h"
#include "storage/log/segment_install.h"
#include "storage/log/write_pipeline.h"

namespace garam::storage {

class LogInstaller {
 public:
  using Done = absl::AnyInvocable<void(const absl::Status&) &&>;

  // `adopt` receives the new contents of the log after each successful installation, before `done`.
  LogInstaller(const LogContext& context, PendingWork& pending, WritePipeline& pipeline,
               absl::AnyInvocable<void(RecoveredLog)> adopt)
      : context_(context), pending_(pending), pipeline_(pipeline), adopt_(std::move(adopt)) {}
  LogInstaller(const LogInstaller&) = delete;
  LogInstaller& operator=(const LogInstaller&) = delete;

  // One installation runs at a time. If the log has failed or is closing, `done` is called inside
  // this call.
  void Install(std::unique_ptr<SegmentInstall> install, Done done);

 private:
  struct Outcome {
    bool may_be_committed = false;
    absl::StatusOr<RecoveredLog> log;
  };

  void Start(std::unique_ptr<SegmentInstall> install, Done done);
  // Runs on the pool, after the commit.
  absl::StatusOr<RecoveredLog> ReplaceAndRecover(int32_t index_interval_bytes) const;
  void Finish(Outcome outcome, Done done);

  const LogContext& context_;
  PendingWork& pending_;
  WritePipeline& pipeline_;
  absl::AnyInvocable<void(RecoveredLog)> adopt_;
};

}  // namespace garam::storage
