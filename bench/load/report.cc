#include "bench/load/report.h"

#include <sys/resource.h>

#include "absl/strings/str_cat.h"

namespace garam::experiment {

boost::json::object LatencyJson(const Histogram& latency_us) {
  boost::json::object json;
  json["count"] = latency_us.count();
  json["mean"] = latency_us.Mean();
  json["min"] = latency_us.min();
  json["p50"] = latency_us.Percentile(50);
  json["p90"] = latency_us.Percentile(90);
  json["p99"] = latency_us.Percentile(99);
  json["p999"] = latency_us.Percentile(99.9);
  json["max"] = latency_us.max();
  return json;
}

std::string LatencyLine(const Histogram& latency_us) {
  return absl::StrCat("p50 ", latency_us.Percentile(50), " p99 ", latency_us.Percentile(99),
                      " p99.9 ", latency_us.Percentile(99.9), " max ", latency_us.max(), " us");
}

Usage UsageNow() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  return {seconds(usage.ru_utime) + seconds(usage.ru_stime), usage.ru_nvcsw};
}

}  // namespace garam::experiment
