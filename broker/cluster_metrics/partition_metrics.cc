#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "broker/cluster_metrics/pages.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kLogSize{kGauge,
                            {"kafka_log_log_size", "bytes", "Size of a partition's log",
                             "sum by (topic) (kafka_log_log_size)"}};
const MetricFamily kLogStart{kGauge,
                             {"kafka_log_log_logstartoffset", "offset",
                              "Log start offset of a partition", "kafka_log_log_logstartoffset"}};
const MetricFamily kLogEnd{kGauge,
                           {"kafka_log_log_logendoffset", "offset", "Log end offset of a partition",
                            "sum by (topic) (rate(kafka_log_log_logendoffset[1m]))"}};
const MetricFamily kSegments{
    kGauge,
    {"kafka_log_log_numlogsegments", "segments", "Segments in a partition's log",
     "sum(kafka_log_log_numlogsegments)"}};
const MetricFamily kReplicas{kGauge,
                             {"kafka_cluster_partition_replicascount", "replicas",
                              "Replicas of a partition", "kafka_cluster_partition_replicascount"}};
const MetricFamily kInSync{
    kGauge,
    {"kafka_cluster_partition_insyncreplicascount", "replicas", "In-sync replicas of a partition",
     "min by (topic) (kafka_cluster_partition_insyncreplicascount)"}};
const MetricFamily kUnderReplicated{
    kGauge,
    {"kafka_cluster_partition_underreplicated", "",
     "1 if a partition has fewer in-sync replicas than its replication factor",
     "kafka_cluster_partition_underreplicated > 0"}};
const MetricFamily kUnderMinimum{kGauge,
                                 {"kafka_cluster_partition_underminisr", "",
                                  "1 if a partition has no leader or an ISR smaller than "
                                  "min.insync.replicas, so that acks=all is rejected",
                                  "kafka_cluster_partition_underminisr > 0"}};
const MetricFamily kAtMinimum{kGauge,
                              {"kafka_cluster_partition_atminisr", "",
                               "1 if the size of a partition's ISR equals min.insync.replicas",
                               "kafka_cluster_partition_atminisr > 0"}};
const MetricFamily kFollowerLag{kGauge,
                                {"garam_raft_follower_lag_entries", "entries",
                                 "Committed log entries that an out-of-sync follower lacks",
                                 "max by (follower) (garam_raft_follower_lag_entries)"}};
const MetricFamily kUnderReplicatedSum{
    kGauge,
    {"kafka_server_replicamanager_underreplicatedpartitions", "partitions",
     "The same as garam_under_replicated_partitions",
     "sum(kafka_server_replicamanager_underreplicatedpartitions) > 0"}};
const MetricFamily kUnderMinimumSum{
    kGauge,
    {"kafka_server_replicamanager_underminisrpartitioncount", "partitions",
     "Partitions without a leader or with fewer than min.insync.replicas in sync, each counted by "
     "one broker",
     "sum(kafka_server_replicamanager_underminisrpartitioncount) > 0"}};
const MetricFamily kAtMinimumSum{
    kGauge,
    {"kafka_server_replicamanager_atminisrpartitioncount", "partitions",
     "Partitions led by this broker with exactly min.insync.replicas in sync",
     "sum(kafka_server_replicamanager_atminisrpartitioncount)"}};

struct IsrCounts {
  int64_t under_replicated = 0;
  int64_t under_minimum = 0;
  int64_t at_minimum = 0;
};

// `log` is null unless this broker serves the partition.
void WritePartition(const TopicImage& topic, int32_t partition, const PartitionState& state,
                    const LedPartition* log, IsrCounts& counts, MetricSink& sink) {
  const std::string index = absl::StrCat(partition);
  const auto gauge = [&](const MetricFamily& family, auto value) {
    sink.Add(family, {{"topic", topic.name}, {"partition", index}}, value);
  };
  const auto flag = [&](const MetricFamily& family, bool is_set, int64_t& count) {
    gauge(family, is_set);
    count += is_set;
  };
  const auto in_sync = static_cast<int64_t>(state.isr.size());
  const int64_t minimum = log == nullptr ? 1 : log->min_in_sync;
  const bool has_leader = state.leader != kNoNode;
  gauge(kReplicas, state.replicas.size());
  gauge(kInSync, in_sync);
  flag(kUnderReplicated, IsUnderReplicated(*topic.Find(partition), state), counts.under_replicated);
  flag(kUnderMinimum, !has_leader || in_sync < minimum, counts.under_minimum);
  flag(kAtMinimum, has_leader && in_sync == minimum, counts.at_minimum);
  if (log == nullptr) return;
  gauge(kLogSize, log->bytes);
  gauge(kLogStart, log->start.value());
  gauge(kLogEnd, log->log_end.value());
  gauge(kSegments, log->segments);
  for (const auto& [node, entries] : log->behind) {
    if (std::ranges::contains(state.isr, node)) continue;
    sink.Add(
        kFollowerLag,
        {{"topic", topic.name}, {"partition", index}, {"follower", absl::StrCat(node.value())}},
        entries);
  }
}

}  // namespace

void WritePartitions(const ClusterView& view, NodeId self, const std::vector<LedPartition>& led,
                     MetricSink& sink) {
  absl::flat_hash_map<RaftGroupId, const LedPartition*> logs;
  for (const LedPartition& partition : led) logs[partition.id] = &partition;
  IsrCounts counts;
  view.image->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (int32_t i = 0; topic->Find(i) != nullptr; ++i) {
      const PartitionState state = view.state_of(*topic, i);
      if (ReporterOf(state, view.live) != self) continue;
      WritePartition(*topic, i, state, logs[topic->Find(i)->group], counts, sink);
    }
  });
  sink.Add(kUnderReplicatedSum, counts.under_replicated);
  sink.Add(kUnderMinimumSum, counts.under_minimum);
  sink.Add(kAtMinimumSum, counts.at_minimum);
}

}  // namespace garam
