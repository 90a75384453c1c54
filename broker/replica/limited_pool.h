// Limits CPU-heavy jobs that clients can cause in any number. It submits a few jobs at a time to
// the underlying pool, in the order of Submit, so that they cannot delay other work in that pool.
//
// Threads:   any.
// Ownership: the underlying pool outlives this object, which outlives its jobs.
#pragma once

#include <cstddef>
#include <deque>

#include "common/executor.h"
#include "common/mutex.h"

namespace garam {

class LimitedPool final : public BlockingPool {
 public:
  LimitedPool(BlockingPool& pool, size_t jobs_max) : pool_(pool), jobs_max_(jobs_max) {}

  void Submit(Task job) override;

 private:
  void Forward(Task job);
  void OnDone();

  BlockingPool& pool_;
  const size_t jobs_max_;
  Mutex mutex_;
  size_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  std::deque<Task> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
