// The cluster-wide metrics, under kafka_exporter's names.
#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "broker/cluster_metrics/pages.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kBrokers{kGauge, {"kafka_brokers", "brokers", "Live brokers", "kafka_brokers"}};
const MetricFamily kBrokerInfo{
    kGauge,
    {"kafka_broker_info", "", "1 for each live broker, with its address", "kafka_broker_info"}};
const MetricFamily kTopicPartitions{kGauge,
                                    {"kafka_topic_partitions", "partitions",
                                     "Partitions of a topic", "sum(kafka_topic_partitions)"}};
const MetricFamily kCurrentOffset{
    kGauge,
    {"kafka_topic_partition_current_offset", "offset", "High watermark of a partition",
     "sum by (topic) (rate(kafka_topic_partition_current_offset[1m]))"}};
const MetricFamily kOldestOffset{
    kGauge,
    {"kafka_topic_partition_oldest_offset", "offset", "Log start offset of a partition",
     "kafka_topic_partition_current_offset - kafka_topic_partition_oldest_offset"}};
const MetricFamily kLeader{kGauge,
                           {"kafka_topic_partition_leader", "broker",
                            "ID of the broker that leads a partition, or -1 if it has no leader",
                            "count by (topic) (kafka_topic_partition_leader < 0)"}};
const MetricFamily kLeaderPreferred{kGauge,
                                    {"kafka_topic_partition_leader_is_preferred", "",
                                     "1 if a partition is led by its preferred replica",
                                     "count(kafka_topic_partition_leader_is_preferred == 0)"}};
const MetricFamily kPartitionReplicas{
    kGauge,
    {"kafka_topic_partition_replicas", "replicas", "Replicas of a partition",
     "kafka_topic_partition_replicas"}};
const MetricFamily kPartitionInSync{
    kGauge,
    {"kafka_topic_partition_in_sync_replica", "replicas", "In-sync replicas of a partition",
     "min by (topic) (kafka_topic_partition_in_sync_replica)"}};
const MetricFamily kPartitionUnder{
    kGauge,
    {"kafka_topic_partition_under_replicated_partition", "",
     "1 if a partition has fewer in-sync replicas than its replication factor",
     "sum(kafka_topic_partition_under_replicated_partition)"}};
const MetricFamily kGroupOffset{
    kGauge,
    {"kafka_consumergroup_current_offset", "offset",
     "Committed offset of a consumer group for a partition",
     "sum by (consumergroup) (rate(kafka_consumergroup_current_offset[1m]))"}};
const MetricFamily kGroupLag{
    kGauge,
    {"kafka_consumergroup_lag", "records", "Lag of a consumer group on a partition",
     "sum by (consumergroup, topic) (kafka_consumergroup_lag)"}};
const MetricFamily kGroupOffsetSum{
    kGauge,
    {"kafka_consumergroup_current_offset_sum", "offset",
     "Sum of a consumer group's committed offsets over the partitions of a topic",
     "rate(kafka_consumergroup_current_offset_sum[1m])"}};
const MetricFamily kGroupLagSum{kGauge,
                                {"kafka_consumergroup_lag_sum", "records",
                                 "Sum of a consumer group's lag over the partitions of a topic",
                                 "kafka_consumergroup_lag_sum > 1000"}};
const MetricFamily kGroupMembers{kGauge,
                                 {"kafka_consumergroup_members", "members",
                                  "Members of a consumer group", "kafka_consumergroup_members"}};
const MetricFamily kPartial{kGauge,
                            {"garam_cluster_scrape_partial", "brokers",
                             "Registered brokers missing from this scrape because they are down, "
                             "too slow or of an older release",
                             "garam_cluster_scrape_partial > 0"}};

using LedPartitionMap = absl::flat_hash_map<RaftGroupId, const LedPartition*>;

void WriteBrokers(const ClusterView& view, const std::map<NodeId, MetricsResponse>& responses,
                  MetricSink& sink) {
  sink.Add(kBrokers, view.live.size());
  size_t missing = 0;
  for (const auto& [node, broker] : view.image->brokers()) {
    if (!responses.contains(node)) ++missing;
    if (!view.live.contains(node)) continue;
    const BrokerEndpoint& endpoint = broker->endpoints.front();
    sink.Add(kBrokerInfo,
             {{"id", absl::StrCat(node.value())},
              {"address", absl::StrCat(endpoint.host, ":", endpoint.port)}},
             1);
  }
  sink.Add(kPartial, missing);
}

