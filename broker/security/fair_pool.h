// Shares a pool's threads between the clients' addresses. The addresses that have waiting jobs take
// turns, so a flood of handshakes from one address delays another by one job at a time.
//
// Under overload the newest job runs first. The oldest connection is the next one to be closed for
// lack of room, so in order of arrival no handshake might complete.
//
// Addresses are hashed to a fixed number of queues, so a few of them share one.
//
// Threads:   any.
// Ownership: stop the underlying pool before this object is destroyed.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <list>
#include <string_view>

#include "common/executor.h"
#include "common/mutex.h"

namespace garam {

class FairPool {
 public:
  // Up to this many waiting jobs of one address, or waiting addresses, are served in order.
  static constexpr size_t kInOrderMax = 32;

  explicit FairPool(BlockingPool& threads);
  FairPool(const FairPool&) = delete;
  FairPool& operator=(const FairPool&) = delete;

  BlockingPool& For(std::string_view address);

 private:
  static constexpr size_t kQueueCount = 1024;

  struct Queue final : BlockingPool {
    void Submit(Task job) override { owner->Add(*this, std::move(job)); }

    FairPool* owner = nullptr;
    std::list<Task> jobs;
  };

  void Add(Queue& queue, Task job);
  void RunNext();

  BlockingPool& threads_;
  Mutex mutex_;  // Guards the queues' jobs too.
  std::array<Queue, kQueueCount> queues_;
  std::deque<Queue*> turns_ ABSL_GUARDED_BY(mutex_);  // The queues that have jobs.
};

}  // namespace garam
