#include "common/background/scheduler.h"

#include <algorithm>
#include <utility>

namespace garam {

void BackgroundScheduler::Run(BackgroundWork work, size_t bytes, Task step, NodeId peer) {
  Queue& queue = queues_[static_cast<size_t>(work)];
  // A kind of work does not save up its share while it has no steps.
  queue.served = std::max(queue.served, last_served_);
  queue.steps.push_back({bytes, peer, std::move(step)});
  if (!is_scheduled_) ScheduleNext();
}

void BackgroundScheduler::ScheduleNext() {
  Queue* next = nullptr;
  for (Queue& queue : queues_) {
    if (!queue.steps.empty() && (next == nullptr || queue.served < next->served)) next = &queue;
  }
  is_scheduled_ = next != nullptr;
  if (next == nullptr) return;
  Step step = std::move(next->steps.front());
  next->steps.pop_front();
  last_served_ = std::exchange(next->served, next->served + step.bytes);
  const MonoTime now = clock_.Mono();
  const MonoTime at = budget_.Reserve(step.bytes, step.peer, now);
  Task run = lifetime_.Guard([this, task = std::move(step.task)]() mutable {
    std::move(task)();
    ScheduleNext();
  });
  if (at <= now) return executor_.PostBackground(std::move(run));
  executor_.PostAt(at, std::move(run));
}

}  // namespace garam
