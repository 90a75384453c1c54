// The last batch of each idempotent producer that a replica has rejected with a retriable error
// (docs/design/producers.md).
//
// The producer's next batch may already be in flight, and arrive when the cause has passed. It gets
// the same error instead of a sequence gap, so the client retries both with their sequence numbers.
//
// Threads: the partition's shard.
// Memory:  about 50 bytes per producer, for at most 2 * kKept producers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/partition/producers/producer_state.h"
#include "broker/partition/producers/recent_producers.h"
#include "common/status.h"

namespace garam {

class RejectedBatches {
 public:
  // Records that `batch` has failed with `error` before its append.
  void Add(const ProducerBatch& batch, Errc error) {
    if (batch.producer_id < 0 || batch.base_sequence < 0 || !IsRetriable(error)) return;
    // Sequence numbers wrap to 0 after INT32_MAX.
    const int64_t next = (int64_t{batch.base_sequence} + batch.last_offset_delta + 1) & INT32_MAX;
    last_.Put({batch.producer_id, batch.epoch}, {static_cast<int32_t>(next), error});
  }

  // The error of the producer's last rejected batch, if `batch` directly follows that one. Once
  // `batch` is added too, its retry gets no error from here, so a lasting gap is still reported.
  std::optional<Errc> ErrorBefore(const ProducerBatch& batch) const {
    const std::optional<Rejection> last = last_.Find({batch.producer_id, batch.epoch});
    if (!last || last->next_sequence != batch.base_sequence) return std::nullopt;
    return last->error;
  }

 private:
  static constexpr size_t kKept = 1'000;

  struct Rejection {
    int32_t next_sequence;
    Errc error;
  };

  static bool IsRetriable(Errc error) {
    return error == Errc::kNotLeader || error == Errc::kLeaderNotReady ||
           error == Errc::kNotEnoughReplicas || error == Errc::kStorage ||
           error == Errc::kTimedOut || error == Errc::kThrottled;
  }

  RecentProducers<Rejection> last_{kKept};
};

}  // namespace garam
