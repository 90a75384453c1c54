// Words that the parts of a transaction share: its coordinator, the partitions that it writes to,
// and the groups whose offsets it commits.
//
// Threads: plain values.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/ids.h"

namespace garam {

// An instance of a producer: a newer one with the same id has a higher epoch.
struct ProducerIdentity {
  int64_t id = -1;
  int16_t epoch = -1;

  friend bool operator==(const ProducerIdentity&, const ProducerIdentity&) = default;
};

enum class TransactionResult : int8_t { kAbort = 0, kCommit = 1 };  // As in the log.

// Ends the transaction of one producer in one partition. It is stored as a control batch, which
// applications never see.
struct TransactionMarker {
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  // The term of the coordinator that decided: an older one's marker is refused.
  int32_t coordinator_epoch = -1;
  TransactionResult result = TransactionResult::kAbort;
  // The epoch is above that of the transaction's records (KIP-890). Then a marker that comes twice
  // cannot end the transaction after its own.
  bool raises_epoch = false;
  // Tells transactions of one epoch apart: where the decision is in the coordinator's log. -1 if
  // the epoch is raised, or an operator ends whatever is open.
  Offset decision_offset{-1};

  friend bool operator==(const TransactionMarker&, const TransactionMarker&) = default;
};

// Of one partition: the producer's records in [first_offset, last_offset) count for nothing.
struct AbortedTransaction {
  int64_t producer_id = -1;
  Offset first_offset;
  Offset last_offset;  // Of the marker.

  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

// What one partition keeps of transactions. At either bound its leader begins no new one.
struct TransactionLimits {
  size_t open_max = 50'000;
  size_t aborted_max = 1'000'000;  // While their records are in the log.
};

}  // namespace garam
