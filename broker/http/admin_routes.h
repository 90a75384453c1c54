// What a broker answers over HTTP:
//   /health   200 while the process serves its loops;
//   /ready    200 once the broker can serve clients, else 503 with the reason;
//   /serving  200 once it accepts clients and its replicas have caught up, even without a
//             controller, else 503 with the reason;
//   /metrics  Prometheus' text format: what this broker knows (docs/metrics.md);
//   /metrics/cluster  the same of the whole cluster;
//   /admin/brokers/ID        what broker ID has: registered, alive, partitions, how many of them
//                            are on their way off it, how many it leads (JSON);
//   /admin/brokers/ID/drain  POST: moves every partition of broker ID to the others. 202 once the
//                            controller has taken all moves, and the route above shows how far they
//                            are; 409 with the reason if it cannot be; 503 if the controller has
//                            not taken some of them. To be repeated at will.
//   /admin/brokers/ID/can-stop  whether broker ID can stop now (JSON): 200 for yes, 409 for no,
//                            and 503 if that is not known.
// /health, /ready and /serving are open. A drain needs Alter on the cluster, and the other routes
// Describe.
#pragma once

#include "broker/broker.h"
#include "broker/http/http_server.h"
#include "common/metrics/metrics.h"

namespace garam {

// The argument for HttpServer's constructor. `security` and `broker` must outlive the server.
HttpSecurity HttpSecurityOf(Security& security, const Broker& broker);

// `broker` and the metrics must outlive the server.
void AddAdminRoutes(HttpServer& server, Broker& broker, const Metrics& own, const Metrics& cluster);
// The same for the JMX exporter's port, which serves only the metrics.
void AddExporterRoutes(HttpServer& server, Broker& broker, const Metrics& own,
                       const Metrics& cluster);

// For a node without a console: its addresses respond with 404, and say how to get one.
void AddConsoleHint(HttpServer& server, const BrokerConfig& config);

}  // namespace garam
