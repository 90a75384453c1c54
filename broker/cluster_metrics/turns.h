// Much work on an event loop, a little a turn, so that clients are served in between.
//
// Threads:   RunInTurns from any; everything else on the executor.
// Ownership: the executor outlives the work. What is under way keeps itself.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "common/executor.h"

namespace garam {

class Turns : public std::enable_shared_from_this<Turns> {
 public:
  // Begins with one item, and calls `done` once it has what it waits for.
  using Work = std::function<void(size_t item, Task done)>;

  Turns(Executor& executor, size_t items, Work work, Task all_done)
      : executor_(executor),
        items_(items),
        work_(std::move(work)),
        all_done_(std::move(all_done)) {}

  void Run() {
    constexpr size_t kItemsATurn = 16;
    for (size_t i = 0; i < kItemsATurn && next_ < items_; ++i) {
      ++open_;
      work_(next_++, [self = shared_from_this()] { self->End(); });
    }
    if (next_ == items_) return End();
    executor_.Post([self = shared_from_this()] { self->Run(); });
  }

 private:
  void End() {
    if (--open_ == 0) std::exchange(all_done_, nullptr)();
  }

  Executor& executor_;
  const size_t items_;
  const Work work_;
  Task all_done_;
  size_t next_ = 0;
  size_t open_ = 1;  // One for those that have not begun.
};

// Begins `work` for each of so many items; then, on `executor`, `all_done`.
inline void RunInTurns(Executor& executor, size_t items, Turns::Work work, Task all_done) {
  auto turns = std::make_shared<Turns>(executor, items, std::move(work), std::move(all_done));
  executor.Post([turns = std::move(turns)] { turns->Run(); });
}

}  // namespace garam
