// Transaction requests between brokers. A coordinator sends markers to partition leaders, and a
// partition leader asks the coordinator to verify or add a partition that a transaction writes to.
//
// Threads: plain values.
#pragma once

#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/types/transaction.h"
#include "common/types/transaction_join.h"

namespace garam {

struct TransactionCall {
  RaftGroupId destination;  // The partition whose leader handles the call.
  std::variant<TransactionMarker, TransactionJoin> body{};

  friend bool operator==(const TransactionCall&, const TransactionCall&) = default;
};

// One status for a marker, or one status per partition for a join. A single status applies to all
// partitions of a join.
using TransactionCallResult = std::vector<absl::Status>;
// One element per call.
using TransactionCallResults = std::vector<TransactionCallResult>;
using TransactionsDone = absl::AnyInvocable<void(absl::StatusOr<TransactionCallResults>) &&>;

}  // namespace garam
