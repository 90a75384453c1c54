#include <algorithm>

#include "broker/cluster_metrics/pages.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kUnfinished{
    kGauge,
    {"garam_transactions_open", "transactions",
     "Transactions that this broker coordinates and that are open or still completing",
     "sum(garam_transactions_open)"}};
const MetricFamily kOldest{
    kGauge,
    {"garam_transactions_oldest_seconds", "seconds",
     "Age of the oldest unfinished transaction that this broker coordinates, or 0 if there is "
     "none; read_committed consumers wait for it",
     "max(garam_transactions_oldest_seconds) > 60"}};
const MetricFamily kProducers{
    kGauge,
    {"kafka_server_replicamanager_produceridcount", "producers",
     "Idempotent and transactional producers with state, summed over this broker's partitions",
     "sum(kafka_server_replicamanager_produceridcount)"}};

}  // namespace

void WriteTransactions(const BrokerReport& report, int64_t now_ms, MetricSink& sink) {
  constexpr double kMillisPerSecond = 1000;
  const int64_t age_ms = std::max<int64_t>(now_ms - report.oldest_transaction_ms, 0);
  sink.Add(kUnfinished, report.unfinished_transactions);
  sink.Add(kOldest, static_cast<double>(age_ms) / kMillisPerSecond);
  sink.Add(kProducers, report.producers);
}

}  // namespace garam
