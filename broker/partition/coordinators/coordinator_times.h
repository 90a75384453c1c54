// Histograms of the durations of the rebalances and transactions that this broker coordinates.
//
// Threads: any.
#pragma once

#include <map>
#include <string>

#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/types/transaction.h"

namespace garam {

class CoordinatorTimes {
 public:
  // Called by GroupCoordinator when a rebalance completes.
  void AddRebalance(const std::string& reason, Duration took);
  // Called by TransactionCoordinator when a transaction completes.
  void AddTransaction(TransactionResult result, Duration took);
  void CollectMetrics(MetricSink& sink);

 private:
  Mutex mutex_;
  std::map<std::string, Histogram> rebalances_ ABSL_GUARDED_BY(mutex_);  // By reason.
  Histogram committed_;
  Histogram aborted_;
};

}  // namespace garam
