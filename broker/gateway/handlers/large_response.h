// Helpers for responses that are large or slow to build. Such a response reserves its memory first,
// and is built in chunks so that the shard can serve other requests in between.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "broker/gateway/request.h"
#include "common/run_in_steps.h"

namespace garam {

// Calls `build` once `bytes`, the estimated size of the response, are charged to the response
// memory. A small response is built immediately, without a charge.
template <class Build>
void WithResponseMemory(const RequestPtr& request, size_t bytes, Build build) {
  constexpr size_t kUnchargedBytesMax = 64 << 10;
  if (bytes <= kUnchargedBytesMax) return build();
  ShardServices& services = request->services();
  MemoryBudget& budget = services.memory->answers;
  bytes = std::min(bytes, budget.bytes_max() / 4);  // A larger charge might never fit.
  MemoryBudget::Charge charge;
  if (budget.TryCharge(bytes, charge)) {
    request->HoldForAnswer(std::move(charge));
    return build();
  }
  budget.WhenFits(bytes, services.executor(),
                  [request, build = std::move(build)](MemoryBudget::Charge granted) mutable {
                    request->HoldForAnswer(std::move(granted));
                    build();
                  });
}

// Calls `step` once per iteration of the event loop, until it returns false or the client
// disconnects.
template <class Step>
void RunInChunks(RequestPtr request, Step step) {
  if (request->finished() || !step()) return;
  Executor& executor = request->services().executor();
  RunInSteps(executor, [request = std::move(request), step = std::move(step)]() mutable {
    request->StartClock();
    const bool more = !request->finished() && step();
    request->StopClock();
    return more;
  });
}

}  // namespace garam
