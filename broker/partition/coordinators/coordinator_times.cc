#include "broker/partition/coordinators/coordinator_times.h"

namespace garam {
namespace {

const MetricFamily kRebalanceSeconds{
    MetricKind::kHistogram,
    {"garam_group_rebalance_duration_seconds", "seconds",
     "Time from a change in a group until every member has its partitions. reason: join, leave, "
     "timeout (a member timed out), metadata (topics or subscriptions changed)",
     "sum by (reason) (increase(garam_group_rebalance_duration_seconds_count[5m]))"}};
const MetricFamily kTransactionSeconds{
    MetricKind::kHistogram,
    {"garam_transaction_duration_seconds", "seconds",
     "Time from the start of a transaction until all of its partitions have the marker. result: "
     "commit, abort (includes timeouts)",
     "sum(rate(garam_transaction_duration_seconds_count{result=\"abort\"}[5m]))"}};

}  // namespace

void CoordinatorTimes::AddRebalance(const std::string& reason, Duration took) {
  MutexLock lock(mutex_);
  rebalances_[reason].Observe(took);
}

void CoordinatorTimes::AddTransaction(TransactionResult result, Duration took) {
  (result == TransactionResult::kCommit ? committed_ : aborted_).Observe(took);
}

void CoordinatorTimes::CollectMetrics(MetricSink& sink) {
  sink.Add(kTransactionSeconds, {{"result", "commit"}}, committed_);
  sink.Add(kTransactionSeconds, {{"result", "abort"}}, aborted_);
  MutexLock lock(mutex_);
  for (const auto& [reason, times] : rebalances_) {
    sink.Add(kRebalanceSeconds, {{"reason", reason}}, times);
  }
}

}  // namespace garam
