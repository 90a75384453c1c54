// Counts the pool jobs and posted tasks that refer to one log. Log::Close waits for them.
//
// Threads:   `home`; only the `work` of Submit runs on the pool.
// Ownership: `pool` and `home` outlive it. Destroy it only when it is idle, or when nothing posted
//            or submitted will run any more. So a counted task must not destroy it.
#pragma once

#include <cstddef>
#include <utility>

#include "common/executor.h"

namespace garam::storage {

class PendingWork {
 public:
  PendingWork(BlockingPool& pool, Executor& home) : pool_(pool), home_(home) {}
  PendingWork(const PendingWork&) = delete;
  PendingWork& operator=(const PendingWork&) = delete;

  // Runs `task` later on `home`.
  void Post(Task task);

  // Runs `work` on the pool, and then `done` with its result on `home`. The pool may destroy `work`
  // after the log has been destroyed.
  template <class Work, class Done>
  void Submit(Work work, Done done) {
    pool_.Submit(CountedJob(std::move(work), std::move(done)));
  }
  template <class Work, class Done>
  void SubmitBulk(Work work, Done done) {
    pool_.SubmitBulk(CountedJob(std::move(work), std::move(done)));
  }
  template <class Work, class Done>
  void SubmitCompute(Work work, Done done) {
    pool_.SubmitCompute(CountedJob(std::move(work), std::move(done)));
  }

  // Count work that the caller schedules itself. End must be that work's last use of the log.
  void Begin() { ++count_; }
  void End();

  // Calls `idle` once, inside the End that leaves nothing pending. Some work must be pending now.
  void WhenIdle(Task idle);

 private:
  template <class Work, class Done>
  Task CountedJob(Work work, Done done) {
    Begin();
    return [this, work = std::move(work), done = std::move(done)]() mutable {
      home_.Post([this, result = work(), done = std::move(done)]() mutable {
        std::move(done)(std::move(result));
        End();
      });
    };
  }

  BlockingPool& pool_;
  Executor& home_;
  size_t count_ = 0;
  Task idle_;
};

}  // namespace garam::storage
