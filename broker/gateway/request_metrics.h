// Builds the request metrics from the counters of all shards.
//
// Threads: any.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "broker/gateway/request_counts.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/recent.h"

namespace garam {

class RequestMetrics {
 public:
  using Shards = std::vector<const RequestCounts*>;

  // `start` is the time at which counting began.
  explicit RequestMetrics(MonoTime start) : start_(start) {}

  void Collect(const Shards& shards, MonoTime now, MetricSink& sink);

 private:
  using Buckets = std::array<uint64_t, Histogram::kBounds.size() + 1>;

  void CollectTimes(const Shards& shards, size_t key, std::string_view api, MonoTime now,
                    MetricSink& sink);
  // Adds the quantiles of the last one to two minutes, as Kafka's exporters do. `series` is the key
  // of `times` in recent_.
  void CollectQuantiles(const MetricFamily& family, size_t series, std::string_view api,
                        const Histogram& times, MonoTime now, MetricSink& sink);
  Buckets RecentCounts(size_t series, const Histogram& times, MonoTime now);

  const MonoTime start_;
  Mutex mutex_;
  std::map<size_t, Recent<Buckets>> recent_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
