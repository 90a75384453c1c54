// The requests that read replica assignments and log directories, and list and alter reassignments.
#include <fmt/format.h>

#include "cli/kafka/cluster/reassignment.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/list_partition_reassignments.h"

namespace garam::cli {
namespace {

using client::Target;
using client::TopicPartition;

constexpr int32_t kReassignmentStateTimeoutMs = 60'000;

}  // namespace

absl::StatusOr<Moves> ListMoves(client::Client& client) {
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::ListPartitionReassignmentsResponse>(
                       Target::Controller(), kafka::ListPartitionReassignmentsRequest()));
  Moves moves;
  for (const auto& topic : response.topics) {
    for (const auto& each : topic.partitions) {
      moves[{topic.name, each.partition_index}] = {each.replicas, each.adding_replicas,
                                                   each.removing_replicas};
    }
  }
  return moves;
}

absl::StatusOr<MoveErrors> AlterMoves(client::Client& client, const Assignment& assignment,
                                      bool may_change_count) {
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = kReassignmentStateTimeoutMs;
  request.allow_replication_factor_change = may_change_count;
  for (const auto& [partition, nodes] : assignment) {
    if (request.topics.empty() || request.topics.back().name != partition.topic) {
      request.topics.push_back({partition.topic, {}});
    }
    auto& row = request.topics.back().partitions.emplace_back();
    row.partition_index = partition.partition;
    if (!nodes.empty()) row.replicas = nodes;
  }
  ASSIGN_OR_RETURN(const auto response, client.Send<kafka::AlterPartitionReassignmentsResponse>(
                                            Target::Controller(), request));
  MoveErrors errors;
  size_t result_count = 0;
  for (const auto& topic : response.responses) {
    result_count += topic.partitions.size();
    for (const auto& each : topic.partitions) {
      const absl::Status status = client::ErrorOf(each);
      if (!status.ok()) errors[{topic.name, each.partition_index}] = std::string(status.message());
    }
  }
  if (result_count < assignment.size()) return client::IncompleteResponse();
  return errors;
}

absl::StatusOr<Assignment> ReplicasOf(client::Client& client, const std::set<std::string>& topics) {
  const std::vector<std::string> names(topics.begin(), topics.end());
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  Assignment assignment;
  for (const auto& topic : metadata.topics) {
    if (topic.error_code == kafka::ErrorCode::kUnknownTopicOrPartition) {
      return client::KafkaError(topic.error_code, fmt::format("Topic {} not found.", *topic.name));
    }
    RETURN_IF_ERROR(client::KafkaError(topic.error_code));
    for (const auto& partition : topic.partitions) {
      assignment[{*topic.name, partition.partition_index}] = partition.replica_nodes;
    }
  }
  return assignment;
}

absl::StatusOr<ReplicaLogDirs> DescribeReplicaLogDirs(client::Client& client,
                                                      const Assignment& assignment) {
  std::map<int32_t, kafka::DescribeLogDirsRequest> requests;
  for (const auto& [partition, nodes] : assignment) {
    for (const int32_t node : nodes) {
      requests[node].topics->push_back({partition.topic, {partition.partition}});
    }
  }
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  ReplicaLogDirs log_dirs;
  for (const auto& broker : cluster.brokers) {
    const auto request = requests.find(broker.node_id);
    if (request == requests.end()) continue;
    ASSIGN_OR_RETURN(const auto response, client.Send<kafka::DescribeLogDirsResponse>(
                                              Target::Node(broker.node_id), request->second));
    for (const auto& directory : response.results) {
      for (const auto& topic : directory.topics) {
        for (const auto& each : topic.partitions) {
          LogDirByReplica& directories = each.is_future_key ? log_dirs.future : log_dirs.current;
          directories[{broker.node_id, {topic.name, each.partition_index}}] = directory.log_dir;
        }
      }
    }
  }
  return log_dirs;
}

}  // namespace garam::cli
