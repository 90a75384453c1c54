// kafka_exporter's names for the whole cluster.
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
    {"kafka_topic_partition_current_offset", "offset",
     "Where the committed records of a partition end",
     "sum by (topic) (rate(kafka_topic_partition_current_offset[1m]))"}};
const MetricFamily kOldestOffset{
    kGauge,
    {"kafka_topic_partition_oldest_offset", "offset", "The first record that a partition still has",
     "kafka_topic_partition_current_offset - kafka_topic_partition_oldest_offset"}};
const MetricFamily kLeader{
    kGauge,
    {"kafka_topic_partition_leader", "broker", "The broker that leads a partition; -1: nobody does",
     "count by (topic) (kafka_topic_partition_leader < 0)"}};
const MetricFamily kLeaderPreferred{kGauge,
                                    {"kafka_topic_partition_leader_is_preferred", "",
                                     "1 if a partition is led by its preferred replica",
                                     "count(kafka_topic_partition_leader_is_preferred == 0)"}};
const MetricFamily kPartitionReplicas{
    kGauge,
    {"kafka_topic_partition_replicas", "replicas", "Replicas of a partition",
     "kafka_topic_partition_replicas"}};
const MetricFamily kPartitionInSync{kGauge,
                                    {"kafka_topic_partition_in_sync_replica", "replicas",
                                     "Replicas of a partition that are in sync",
                                     "min by (topic) (kafka_topic_partition_in_sync_replica)"}};
const MetricFamily kPartitionUnder{kGauge,
                                   {"kafka_topic_partition_under_replicated_partition", "",
                                    "1 while some replica of a partition is not in sync",
                                    "sum(kafka_topic_partition_under_replicated_partition)"}};
const MetricFamily kGroupOffset{
    kGauge,
    {"kafka_consumergroup_current_offset", "offset", "What a group has committed for a partition",
     "sum by (consumergroup) (rate(kafka_consumergroup_current_offset[1m]))"}};
const MetricFamily kGroupLag{
    kGauge,
    {"kafka_consumergroup_lag", "records", "Records of a partition that a group has not read",
     "sum by (consumergroup, topic) (kafka_consumergroup_lag)"}};
const MetricFamily kGroupOffsetSum{
    kGauge,
    {"kafka_consumergroup_current_offset_sum", "offset",
     "What a group has committed for a topic, all partitions together",
     "rate(kafka_consumergroup_current_offset_sum[1m])"}};
const MetricFamily kGroupLagSum{
    kGauge,
    {"kafka_consumergroup_lag_sum", "records",
     "Records of a topic that a group has not read, all partitions together",
     "kafka_consumergroup_lag_sum > 1000"}};
const MetricFamily kGroupMembers{kGauge,
                                 {"kafka_consumergroup_members", "members", "Members of a group",
                                  "kafka_consumergroup_members"}};
const MetricFamily kPartial{
    kGauge,
    {"garam_cluster_scrape_partial", "brokers",
     "Registered brokers that this page knows nothing from: down, too slow, or of an older release",
     "garam_cluster_scrape_partial > 0"}};

using Led = absl::flat_hash_map<RaftGroupId, const LedPartition*>;

void WriteBrokers(const ClusterView& view, MetricSink& sink) {
  sink.Add(kBrokers, view.live.size());
  size_t silent = 0;
  for (const auto& [node, broker] : view.image->brokers()) {
    if (!view.answers.contains(node)) ++silent;
    if (!view.live.contains(node)) continue;
    const BrokerEndpoint& endpoint = broker->endpoints.front();
    sink.Add(kBrokerInfo,
             {{"id", absl::StrCat(node.value())},
              {"address", absl::StrCat(endpoint.host, ":", endpoint.port)}},
             1);
  }
  sink.Add(kPartial, silent);
}

void WriteTopic(const ClusterView& view, const TopicImage& topic, const Led& led,
                MetricSink& sink) {
  sink.Add(kTopicPartitions, {{"topic", topic.name}}, topic.partitions.size());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionImage& partition = topic.partitions[i];
    const std::string index = absl::StrCat(i);
    const auto gauge = [&](const MetricFamily& family, auto value) {
      sink.Add(family, {{"topic", topic.name}, {"partition", index}}, value);
    };
    const LeaderState state = view.state_of(partition.group);
    gauge(kLeader, state.leader.value());
    gauge(kLeaderPreferred, state.leader == partition.replicas.front().node);
    gauge(kPartitionReplicas, partition.replicas.size());
    gauge(kPartitionInSync, state.isr.size());
    gauge(kPartitionUnder, state.isr.size() < partition.replicas.size());
    const auto told = led.find(partition.group);
    if (told == led.end()) continue;
    gauge(kCurrentOffset, told->second->high_watermark.value());
    gauge(kOldestOffset, told->second->start.value());
  }
}

void WriteGroup(const ClusterView& view, const GroupReport& group, const Led& led,
                MetricSink& sink) {
  struct Sums {
    int64_t offset = 0;
    int64_t lag = 0;
  };
  std::map<std::string_view, Sums> topics;
  sink.Add(kGroupMembers, {{"consumergroup", group.name}}, group.members);
  for (const auto& [partition, offset] : group.committed) {
    const GroupPlace* const place = view.image->FindGroup(partition);
    if (place == nullptr) continue;
    const std::string index = absl::StrCat(place->partition);
    const auto gauge = [&](const MetricFamily& family, int64_t value) {
      sink.Add(family,
               {{"consumergroup", group.name}, {"topic", place->topic->name}, {"partition", index}},
               value);
    };
    Sums& sums = topics[place->topic->name];
    gauge(kGroupOffset, offset.value());
    sums.offset += offset.value();
    const auto told = led.find(partition);
    if (told == led.end()) continue;
    // The leader may have answered before the coordinator.
    const int64_t lag = std::max<int64_t>(told->second->high_watermark - offset, 0);
    gauge(kGroupLag, lag);
    sums.lag += lag;
  }
  for (const auto& [topic, sums] : topics) {
    sink.Add(kGroupOffsetSum, {{"consumergroup", group.name}, {"topic", topic}}, sums.offset);
    sink.Add(kGroupLagSum, {{"consumergroup", group.name}, {"topic", topic}}, sums.lag);
  }
}

}  // namespace

void WriteCluster(const ClusterView& view, MetricSink& sink) {
  Led led;
  for (const auto& [node, answer] : view.answers) {
    for (const LedPartition& partition : answer.report.led) led[partition.id] = &partition;
  }
  WriteBrokers(view, sink);
  view.image->ForEachTopic(
      [&](const std::shared_ptr<const TopicImage>& topic) { WriteTopic(view, *topic, led, sink); });
  // While a coordinator moves, two brokers may tell of its groups.
  std::set<std::string_view> written;
  for (const auto& [node, answer] : view.answers) {
    for (const GroupReport& group : answer.report.groups) {
      if (written.insert(group.name).second) WriteGroup(view, group, led, sink);
    }
  }
}

}  // namespace garam
