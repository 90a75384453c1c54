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
    {"garam_cluster_live_brokers", "brokers", "Brokers that this broker considers live",
     "garam_cluster_brokers - garam_cluster_live_brokers"}};
const MetricFamily kTopics{
    kGauge,
    {"garam_cluster_topics", "topics", "Topics in the cluster", "max(garam_cluster_topics)"}};
const MetricFamily kPartitions{kGauge,
                               {"garam_cluster_partitions", "partitions",
                                "Partitions in the cluster", "max(garam_cluster_partitions)"}};
const MetricFamily kMetadataIndex{
    kGauge,
    {"garam_cluster_metadata_index", "entries",
     "Index of the last metadata entry that this broker has applied",
     "max(garam_cluster_metadata_index) - garam_cluster_metadata_index"}};
const MetricFamily kShards{kGauge, {"garam_shards", "loops", "Event loops", "garam_shards"}};
const MetricFamily kLocalReplicas{
    kGauge,
    {"garam_replicas", "partitions", "Partitions with a replica on this broker", "garam_replicas"}};
const MetricFamily kLeaders{kGauge,
                            {"garam_raft_leaders", "partitions",
                             "Partitions that this broker leads", "garam_raft_leaders"}};
const MetricFamily kLocalUnderReplicated{
    kGauge,
    {"garam_under_replicated_partitions", "partitions",
     "Partitions with fewer in-sync replicas than their replication factor. Each is counted by its "
     "leader, or by one other broker if it has none",
     "sum(garam_under_replicated_partitions)"}};
const MetricFamily kLeaderless{kGauge,
                               {"garam_leaderless_partitions", "partitions",
                                "Partitions without a leader, each counted by one broker",
                                "sum(garam_leaderless_partitions)"}};
const MetricFamily kKafkaPartitionCount{
    kGauge,
    {"kafka_server_replicamanager_partitioncount", "partitions",
     "Partitions with a replica on this broker", "kafka_server_replicamanager_partitioncount"}};
const MetricFamily kKafkaLeaderCount{
    kGauge,
    {"kafka_server_replicamanager_leadercount", "partitions", "Partitions that this broker leads",
     "kafka_server_replicamanager_leadercount"}};
const MetricFamily kReadOnly{
    kGauge,
    {"garam_read_only_partitions", "partitions",
     "Partitions that have lost the majority of their replicas, and whose committed records this "
     "broker serves. They also count as partitions without a leader",
     "sum(garam_read_only_partitions) > 0"}};
const MetricFamily kActiveController{
    kGauge,
    {"kafka_controller_kafkacontroller_activecontrollercount", "", "1 on the controller",
     "sum(kafka_controller_kafkacontroller_activecontrollercount) != 1"}};
const MetricFamily kOfflinePartitions{
    kGauge,
    {"kafka_controller_kafkacontroller_offlinepartitionscount", "partitions",
     "Partitions without a leader. Reported only by the controller",
     "(max(kafka_controller_kafkacontroller_offlinepartitionscount) or "
     "sum(garam_leaderless_partitions)) > 0"}};
const MetricFamily kClusterUnderReplicated{
    kGauge,
    {"garam_cluster_under_replicated_partitions", "partitions",
     "Under-replicated partitions in the cluster. Reported only by the controller",
     "(max(garam_cluster_under_replicated_partitions) or "
     "sum(garam_under_replicated_partitions)) > 0"}};
const MetricFamily kImbalanced{
    kGauge,
    {"kafka_controller_kafkacontroller_preferredreplicaimbalancecount", "partitions",
     "Partitions not led by their preferred replica. Reported only by the controller",
     "sum(kafka_controller_kafkacontroller_preferredreplicaimbalancecount)"}};
const MetricFamily kGlobalTopics{kGauge,
                                 {"kafka_controller_kafkacontroller_globaltopiccount", "topics",
                                  "Topics in the cluster. Reported only by the controller",
                                  "sum(kafka_controller_kafkacontroller_globaltopiccount)"}};
const MetricFamily kGlobalPartitions{
    kGauge,
    {"kafka_controller_kafkacontroller_globalpartitioncount", "partitions",
     "Partitions in the cluster. Reported only by the controller",
     "sum(kafka_controller_kafkacontroller_globalpartitioncount)"}};
const MetricFamily kActiveBrokers{kGauge,
                                  {"kafka_controller_kafkacontroller_activebrokercount", "brokers",
                                   "Live brokers. Reported only by the controller",
                                   "sum(kafka_controller_kafkacontroller_activebrokercount)"}};
