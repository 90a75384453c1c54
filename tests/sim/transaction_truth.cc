#include "tests/sim/transaction_truth.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/record_batch.h"
#include "common/transaction_marker.h"

namespace garam::sim {
namespace {

// Of a batch that readers hide, or not.
std::string WrongFate(const RecordBatchView& batch, Fate fate, bool hidden) {
  if (fate == (hidden ? Fate::kAborted : Fate::kCounts)) return "";
  return absl::StrCat("a reader of committed records ", hidden ? "hides" : "is shown", " offset ",
                      batch.base_offset().value(), " of producer ", batch.producer_id(), ", which ",
                      fate == Fate::kOpen      ? "is of an open transaction"
                      : fate == Fate::kAborted ? "was aborted"
                                               : "counts");
}

}  // namespace

void TransactionTruth::Take(const ProducerBatch& batch, uint64_t value) {
  if (batch.step == TransactionStep::kNone) return;
  if (batch.step == TransactionStep::kRecords) {
    batches_[batch.base_offset] = {value, Fate::kOpen};
    open_[batch.producer_id].push_back(batch.base_offset);
    return;
  }
  const auto open = open_.find(batch.producer_id);
  if (open == open_.end()) return;
  for (const Offset offset : open->second) {
    batches_[offset].fate = batch.step == TransactionStep::kCommit ? Fate::kCounts : Fate::kAborted;
  }
  open_.erase(open);
}

Offset TransactionTruth::StableEnd(Offset end) const {
  for (const auto& [producer, offsets] : open_) end = std::min(end, offsets.front());
  return end;
}

Fate TransactionTruth::FateOf(Offset base_offset) const {
  const auto found = batches_.find(base_offset);
  return found == batches_.end() ? Fate::kCounts : found->second.fate;
}

// Compaction takes the transactional flag from the records that it keeps.
std::string TransactionTruth::WrongInStored(const RecordBatchView& batch) const {
  if (batch.transactional() || batch.record_count() == 0) return "";
  return WrongFate(batch, FateOf(batch.base_offset()), /*hidden=*/false);
}

// Goes through the batches as Kafka's clients do: of the aborted transactions they know where each
// begins, and their markers say where it ends.
std::string TransactionTruth::WrongIn(const ReadResult& read, Offset end) const {
  // Whoever deletes records may delete those of an open transaction.
  if (read.last_stable_offset > std::max(StableEnd(end), read.log_start_offset)) {
    return absl::StrCat("the last stable offset is said to be ", read.last_stable_offset.value(),
                        ", a transaction is open at ", StableEnd(end).value());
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
    const std::string wrong =
        WrongFate(batch, FateOf(batch.base_offset()),
                  batch.transactional() && hidden.contains(batch.producer_id()));
    if (!wrong.empty()) return wrong;
  }
  return "";
}

}  // namespace garam::sim
