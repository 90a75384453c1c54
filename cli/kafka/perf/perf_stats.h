// The statistics that Kafka's perf tests collect and print. Times are in ms, and those
// of consumers count from 1970.
//
// Threads: one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::cli {

// The latencies of a producer's records.
class ProducerStats {
 public:
  // `is_steady` is true for the statistics of the records after the warm-up.
  ProducerStats(int64_t records, int64_t interval_ms, bool is_steady, int64_t now);

  // Returns the report of an interval that has just ended, or an empty string.
  std::string Record(int64_t latency_ms, size_t bytes, int64_t now);
  std::string Total(int64_t now) const;
  // Suppresses the interval reports. Records are still counted.
  void Silence() { is_silent_ = true; }

 private:
  struct Sums {
    int64_t begin = 0;
    int64_t count = 0;
    uint64_t bytes = 0;
    int64_t latency_ms = 0;
    int64_t latency_max_ms = 0;

    void Add(int64_t latency, size_t size);
    double PerSecond(int64_t now) const;
    double MebibytesPerSecond(int64_t now) const;
    double MeanLatencyMs() const;
  };

  const int64_t interval_ms_;
  const bool is_steady_;
  const int64_t sampling_;  // One in this many latencies is kept for the percentiles.
  bool is_silent_ = false;
  Sums all_;
  Sums interval_;
  std::vector<int32_t> latencies_;
};

// The amount consumed between `begin` and `end`. For `join_ms` of that time, the consumer had no
// partitions.
struct ConsumerStats {
  int64_t begin = 0;
  int64_t end = 0;
  int64_t records = 0;
  uint64_t bytes = 0;
  int64_t join_ms = 0;
};

// The result line of a whole test.
std::string ConsumerTotal(const ConsumerStats& all, const std::string& date_format);
// The result line of one interval. `all` holds the totals up to the end of that interval.
std::string ConsumerInterval(const ConsumerStats& all, const ConsumerStats& interval,
                             const std::string& date_format);
// The same for share consumers. The line has no newline. Its rates are those of `interval`.
std::string ShareConsumerLine(const ConsumerStats& all, const ConsumerStats& interval,
                              const std::string& date_format);

// Formats a time as java.text.SimpleDateFormat does, in the local time zone. Fails for pattern
// letters other than the numeric fields y, M, d, H, m, s and S.
absl::StatusOr<std::string> FormatDate(const std::string& pattern, int64_t time_ms);

}  // namespace garam::cli