const MetricFamily kFencedBrokers{
    kGauge,
    {"kafka_controller_kafkacontroller_fencedbrokercount", "brokers",
     "Registered brokers that are not live. Reported only by the controller",
     "sum(kafka_controller_kafkacontroller_fencedbrokercount) > 0"}};

struct PartitionCounts {
  // On this broker.
  int64_t replicas = 0;
  int64_t leaders = 0;
  int64_t under_replicated = 0;
  int64_t without_leader = 0;
  int64_t read_only = 0;
  // In the whole cluster.
  int64_t offline = 0;
  int64_t all_under_replicated = 0;
  int64_t imbalanced = 0;  // Not led by the preferred replica.
};

PartitionCounts Count(const Broker& broker) {
  PartitionCounts counts;
  const NodeId self = broker.config().node_id;
  const std::set<NodeId> live = broker.live_brokers();
  broker.image()->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const std::vector<ReplicaImage>& replicas = topic->partitions[i].replicas;
      const PartitionState state = broker.StateOf(*topic, static_cast<int32_t>(i));
      if (state.leader == kNoNode) ++counts.offline;
      if (state.leader != kNoNode && state.leader != replicas.front().node) ++counts.imbalanced;
      const bool is_under_replicated = IsUnderReplicated(topic->partitions[i], state);
      if (is_under_replicated) ++counts.all_under_replicated;
      counts.replicas += std::ranges::count(state.replicas, self);
      if (ReporterOf(state, live) != self) continue;
      ++(state.leader == self ? counts.leaders : counts.without_leader);
      if (state.read_only_at == self) ++counts.read_only;
      if (is_under_replicated) ++counts.under_replicated;
    }
  });
  return counts;
}

absl::Status CheckRegisteredAndFit(const Broker& broker) {
  const auto image = broker.image();
  if (image->cluster_id().empty()) {
    return MakeError(Errc::kNoController, "not in a cluster yet");
  }
  if (image->FindNode(broker.config().node_id) == nullptr) {
    return MakeError(Errc::kBrokerIdNotRegistered, "not registered yet");
  }
  if (const std::string degradation = broker.degradation(); !degradation.empty()) {
    return absl::UnavailableError(degradation);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status BrokerIsServing(const Broker& broker) {
  RETURN_IF_ERROR(CheckRegisteredAndFit(broker));
  const std::string problem = broker.catch_up_problem();
  return problem.empty() ? absl::OkStatus() : absl::UnavailableError(problem);
}

absl::Status BrokerIsReady(const Broker& broker) {
  RETURN_IF_ERROR(CheckRegisteredAndFit(broker));
  if (broker.controller() == kNoNode) {
    return MakeError(Errc::kNoController, "the cluster has no controller at this moment");
  }
  return absl::OkStatus();
}

void CollectBrokerMetrics(const Broker& broker, MetricSink& sink) {
  const auto image = broker.image();
  const PartitionCounts counts = Count(broker);
  const bool is_controller = broker.controller() == broker.config().node_id;
  const size_t live = broker.live_brokers().size();
  sink.Add(kReady, BrokerIsReady(broker).ok());
  sink.Add(kController, is_controller);
  sink.Add(kActiveController, is_controller);
  sink.Add(kClusterBrokers, image->brokers().size());
  sink.Add(kLiveBrokers, live);
  sink.Add(kTopics, image->topic_count());
  sink.Add(kPartitions, image->partition_count());
  sink.Add(kMetadataIndex, image->applied_index().value());
  sink.Add(kShards, broker.shard_count());
  sink.Add(kLocalReplicas, counts.replicas);
  sink.Add(kKafkaPartitionCount, counts.replicas);
  sink.Add(kLeaders, counts.leaders);
  sink.Add(kKafkaLeaderCount, counts.leaders);
  sink.Add(kLocalUnderReplicated, counts.under_replicated);
  sink.Add(kLeaderless, counts.without_leader);
  sink.Add(kReadOnly, counts.read_only);
  // Only the controller reports the rest, so that sums over brokers count the cluster once.
  if (!is_controller) return;
  sink.Add(kOfflinePartitions, counts.offline);
  sink.Add(kClusterUnderReplicated, counts.all_under_replicated);
  sink.Add(kImbalanced, counts.imbalanced);
  sink.Add(kGlobalTopics, image->topic_count());
  sink.Add(kGlobalPartitions, image->partition_count());
  sink.Add(kActiveBrokers, live);
  sink.Add(kFencedBrokers, image->brokers().size() - std::min(live, image->brokers().size()));
}

}  // namespace garam
