// The latest batches of idempotent producers that have failed with a retriable error
// (docs/design/producers.md).
//
// A producer's next batch may already be in flight, and reach the partition when the cause has
// passed. It gets a retriable error instead of a sequence gap, so the client retries both batches
// with their sequence numbers. Entries do not expire: an old one delays the report of a real gap by
// one retry.
//
// Threads: one shard, which serves all requests of a connection.
// Memory:  at most about 2 MiB.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "common/recent_map.h"
#include "common/records/record_batch.h"
#include "common/records/sequence.h"
#include "common/status.h"
#include "common/uuid.h"

namespace garam {

// The position of a batch among those of its producer.
struct BatchSequences {
  int64_t producer_id = -1;
  int16_t epoch = -1;
  int32_t first = -1;
  int32_t next = -1;  // The first sequence number of the producer's next batch.

  static BatchSequences Of(const RecordBatchView& batch) {
    return {batch.producer_id(), batch.producer_epoch(), batch.base_sequence(),
            SequenceAfter(batch.base_sequence(), int64_t{batch.last_offset_delta()} + 1)};
  }
  bool idempotent() const { return producer_id >= 0 && first >= 0; }
};

class FailedBatches {
 public:
  // Five requests in flight for each of 10,000 partitions.
  static constexpr size_t kKept = 50'000;

  struct Batch {
    std::string_view topic;  // A request has either the name or the id.
    TopicId topic_id;
    int32_t partition;
    BatchSequences sequences;
  };

  // Records that `batch` has failed, and returns the error for the client.
  absl::Status OnFailure(const Batch& batch, absl::Status error);

 private:
  // The error for the next batch, by a hash of its producer, partition and first sequence number. A
  // collision has the effect of an old entry.
  RecentMap<size_t, Errc> errors_{kKept};
};

}  // namespace garam
