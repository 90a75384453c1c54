// The client requests that wait for a partition's disk. If the disk hangs, they can be failed, so
// that their clients move to the new leader instead of waiting for a timeout.
//
// Threads:   the partition's shard.
// Ownership: a tracked completion may outlive it.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace garam {

class DiskWaiters {
 public:
  // Wraps `done`, which takes a StatusOr. It is called once: by the wrapper, or by FailAll.
  template <class Done>
  auto Track(Done done) {
    auto waiter = std::make_shared<WaiterFor<Done>>(std::move(done));
    if (waiters_.size() == waiters_.capacity()) {
      std::erase_if(waiters_, [](const auto& other) { return other.expired(); });
    }
    waiters_.push_back(waiter);
    return [waiter = std::move(waiter)](auto result) { waiter->Complete(std::move(result)); };
  }

  void FailAll(const absl::Status& reason) {
    for (const std::weak_ptr<Waiter>& weak : std::exchange(waiters_, {})) {
      if (const std::shared_ptr<Waiter> waiter = weak.lock()) waiter->Fail(reason);
    }
  }

 private:
  struct Waiter {
    virtual ~Waiter() = default;
    virtual void Fail(const absl::Status& reason) = 0;
  };

  template <class Done>
  struct WaiterFor final : Waiter {
    explicit WaiterFor(Done given) : done(std::move(given)) {}
    void Fail(const absl::Status& reason) override { Complete(reason); }
    // The completion is destroyed now, because it may hold the memory of its request.
    template <class Result>
    void Complete(Result&& result) {
      if (!done) return;
      Done taken = *std::move(done);
      done.reset();
      std::move(taken)(std::forward<Result>(result));
    }

    std::optional<Done> done;
  };

  std::vector<std::weak_ptr<Waiter>> waiters_;
};

}  // namespace garam
