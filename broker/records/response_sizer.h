// Limits the fetch responses of a fast consumer nearby (docs/design/performance.md). A response
// that is larger than needed to hide the round trip only exceeds the caches of the client's
// processor.
//
// Threads: one at a time; pure. A connection has one.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/clock.h"

namespace garam {

class ResponseSizer {
 public:
  // Whether the consumer has read the last response quickly, and that was large.
  bool ShouldLimit(size_t partitions, MonoTime now) const {
    // Each fetch costs time for all its partitions.
    constexpr size_t kPartitionsMax = 32;
    // A client that names its partitions in a fixed order must get records of the last ones too.
    constexpr uint64_t kFullResponsePeriod = 16;
    constexpr int64_t kBytesPerMicrosecondMin = 200;
    if (partitions > kPartitionsMax || responses_ % kFullResponsePeriod == 0) return false;
    const auto elapsed = std::chrono::duration_cast<Micros>(now - requested_at_);
    return bytes_ >= kLimitMin / 2 && bytes_ >= elapsed.count() * kBytesPerMicrosecondMin;
  }

  // At 3 GB/s, the round trip takes 3% of the time of such a response.
  static size_t LimitFor(Micros round_trip) {
    constexpr int64_t kBytesPerMicrosecond = 100'000;
    return static_cast<size_t>(std::max(kLimitMin, round_trip.count() * kBytesPerMicrosecond));
  }

  void OnResponse(MonoTime requested_at, size_t bytes) {
    requested_at_ = requested_at;
    bytes_ = static_cast<int64_t>(bytes);
    ++responses_;
  }

 private:
  static constexpr int64_t kLimitMin = 2 << 20;

  MonoTime requested_at_{};
  int64_t bytes_ = 0;
  uint64_t responses_ = 0;
};

}  // namespace garam
