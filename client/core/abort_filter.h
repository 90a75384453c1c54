// Tells the batches of aborted transactions from the others in a read_committed fetch response.
//
// Threads: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "common/records/record_batch.h"

namespace garam::client {

// An entry of a fetch response's list of aborted transactions.
struct AbortedStart {
  int64_t producer_id = -1;
  int64_t first_offset = 0;
};

// Applies a fetch response's list of aborted transactions to its batches, in order.
class AbortFilter {
 public:
  explicit AbortFilter(std::vector<AbortedStart> aborted) : ahead_(std::move(aborted)) {
    std::ranges::sort(ahead_, std::greater(), &AbortedStart::first_offset);
  }

  bool HasCommittedRecords(const RecordBatchView& batch) {
    while (!ahead_.empty() && Offset(ahead_.back().first_offset) <= batch.last_offset()) {
      aborting_.insert(ahead_.back().producer_id);
      ahead_.pop_back();
    }
    if (batch.control()) aborting_.erase(batch.producer_id());
    return !batch.control() && !(batch.transactional() && aborting_.contains(batch.producer_id()));
  }

 private:
  std::vector<AbortedStart> ahead_;  // The next one is last.
  std::set<int64_t> aborting_;       // The producers whose abort marker has not been seen yet.
};

}  // namespace garam::client
