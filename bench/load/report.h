// What a measurement says at its end: one line for a person, one JSON object for a script.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>

#include "bench/load/histogram.h"

namespace garam::experiment {

// {"count":…,"mean":…,"min":…,"p50":…,"p90":…,"p99":…,"p999":…,"max":…}
boost::json::object LatencyJson(const Histogram& latency_us);
// "p50 … p99 … p99.9 … max … us".
std::string LatencyLine(const Histogram& latency_us);

// CPU time and context switches of this process so far.
struct Usage {
  double cpu_seconds = 0;
  int64_t voluntary_switches = 0;
};
Usage UsageNow();

}  // namespace garam::experiment
