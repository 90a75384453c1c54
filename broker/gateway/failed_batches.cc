#include "broker/gateway/failed_batches.h"

#include <optional>

#include "absl/hash/hash.h"
#include "broker/gateway/error_map.h"

namespace garam {
namespace {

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
  if (ErrcOf(error) == Errc::kOutOfOrderSequence) {
    const size_t key = KeyOf(batch, batch.sequences.first);
    if (const std::optional<Errc> retriable = errors_.Find(key)) {
      // A failure counts once. If the client abandons the previous batch, the retry of this one is
      // told of the gap.
      errors_.Erase(key);
      error = MakeError(*retriable, "the producer's previous batch has failed; retry both");
    }
  }
  const kafka::ErrorCode code = ToErrorCode(error);
  if (kafka::IsRetriable(code)) errors_.Put(KeyOf(batch, batch.sequences.next), ErrorAfter(code));
  return error;
}

}  // namespace garam
