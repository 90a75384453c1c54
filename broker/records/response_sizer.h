// Limits the fetch responses of a fast consumer nearby (docs/design/performance.md). A response
// that is larger than needed to hide the round trip only exceeds the caches of the client's
// processor.
//
// Threads: one at a time; pure. A connection has one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/clock.h"

namespace garam {

class ResponseSizer {
 public:
  // Whether the consumer has read a large response quickly. A proxy can make a distant one seem
  // near, but not fast.
  bool IsFast(MonoTime now) const {
    constexpr int64_t kBytesPerMicrosecondMin = 200;
    const auto elapsed = std::chrono::duration_cast<Micros>(now - requested_at_);
    return bytes_ >= kLimitMin / 2 && bytes_ >= elapsed.count() * kBytesPerMicrosecondMin;
  }

  // For a fast consumer. At 3 GB/s, the round trip takes 3% of the time of such a response.
  static size_t LimitFor(Micros round_trip) {
    constexpr int64_t kBytesPerMicrosecond = 100'000;
    return static_cast<size_t>(std::max(kLimitMin, round_trip.count() * kBytesPerMicrosecond));
  }

  void OnResponse(MonoTime requested_at, size_t bytes) {
    requested_at_ = requested_at;
    bytes_ = static_cast<int64_t>(bytes);
  }

 private:
  static constexpr int64_t kLimitMin = 2 << 20;

  MonoTime requested_at_{};
  int64_t bytes_ = 0;
};

}  // namespace garam
