#include "broker/app/shutdown_wait.h"

#include <utility>

#include "common/logging.h"

namespace garam {
namespace {

constexpr Duration kLoopCheckInterval = Millis(1000);
// Checks are counted instead of time, so that a pause of the whole process is not taken for a hang.
constexpr int kChecksOfHungLoop = 10;

}  // namespace

ShutdownWait::ShutdownWait(const Clock& clock, std::vector<Executor*> loops, Duration limit)
    : clock_(clock),
      loops_(std::move(loops)),
      deadline_(clock.Mono() + limit),
      next_check_(clock.Mono() + kLoopCheckInterval) {
  PingLoops();
}

bool ShutdownWait::IsOver() {
  const MonoTime now = clock_.Mono();
  if (now >= deadline_) {
    LogWarn("garam.shutdown.wait.ms has passed; partitions may become unwritable with this stop");
    return true;
  }
  next_check_ = now + kLoopCheckInterval;
  if (*unanswered_ == 0) {
    PingLoops();
  } else if (++checks_since_ping_ >= kChecksOfHungLoop) {
    LogWarn("not waiting for a safe stop, because an event loop hangs");
    return true;
  }
  return false;
}

void ShutdownWait::PingLoops() {
  checks_since_ping_ = 0;
  *unanswered_ = loops_.size();
  for (Executor* const loop : loops_) loop->Post([unanswered = unanswered_] { --*unanswered; });
}

}  // namespace garam
