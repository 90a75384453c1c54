// Serves transaction calls (markers and joins) for the partitions on this broker. The calls come
// from other brokers or from this one.
//
// Threads:   executor 0, where `done` runs too.
// Ownership: the executors and the partitions must outlive all calls in progress.
#pragma once

#include <vector>

#include "broker/partition/lifecycle/partition_set.h"
#include "broker/peers/transactions.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

// Responds within a bounded time. A call that takes too long, or would delay the finished ones,
// gets kTimedOut, and the caller retries it.
void ServeTransactions(const std::vector<Executor*>& executors, const Clock& clock,
                       const PartitionSet& partitions, std::vector<TransactionCall> calls,
                       TransactionsDone done);

}  // namespace garam
