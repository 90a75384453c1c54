// Chooses the rate of a broker's background disk work from the latency of its producers' writes
// (docs/design/scheduling.md#background-work). At the end of each interval, it halves the rate if
// the writes were slower than usual, and otherwise raises it.
//
// Threads: one at a time. No I/O or clock.
#pragma once

#include <cstdint>
#include <optional>

#include "common/clock.h"

namespace garam {

class RateControl {
 public:
  static constexpr Duration kInterval = Millis(100);
  // Bytes per second. No disk reaches it.
  static constexpr double kUnlimited = 1e11;

  struct Interval {
    int64_t producer_bytes = 0;    // Appended, as leader or follower.
    int64_t background_bytes = 0;  // Including the entries that this broker received to catch up.
    int64_t writes = 0;            // Producers' writes that were timed,
    Duration write_time{};         // and the sum of their latencies.
    bool slows_peer = false;       // A broker that received background work has slow writes.
  };

  // Rates are in bytes per second.
  explicit RateControl(double rate_min) : rate_min_(rate_min) {}

  void EndInterval(const Interval& interval);

  double rate() const { return spare_rate_ + keep_up_rate_; }
  // Whether the last interval's writes were slower than usual.
  bool has_slow_writes() const { return has_slow_writes_; }

 private:
  // The writes since the last JudgeLatency.
  struct Sample {
    int64_t writes = 0;
    Duration time{};
    bool is_background_minimal = true;
  };

  void AddWrites(const Interval& interval, bool is_background_minimal);
  void JudgeLatency(Duration mean, bool is_background_minimal);

  const double rate_min_;
  double spare_rate_ = kUnlimited;  // At least rate_min_.
  double keep_up_rate_ = 0;         // Follows the producers' rate.
  double recently_used_ = 0;
  Sample sample_;
  std::optional<Duration> usual_latency_;
  bool has_slow_writes_ = false;
};

}  // namespace garam
