// The metrics of this broker's replica of the metadata group, under the names that Kafka's
// controllers use.
//
// Threads: executor 0; the function that Gather returns may run on any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/replica/replica.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "common/recent.h"

namespace garam {

class QuorumMetrics {
 public:
  // Captures the replica's current state. `replica` is null until it is open.
  Metrics::Write Gather(const Replica* replica, MonoTime now);

 private:
  struct Totals {
    int64_t entries = 0;  // The last index of the log.
    Replica::CommitTimes commits{};
  };

  std::optional<Recent<Totals>> recent_;  // Set by the first Gather that has a replica.
};

}  // namespace garam
