#include "broker/share/acquisition.h"

#include <algorithm>

namespace garam {

Acquisition::Acquisition(const AcquireLimits& limits, int16_t delivery_count_limit)
    : delivery_count_limit_(delivery_count_limit),
      range_records_(limits.range_records),
      has_other_records_(limits.has_records),
      records_max_(limits.records_max),
      exact_(limits.mode == AcquireMode::kRecordLimit) {}

int64_t Acquisition::Admit(int16_t delivery_count, int64_t available) {
  const int throttled_from = std::max(2, (delivery_count_limit_ + 1) / 2);
  const bool is_last_attempt = delivery_count + 1 >= delivery_count_limit_;
  if (throttled_count_) {
    if (delivery_count != *throttled_count_) return 0;
  } else if (delivery_count >= throttled_from || is_last_attempt) {
    if (records_ > 0 || (is_last_attempt && has_other_records_)) return 0;
    const int64_t part = is_last_attempt ? 1 : available >> (delivery_count - throttled_from + 1);
    records_max_ = std::min(records_max_, std::max<int64_t>(1, part));
    throttled_count_ = delivery_count;
    exact_ = true;
  }
  return exact_ ? std::clamp<int64_t>(records_max_ - records_, 0, available) : available;
}

void Acquisition::Add(const AcquiredRange& range) {
  records_ += range.size();
  const bool continues = !std::exchange(range_ended_, false) &&
                         ranges_.back().last + 1 == range.first &&
                         ranges_.back().delivery_count == range.delivery_count;
  if (continues) {
    ranges_.back().last = range.last;
  } else {
    ranges_.push_back(range);
  }
}

bool Acquisition::EndBatch() {
  if (!exact_ && !ranges_.empty() && ranges_.back().size() >= range_records_) range_ended_ = true;
  return records_ < records_max_;
}

}  // namespace garam
