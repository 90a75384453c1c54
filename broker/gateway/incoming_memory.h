// Limits the memory of partly received requests that are longer than one read.
//
// A request reserves memory in steps, as its bytes arrive. At the limit, requests wait in FIFO
// order. One request at a time may exceed the limit until it is complete, so partly received
// requests cannot deadlock. Together they hold at most the limit plus one request.
//
// Threads:   any.
// Ownership: must outlive its shares.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "common/executor.h"
#include "common/mutex.h"

namespace garam {

class IncomingMemory {
 public:
  // The memory that one request has reserved. The destructor releases it. Move-only.
  class Share {
   public:
    Share() = default;
    Share(Share&& other) noexcept { Swap(other); }
    Share& operator=(Share&& other) noexcept {
      Swap(other);
      return *this;
    }
    ~Share() {
      if (memory_ != nullptr) memory_->Release(bytes_, over_limit_);
    }

    // Takes over the reservation of `more`.
    void Join(Share more);
    size_t bytes() const { return bytes_; }
    // Whether this share is the one that may exceed the limit. Other requests may be waiting for
    // it.
    bool over_limit() const { return over_limit_; }

   private:
    friend class IncomingMemory;
    Share(IncomingMemory* memory, size_t bytes, bool over_limit)
        : memory_(memory), bytes_(bytes), over_limit_(over_limit) {}
    void Swap(Share& other) {
      std::swap(memory_, other.memory_);
      std::swap(bytes_, other.bytes_);
      std::swap(over_limit_, other.over_limit_);
    }

    IncomingMemory* memory_ = nullptr;
    size_t bytes_ = 0;
    bool over_limit_ = false;
  };
  using Granted = absl::AnyInvocable<void(Share) &&>;

  explicit IncomingMemory(size_t bytes_max) : bytes_max_(bytes_max) {}
  IncomingMemory(const IncomingMemory&) = delete;
  IncomingMemory& operator=(const IncomingMemory&) = delete;

  // Adds `bytes` to `share`. Returns false if the caller must wait for them with WhenGranted.
  bool Grow(size_t bytes, Share& share);
  // Adds bytes that are already allocated, even if they exceed the limit.
  void GrowAnyway(size_t bytes, Share& share);
  // Queues for `bytes`, and then posts `granted` with a new share to `executor`, which must outlive
  // the wait. If the share is not needed by then, the callback can simply drop it.
  void WhenGranted(size_t bytes, Executor& executor, Granted granted);

  size_t used();

 private:
  struct Waiter {
    size_t bytes;
    Executor* executor;
    Granted granted;
  };

  bool FitsLocked(size_t bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return used_ < bytes_max_ && bytes <= bytes_max_ - used_;
  }
  void Release(size_t bytes, bool over_limit);
  void WakeWaiters();

  const size_t bytes_max_;
  Mutex mutex_;
  size_t used_ ABSL_GUARDED_BY(mutex_) = 0;
  bool has_share_over_limit_ ABSL_GUARDED_BY(mutex_) = false;
  std::deque<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
