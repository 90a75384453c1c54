// The production BlockingPool: a fixed number of threads, each started when work first needs it.
// Each kind of job has threads of its own. Those for background work run when no other thread of
// the machine wants to.
//
// Threads:   Submit from any; Stop from the owner's, not from a job.
// Ownership: the owner calls Stop (the destructor does) before what the jobs use goes away.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "common/clock.h"
#include "common/executor.h"
#include "common/thread_priority.h"

namespace garam {

class ThreadPool final : public BlockingPool {
 public:
  // `name` is the threads', 11 characters at most; the numbers are above 0. `priority` is that of
  // the threads for Submit.
  ThreadPool(const std::string& name, size_t threads_max, size_t background_threads_max = 1,
             ThreadPriority priority = ThreadPriority::kNormal);
  ~ThreadPool() override;
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  // Jobs start in the order of Submit. After Stop a job is destroyed without being run.
  void Submit(Task job) override { SubmitTo(normal_, std::move(job)); }
  void SubmitBulk(Task job) override { SubmitTo(bulk_, std::move(job)); }
  void SubmitCompute(Task job) override { SubmitTo(compute_, std::move(job)); }
  void SubmitBackground(Task job) override { SubmitTo(background_, std::move(job)); }
  // Runs what was submitted, then joins every thread. Idempotent.
  void Stop();

  // Time that jobs have taken so far, for Submit and SubmitBulk. Any thread.
  Duration busy_time();
  size_t threads_max() const { return normal_.threads_max; }

 private:
  // They share no lock: who holds one may have to give way.
  struct Lane {
    const std::string name;
    const size_t threads_max;
    const ThreadPriority priority;
    std::mutex mutex{};  // Guards what follows.
    std::deque<Task> jobs{};
    std::vector<std::thread> threads{};
    // One for each thread that waits. The last is woken first, because its memory is still cached.
    std::vector<std::condition_variable*> idle{};
    std::deque<std::condition_variable> wakeups{};  // One for each thread.
    int64_t busy = 0;                               // Threads that have one.
    Duration busy_time{};
    MonoTime busy_until{};  // What busy_time counts up to.
    bool stopped = false;

    void CountBusyTime();
  };

  static void SubmitTo(Lane& lane, Task job);
  static void Stop(Lane& lane);
  static void Run(Lane& lane, std::condition_variable& wakeup);

  Lane normal_;
  Lane bulk_;
  Lane compute_;
  Lane background_;
};

}  // namespace garam
