#include "broker/asio/asio_executor.h"

#include <pthread.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <future>
#include <optional>

#include "common/check.h"
#include "common/thread_priority.h"

namespace garam {
namespace {

// A burst may grow the queue; more than this many slots are not kept for the next one.
constexpr size_t kSlotsKept = 16 * 1024;

// Background tasks that have waited this long run even if other tasks are ready. They then run for
// as long as they have waited, up to the maximum.
constexpr Duration kBackgroundWaitMax = Millis(1);
constexpr Duration kBackgroundRunMax = Millis(10);

thread_local const ShardLoop* loop_of_thread = nullptr;

}  // namespace

// The hint 1 tells Asio that one thread runs the context, which spares it wake-ups.
ShardLoop::ShardLoop(std::string name)
    : name_(std::move(name)),
      context_(1),
      work_(context_.get_executor()),
      wakeup_(context_, ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      timer_(context_) {
  WaitForWakeup();
}

ShardLoop::~ShardLoop() { Stop(); }

void ShardLoop::Start() {
  thread_ = std::thread([this] { Run(); });
}

void ShardLoop::Run() {
  pthread_setname_np(pthread_self(), name_.substr(0, 15).c_str());
  SetThreadPriority(ThreadPriority::kPrompt);
  loop_of_thread = this;
  context_.run();
  loop_of_thread = nullptr;
}

void ShardLoop::Stop() {
  {
    std::lock_guard lock(mutex_);
    if (stopped_) return;
    stopped_ = true;
  }
  context_.stop();
  if (thread_.joinable()) thread_.join();
  DestroyPending();
}

void ShardLoop::DestroyPending() {
  std::vector<Task> queue;
  {
    std::lock_guard lock(mutex_);
    queue.swap(queue_);
  }
  // A destructor may call back into Post (refused by now), PostAt or Cancel: out of the containers
  // first, then destroyed.
  for (Task& task : queue) Task(std::move(task));
  while (!background_.empty()) std::exchange(background_, {});
  timers_.Clear();
}

void ShardLoop::RunAndWait(Task task) {
  if (RunningHere()) return std::move(task)();
  // The promise lives in the task: it must not go away while the other thread is still in it.
  std::promise<void> ran;
  std::future<void> ran_or_dropped = ran.get_future();
  Post([task = std::move(task), ran = std::move(ran)]() mutable {
    std::move(task)();
    ran.set_value();
  });
  ran_or_dropped.wait();
}

bool ShardLoop::RunningHere() const { return loop_of_thread == this; }

void ShardLoop::Post(Task task) {
  {
    std::lock_guard lock(mutex_);
    if (stopped_) return;  // `task` is destroyed by the caller's frame, outside the lock.
    queue_.push_back(std::move(task));
    if (scheduled_) return;
    scheduled_ = true;
  }
  if (RunningHere()) return boost::asio::post(context_, [this] { RunPosted(); });
  // Asio would wake the loop while it holds a lock, for which the loop would then have to wait.
  ::eventfd_write(wakeup_.native_handle(), 1);
}

void ShardLoop::WaitForWakeup() {
  wakeup_.async_read_some(boost::asio::buffer(&wakeup_count_, sizeof(wakeup_count_)),
                          [this](const boost::system::error_code& error, size_t /*bytes*/) {
                            GARAM_CHECK(!error, "{}: {}", name_, error.message());
                            RunPosted();
                            WaitForWakeup();
                          });
}

void ShardLoop::RunPosted() {
  {
    std::lock_guard lock(mutex_);
    running_.swap(queue_);
    scheduled_ = false;
  }
  for (Task& slot : running_) {
    Task task = std::move(slot);  // Its captures die before the next one runs.
    std::move(task)();
  }
  running_.clear();
  if (running_.capacity() > kSlotsKept) running_ = std::vector<Task>();
}

bool ShardLoop::HasPosted() {
  std::lock_guard lock(mutex_);
  return scheduled_;
}

void ShardLoop::PostBackground(Task task) {
  background_.push_back(std::move(task));
  if (std::exchange(background_scheduled_, true)) return;
  background_waits_since_ = MonoTime::clock::now();
  ScheduleBackground();
}

// Asio queues the handlers of ready sockets behind the first post, and so ahead of the second.
void ShardLoop::ScheduleBackground() {
  boost::asio::post(context_, [this] { boost::asio::post(context_, [this] { RunBackground(); }); });
}

void ShardLoop::RunBackground() {
  const MonoTime began = MonoTime::clock::now();
  const Duration waited = began - background_waits_since_;
  const bool is_overdue = waited >= kBackgroundWaitMax;
  if (!is_overdue && HasPosted()) return ScheduleBackground();
  const MonoTime until = is_overdue ? began + std::min(waited, kBackgroundRunMax) : began;
  do {
    Task task = std::move(background_.front());
    background_.pop_front();
    std::move(task)();
    background_waits_since_ = MonoTime::clock::now();
  } while (!background_.empty() && background_waits_since_ < until);
  background_scheduled_ = !background_.empty();
  if (background_scheduled_) ScheduleBackground();
}

TimerId ShardLoop::PostAt(MonoTime when, Task task) {
  const TimerId id = timers_.Add(when, std::move(task));
  Arm();
  return id;
}

// The Asio timer stays armed: firing for nothing once is cheaper than arming it again each time.
void ShardLoop::Cancel(TimerId timer) { timers_.Cancel(timer); }

void ShardLoop::Arm() {
  const std::optional<MonoTime> first = timers_.first();
  if (!first || (armed_ && armed_for_ <= *first)) return;
  armed_ = true;
  armed_for_ = *first;
  timer_.expires_at(*first);  // Cancels the wait for the later deadline.
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) FireDue();
  });
}

// The timers that the tasks add share one system call.
void ShardLoop::FireDue() {
  armed_ = true;
  armed_for_ = MonoTime::min();
  timers_.RunDue(MonoTime::clock::now(), timers_.newest());
  armed_ = false;
  Arm();
}

}  // namespace garam
