// A queue with random access whose copies share all but the newest elements. Copying it costs a
// pointer for every `kChunk` elements, so an event loop can hand a long queue to another thread.
//
// Threads: each copy belongs to one thread at a time; the shared chunks never change.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "common/check.h"

namespace garam {

template <class T, size_t kChunk = 1024>
class ChunkedQueue {
 public:
  size_t size() const { return full_.size() * kChunk + newest_.size() - popped_; }
  bool empty() const { return size() == 0; }
  // Index 0 is the oldest element.
  const T& operator[](size_t i) const {
    const size_t chunk = (popped_ + i) / kChunk;
    return (chunk < full_.size() ? *full_[chunk] : newest_)[(popped_ + i) % kChunk];
  }
  // Returns the index of the first element for which `before` is false. `before` must be true for a
  // prefix of the queue only.
  template <class Predicate>
  size_t PartitionPoint(Predicate before) const {
    size_t low = 0;
    for (size_t high = size(); low < high;) {
      const size_t middle = low + (high - low) / 2;
      if (before((*this)[middle])) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  void Push(const T& element) {
    newest_.push_back(element);
    if (newest_.size() < kChunk) return;
    full_.push_back(std::make_shared<const std::vector<T>>(std::exchange(newest_, {})));
  }
  // Removes the `count` oldest elements.
  void Pop(size_t count) {
    GARAM_CHECK(count <= size(), "count {}, size {}", count, size());
    popped_ += count;
    full_.erase(full_.begin(), full_.begin() + static_cast<std::ptrdiff_t>(popped_ / kChunk));
    popped_ %= kChunk;
    if (empty()) *this = ChunkedQueue();
  }

 private:
  std::vector<std::shared_ptr<const std::vector<T>>> full_;
  std::vector<T> newest_;  // Fewer than kChunk.
  size_t popped_ = 0;      // Elements removed from the first chunk.
};

}  // namespace garam
