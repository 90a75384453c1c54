// A broker's readiness and its cluster metrics.
//
// Threads: any.
#pragma once

#include "absl/status/status.h"
#include "broker/broker.h"
#include "common/metrics/metrics.h"

namespace garam {

// OK if the broker is registered in a cluster that has a controller, and is not degraded.
absl::Status BrokerIsReady(const Broker& broker);

// As BrokerIsReady, but it needs no controller, and the broker's replicas must have caught up once.
absl::Status BrokerIsServing(const Broker& broker);

// Adds the metrics for this broker's view of the cluster and for its own partitions.
void CollectBrokerMetrics(const Broker& broker, MetricSink& sink);

}  // namespace garam
