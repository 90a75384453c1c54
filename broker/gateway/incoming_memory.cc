#include "broker/gateway/incoming_memory.h"

#include <vector>

#include "common/check.h"

namespace garam {

void IncomingMemory::Share::Join(Share more) {
  if (more.memory_ == nullptr) return;
  memory_ = std::exchange(more.memory_, nullptr);
  bytes_ += more.bytes_;
  over_limit_ |= more.over_limit_;
}

bool IncomingMemory::Grow(size_t bytes, Share& share) {
  MutexLock lock(mutex_);
  const bool fits = waiters_.empty() && FitsLocked(bytes);
  if (!fits && !share.over_limit_) {
    if (has_share_over_limit_ || !waiters_.empty()) return false;
    has_share_over_limit_ = share.over_limit_ = true;
  }
  used_ += bytes;
  share.memory_ = this;
  share.bytes_ += bytes;
  return true;
}

void IncomingMemory::GrowAnyway(size_t bytes, Share& share) {
  MutexLock lock(mutex_);
  used_ += bytes;
  share.memory_ = this;
  share.bytes_ += bytes;
}

void IncomingMemory::WhenGranted(size_t bytes, Executor& executor, Granted granted) {
  {
    MutexLock lock(mutex_);
    waiters_.push_back(Waiter{bytes, &executor, std::move(granted)});
  }
  WakeWaiters();
}

size_t IncomingMemory::used() {
  MutexLock lock(mutex_);
  return used_;
}

void IncomingMemory::Release(size_t bytes, bool over_limit) {
  {
    MutexLock lock(mutex_);
    GARAM_CHECK(used_ >= bytes, "{} bytes released, {} in use", bytes, used_);
    used_ -= bytes;
    if (over_limit) has_share_over_limit_ = false;
    if (waiters_.empty()) return;
  }
  WakeWaiters();
}

void IncomingMemory::WakeWaiters() {
  std::vector<std::pair<Waiter, Share>> ready;
  {
    MutexLock lock(mutex_);
    while (!waiters_.empty()) {
      const size_t bytes = waiters_.front().bytes;
      const bool over_limit = !FitsLocked(bytes);
      if (over_limit && has_share_over_limit_) break;
      has_share_over_limit_ |= over_limit;
      used_ += bytes;
      ready.emplace_back(std::move(waiters_.front()), Share(this, bytes, over_limit));
      waiters_.pop_front();
    }
  }
  // Outside the lock: an executor that has stopped destroys the share at once.
  for (auto& [waiter, share] : ready) {
    Executor& executor = *waiter.executor;
    executor.Post([granted = std::move(waiter.granted), held = std::move(share)]() mutable {
      std::move(granted)(std::move(held));
    });
  }
}

}  // namespace garam
