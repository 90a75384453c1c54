#include "broker/replica/limited_pool.h"

#include <utility>

namespace garam {

void LimitedPool::Submit(Task job) {
  {
    MutexLock lock(mutex_);
    if (running_ == jobs_max_) {
      waiting_.push_back(std::move(job));
      return;
    }
    ++running_;
  }
  Forward(std::move(job));
}

void LimitedPool::Forward(Task job) {
  pool_.Submit([this, job = std::move(job)]() mutable {
    std::move(job)();
    job = nullptr;  // Frees the job's memory before the next job starts.
    OnDone();
  });
}

void LimitedPool::OnDone() {
  Task next;
  {
    MutexLock lock(mutex_);
    if (waiting_.empty()) {
      --running_;
      return;
    }
    next = std::move(waiting_.front());
    waiting_.pop_front();
  }
  Forward(std::move(next));
}

}  // namespace garam
