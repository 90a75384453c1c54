// An answer that is gathered from several places.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace garam {

// Counts the parts that are still missing, and runs `all_here` after the last has come.
//
//   PartialResponses parts([request, response] { request->Answer(*response); });
//   for (…) Ask(…, parts.Expect([response, i](Result part) { … }));
//   parts.AllRequested();
//
// Threads: one at a time.
class PartialResponses {
 public:
  // `all_here` may use what each `take` keeps alive.
  explicit PartialResponses(absl::AnyInvocable<void() &&> all_here)
      : state_(std::make_shared<State>(std::move(all_here))) {}

  // The completion of one more part, to be called once. It hands the part to `take`.
  template <class Take>
  [[nodiscard]] auto Expect(Take take) {
    ++state_->missing;
    return [state = state_, take = std::move(take)](auto&& part) mutable {
      take(std::forward<decltype(part)>(part));
      state->OneHere();
    };
  }

  // Call it once, when all parts have been asked for. Only a `take` may Expect more after that.
  void AllRequested() { state_->OneHere(); }

 private:
  struct State {
    explicit State(absl::AnyInvocable<void() &&> done) : all_here(std::move(done)) {}
    void OneHere() {
      if (--missing == 0) std::move(all_here)();
    }

    absl::AnyInvocable<void() &&> all_here;
    size_t missing = 1;  // AllRequested counts as one.
  };

  std::shared_ptr<State> state_;
};

}  // namespace garam
