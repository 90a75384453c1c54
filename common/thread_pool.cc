#include "common/thread_pool.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

namespace garam {

ThreadPool::ThreadPool(const std::string& name, size_t threads_max, size_t background_threads_max,
                       ThreadPriority priority)
    : normal_{name, threads_max, priority},
      bulk_{name + "-blk", threads_max, ThreadPriority::kBulk},
      compute_{name + "-cpu", std::max(1U, std::thread::hardware_concurrency()),
               ThreadPriority::kBulk},
      background_{name + "-bg", background_threads_max, ThreadPriority::kIdle} {}

ThreadPool::~ThreadPool() { Stop(); }

void ThreadPool::SubmitTo(Lane& lane, Task job) {
  std::unique_lock lock(lane.mutex);
  if (lane.stopped) return;
  lane.jobs.push_back(std::move(job));
  if (lane.idle.empty()) {
    if (lane.threads.size() == lane.threads_max) return;
    lane.threads.emplace_back(
        [&lane, &wakeup = lane.wakeups.emplace_back()] { Run(lane, wakeup); });
    return;
  }
  std::condition_variable* const wakeup = lane.idle.back();
  lane.idle.pop_back();
  lock.unlock();  // Otherwise the thread would wake up only to wait for the mutex.
  wakeup->notify_one();
}

void ThreadPool::Stop() {
  Stop(normal_);
  Stop(bulk_);
  Stop(compute_);
  Stop(background_);
}

void ThreadPool::Stop(Lane& lane) {
  std::vector<std::thread> threads;
  {
    std::lock_guard lock(lane.mutex);
    lane.stopped = true;
    threads.swap(lane.threads);
    for (std::condition_variable& wakeup : lane.wakeups) wakeup.notify_one();
  }
  for (std::thread& thread : threads) thread.join();
}

// Before `busy` changes.
void ThreadPool::Lane::CountBusyTime() {
  const MonoTime now = MonoTime::clock::now();
  busy_time += busy * (now - std::exchange(busy_until, now));
}

Duration ThreadPool::busy_time() {
  Duration sum{};
  for (Lane* const lane : {&normal_, &bulk_}) {
    std::lock_guard lock(lane->mutex);
    lane->CountBusyTime();
    sum += lane->busy_time;
  }
  return sum;
}

void ThreadPool::Run(Lane& lane, std::condition_variable& wakeup) {
  pthread_setname_np(pthread_self(), lane.name.c_str());
  SetThreadPriority(lane.priority);
  std::unique_lock lock(lane.mutex);
  while (true) {
    while (!lane.stopped && lane.jobs.empty()) {
      lane.idle.push_back(&wakeup);
      wakeup.wait(lock);
      std::erase(lane.idle, &wakeup);  // The thread may have woken spuriously.
    }
    if (lane.jobs.empty()) return;
    Task job = std::move(lane.jobs.front());
    lane.jobs.pop_front();
    lane.CountBusyTime();
    ++lane.busy;
    lock.unlock();
    std::move(job)();
    job = nullptr;  // Its captures go now, not when the next job comes.
    lock.lock();
    lane.CountBusyTime();
    --lane.busy;
  }
}

}  // namespace garam
