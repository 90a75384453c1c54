// Measures how long a disk takes to write and sync one block of the file `.probe`.
//
// Threads:   any. No call waits for the disk.
// Ownership: the arguments outlive it, and it outlives its job. The pool must run no other jobs,
//            because their time would count as the disk's.
// Errors:    a failed probe is logged, and counts with its duration. The logs handle their own
//            errors.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/mutex.h"
#include "storage/files/file_system.h"

namespace garam::storage {

class DiskProbe {
 public:
  DiskProbe(FileSystem& files, BlockingPool& pool, const Clock& clock, std::string directory)
      : files_(files), pool_(pool), clock_(clock), directory_(std::move(directory)) {}

  // The result of the previous probe must have been taken.
  void Start();
  // The duration of the probe, once, when it has ended.
  std::optional<Duration> TakeResult();
  // As of the last probe that could read it.
  FileSystem::Space space() const;

 private:
  void Run(MonoTime started_at);
  absl::Status WriteAndSync();

  FileSystem& files_;
  BlockingPool& pool_;
  const Clock& clock_;
  const std::string directory_;
  std::unique_ptr<File> file_;  // Only the job uses this and the next.
  bool is_failing_ = false;

  mutable Mutex mutex_;
  std::optional<Duration> result_ ABSL_GUARDED_BY(mutex_);
  FileSystem::Space space_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam::storage
