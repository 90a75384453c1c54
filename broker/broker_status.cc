#include "broker/broker_status.h"

#include <algorithm>
#include <set>
#include <vector>

#include "common/status.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kReady{kGauge,
                          {"garam_broker_ready", "", "1 once this broker serves clients",
                           "count(garam_broker_ready == 0)"}};
const MetricFamily kController{
    kGauge, {"garam_broker_controller", "", "1 on the controller", "garam_broker_controller == 1"}};
const MetricFamily kClusterBrokers{
    kGauge,
    {"garam_cluster_brokers", "brokers", "Registered brokers", "max(garam_cluster_brokers)"}};
const MetricFamily kLiveBrokers{
    kGauge,
    {"garam_cluster_live_brokers", "brokers", "Brokers that this one sees alive",
     "garam_cluster_brokers - garam_cluster_live_brokers"}};
const MetricFamily kTopics{
    kGauge, {"garam_cluster_topics", "topics", "Topics", "max(garam_cluster_topics)"}};
const MetricFamily kPartitions{
    kGauge,
    {"garam_cluster_partitions", "partitions", "Partitions", "max(garam_cluster_partitions)"}};
const MetricFamily kMetadataIndex{
    kGauge,
    {"garam_cluster_metadata_index", "entries", "Index of the last metadata command applied here",
     "max(garam_cluster_metadata_index) - garam_cluster_metadata_index"}};
const MetricFamily kShards{kGauge, {"garam_shards", "loops", "Event loops", "garam_shards"}};
const MetricFamily kReplicasHere{
    kGauge,
    {"garam_replicas", "partitions", "Partitions with a replica on this broker", "garam_replicas"}};
const MetricFamily kLeaders{kGauge,
                            {"garam_raft_leaders", "partitions",
                             "Partitions that this broker leads", "garam_raft_leaders"}};
const MetricFamily kUnderReplicatedHere{
    kGauge,
    {"garam_under_replicated_partitions", "partitions",
     "Partitions led by this broker with replicas out of the ISR",
     "sum(garam_under_replicated_partitions)"}};
const MetricFamily kLeaderless{kGauge,
                               {"garam_leaderless_partitions", "partitions",
                                "Partitions without a leader, counted by their first live replica",
                                "sum(garam_leaderless_partitions)"}};
const MetricFamily kReplicasHereToo{
    kGauge,
    {"kafka_server_replicamanager_partitioncount", "partitions",
     "Partitions with a replica on this broker", "kafka_server_replicamanager_partitioncount"}};
const MetricFamily kLeadersToo{
    kGauge,
    {"kafka_server_replicamanager_leadercount", "partitions", "Partitions that this broker leads",
     "kafka_server_replicamanager_leadercount"}};
const MetricFamily kActiveController{
    kGauge,
    {"kafka_controller_kafkacontroller_activecontrollercount", "", "1 on the controller",
     "sum(kafka_controller_kafkacontroller_activecontrollercount) != 1"}};
const MetricFamily kOfflinePartitions{
    kGauge,
    {"kafka_controller_kafkacontroller_offlinepartitionscount", "partitions",
     "Partitions without a leader, by the controller",
     "sum(kafka_controller_kafkacontroller_offlinepartitionscount) > 0"}};
const MetricFamily kImbalanced{
    kGauge,
    {"kafka_controller_kafkacontroller_preferredreplicaimbalancecount", "partitions",
     "Partitions led by another than their preferred replica, by the controller",
     "sum(kafka_controller_kafkacontroller_preferredreplicaimbalancecount)"}};
const MetricFamily kGlobalTopics{
    kGauge,
    {"kafka_controller_kafkacontroller_globaltopiccount", "topics", "Topics, by the controller",
     "sum(kafka_controller_kafkacontroller_globaltopiccount)"}};
const MetricFamily kGlobalPartitions{
    kGauge,
    {"kafka_controller_kafkacontroller_globalpartitioncount", "partitions",
     "Partitions, by the controller",
     "sum(kafka_controller_kafkacontroller_globalpartitioncount)"}};
