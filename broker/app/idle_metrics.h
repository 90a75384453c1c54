// Metrics for the recent idle time of the event loops and the thread pool.
//
// Threads:   Collect may be called on any thread.
// Ownership: `pool` outlives it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/asio/asio_executor.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/recent.h"
#include "common/thread_pool.h"

namespace garam {

class IdleMetrics {
 public:
  // The loops must be running.
  IdleMetrics(const std::vector<std::unique_ptr<ShardLoop>>& loops, ThreadPool& pool);

  void Collect(MetricSink& sink);

 private:
  // The total busy time of all loops, or nothing if /proc does not provide it. Adds each loop's CPU
  // time to `sink`, unless that is null.
  std::optional<Duration> LoopTime(MetricSink* sink = nullptr) const;

  const std::vector<std::string> schedstat_paths_;  // One per loop.
  ThreadPool& pool_;
  Mutex mutex_;
  Recent<Duration> loop_time_ ABSL_GUARDED_BY(mutex_);
  Recent<Duration> pool_time_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
