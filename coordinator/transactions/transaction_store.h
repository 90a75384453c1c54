// The committed states of the transactional ids in one partition of __transaction_state, and the
// memory that they use. Every replica keeps them, so that a new leader serves requests at once.
//
// Threads:   its owner's.
// Ownership: the budgets in Env must outlive the store.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/memory_budget.h"
#include "common/types/keyed_record.h"
#include "coordinator/transactions/transaction_state.h"

namespace garam {

class TransactionStore {
 public:
  // Ordered, so that the same log and requests lead to the same calls in the same order.
  using States = std::map<std::string, TransactionState>;

  // TransactionCoordinator::Env describes the fields.
  struct Env {
    size_t ids_max = 0;
    MemoryBudget* memory = nullptr;
    MemoryBudget* id_memory = nullptr;
    std::function<Term(const TopicPartition&)> leader_epoch_of;
    std::function<bool(const TopicPartition&, Term)> may_have_lost_since;
  };

  explicit TransactionStore(Env env) : env_(std::move(env)) {}

  // Applies one committed record, in log order. Returns its transactional id, or nothing for a
  // record of an unknown kind. Fails if the record cannot be parsed.
  absl::StatusOr<std::optional<std::string>> Apply(const KeyedRecord& record);
  void Clear();

  // Null for an unknown id. Valid until the next change.
  const TransactionState* Find(const std::string& id) const;
  const States& states() const { return states_; }

  // Checks that the limits admit one more id. kPolicyViolation.
  absl::Status CheckNewId(const std::string& id) const;
  // Checks that the memory admits `added`, which turns a transaction into `next`. kPolicyViolation.
  absl::Status CheckNewPartitions(const std::vector<TopicPartition>& added,
                                  const TransactionState& next) const;

  // Looks up the leader epochs that were unknown when their records were applied, as they may be on
  // a starting broker.
  void RefreshLeaderEpochs();
  // Whether a partition of the id's ongoing transaction may have lost records since it was added.
  bool MayHaveLostRecords(const std::string& id) const;

 private:
  absl::Status CheckMemory(size_t bytes, bool leaves_reserve) const;
  void Charge();
  void NoteLeaderEpochs(const std::string& id, const TransactionState* state);

  const Env env_;
  States states_;
  // For each ongoing transaction, the leader epochs that its partitions had when they were added,
  // in the order of TransactionState::partitions.
  std::map<std::string, std::vector<Term>> leader_epochs_;
  // The records in [contiguous_from_, applied_end_) were all applied: compaction had removed none.
  Offset contiguous_from_{0};
  Offset applied_end_{0};
  size_t id_bytes_ = 0;
  size_t partition_bytes_ = 0;
  MemoryBudget::Charge id_charge_;  // Against env_.id_memory.
  MemoryBudget::Charge charge_;     // Against env_.memory.
};

}  // namespace garam
