#include "tests/sim/transactions/transaction_ledger.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace garam::sim {

std::shared_ptr<TransactionLedger::Transaction> TransactionLedger::Begin(const std::string& id,
                                                                         int16_t epoch) {
  all_.push_back(std::make_shared<Transaction>());
  all_.back()->id = id;
  all_.back()->epoch = epoch;
  return all_.back();
}

void TransactionLedger::OnEpoch(const std::string& id, int16_t epoch) {
  epochs_[id] = std::max(epochs_[id], epoch);
}

void TransactionLedger::OnCommitRequested(Transaction& transaction) const {
  if (transaction.epoch >= epochs_.at(transaction.id)) transaction.may_commit = true;
}

std::string TransactionLedger::ViolationIn(const Transaction& transaction, const Found& found,
                                           bool* committed) {
  size_t committed_records = 0;
  for (const auto& [value, number] : transaction.copies) {
    const auto statuses = found.find(value);
    if (statuses == found.end()) continue;
    if (statuses->second.size() > 1) return absl::StrCat("value ", value, " is stored twice");
    if (statuses->second[0] == BatchStatus::kOpen)
      return absl::StrCat("value ", value, " is still open");
    if (statuses->second[0] == BatchStatus::kCommitted) ++committed_records;
  }
  *committed = committed_records > 0;
  if (committed_records > 0 && committed_records < transaction.copies.size())
    return "it is only partly committed";
  if (committed_records > 0 && !transaction.may_commit)
    return "it is committed, although its producer was fenced";
  if (transaction.acknowledged &&
      *committed != (transaction.acknowledged == TransactionResult::kCommit)) {
    return *committed ? "it is committed, but an abort was acknowledged"
                      : "it is aborted, but a commit was acknowledged";
  }
  return "";
}

std::string TransactionLedger::ViolationIn(const Found& found,
                                           const std::map<std::string, Offset>& next) const {
  std::map<std::string, std::map<int64_t, int>> copied;  // Copies by id and number.
  for (const std::shared_ptr<Transaction>& transaction : all_) {
    bool committed = false;
    const std::string violation = ViolationIn(*transaction, found, &committed);
    if (!violation.empty()) {
      return absl::StrCat("a transaction of ", transaction->id, " in epoch ", transaction->epoch,
                          ", with value ", transaction->copies.begin()->first, ": ", violation);
    }
    for (const auto& [value, number] : transaction->copies) {
      if (committed) ++copied[transaction->id][number];
    }
  }
  for (const auto& [id, end] : next) {
    const std::map<int64_t, int>& numbers = copied[id];
    for (const auto& [number, times] : numbers) {
      if (times == 1 && number < end.value()) continue;
      return absl::StrCat(id, " has copied ", number, " ", times,
                          " times, and its group's offset is ", end.value());
    }
    if (static_cast<int64_t>(numbers.size()) < std::max<int64_t>(end.value(), 0)) {
      return absl::StrCat(id, " has copied ", numbers.size(),
                          " numbers, and its group's offset is ", end.value());
    }
  }
  return "";
}

}  // namespace garam::sim
