#include "broker/gateway/request_metrics.h"

#include <algorithm>
#include <numeric>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/gateway/dispatch.h"
#include "proto/kafka/api_key.h"

namespace garam {
namespace {

using enum MetricKind;

constexpr bool HasCounterSlot(const kafka::ApiInfo& api) {
  return RequestCounts::SlotOf(static_cast<int16_t>(api.key)) <
         (kafka::IsGaramOnly(api.key) ? RequestCounts::kApiKeys : RequestCounts::kFirstGaramSlot);
}
static_assert(std::ranges::all_of(kafka::kApis, HasCounterSlot));

const MetricFamily kRequests{kCounter,
                             {"garam_kafka_requests_total", "requests", "Requests received, by API",
                              "sum by (api) (rate(garam_kafka_requests_total[1m]))"}};
const MetricFamily kKafkaRequests{
    kCounter,
    {"kafka_network_requestmetrics_requests_total", "requests",
     "Requests received, by API and version",
     "sum by (request, version) (rate(kafka_network_requestmetrics_requests_total[1m]))"}};
const MetricFamily kRequestSeconds{kHistogram,
                                   {"garam_request_duration_seconds", "seconds",
                                    "Time from the start of a request to its response. Includes "
                                    "waiting for records (Fetch) or members (JoinGroup)",
                                    "histogram_quantile(0.99, sum by (api, le) "
                                    "(rate(garam_request_duration_seconds_bucket[1m])))"}};
const MetricFamily kRequestMillis{
    kGauge,
    {"kafka_network_requestmetrics_totaltimems", "milliseconds",
     "Total request time, by quantile over the last one to two minutes",
     "kafka_network_requestmetrics_totaltimems{quantile=\"0.99\"}"}};
const MetricFamily kQueueMillis{
    kGauge,
    {"kafka_network_requestmetrics_requestqueuetimems", "milliseconds",
     "Time that requests waited for earlier requests on their connection, by quantile over the "
     "last one to two minutes",
     "kafka_network_requestmetrics_requestqueuetimems{quantile=\"0.99\"}"}};
const MetricFamily kLocalMillis{
    kGauge,
    {"kafka_network_requestmetrics_localtimems", "milliseconds",
     "Time that requests first ran on an event loop, by quantile over the last one to two minutes",
     "kafka_network_requestmetrics_localtimems{quantile=\"0.99\"}"}};
const MetricFamily kRemoteMillis{kGauge,
                                 {"kafka_network_requestmetrics_remotetimems", "milliseconds",
                                  "Time that requests waited for disks, other brokers, records or "
                                  "members, by quantile over the last one to two minutes",
                                  "kafka_network_requestmetrics_remotetimems{quantile=\"0.99\"}"}};
const MetricFamily kSendMillis{
    kGauge,
    {"kafka_network_requestmetrics_responsesendtimems", "milliseconds",
     "Time to write responses to the socket, by quantile over the last one to two minutes",
     "kafka_network_requestmetrics_responsesendtimems{quantile=\"0.99\"}"}};
const MetricFamily kPhaseSeconds{
    kHistogram,
    {"garam_request_phase_duration_seconds", "seconds",
     "Request time by phase: queue (waiting for earlier requests on the connection), handle "
     "(first run on an event loop), wait (disks, other brokers, records, members), send (writing "
     "the response to the socket)",
     "sum by (api, phase) (rate(garam_request_phase_duration_seconds_sum[1m]))"}};
const MetricFamily kRequestsTimed{
    kCounter,
    {"kafka_network_requestmetrics_totaltimems_count", "requests", "Requests completed, by API",
     "sum by (request) (rate(kafka_network_requestmetrics_totaltimems_count[1m]))"}};
const MetricFamily kErrors{
    kCounter,
    {"garam_request_errors_total", "errors",
     "Error codes in responses, counted once for each partition that has one",
     "sum by (api, error) (rate(garam_request_errors_total[1m]))"}};
const MetricFamily kKafkaErrors{
    kCounter,
    {"kafka_network_requestmetrics_errors_total", "errors", "Error codes in responses",
     "sum by (request, error) (rate(kafka_network_requestmetrics_errors_total[1m]))"}};
const MetricFamily kQueued{
    kGauge,
    {"kafka_network_requestchannel_requestqueuesize", "requests",
     "Requests waiting for earlier requests on their connection, or for the end of throttling",
     "sum(kafka_network_requestchannel_requestqueuesize)"}};
const MetricFamily kRequestBytes{
    kCounter,
    {"garam_kafka_request_bytes_total", "bytes", "Bytes of requests received",
     "rate(garam_kafka_request_bytes_total[1m])"}};
const MetricFamily kResponseBytes{kCounter,
                                  {"garam_kafka_answer_bytes_total", "bytes", "Bytes of responses",
                                   "rate(garam_kafka_answer_bytes_total[1m])"}};
const MetricFamily kRejectedBytes{
    kCounter,
    {"kafka_server_brokertopicmetrics_bytesrejected_total", "bytes",
     "Bytes of batches rejected as too large, corrupt or invalid",
     "rate(kafka_server_brokertopicmetrics_bytesrejected_total[1m])"}};
const MetricFamily kThrottleSeconds{kCounter,
                                    {"garam_quota_throttle_seconds_total", "seconds",
                                     "Throttle time imposed on clients that exceeded their quotas",
                                     "rate(garam_quota_throttle_seconds_total[1m])"}};

struct PhaseNames {
  const char* name;
  const MetricFamily& kafka;
};
// Indexed by RequestPhase.
constexpr std::array<PhaseNames, kRequestPhases> kPhases{{{"queue", kQueueMillis},
                                                          {"handle", kLocalMillis},
                                                          {"wait", kRemoteMillis},
                                                          {"send", kSendMillis}}};

// The quantile labels of Kafka's exporters.
constexpr std::pair<const char*, double> kQuantiles[] = {{"0.50", 0.5},  {"0.75", 0.75},
                                                         {"0.95", 0.95}, {"0.98", 0.98},
                                                         {"0.99", 0.99}, {"0.999", 0.999}};

// Returns seconds, interpolated linearly within a bucket.
template <class Buckets>
double Quantile(const Buckets& counts, double part) {
  const double rank = part * std::accumulate(counts.begin(), counts.end(), 0.0);
  double below = 0;
  for (size_t i = 0; i < Histogram::kBounds.size(); ++i) {
    const auto in_bucket = static_cast<double>(counts[i]);
    if (in_bucket > 0 && below + in_bucket >= rank) {
      const double from = i == 0 ? 0 : Histogram::kBounds[i - 1];
      return from + (Histogram::kBounds[i] - from) * (rank - below) / in_bucket;
    }
    below += in_bucket;
  }
  return Histogram::kBounds.back();
}

template <class CounterOf>
uint64_t Sum(const RequestMetrics::Shards& shards, const CounterOf& counter_of) {
  uint64_t sum = 0;
  for (const RequestCounts* shard : shards) sum += counter_of(*shard).value();
  return sum;
}

// Returns the number of requests of the API.
uint64_t CollectRequests(const RequestMetrics::Shards& shards, size_t key, std::string_view api,
                         MetricSink& sink) {
  uint64_t all = 0;
  for (size_t version = 0; version < RequestCounts::kVersions; ++version) {
    const uint64_t requests = Sum(shards, [&](const RequestCounts& counts) -> const Counter& {
      return counts.requests[key][version];
    });
    if (requests == 0) continue;
    all += requests;
    sink.Add(kKafkaRequests, {{"request", api}, {"version", absl::StrCat(version)}}, requests);
  }
  sink.Add(kRequests, {{"api", api}}, all);
  return all;
}

void CollectErrors(const RequestMetrics::Shards& shards, size_t key, std::string_view api,
                   MetricSink& sink) {
  for (size_t slot = 0; slot < RequestCounts::kErrors; ++slot) {
    const uint64_t errors = Sum(shards, [&](const RequestCounts& counts) -> const Counter& {
      return counts.errors[key][slot];
    });
    if (errors == 0) continue;
    const auto code = static_cast<kafka::ErrorCode>(static_cast<int16_t>(slot) - 1);
    const std::string_view error = kafka::ErrorCodeName(code);
    sink.Add(kErrors, {{"api", api}, {"error", error}}, errors);
    sink.Add(kKafkaErrors, {{"request", api}, {"error", error}}, errors);
  }
}

}  // namespace

void RequestMetrics::Collect(const Shards& shards, MonoTime now, MetricSink& sink) {
  for (const ApiRow& row : HandledApis()) {
    const size_t key = RequestCounts::SlotOf(static_cast<int16_t>(row.key));
    const std::string_view api = kafka::FindApi(static_cast<int16_t>(row.key))->name;
    if (CollectRequests(shards, key, api, sink) == 0) continue;
    CollectTimes(shards, key, api, now, sink);
    CollectErrors(shards, key, api, sink);
  }
  const auto sum = [&shards](Counter RequestCounts::* counter) {
    return Sum(shards, [counter](const RequestCounts& counts) -> const Counter& {
      return counts.*counter;
    });
  };
  int64_t queued = 0;
  for (const RequestCounts* shard : shards) queued += shard->queued.load(std::memory_order_relaxed);
  sink.Add(kQueued, queued);
  constexpr double kMicrosPerSecond = 1e6;
  sink.Add(kRequestBytes, sum(&RequestCounts::request_bytes));
  sink.Add(kResponseBytes, sum(&RequestCounts::answer_bytes));
  sink.Add(kRejectedBytes, sum(&RequestCounts::refused_bytes));
  sink.Add(kThrottleSeconds,
           static_cast<double>(sum(&RequestCounts::throttle_micros)) / kMicrosPerSecond);
}

void RequestMetrics::CollectTimes(const Shards& shards, size_t key, std::string_view api,
                                  MonoTime now, MetricSink& sink) {
  Histogram times;
  for (const RequestCounts* shard : shards) times.Merge(shard->times[key]);
  if (times.count() == 0) return;
  sink.Add(kRequestSeconds, {{"api", api}}, times);
  sink.Add(kRequestsTimed, {{"request", api}}, times.count());
  CollectQuantiles(kRequestMillis, key, api, times, now, sink);
  for (size_t phase = 0; phase < kRequestPhases; ++phase) {
    Histogram part;
    for (const RequestCounts* shard : shards) part.Merge(shard->phases[key][phase]);
    if (part.count() == 0) continue;  // Nothing is sent for acks=0.
    const auto& [name, family] = kPhases[phase];
    sink.Add(kPhaseSeconds, {{"api", api}, {"phase", name}}, part);
    const size_t series = (phase + 1) * RequestCounts::kApiKeys + key;
    CollectQuantiles(family, series, api, part, now, sink);
  }
}

void RequestMetrics::CollectQuantiles(const MetricFamily& family, size_t series,
                                      std::string_view api, const Histogram& times, MonoTime now,
                                      MetricSink& sink) {
  const Buckets recent = RecentCounts(series, times, now);
  if (std::accumulate(recent.begin(), recent.end(), uint64_t{0}) == 0) return;
  constexpr double kMillisPerSecond = 1000;
  for (const auto& [name, part] : kQuantiles) {
    sink.Add(family, {{"request", api}, {"quantile", name}},
             kMillisPerSecond * Quantile(recent, part));
  }
}

RequestMetrics::Buckets RequestMetrics::RecentCounts(size_t series, const Histogram& times,
                                                     MonoTime now) {
  Buckets counts;
  for (size_t i = 0; i < counts.size(); ++i) counts[i] = times.count_in(i);
  MutexLock lock(mutex_);
  Recent<Buckets>& recent =
      recent_.try_emplace(series, Recent<Buckets>::Point{start_, Buckets{}}).first->second;
  const Buckets& before = recent.Before({now, counts}).total;
  for (size_t i = 0; i < counts.size(); ++i) counts[i] -= std::min(counts[i], before[i]);
  return counts;
}

}  // namespace garam
