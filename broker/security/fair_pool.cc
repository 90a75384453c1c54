#include "broker/security/fair_pool.h"

#include <functional>
#include <iterator>
#include <utility>

namespace garam {
namespace {

template <class Waiting>
typename Waiting::value_type TakeNext(Waiting& waiting) {
  const auto next =
      waiting.size() > FairPool::kInOrderMax ? std::prev(waiting.end()) : waiting.begin();
  auto taken = std::move(*next);
  waiting.erase(next);
  return taken;
}

}  // namespace

FairPool::FairPool(BlockingPool& threads) : threads_(threads) {
  for (Queue& queue : queues_) queue.owner = this;
}

BlockingPool& FairPool::For(std::string_view address) {
  return queues_[std::hash<std::string_view>()(address) % kQueueCount];
}

// The underlying pool gets one call of RunNext for each job.
void FairPool::Add(Queue& queue, Task job) {
  {
    const MutexLock lock(mutex_);
    if (queue.jobs.empty()) turns_.push_back(&queue);
    queue.jobs.push_back(std::move(job));
  }
  threads_.Submit([this] { RunNext(); });
}

void FairPool::RunNext() {
  MutexLock lock(mutex_);
  const bool newest_first = turns_.size() > kInOrderMax;
  Queue* const queue = TakeNext(turns_);
  Task job = TakeNext(queue->jobs);
  if (!queue->jobs.empty()) turns_.insert(newest_first ? turns_.begin() : turns_.end(), queue);
  lock.Unlock();
  std::move(job)();
}

}  // namespace garam
