// The JMX exporter's names depend on its rules. Garam's metrics have the names of Strimzi's rules,
// and these aliases add those of Confluent's (docs/design/jmx-exporter.md).
//
// Threads: any. Pure.
#pragma once

#include <string>
#include <string_view>

namespace garam {

// The aliases of the metrics on `page`. Both are in Prometheus's text format.
std::string MetricAliasesOf(std::string_view page);

// The last section of docs/metrics.md.
std::string MetricAliasesSection();

}  // namespace garam
