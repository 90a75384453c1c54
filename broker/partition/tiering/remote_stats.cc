#include "broker/partition/tiering/remote_stats.h"

#include <algorithm>
#include <array>

namespace garam {
namespace {

const MetricFamily kRemoteCopyBytes{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotecopybytes_total", "bytes",
     "Bytes of segments that this broker has uploaded",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotecopybytes_total[5m]))"}};
const MetricFamily kRemoteCopyRequests{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotecopyrequests_total", "requests",
     "Attempts to upload a segment",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotecopyrequests_total[5m]))"}};
const MetricFamily kRemoteCopyErrors{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotecopyerrors_total", "requests",
     "Failed attempts to upload a segment, or to verify one before its local deletion",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotecopyerrors_total[5m]))"}};
const MetricFamily kRemoteFetchBytes{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotefetchbytes_total", "bytes",
     "Bytes downloaded for readers, including read-ahead",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotefetchbytes_total[5m]))"}};
const MetricFamily kRemoteFetchRequests{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotefetchrequests_total", "requests",
     "Downloads of blocks and of their indexes",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotefetchrequests_total[5m]))"}};
const MetricFamily kRemoteFetchErrors{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotefetcherrors_total", "requests",
     "Downloads that failed, or found an object missing or damaged",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotefetcherrors_total[5m]))"}};
const MetricFamily kRemoteDeleteRequests{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotedeleterequests_total", "requests",
     "Attempts to delete a remote segment",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotedeleterequests_total[5m]))"}};
const MetricFamily kRemoteDeleteErrors{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_remotedeleteerrors_total", "requests",
     "Failed attempts to list or delete expired segments, or to publish the log start offset",
     "sum by (topic) (rate(kafka_server_brokertopicmetrics_remotedeleteerrors_total[5m]))"}};
const MetricFamily kRemoteCopyLagBytes{
    MetricKind::kGauge,
    {"kafka_server_brokertopicmetrics_remotecopylagbytes", "bytes",
     "Bytes of sealed segments that are not uploaded yet, in the partitions that this broker "
     "leads",
     "sum by (topic) (kafka_server_brokertopicmetrics_remotecopylagbytes)"}};
const MetricFamily kRemoteCopyLagSegments{
    MetricKind::kGauge,
    {"kafka_server_brokertopicmetrics_remotecopylagsegments", "segments",
     "The number of those segments",
     "sum by (topic) (kafka_server_brokertopicmetrics_remotecopylagsegments)"}};
const MetricFamily kRemoteDeleteLagBytes{
    MetricKind::kGauge,
    {"kafka_server_brokertopicmetrics_remotedeletelagbytes", "bytes",
     "Bytes of expired remote segments that are not deleted yet, of at most 100 segments per "
     "partition",
     "sum by (topic) (kafka_server_brokertopicmetrics_remotedeletelagbytes)"}};
const MetricFamily kRemoteDeleteLagSegments{
    MetricKind::kGauge,
    {"kafka_server_brokertopicmetrics_remotedeletelagsegments", "segments",
     "The number of those segments",
     "sum by (topic) (kafka_server_brokertopicmetrics_remotedeletelagsegments)"}};
const MetricFamily kRemoteSizeBytes{
    MetricKind::kGauge,
    {"kafka_server_brokertopicmetrics_remotelogsizebytes", "bytes",
     "Bytes of the remote segments of the partitions that this broker leads",
     "sum by (topic) (kafka_server_brokertopicmetrics_remotelogsizebytes)"}};
const MetricFamily kRemoteFailing{
    MetricKind::kGauge,
    {"garam_remote_failing_operations", "operations",
     "Uploads, deletions and reads, at most one of each per partition, whose last attempt has "
     "failed. The broker's log has the cause",
     "sum by (topic) (garam_remote_failing_operations) > 0"}};

constexpr std::array<std::pair<const MetricFamily&, Counter RemoteStats::*>, 8> kRemoteCounters{{
    {kRemoteCopyBytes, &RemoteStats::copy_bytes},
    {kRemoteCopyRequests, &RemoteStats::copy_requests},
    {kRemoteCopyErrors, &RemoteStats::copy_errors},
    {kRemoteFetchBytes, &RemoteStats::fetch_bytes},
    {kRemoteFetchRequests, &RemoteStats::fetch_requests},
    {kRemoteFetchErrors, &RemoteStats::fetch_errors},
    {kRemoteDeleteRequests, &RemoteStats::delete_requests},
    {kRemoteDeleteErrors, &RemoteStats::delete_errors},
}};
constexpr std::array<std::pair<const MetricFamily&, RemoteStats::Gauge RemoteStats::*>, 6>
    kRemoteGauges{{
        {kRemoteCopyLagBytes, &RemoteStats::copy_lag_bytes},
        {kRemoteCopyLagSegments, &RemoteStats::copy_lag_segments},
        {kRemoteDeleteLagBytes, &RemoteStats::delete_lag_bytes},
        {kRemoteDeleteLagSegments, &RemoteStats::delete_lag_segments},
        {kRemoteSizeBytes, &RemoteStats::size_bytes},
        {kRemoteFailing, &RemoteStats::failing},
    }};

}  // namespace

std::shared_ptr<RemoteStats> RemoteStatsRegistry::Of(const std::string& topic) {
  const MutexLock lock(mutex_);
  std::shared_ptr<RemoteStats>& stats = topics_[topic];
  if (stats == nullptr) stats = std::make_shared<RemoteStats>();
  return stats;
}

bool RemoteStatsRegistry::HasFailures() {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(topics_, [](const auto& topic) { return topic.second->failing > 0; });
}

bool RemoteStatsRegistry::HasBacklog() {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(topics_, [](const auto& topic) { return topic.second->backlogs > 0; });
}

void RemoteStatsRegistry::CollectMetrics(MetricSink& sink) {
  const MutexLock lock(mutex_);
  std::erase_if(topics_, [](const auto& topic) { return topic.second.use_count() == 1; });
  for (const auto& [name, stats] : topics_) {
    for (const auto& [family, counter] : kRemoteCounters) {
      sink.Add(family, {{"topic", name}}, ((*stats).*counter).value());
    }
    for (const auto& [family, gauge] : kRemoteGauges) {
      sink.Add(family, {{"topic", name}}, ((*stats).*gauge).load());
    }
  }
}

}  // namespace garam
