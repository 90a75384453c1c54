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
const MetricFamily kUnderReplicated{kGauge,
                                    {"kafka_cluster_partition_underreplicated", "",
                                     "1 if a partition has a replica that is not in sync",
                                     "kafka_cluster_partition_underreplicated > 0"}};
const MetricFamily kUnderMinimum{
    kGauge,
    {"kafka_cluster_partition_underminisr", "",
     "1 if a partition's ISR is smaller than min.insync.replicas, so that acks=all is rejected",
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
     "Partitions led by this broker with a replica that is not in sync",
     "sum(kafka_server_replicamanager_underreplicatedpartitions) > 0"}};
const MetricFamily kUnderMinimumSum{
    kGauge,
    {"kafka_server_replicamanager_underminisrpartitioncount", "partitions",
     "Partitions led by this broker with fewer than min.insync.replicas in sync",
     "sum(kafka_server_replicamanager_underminisrpartitioncount) > 0"}};
const MetricFamily kAtMinimumSum{
    kGauge,
    {"kafka_server_replicamanager_atminisrpartitioncount", "partitions",
     "Partitions led by this broker with exactly min.insync.replicas in sync",
     "sum(kafka_server_replicamanager_atminisrpartitioncount)"}};

}  // namespace

void WritePartitions(const MetadataImage& image, const StateOf& state_of,
                     const std::vector<LedPartition>& led, MetricSink& sink) {
  int64_t under_replicated = 0;
  int64_t under_minimum = 0;
  int64_t at_minimum = 0;
  for (const LedPartition& partition : led) {
    const GroupPlace* const place = image.FindGroup(partition.id);
    if (place == nullptr) continue;  // Deleted meanwhile.
    const std::string index = absl::StrCat(place->partition);
    const auto gauge = [&](const MetricFamily& family, auto value) {
      sink.Add(family, {{"topic", place->topic->name}, {"partition", index}}, value);
    };
    const auto replicas = static_cast<int64_t>(place->image().replicas.size());
    const std::vector<NodeId> isr = state_of(partition.id).isr;
    const auto in_sync = static_cast<int64_t>(isr.size());
    for (const auto& [node, entries] : partition.behind) {
      if (std::find(isr.begin(), isr.end(), node) != isr.end()) continue;
      sink.Add(kFollowerLag,
               {{"topic", place->topic->name},
                {"partition", index},
                {"follower", absl::StrCat(node.value())}},
               entries);
    }
    gauge(kLogSize, partition.bytes);
    gauge(kLogStart, partition.start.value());
    gauge(kLogEnd, partition.log_end.value());
    gauge(kSegments, partition.segments);
    gauge(kReplicas, replicas);
    gauge(kInSync, in_sync);
    gauge(kUnderReplicated, in_sync < replicas);
    gauge(kUnderMinimum, in_sync < partition.min_in_sync);
    gauge(kAtMinimum, in_sync == partition.min_in_sync);
    under_replicated += in_sync < replicas;
    under_minimum += in_sync < partition.min_in_sync;
    at_minimum += in_sync == partition.min_in_sync;
  }
  sink.Add(kUnderReplicatedSum, under_replicated);
  sink.Add(kUnderMinimumSum, under_minimum);
  sink.Add(kAtMinimumSum, at_minimum);
}

}  // namespace garam
