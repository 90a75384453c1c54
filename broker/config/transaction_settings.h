// How transactions are coordinated, as the configuration says.
#pragma once

#include <memory>

#include "common/memory_budget.h"
#include "common/transaction.h"
#include "coordinator/metadata/internal_topic_settings.h"
#include "coordinator/transactions/transaction_limits.h"

namespace garam {

struct TransactionSettings {
  TransactionalIdLimits limits{};
  TransactionLimits of_partition{};
  Duration expiry_check_every = std::chrono::hours(1);
  InternalTopicSettings topic{};  // __transaction_state
  // Shared with groups; null: no limit.
  std::shared_ptr<MemoryBudget> memory{};
  // The part of it that transactional ids may take, for they stay long after their last use.
  std::shared_ptr<MemoryBudget> id_memory{};
};

}  // namespace garam
