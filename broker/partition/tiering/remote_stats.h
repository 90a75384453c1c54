// The metrics of tiered storage, by topic.
//
// Threads:   any, except that a GaugePart belongs to one thread.
// Ownership: the registry and the topic's partitions share the topic's values.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/metrics/metrics.h"
#include "common/mutex.h"

namespace garam {

struct RemoteStats {
  using Gauge = std::atomic<int64_t>;

  Counter copy_bytes;
  Counter copy_requests;
  Counter copy_errors;
  Counter fetch_bytes;
  Counter fetch_requests;
  Counter fetch_errors;
  Counter delete_requests;
  Counter delete_errors;
  Gauge copy_lag_bytes{0};
  Gauge copy_lag_segments{0};
  Gauge delete_lag_bytes{0};
  Gauge delete_lag_segments{0};
  Gauge size_bytes{0};
  Gauge failing{0};
  Gauge backlogs{0};  // The partitions whose segments wait on a low disk.
};

// One partition's part of a gauge.
class GaugePart {
 public:
  explicit GaugePart(RemoteStats::Gauge& gauge) : gauge_(gauge) {}
  ~GaugePart() { Set(0); }
  GaugePart(const GaugePart&) = delete;
  GaugePart& operator=(const GaugePart&) = delete;

  void Set(int64_t value) { gauge_ += value - std::exchange(value_, value); }
  int64_t value() const { return value_; }

 private:
  RemoteStats::Gauge& gauge_;
  int64_t value_ = 0;
};

class RemoteStatsRegistry {
 public:
  std::shared_ptr<RemoteStats> Of(const std::string& topic);
  bool HasFailures();
  bool HasBacklog();
  // Reports each topic that has a tiered partition on this broker.
  void CollectMetrics(MetricSink& sink);

 private:
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<RemoteStats>> topics_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