const MetricFamily kActiveBrokers{
    kGauge,
    {"kafka_controller_kafkacontroller_activebrokercount", "brokers",
     "Live brokers, by the controller", "sum(kafka_controller_kafkacontroller_activebrokercount)"}};
const MetricFamily kFencedBrokers{kGauge,
                                  {"kafka_controller_kafkacontroller_fencedbrokercount", "brokers",
                                   "Registered brokers that are not alive, by the controller",
                                   "sum(kafka_controller_kafkacontroller_fencedbrokercount) > 0"}};

struct PartitionCounts {
  int64_t replicas = 0;  // Here.
  int64_t leaders = 0;   // Here.
  int64_t under_replicated = 0;
  int64_t without_leader = 0;
  // Of the whole cluster.
  int64_t offline = 0;
  int64_t strays = 0;  // Led by another than the preferred replica.
};

// What concerns a partition as a whole is counted by its leader, so that a sum over brokers is
// right. One without a leader is counted by its first replica.
PartitionCounts Count(const Broker& broker) {
  PartitionCounts counts;
  const NodeId self = broker.config().node_id;
  const std::set<NodeId> live = broker.live_brokers();
  broker.image()->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const std::vector<ReplicaImage>& replicas = topic->partitions[i].replicas;
      const PartitionState state = broker.StateOf(*topic, static_cast<int32_t>(i));
      if (state.leader == kNoNode) ++counts.offline;
      if (state.leader != kNoNode && state.leader != replicas.front().node) ++counts.strays;
      if (std::none_of(replicas.begin(), replicas.end(),
                       [&](const ReplicaImage& replica) { return replica.node == self; })) {
        continue;
      }
      ++counts.replicas;
      if (state.leader == kNoNode) {
        const auto first =
            std::find_if(replicas.begin(), replicas.end(),
                         [&](const ReplicaImage& replica) { return live.contains(replica.node); });
        if (first != replicas.end() && first->node == self) ++counts.without_leader;
      }
      if (state.leader != self) continue;
      ++counts.leaders;
      if (state.isr.size() < replicas.size()) ++counts.under_replicated;
    }
  });
  return counts;
}

}  // namespace

absl::Status BrokerIsReady(const Broker& broker) {
  const auto image = broker.image();
  if (image->cluster_id().empty()) {
    return MakeError(Errc::kNoController, "not in a cluster yet");
  }
  if (image->FindNode(broker.config().node_id) == nullptr) {
    return MakeError(Errc::kBrokerIdNotRegistered, "not registered yet");
  }
  if (broker.controller() == kNoNode) {
    return MakeError(Errc::kNoController, "the cluster has no controller at this moment");
  }
  return absl::OkStatus();
}

void CollectBrokerMetrics(const Broker& broker, MetricSink& sink) {
  const auto image = broker.image();
  const PartitionCounts counts = Count(broker);
  const bool controls = broker.controller() == broker.config().node_id;
  const size_t live = broker.live_brokers().size();
  sink.Add(kReady, BrokerIsReady(broker).ok());
  sink.Add(kController, controls);
  sink.Add(kActiveController, controls);
  sink.Add(kClusterBrokers, image->brokers().size());
  sink.Add(kLiveBrokers, live);
  sink.Add(kTopics, image->topic_count());
  sink.Add(kPartitions, image->partition_count());
  sink.Add(kMetadataIndex, image->applied_index().value());
  sink.Add(kShards, broker.shard_count());
  sink.Add(kReplicasHere, counts.replicas);
  sink.Add(kReplicasHereToo, counts.replicas);
  sink.Add(kLeaders, counts.leaders);
  sink.Add(kLeadersToo, counts.leaders);
  sink.Add(kUnderReplicatedHere, counts.under_replicated);
  sink.Add(kLeaderless, counts.without_leader);
  if (!controls) return;  // Or sums over brokers would count the cluster several times.
  sink.Add(kOfflinePartitions, counts.offline);
  sink.Add(kImbalanced, counts.strays);
  sink.Add(kGlobalTopics, image->topic_count());
  sink.Add(kGlobalPartitions, image->partition_count());
  sink.Add(kActiveBrokers, live);
  sink.Add(kFencedBrokers, image->brokers().size() - std::min(live, image->brokers().size()));
}

}  // namespace garam
