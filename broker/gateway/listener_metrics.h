// The metrics of one client listener's connections.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <mutex>
#include <string_view>

#include "broker/gateway/software_counts.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"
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

  Duration BlockedUntil(MonoTime now) const;

  std::mutex mutex_;  // Guards all other members.
  Totals totals_;
  Recent<Totals> recent_;
  Duration blocked_{};  // Until the last offer.
  MonoTime offered_at_;
  Duration delay_{};
};

}  // namespace garam
