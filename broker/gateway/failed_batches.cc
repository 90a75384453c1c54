#include "broker/gateway/failed_batches.h"

#include <optional>

#include "absl/hash/hash.h"
#include "broker/gateway/error_map.h"

namespace garam {
namespace {

// An idempotent producer has at most five batches of a partition in flight.
constexpr int kLaterBatchesMax = 4;

size_t KeyOf(const FailedBatches::Batch& batch, int32_t sequence) {
  return absl::HashOf(batch.topic, batch.topic_id, batch.partition, batch.sequences.producer_id,
                      batch.sequences.epoch, sequence);
}

// Every client retries these two errors. Some others are retriable in the protocol only: for
// example, librdkafka 2.0 drops a batch after CORRUPT_MESSAGE.
Errc ErrorAfter(kafka::ErrorCode previous) {
  return previous == kafka::ErrorCode::kNotLeaderOrFollower ? Errc::kNotLeader
                                                            : Errc::kNotEnoughReplicas;
}

}  // namespace

absl::Status FailedBatches::OnFailure(const Batch& batch, absl::Status error) {
  if (!batch.sequences.idempotent()) return error;
  int batches_left = kLaterBatchesMax;
  if (ErrcOf(error) == Errc::kOutOfOrderSequence) {
    const size_t key = KeyOf(batch, batch.sequences.first);
    const std::optional<Failure> previous = failures_.Find(key);
    if (!previous) return error;
    failures_.Erase(key);
    batches_left = previous->batches_left - 1;
    error = MakeError(previous->next_error, "the producer's previous batch has failed; retry both");
  }
  const kafka::ErrorCode code = ToErrorCode(error);
  if (batches_left > 0 && kafka::IsRetriable(code)) {
    failures_.Put(KeyOf(batch, batch.sequences.next), {ErrorAfter(code), batches_left});
  }
  return error;
}

}  // namespace garam
