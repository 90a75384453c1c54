// The broker configuration for transactions.
#pragma once

#include <memory>

#include "common/memory_budget.h"
#include "common/types/transaction.h"
#include "coordinator/metadata/controller/internal_topic_settings.h"
#include "coordinator/transactions/transaction_limits.h"

namespace garam {

struct TransactionSettings {
  TransactionalIdLimits limits{};
  TransactionLimits of_partition{};
  Duration expiry_check_every = std::chrono::hours(1);
  InternalTopicSettings topic{};  // __transaction_state
  // The memory budget that is shared with group coordinators. Null means no limit.
  std::shared_ptr<MemoryBudget> memory{};
  // The share of `memory` for transactional IDs, which are kept long after their last use.
  std::shared_ptr<MemoryBudget> id_memory{};
};

}  // namespace garam
