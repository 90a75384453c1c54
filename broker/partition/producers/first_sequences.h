// The earliest sequence number that each unknown producer has sent to a partition, kept until the
// partition stores a batch of that producer (docs/design/producers.md).
//
// An unknown producer may start at any sequence number. Suppose that its first batch fails with a
// retriable error and its second one, already in flight, is stored. The retry of the first would
// then be out of order, and could never be stored. The leader therefore rejects the later batches
// until the earliest one has been retried.
//
// Threads: the partition's shard.
// Memory:  about 40 bytes per producer, for at most 2 * kKept producers.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/partition/producers/recent_producers.h"
#include "common/clock.h"
#include "common/types/transaction.h"

namespace garam {

class FirstSequences {
 public:
  // A client that has not retried a batch for this long is assumed to have abandoned it. Twice the
  // default of request.timeout.ms.
  static constexpr Duration kAwaitedFor = std::chrono::seconds(60);

  // Records that a batch of an unknown producer has arrived, whether or not it will be accepted.
  void Note(const ProducerIdentity& producer, int32_t sequence, MonoTime now) {
    if (!AwaitedBefore(producer, sequence, now)) first_.Put(producer, {sequence, now});
  }
  // Returns the earlier sequence number that must be stored before `sequence`, if there is one.
  std::optional<int32_t> AwaitedBefore(const ProducerIdentity& producer, int32_t sequence,
                                       MonoTime now) const {
    const std::optional<First> first = first_.Find(producer);
    if (!first || now - first->sent_at >= kAwaitedFor) return std::nullopt;
    // Sequence numbers wrap to 0 after INT32_MAX.
    const int64_t ahead = (int64_t{sequence} - first->sequence) & INT32_MAX;
    if (ahead == 0 || ahead > INT32_MAX / 2) return std::nullopt;
    return first->sequence;
  }
  // Call it when a batch of the producer is in the log.
  void Forget(const ProducerIdentity& producer) { first_.Erase(producer); }
  void Clear() { first_.Clear(); }

 private:
  static constexpr size_t kKept = 5'000;

  struct First {
    int32_t sequence;
    MonoTime sent_at;
  };

  RecentProducers<First> first_{kKept};
};

}  // namespace garam
