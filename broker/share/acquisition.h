// Decides how many records one fetch takes from one share partition, and collects their ranges.
//
// A record that has failed often may be what makes its consumer fail. Such records are delivered in
// ever smaller ranges, and alone on their last attempt, so that their neighbours do not reach the
// delivery limit with them.
//
// Threads: the owner's. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "broker/share/share_types.h"

namespace garam {

class Acquisition {
 public:
  Acquisition(const AcquireLimits& limits, int16_t delivery_count_limit);

  // Whether the fetch stops within a batch.
  bool exact() const { return exact_; }
  // How many more records the fetch takes of `available` consecutive ones, which have been
  // delivered `delivery_count` times. 0: the fetch ends before them.
  int64_t Admit(int16_t delivery_count, int64_t available);
  void Add(const AcquiredRange& range);
  // Call it after each batch. Returns whether the fetch takes more.
  bool EndBatch();

  std::vector<AcquiredRange> TakeRanges() { return std::move(ranges_); }

 private:
  const int16_t delivery_count_limit_;
  const int64_t range_records_;
  const bool has_other_records_;  // The fetch has records of other partitions.
  int64_t records_max_;
  bool exact_;
  std::optional<int16_t> throttled_count_;  // The fetch takes only records with this count.
  int64_t records_ = 0;
  bool range_ended_ = true;
  std::vector<AcquiredRange> ranges_;
};

}  // namespace garam
