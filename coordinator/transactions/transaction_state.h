// What is known of one transactional id: who produces under it, and its last transaction.
//
// Threads: plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "common/topic_partition.h"
#include "common/transaction.h"

namespace garam {

// The numbers are Kafka's; the last two it never stores.
enum class TransactionStatus : int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,  // Decided, and not yet known to all of its partitions.
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
  kDead = 6,
  kPrepareEpochFence = 7,
};

// As clients and tools name it.
std::string_view NameOf(TransactionStatus status);
std::optional<TransactionStatus> TransactionStatusNamed(std::string_view name);

struct TransactionState {
  ProducerIdentity producer{};
  // The id that the same producer had one epoch ago; -1: that was another producer, or nobody.
  int64_t previous_producer_id = -1;
  // Taken once the transaction has ended, for `producer` has no epochs left; -1: the id stays.
  int64_t next_producer_id = -1;
  TransactionStatus status = TransactionStatus::kEmpty;
  int32_t timeout_ms = 0;
  std::set<TopicPartition> partitions{};
  int64_t started_ms = -1;
  int64_t updated_ms = 0;
  int16_t client_version = 0;  // transaction.version, as the client speaks it.
  Offset logged_at{-1};        // The offset of the last record of the id that has been applied.

  bool ending() const {
    return status == TransactionStatus::kPrepareCommit ||
           status == TransactionStatus::kPrepareAbort;
  }
  bool ended() const {
    return status == TransactionStatus::kCompleteCommit ||
           status == TransactionStatus::kCompleteAbort;
  }
  // Of a transaction that is ending or has ended.
  TransactionResult result() const {
    return status == TransactionStatus::kPrepareCommit ||
                   status == TransactionStatus::kCompleteCommit
               ? TransactionResult::kCommit
               : TransactionResult::kAbort;
  }
  friend bool operator==(const TransactionState&, const TransactionState&) = default;
};

}  // namespace garam
