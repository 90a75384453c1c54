// The metrics of one client listener's connections.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/gateway/software_counts.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/recent.h"

namespace garam {

class ListenerMetrics {
 public:
  explicit ListenerMetrics(MonoTime start) : recent_({start, Totals{}}) {}

  // The connection limits delay a new connection by `delay`, which may be zero.
  void OnOffered(MonoTime now, Duration delay);
  void OnOpened();
  void OnClosed();

  // Open connections that `software` lacks are reported as unknown.
  void Collect(std::string_view listener, SoftwareCounts::Totals software, MonoTime now,
               MetricSink& sink);

 private:
  struct Totals {
    int64_t opened = 0;
    int64_t closed = 0;
  };

  Duration BlockedUntil(MonoTime now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Mutex mutex_;
  Totals totals_ ABSL_GUARDED_BY(mutex_);
  Recent<Totals> recent_ ABSL_GUARDED_BY(mutex_);
  Duration blocked_ ABSL_GUARDED_BY(mutex_){};  // Until the last offer.
  MonoTime offered_at_ ABSL_GUARDED_BY(mutex_);
  Duration delay_ ABSL_GUARDED_BY(mutex_){};
};

}  // namespace garam
