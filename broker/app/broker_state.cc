#include "broker/app/broker_state.h"

namespace garam {
namespace {

const MetricFamily kBrokerRunState{
    MetricKind::kGauge,
    {"kafka_server_kafkaserver_brokerstate", "",
     "1 while the broker starts, 3 while it serves clients, and 6 during a clean shutdown",
     "kafka_server_kafkaserver_brokerstate != 3"}};
const MetricFamily kProduceConversions{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_producemessageconversions_total", "records",
     "Always 0, because Garam accepts only the current record format",
     "kafka_server_brokertopicmetrics_producemessageconversions_total"}};
const MetricFamily kFetchConversions{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_fetchmessageconversions_total", "records",
     "Always 0, because Garam returns only the current record format",
     "kafka_server_brokertopicmetrics_fetchmessageconversions_total"}};
const MetricFamily kDeadGroups{MetricKind::kGauge,
                               {"kafka_coordinator_group_groupmetadatamanager_numgroupsdead",
                                "groups", "Always 0, because Garam does not keep a deleted group",
                                "kafka_coordinator_group_groupmetadatamanager_numgroupsdead"}};

}  // namespace

void CollectBrokerState(BrokerRunState state, MetricSink& sink) {
  sink.Add(kBrokerRunState, static_cast<int>(state));
  sink.Add(kProduceConversions, 0);
  sink.Add(kFetchConversions, 0);
  sink.Add(kDeadGroups, 0);
}

}  // namespace garam
