// Limits how many segment chunks the replicas of one shard copy at once. Each source broker has its
// own slots, so a slow source delays only the copies from it.
//
// Threads:   the shard's.
// Ownership: the executor outlives it.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <utility>

#include "common/executor.h"
#include "common/ids.h"

namespace garam {

class CopySlots {
 public:
  static constexpr size_t kSlotsPerSource = 4;

  explicit CopySlots(Executor& executor) : executor_(executor) {}

  // Posts `granted` when a slot is free, in the order of the calls. The caller must then call
  // Release.
  void Acquire(NodeId source, Task granted) {
    Source& slots = sources_[source];
    if (slots.taken == kSlotsPerSource) return slots.waiting.push_back(std::move(granted));
    ++slots.taken;
    executor_.Post(std::move(granted));
  }

  void Release(NodeId source) {
    Source& slots = sources_[source];
    if (slots.waiting.empty()) {
      --slots.taken;
      return;
    }
    executor_.Post(std::move(slots.waiting.front()));
    slots.waiting.pop_front();
  }

 private:
  struct Source {
    size_t taken = 0;
    std::deque<Task> waiting;
  };

  Executor& executor_;
  std::map<NodeId, Source> sources_;
};

}  // namespace garam
