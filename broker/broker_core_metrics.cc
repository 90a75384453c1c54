// Registers the metrics of BrokerCore and its parts.
#include <utility>

#include "broker/broker_core.h"
#include "broker/broker_status.h"
#include "broker/share/cluster/cluster_share_backend.h"
#include "broker/share/share_service.h"

namespace garam {
namespace {

const MetricFamily kElections{MetricKind::kCounter,
                              {"garam_raft_elections_total", "elections",
                               "Elections in which a replica on this broker was a candidate",
                               "sum(rate(garam_raft_elections_total[1m]))"}};

const MetricFamily kWitnessMessages{
    MetricKind::kCounter,
    {"garam_witness_messages_total", "messages",
     "Messages sent to witnesses. None are sent while all replicas are available",
     "sum(rate(garam_witness_messages_total[1m]))"}};

const MetricFamily kReplicatedIn{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_replicationbytesin_total", "bytes",
     "Bytes of log entries received from leaders on other brokers",
     "rate(kafka_server_brokertopicmetrics_replicationbytesin_total[1m])"}};

const MetricFamily kReplicatedOut{
    MetricKind::kCounter,
    {"kafka_server_brokertopicmetrics_replicationbytesout_total", "bytes",
     "Bytes of log entries sent to replicas on other brokers",
     "rate(kafka_server_brokertopicmetrics_replicationbytesout_total[1m])"}};

const MetricFamily kAppended{
    MetricKind::kCounter,
    {"garam_log_append_bytes_total", "bytes",
     "Bytes of entries appended to this broker's logs, as leader or follower",
     "rate(garam_log_append_bytes_total[1m])"}};
const MetricFamily kAppendSeconds{
    MetricKind::kHistogram,
    {"garam_raft_append_duration_seconds", "seconds",
     "Time from a leader's append to its commit, sampled for one append at a time per partition",
     "histogram_quantile(0.99, sum by (le) "
     "(rate(garam_raft_append_duration_seconds_bucket[5m])))"}};
const MetricFamily kBackgroundRate{
    MetricKind::kGauge,
    {"garam_background_rate_limit_bytes", "bytes",
     "Bytes per second that copies, compaction, scrubbing and "
     "deletion may move now. Beside producers, it is at most about twice what they use",
     "min(garam_background_rate_limit_bytes)"}};
const MetricFamily kDiskFree{
    MetricKind::kGauge,
    {"garam_disk_free_bytes", "bytes", "Usable free space on the disk of the data directory",
     "garam_disk_free_bytes / garam_disk_total_bytes < 0.15"}};
const MetricFamily kDiskTotal{MetricKind::kGauge,
                              {"garam_disk_total_bytes", "bytes",
                               "Size of the disk of the data directory", "garam_disk_total_bytes"}};

}  // namespace

uint64_t BrokerCore::elections() const {
  uint64_t sum = 0;
  for (const auto& shard : shards_) sum += shard->elections();
  return sum;
}

void BrokerCore::AddMetrics(Metrics& own, Metrics& cluster) {
  own.AddSource([this](MetricSink& sink) {
    CollectBrokerMetrics(*this, sink);
    sink.Add(kElections, elections());
    sink.Add(kBackgroundRate, background_budget_.Rate(env_.clock.Mono()));
    const auto sum = [this](uint64_t (Shard::*count)() const) {
      uint64_t all = 0;
      for (const auto& shard : shards_) all += ((*shard).*count)();
      return all;
    };
    sink.Add(kWitnessMessages, sum(&Shard::sent_to_witnesses));
    sink.Add(kReplicatedIn, sum(&Shard::replicated_in));
    sink.Add(kReplicatedOut, sum(&Shard::replicated_out));
    sink.Add(kAppended, sum(&Shard::appended));
    Histogram append_times;
    for (const auto& shard : shards_) append_times.Merge(shard->append_times());
    sink.Add(kAppendSeconds, {}, append_times);
    cluster_.CollectMetrics(sink);
    cluster_.degradation().CollectMetrics(sink);
    partitions_->CollectMetrics(sink);
    background_tasks_->CollectMetrics(sink);
    CollectTieringMetrics(sink);
    shares_->CollectMetrics(sink);
    share_backend_->CollectMetrics(sink);
    const absl::StatusOr<storage::FileSystem::Space> space = DiskSpace();
    if (!space.ok()) return;
    sink.Add(kDiskFree, {{"path", env_.folder.path()}}, space->usable_bytes);
    sink.Add(kDiskTotal, {{"path", env_.folder.path()}}, space->total_bytes);
  });
  own.AddGatherer(
      [this](Metrics::Gathered done) { metrics_collector_->GatherOwn(std::move(done)); });
  own.AddGatherer([this](Metrics::Gathered done) {
    env_.executors[0]->Post([this, done = std::move(done)]() mutable {
      std::move(done)(quorum_metrics_.Gather(metadata_replica(), env_.clock.Mono()));
    });
  });
  cluster.AddGatherer(
      [this](Metrics::Gathered done) { metrics_collector_->GatherCluster(std::move(done)); });
}

}  // namespace garam
