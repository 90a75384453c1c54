// Identifies the batches of a log that belong to aborted transactions.
//
// Threads: any; immutable.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/records/record_batch.h"
#include "common/types/transaction.h"

namespace garam::storage {

class AbortedBatches {
 public:
  // `transactions` must be sorted by the offsets of their abort markers.
  explicit AbortedBatches(const std::vector<AbortedTransaction>& transactions) {
    for (const AbortedTransaction& transaction : transactions) {
      by_producer_[transaction.producer_id].push_back(transaction);
    }
  }

  bool Has(const RecordBatchView& batch) const {
    if (!batch.transactional() || batch.control()) return false;
    const auto found = by_producer_.find(batch.producer_id());
    if (found == by_producer_.end()) return false;
    const auto next_abort =
        std::upper_bound(found->second.begin(), found->second.end(), batch.base_offset(),
                         [](Offset offset, const AbortedTransaction& aborted) {
                           return offset < aborted.last_offset;
                         });
    return next_abort != found->second.end() && next_abort->first_offset <= batch.base_offset();
  }

 private:
  absl::flat_hash_map<int64_t, std::vector<AbortedTransaction>> by_producer_;
};

}  // namespace garam::storage
