// Lets many callers share one catch-up of the metadata (broker/metadata_catch_up.h). At most one is
// in progress, and a caller never uses one that began before its call.
//
// Threads:   one executor.
// Ownership: it must outlive the catch-up in progress.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"

namespace garam {

class SharedCatchUp {
 public:
  using Done = absl::AnyInvocable<void(absl::Status) &&>;

  // `catch_up` must complete later, on the same executor.
  explicit SharedCatchUp(std::function<void(Done)> catch_up) : catch_up_(std::move(catch_up)) {}

  void Await(Done done) {
    waiting_.push_back(std::move(done));
    if (!running_) Start();
  }

 private:
  void Start() {
    running_ = true;
    catch_up_([this, served = std::exchange(waiting_, {})](const absl::Status& status) mutable {
      for (Done& done : served) std::move(done)(status);
      running_ = false;
      if (!waiting_.empty()) Start();
    });
  }

  const std::function<void(Done)> catch_up_;
  std::vector<Done> waiting_;
  bool running_ = false;
};

}  // namespace garam
