// Limits the fetch responses of a fast consumer nearby (docs/design/performance.md). A response
// that is larger than needed to hide the round trip only exceeds the caches of the client's
// processor.
//
// Threads: one at a time. A connection has one.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "common/clock.h"

namespace garam {

class ResponseSizer {
 public:
  // `round_trip` returns the shortest of the connection, if it is known.
  explicit ResponseSizer(std::function<std::optional<Micros>()> round_trip)
      : round_trip_(std::move(round_trip)) {}

  // The most bytes of records for a fetch that has arrived `now`.
  size_t LimitFor(size_t partitions, MonoTime now) const {
    // At 3 GB/s, the round trip takes 3% of the time of such a response.
    constexpr int64_t kBytesPerMicrosecond = 100'000;
    const std::optional<Micros> round_trip =
        ShouldLimit(partitions, now) ? round_trip_() : std::nullopt;
    if (!round_trip) return SIZE_MAX;
    return static_cast<size_t>(std::max(kLimitMin, round_trip->count() * kBytesPerMicrosecond));
  }

  void OnResponse(MonoTime requested_at, size_t bytes) {
    requested_at_ = requested_at;
    bytes_ = static_cast<int64_t>(bytes);
    ++responses_;
  }

 private:
  static constexpr int64_t kLimitMin = 2 << 20;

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

  const std::function<std::optional<Micros>()> round_trip_;
  MonoTime requested_at_{};
  int64_t bytes_ = 0;
  uint64_t responses_ = 0;
};

}  // namespace garam
