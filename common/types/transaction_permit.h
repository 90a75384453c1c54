// A partition's permission for one request to write in one transaction (KIP-890). The request
// obtains the permit before it is verified with the transaction coordinator, and presents it with
// its records. The transaction's marker withdraws the permit permanently.
//
// Threads: a plain value.
#pragma once

#include <cstdint>

#include "common/ids.h"

namespace garam {

// The default permits nothing.
struct TransactionPermit {
  // The first offset of the transaction if it is open in the partition; otherwise -1.
  Offset open_from{-1};
  // If the transaction is not open yet: the ticket that allows the request to open it (see
  // broker/partition/producers/joining_producers.h).
  uint64_t ticket = 0;
  // Set by the request: its producer starts each transaction at sequence 0 (transaction.version 2).
  bool starts_at_zero = false;

  // If false, the coordinator must verify the transaction before the permit is used.
  bool open() const { return open_from >= Offset(0); }

  friend bool operator==(const TransactionPermit&, const TransactionPermit&) = default;
};

}  // namespace garam
