// Answers that may be large, or take long to make: they wait for memory first, and are made in
// pieces, so that the shard serves others in between.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "broker/gateway/request.h"

namespace garam {

// Runs `make` once about `bytes` for the answer are charged: at once where that is little.
template <class Make>
void WithMemoryForAnswer(const RequestPtr& request, size_t bytes, Make make) {
  constexpr size_t kLittle = 64 << 10;
  if (bytes <= kLittle) return make();
  ShardServices& services = request->services();
  MemoryBudget& answers = services.memory->answers;
  bytes = std::min(bytes, answers.bytes_max() / 4);  // More may never be free at once.
  MemoryBudget::Charge charge;
  if (answers.TryCharge(bytes, charge)) {
    request->HoldForAnswer(std::move(charge));
    return make();
  }
  answers.WhenFits(bytes, services.executor(),
                   [request, make = std::move(make)](MemoryBudget::Charge granted) mutable {
                     request->HoldForAnswer(std::move(granted));
                     make();
                   });
}

// Calls `some`, which does a little each time, until it says that nothing is left; once a turn of
// the shard. Stops when the client has gone.
template <class Some>
void InTurns(RequestPtr request, Some some) {
  if (request->finished() || !some()) return;
  Executor& executor = request->services().executor();
  executor.Post([request = std::move(request), some = std::move(some)]() mutable {
    request->StartClock();
    InTurns(request, std::move(some));
    request->StopClock();
  });
}

}  // namespace garam
