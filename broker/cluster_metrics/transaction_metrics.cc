#include <algorithm>

#include "broker/cluster_metrics/pages.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kUnfinished{
    kGauge,
    {"garam_transactions_open", "transactions",
     "Transactions that are open, or not ended in all of their partitions, by their coordinator",
     "sum(garam_transactions_open)"}};
const MetricFamily kOldest{
    kGauge,
    {"garam_transactions_oldest_seconds", "seconds",
     "Age of the oldest of them: consumers that read what is committed wait for it. 0: there is "
     "none",
     "max(garam_transactions_oldest_seconds) > 60"}};
const MetricFamily kProducers{
    kGauge,
    {"kafka_server_replicamanager_produceridcount", "producers",
     "Idempotent and transactional producers that the partitions of this broker remember",
     "sum(kafka_server_replicamanager_produceridcount)"}};

}  // namespace

void WriteTransactions(const BrokerReport& report, int64_t now_ms, MetricSink& sink) {
  constexpr double kMillisASecond = 1000;
  const int64_t age_ms = std::max<int64_t>(now_ms - report.oldest_transaction_ms, 0);
  sink.Add(kUnfinished, report.unfinished_transactions);
  sink.Add(kOldest, static_cast<double>(age_ms) / kMillisASecond);
  sink.Add(kProducers, report.producers);
}

}  // namespace garam
