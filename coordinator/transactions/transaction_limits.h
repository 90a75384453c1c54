// Limits and timeouts of the transaction coordinator.
//
// Threads: plain values.
#pragma once

#include <cstddef>

#include "common/clock.h"

namespace garam {

struct TransactionalIdLimits {
  Duration timeout_max = Millis(900'000);  // The longest timeout that a producer may request.
  Duration id_expiration = std::chrono::hours(24 * 7);  // An id expires when unused for this long.
  // The interval between attempts to abort a transaction that has timed out.
  Duration abort_retry_interval = Millis(10'000);
  // How long a request waits for the previous transaction to complete before it fails with
  // kConcurrentTransactions.
  Duration wait_max = Millis(100);
  size_t ids_max = 100'000;        // Per partition of __transaction_state.
  size_t partitions_max = 10'000;  // Per transaction.
};

}  // namespace garam
