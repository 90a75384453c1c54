// The earliest sequence that each new producer has sent to a partition which has not stored a batch
// of it yet.
//
// An unknown producer may begin with any sequence. If its first batch is refused with a retriable
// error and the next one in flight is stored, the first can never be stored. So the later batches
// are out of order until the earliest one has come again.
//
// Threads: the partition's shard. Memory: some 40 bytes a producer, at most 2 * kKept of them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/partition/recent_producers.h"
#include "common/clock.h"
#include "common/transaction.h"

namespace garam {

class FirstSequences {
 public:
  // A client that has not sent the batch again for so long has given it up. Twice the default of
  // request.timeout.ms.
  static constexpr Duration kAwaitedFor = std::chrono::seconds(60);

  // A batch of an unknown producer has arrived, whatever becomes of it.
  void Note(const ProducerIdentity& producer, int32_t sequence, MonoTime now) {
    if (!AwaitedBefore(producer, sequence, now)) first_.Put(producer, {sequence, now});
  }
  // The sequence that has to be stored before `sequence`, if there is one.
  std::optional<int32_t> AwaitedBefore(const ProducerIdentity& producer, int32_t sequence,
                                       MonoTime now) const {
    const std::optional<First> first = first_.Find(producer);
    if (!first || now - first->sent_at >= kAwaitedFor) return std::nullopt;
    // Sequences begin at 0 again after INT32_MAX.
    const int64_t ahead = (int64_t{sequence} - first->sequence) & INT32_MAX;
    if (ahead == 0 || ahead > INT32_MAX / 2) return std::nullopt;
    return first->sequence;
  }
  // The log has a batch of the producer.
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
