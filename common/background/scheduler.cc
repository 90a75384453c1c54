#include "common/background/scheduler.h"

#include <utility>

namespace garam {

void BackgroundScheduler::Run(Step step) {
  std::deque<Step>& queue = queues_[static_cast<size_t>(step.work)];
  queue.push_back(std::move(step));
  if (queue.size() == 1) ScheduleFirst(queue);
}

void BackgroundScheduler::ScheduleFirst(std::deque<Step>& queue) {
  while (!queue.empty() && queue.front().owner.ended()) queue.pop_front();
  if (queue.empty()) return;
  const Step& first = queue.front();
  const MonoTime now = clock_.Mono();
  const MonoTime at = budget_.Reserve(first.work, first.bytes, first.peer, now);
  Task run = lifetime_.Guard([this, &queue] {
    Step step = std::move(queue.front());
    queue.pop_front();
    ScheduleFirst(queue);
    if (!step.owner.ended()) std::move(step.task)();
  });
  if (at <= now) return executor_.PostBackground(std::move(run));
  executor_.PostAt(at, std::move(run));
}

}  // namespace garam
