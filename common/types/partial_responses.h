// Assembles a response from parts that arrive separately.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace garam {

// Counts the outstanding parts, and runs `on_complete` after the last one has arrived.
//
//   PartialResponses parts([request, response] { request->Answer(*response); });
//   for (…) Ask(…, parts.Expect([response, i](Result part) { … }));
//   parts.AllRequested();
//
// Threads: one at a time.
class PartialResponses {
 public:
  // `on_complete` may use any object that every `take` keeps alive.
  explicit PartialResponses(absl::AnyInvocable<void() &&> on_complete)
      : state_(std::make_shared<State>(std::move(on_complete))) {}

  // Returns the callback for one more part. It must be called once, and passes the part to `take`.
  template <class Take>
  [[nodiscard]] auto Expect(Take take) {
    ++state_->missing;
    return [state = state_, take = std::move(take)](auto&& part) mutable {
      take(std::forward<decltype(part)>(part));
      state->CountDown();
    };
  }

  // Call once, after requesting all parts. Afterwards only a `take` may call Expect.
  void AllRequested() { state_->CountDown(); }

 private:
  struct State {
    explicit State(absl::AnyInvocable<void() &&> done) : on_complete(std::move(done)) {}
    void CountDown() {
      if (--missing == 0) std::move(on_complete)();
    }

    absl::AnyInvocable<void() &&> on_complete;
    size_t missing = 1;  // AllRequested counts as one.
  };

  std::shared_ptr<State> state_;
};

}  // namespace garam
