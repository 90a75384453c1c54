// The metrics of Kafka that describe the broker process as a whole.
//
// Threads: any.
#pragma once

#include "common/metrics/metrics.h"

namespace garam {

// The values are Kafka's.
enum class BrokerRunState { kStarting = 1, kRunning = 3, kTransferringLeaderships = 6 };

void CollectBrokerState(BrokerRunState state, MetricSink& sink);

}  // namespace garam