void WriteTopic(const ClusterView& view, const TopicImage& topic, const LedPartitionMap& led,
                MetricSink& sink) {
  sink.Add(kTopicPartitions, {{"topic", topic.name}}, topic.partitions.size());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionImage& partition = topic.partitions[i];
    const std::string index = absl::StrCat(i);
    const auto gauge = [&](const MetricFamily& family, auto value) {
      sink.Add(family, {{"topic", topic.name}, {"partition", index}}, value);
    };
    const PartitionState state = view.state_of(topic, static_cast<int32_t>(i));
    gauge(kLeader, state.leader.value());
    gauge(kLeaderPreferred, state.leader == partition.replicas.front().node);
    gauge(kPartitionReplicas, state.replicas.size());
    gauge(kPartitionInSync, state.isr.size());
    gauge(kPartitionUnder, IsUnderReplicated(partition, state));
    const auto reported = led.find(partition.group);
    if (reported == led.end()) continue;
    gauge(kCurrentOffset, reported->second->high_watermark.value());
    gauge(kOldestOffset, reported->second->start.value());
  }
}

// The lag of a group in a partition for which it has committed no offset.
struct UncommittedLag {
  std::string_view group;
  const GroupPlace* place;
  int64_t records;
};

void WriteGroupSeries(const MetricFamily& family, std::string_view group, const GroupPlace& place,
                      int64_t value, MetricSink& sink) {
  const std::string index = absl::StrCat(place.partition);
  sink.Add(family, {{"consumergroup", group}, {"topic", place.topic->name}, {"partition", index}},
           value);
}

// The sums include the series that it adds to `uncommitted` instead of writing them.
void WriteGroup(const ClusterView& view, const GroupReport& group, const LedPartitionMap& led,
                std::vector<UncommittedLag>& uncommitted, MetricSink& sink) {
  std::map<std::string_view, int64_t> offset_sums;
  std::map<std::string_view, int64_t> lag_sums;
  std::set<std::string_view> incomplete;  // A partial sum would make the lag fall in an outage.
  sink.Add(kGroupMembers, {{"consumergroup", group.name}}, group.members);
  for (const auto& [partition, offset] : group.committed) {
    const GroupPlace* const place = view.image->FindGroup(partition);
    if (place == nullptr) continue;
    WriteGroupSeries(kGroupOffset, group.name, *place, offset.value(), sink);
    offset_sums[place->topic->name] += offset.value();
    const auto reported = led.find(partition);
    if (reported == led.end()) {
      incomplete.insert(place->topic->name);
      continue;
    }
    // The leader may have responded before the coordinator did.
    const int64_t lag = std::max<int64_t>(reported->second->high_watermark - offset, 0);
    WriteGroupSeries(kGroupLag, group.name, *place, lag, sink);
    lag_sums[place->topic->name] += lag;
  }
  for (const RaftGroupId partition : group.uncommitted) {
    const GroupPlace* const place = view.image->FindGroup(partition);
    if (place == nullptr) continue;
    const auto reported = led.find(partition);
    if (reported == led.end()) {
      incomplete.insert(place->topic->name);
      continue;
    }
    const int64_t lag =
        std::max<int64_t>(reported->second->high_watermark - reported->second->start, 0);
    uncommitted.push_back({group.name, place, lag});
    lag_sums[place->topic->name] += lag;
  }
  for (const auto& [topic, sum] : offset_sums) {
    sink.Add(kGroupOffsetSum, {{"consumergroup", group.name}, {"topic", topic}}, sum);
  }
  for (const auto& [topic, sum] : lag_sums) {
    if (incomplete.contains(topic)) continue;
    sink.Add(kGroupLagSum, {{"consumergroup", group.name}, {"topic", topic}}, sum);
  }
}

}  // namespace

void WriteCluster(const ClusterView& view, const std::map<NodeId, MetricsResponse>& responses,
                  MetricSink& sink) {
  LedPartitionMap led;
  for (const auto& [node, response] : responses) {
    for (const LedPartition& partition : response.report.led) led[partition.id] = &partition;
  }
  WriteBrokers(view, responses, sink);
  view.image->ForEachTopic(
      [&](const std::shared_ptr<const TopicImage>& topic) { WriteTopic(view, *topic, led, sink); });
  // While a coordinator moves, two brokers may report the same group.
  std::set<std::string_view> written;
  std::vector<UncommittedLag> uncommitted;
  for (const auto& [node, response] : responses) {
    for (const GroupReport& group : response.report.groups) {
      if (written.insert(group.name).second) WriteGroup(view, group, led, uncommitted, sink);
    }
  }
  // Last, so that the limit on series drops these first.
  for (const UncommittedLag& lag : uncommitted) {
    WriteGroupSeries(kGroupLag, lag.group, *lag.place, lag.records, sink);
  }
}

}  // namespace garam
