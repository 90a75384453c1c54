#include "storage/log/pending_work.h"

#include "common/check.h"

namespace garam::storage {

void PendingWork::Post(Task task) {
  Begin();
  home_.Post([this, task = std::move(task)]() mutable {
    std::move(task)();
    End();
  });
}

void PendingWork::End() {
  GARAM_CHECK(count_ > 0);
  if (--count_ == 0 && idle_) std::exchange(idle_, nullptr)();
}

void PendingWork::WhenIdle(Task idle) {
  GARAM_CHECK(count_ > 0 && !idle_);
  idle_ = std::move(idle);
}

}  // namespace garam::storage
