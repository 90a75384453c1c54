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

}  // namespace

absl::Status FailedBatches::OnFailure(const Batch& batch, absl::Status error) {
  if (!batch.sequences.idempotent()) return error;
  if (ErrcOf(error) == Errc::kOutOfOrderSequence) {
    const size_t key = KeyOf(batch, batch.sequences.first);
    if (const std::optional<Errc> previous = errors_.Find(key)) {
      // A failure is passed on once. If the client abandons the previous batch, the retry of this
      // one is told of the gap.
      errors_.Erase(key);
      error = MakeError(*previous, "the producer's previous batch has failed; retry both");
    }
  }
  if (kafka::IsRetriable(ToErrorCode(error))) {
    errors_.Put(KeyOf(batch, batch.sequences.next), ErrcOf(error));
  }
  return error;
}

}  // namespace garam
