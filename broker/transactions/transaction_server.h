// What partitions here do for transactions when this broker's peers ask, or it asks itself.
//
// Threads:   executor 0, where `done` runs too.
// Ownership: the executors and the partitions outlive what is under way.
#pragma once

#include <vector>

#include "broker/partition/partition_set.h"
#include "broker/peers/transactions.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

// Responds soon, with kTimedOut for a call that takes long or would hold up the finished ones. The
// caller repeats it.
void ServeTransactions(const std::vector<Executor*>& executors, const Clock& clock,
                       const PartitionSet& partitions, std::vector<TransactionCall> calls,
                       TransactionsDone done);

}  // namespace garam
