// Batches of idempotent producers, without their records.
#pragma once

#include <cstdint>

#include "broker/partition/producers/producer_state.h"

namespace garam {

inline constexpr int32_t kLastSequence = INT32_MAX;

// A batch of `count` records; the base offset is ten times the index it is meant for.
inline ProducerBatch Batch(int64_t id, int16_t epoch, int32_t sequence, int32_t count = 1,
                           int64_t index = 0) {
  return {id, epoch, sequence, count - 1, Offset(index * 10), 1000 + index};
}

// The same as a part of a transaction.
inline ProducerBatch Transactional(ProducerBatch batch) {
  batch.step = TransactionStep::kRecords;
  return batch;
}

// The marker that ends one.
inline ProducerBatch Marker(int64_t id, int16_t epoch, int64_t index = 0,
                            int32_t coordinator_epoch = 0, int64_t decision_offset = -1) {
  ProducerBatch batch = Batch(id, epoch, -1, 1, index);
  batch.step = TransactionStep::kAbort;
  batch.coordinator_epoch = coordinator_epoch;
  batch.decision_offset = Offset(decision_offset);
  return batch;
}

}  // namespace garam
