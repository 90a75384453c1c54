#include "tests/sim/transactions/transaction_model.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/records/record_batch.h"
#include "common/records/transaction_marker.h"

namespace garam::sim {
namespace {

// Describes a violation unless the batch is aborted and hidden, or committed and visible.
std::string VisibilityViolation(const RecordBatchView& batch, BatchStatus status, bool hidden) {
  if (status == (hidden ? BatchStatus::kAborted : BatchStatus::kCommitted)) return "";
  return absl::StrCat("a read_committed consumer ", hidden ? "skips" : "sees", " offset ",
                      batch.base_offset().value(), " of producer ", batch.producer_id(), ", which ",
                      status == BatchStatus::kOpen      ? "belongs to an open transaction"
                      : status == BatchStatus::kAborted ? "was aborted"
                                                        : "is committed");
}

}  // namespace

void TransactionModel::Apply(const ProducerBatch& batch, uint64_t value) {
  if (batch.step == TransactionStep::kNone) return;
  if (batch.step == TransactionStep::kRecords) {
    batches_[batch.base_offset] = {value, BatchStatus::kOpen};
    open_[batch.producer_id].push_back(batch.base_offset);
    return;
  }
  const auto open = open_.find(batch.producer_id);
  if (open == open_.end()) return;
  for (const Offset offset : open->second) {
    batches_[offset].status =
        batch.step == TransactionStep::kCommit ? BatchStatus::kCommitted : BatchStatus::kAborted;
  }
  open_.erase(open);
}

Offset TransactionModel::StableEnd(Offset end) const {
  for (const auto& [producer, offsets] : open_) end = std::min(end, offsets.front());
  return end;
}

BatchStatus TransactionModel::StatusOf(Offset base_offset) const {
  const auto found = batches_.find(base_offset);
  return found == batches_.end() ? BatchStatus::kCommitted : found->second.status;
}

// Compaction clears the transactional flag of the committed records that it keeps.
std::string TransactionModel::ViolationInStored(const RecordBatchView& batch) const {
  if (batch.transactional() || batch.record_count() == 0) return "";
  return VisibilityViolation(batch, StatusOf(batch.base_offset()), /*hidden=*/false);
}

// Filters the batches as Kafka's clients do: the response gives the first offset of each aborted
// transaction, and its marker ends it.
std::string TransactionModel::ViolationIn(const ReadResult& read, Offset end) const {
  // DeleteRecords may move the log start offset into an open transaction.
  if (read.last_stable_offset > std::max(StableEnd(end), read.log_start_offset)) {
    return absl::StrCat("the last stable offset is reported as ", read.last_stable_offset.value(),
                        ", but a transaction is open at ", StableEnd(end).value());
  }
  std::vector<AbortedTransaction> aborted = read.aborted;
  std::sort(aborted.begin(), aborted.end(),
            [](const auto& a, const auto& b) { return a.first_offset > b.first_offset; });
  std::set<int64_t> hidden;
  for (const Bytes& bytes : read.batches) {
    const RecordBatchView batch(bytes.data());
    if (batch.record_count() == 0) continue;  // Compaction has emptied it.
    for (; !aborted.empty() && aborted.back().first_offset <= batch.last_offset();
         aborted.pop_back()) {
      hidden.insert(aborted.back().producer_id);
    }
    if (batch.control()) {
      const std::optional<TransactionMarker> marker = DecodeMarker(batch.bytes());
      if (marker && marker->result == TransactionResult::kAbort) hidden.erase(batch.producer_id());
      continue;
    }
    const std::string violation =
        VisibilityViolation(batch, StatusOf(batch.base_offset()),
                            batch.transactional() && hidden.contains(batch.producer_id()));
    if (!violation.empty()) return violation;
  }
  return "";
}

}  // namespace garam::sim
