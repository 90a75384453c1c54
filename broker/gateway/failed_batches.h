// The latest batches of idempotent producers that have failed with a retriable error
// (docs/design/producers.md).
//
// A producer's next batches may already be in flight, and reach the partition when the cause has
// passed. They get a retriable error instead of a sequence gap, so the client retries all of them
// with their sequence numbers.
//
// The gap is real if the client has abandoned the failed batch. One failure therefore replaces at
// most four errors, each of another batch. So an old entry does little harm, and none expires.
//
// Threads: one shard, which serves all requests of a connection.
// Memory:  at most 2.2 MiB.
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
  struct Failure {
    Errc next_error;
    int batches_left;  // How many more batches in a row may get `next_error`.
  };

  // By a hash of the next batch's producer, partition and first sequence number. A collision has
  // the effect of an old entry.
  RecentMap<size_t, Failure> failures_{kKept};
};

}  // namespace garam
