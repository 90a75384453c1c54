// The state of one transactional id: its current producer and its latest transaction.
//
// Threads: plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "common/types/topic_partition.h"
#include "common/types/transaction.h"

namespace garam {

// The values are Kafka's. The last two are never stored.
enum class TransactionStatus : int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,  // Decided; some partitions may still lack the marker.
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
  kDead = 6,
  kPrepareEpochFence = 7,
};

// The name that clients and tools use.
std::string_view NameOf(TransactionStatus status);
std::optional<TransactionStatus> TransactionStatusNamed(std::string_view name);

struct TransactionState {
  ProducerIdentity producer{};
  // The producer id that the same client had in the previous epoch. -1 if that epoch belonged to
  // another client, or if there was none.
  int64_t previous_producer_id = -1;
  // If `producer` has exhausted its epochs: the id that replaces it when the transaction completes.
  // Otherwise -1.
  int64_t next_producer_id = -1;
  TransactionStatus status = TransactionStatus::kEmpty;
  int32_t timeout_ms = 0;
  std::set<TopicPartition> partitions{};
  int64_t started_ms = -1;
  int64_t updated_ms = 0;
  int16_t client_version = 0;  // The transaction.version that the client uses.
  Offset logged_at{-1};        // The offset of the id's last applied record.
  // No abort of this epoch was decided after this offset. Derived from the log, like `logged_at`.
  Offset no_abort_after{-1};

  bool ending() const {
    return status == TransactionStatus::kPrepareCommit ||
           status == TransactionStatus::kPrepareAbort;
  }
  bool ended() const {
    return status == TransactionStatus::kCompleteCommit ||
           status == TransactionStatus::kCompleteAbort;
  }
  // Meaningful only if ending() or ended().
  TransactionResult result() const {
    return status == TransactionStatus::kPrepareCommit ||
                   status == TransactionStatus::kCompleteCommit
               ? TransactionResult::kCommit
               : TransactionResult::kAbort;
  }
  friend bool operator==(const TransactionState&, const TransactionState&) = default;
};

}  // namespace garam
