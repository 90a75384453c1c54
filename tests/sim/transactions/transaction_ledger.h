// Records what transactional clients wrote and which outcomes they were given, and compares that
// with the logs. Each client copies an endless input of numbers, one per record. A group with the
// name of the transactional id stores the next number as its offset. At the end, every number below
// that offset must have been copied exactly once, by a committed transaction.
//
// Threads: the world's.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/types/transaction.h"
#include "tests/sim/transactions/transaction_model.h"

namespace garam::sim {

class TransactionLedger {
 public:
  struct Transaction {
    std::string id{};
    int16_t epoch = 0;
    std::map<uint64_t, int64_t> copies{};             // The copied number, by record value.
    bool may_commit = false;                          // Commit was requested before any fencing.
    std::optional<TransactionResult> acknowledged{};  // The acknowledged outcome.
  };

  std::shared_ptr<Transaction> Begin(const std::string& id, int16_t epoch);
  // A producer has received this epoch, so all lower epochs of the id are fenced.
  void OnEpoch(const std::string& id, int16_t epoch);
  void OnCommitRequested(Transaction& transaction) const;

  // The status of each copy of a record in the logs, by record value.
  using Found = std::map<uint64_t, std::vector<BatchStatus>>;
  // Describes a violation, or returns "". All transactions must have ended. `next` has each group's
  // committed offset.
  std::string ViolationIn(const Found& found, const std::map<std::string, Offset>& next) const;

 private:
  static std::string ViolationIn(const Transaction& transaction, const Found& found,
                                 bool* committed);

  std::vector<std::shared_ptr<Transaction>> all_;
  std::map<std::string, int16_t> epochs_;
};

}  // namespace garam::sim
