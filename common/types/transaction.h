// Types shared by the transaction coordinator, the partitions that a transaction writes to, and the
// group coordinators whose offsets it commits.
//
// Threads: plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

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
  // The term of the coordinator that sends the marker. A partition rejects a marker from an older
  // coordinator.
  int32_t coordinator_epoch = -1;
  TransactionResult result = TransactionResult::kAbort;
  // Whether `producer_epoch` is higher than the epoch of the transaction's records (KIP-890). If
  // so, a duplicate of the marker cannot end the producer's next transaction.
  bool raises_epoch = false;
  // The offset of the decision in __transaction_state. It distinguishes transactions that share an
  // epoch. -1 if the epoch is raised, or if an operator aborts whichever transaction is open.
  Offset decision_offset{-1};
  // The coordinator has decided no abort of this epoch after this offset of its log. It is not
  // stored, and is absent if the coordinator cannot tell.
  std::optional<Offset> no_abort_after{};

  friend bool operator==(const TransactionMarker&, const TransactionMarker&) = default;
};

// An aborted transaction in one partition. read_committed consumers skip the producer's records in
// [first_offset, last_offset).
struct AbortedTransaction {
  int64_t producer_id = -1;
  Offset first_offset;
  Offset last_offset;  // The offset of the marker.

  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

// Per-partition limits. The leader accepts no new transaction while either one is reached.
struct TransactionLimits {
  size_t open_max = 50'000;
  size_t aborted_max = 1'000'000;  // Counts those whose records are still in the log.
};

}  // namespace garam
