// Takes a port for metrics from the JVM option of Prometheus's JMX exporter,
// -javaagent:JAR=[HOST:]PORT:FILE (docs/jmx-exporter.md).
//
// Threads: any.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "common/text/java_options.h"

namespace garam {

struct JmxExporter {
  JavaOption option{};
  HostPort address{};
  std::string file{};  // The exporter's configuration.
};

// The first option that loads the exporter with a valid port.
std::optional<JmxExporter> FindJmxExporter(const Variables& variables);

// Whether to open the exporter's port. If its address will not serve metrics, a warning gives the
// reason. `config` must have its listeners and their security.
bool AdmitJmxExporter(const JmxExporter& exporter, const ConfigSources& sources,
                      const BrokerConfig& config, std::vector<std::string>& warnings);

}  // namespace garam
