// Histograms of the durations of the rebalances and transactions that this broker coordinates.
//
// Threads: any.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "common/clock.h"
#include "common/metrics/metrics.h"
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
  std::mutex mutex_;
  std::map<std::string, Histogram> rebalances_;  // By reason. Guarded by mutex_.
  Histogram committed_;
  Histogram aborted_;
};

}  // namespace garam
