#include "client/admin/cluster_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/admin/topic_offsets.h"
#include "client/core/current_reads.h"
#include "client/core/hint.h"
#include "common/status.h"
#include "common/text/arguments.h"
#include "proto/kafka/describe_read_only_partitions.h"
#include "proto/kafka/list_partition_reassignments.h"

namespace garam::admin {
namespace {

// Whether the ACLs deny the user Describe on a topic of this name, which need not exist.
absl::StatusOr<bool> IsTopicHidden(client::Client& client, const std::string& name) {
  const std::vector<std::string> names{name};
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  return metadata.topics.front().error_code == kafka::ErrorCode::kTopicAuthorizationFailed;
}

absl::StatusOr<ClusterView> ReadViewWithoutMoves(client::Client& client,
                                                 const client::Target& target) {
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers = true;
  ASSIGN_OR_RETURN(auto cluster, client.Send<kafka::DescribeClusterResponse>(target, request));
  std::sort(cluster.brokers.begin(), cluster.brokers.end(),
            [](const auto& a, const auto& b) { return a.broker_id < b.broker_id; });
  ClusterView view;
  view.id = cluster.cluster_id;
  view.controller = cluster.controller_id;
  view.brokers = std::move(cluster.brokers);
  ASSIGN_OR_RETURN(view.topics, ReadTopics(client, target));
  ASSIGN_OR_RETURN(view.read_only, client::DescribeReadOnly(client));
  return view;
}

absl::StatusOr<Restorations> ReadRestorations(client::Client& client) {
  kafka::DescribeReadOnlyPartitionsRequest request;
  request.include_restorations = true;
  const auto response =
      client.Send<kafka::DescribeReadOnlyPartitionsResponse>(client::Target::Controller(), request);
  Restorations found;
  if (client::CodeOf(response.status()) == kafka::ErrorCode::kUnsupportedVersion) return found;
  RETURN_IF_ERROR(response.status());
  for (const auto& each : response->restorations) {
    found[{each.topic, each.partition}] = static_cast<size_t>(each.replication_factor);
  }
  return found;
}

}  // namespace

bool IsShownAsInternal(const Topic& topic) {
  return topic.is_internal || topic.name == kDeadLetterHistoryTopic;
}

bool LacksClusterRight(const absl::Status& status) {
  return client::CodeOf(status) == kafka::ErrorCode::kClusterAuthorizationFailed;
}

absl::StatusOr<bool> MayDescribeAnyTopic(client::Client& client) {
  ASSIGN_OR_RETURN(const bool is_hidden, IsTopicHidden(client, "any-topic-of-the-cluster"));
  return !is_hidden;
}

absl::StatusOr<std::vector<Topic>> ReadTopics(client::Client& client,
                                              const client::Target& target) {
  ASSIGN_OR_RETURN(kafka::MetadataResponse metadata, client.Metadata(nullptr, target));
  std::sort(metadata.topics.begin(), metadata.topics.end(),
            [](const Topic& a, const Topic& b) { return a.name < b.name; });
  return std::move(metadata.topics);
}

absl::StatusOr<Topic> FindTopic(client::Client& client, const std::vector<Topic>& topics,
                                const std::string& name) {
  const auto found = std::partition_point(topics.begin(), topics.end(),
                                          [&](const Topic& each) { return each.name < name; });
  if (found != topics.end() && found->name == name) return *found;
  if (IsTopicHidden(client, name).value_or(false)) return client::TopicAuthorizationError(name);
  std::vector<std::string_view> others;
  others.reserve(topics.size());
  for (const Topic& each : topics) others.push_back(*each.name);
  const std::string suggestion = DidYouMean(name, others);
  return client::ErrorWithHint(
      fmt::format("topic '{}' does not exist", name),
      suggestion.empty()
          ? "`garam topic list` lists the topics, and `garam topic create` creates one."
          : suggestion);
}

absl::StatusOr<std::vector<Topic>> FindTopics(client::Client& client,
                                              const std::vector<std::string>& names) {
  ASSIGN_OR_RETURN(const std::vector<Topic> topics, ReadTopics(client));
  std::vector<Topic> found;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(found.emplace_back(), FindTopic(client, topics, name));
  }
  return found;
}

absl::Status CheckPartition(const Topic& topic, std::optional<int64_t> partition) {
  const auto matches = [&](const auto& each) { return each.partition_index == partition; };
  if (!partition || std::any_of(topic.partitions.begin(), topic.partitions.end(), matches)) {
    return absl::OkStatus();
  }
  return client::ErrorWithHint(
      fmt::format("topic {} has no partition {}", *topic.name, *partition),
      fmt::format("`garam topic describe {}` shows its partitions.", *topic.name));
}

std::string PartitionsWithoutLeader(const std::vector<Topic>& topics,
                                    std::optional<int64_t> partition) {
  std::string names;
  for (const Topic& topic : topics) {
    for (const auto& each : topic.partitions) {
      if (each.leader_id >= 0 || each.partition_index != partition.value_or(each.partition_index)) {
        continue;
      }
      names += fmt::format("{}{}-{}", names.empty() ? "" : ", ", *topic.name, each.partition_index);
    }
  }
  return names;
}

absl::StatusOr<std::vector<Topic>> FindTopicsWithLeaders(client::Client& client,
                                                         client::Network& network,
                                                         const std::vector<std::string>& names,
                                                         std::optional<int64_t> partition) {
  constexpr client::milliseconds kElectionWait{3'000};
  constexpr client::milliseconds kMetadataPollInterval{50};
  const client::Time end = network.Now() + kElectionWait;
  while (true) {
    ASSIGN_OR_RETURN(std::vector<Topic> topics, FindTopics(client, names));
    if (PartitionsWithoutLeader(topics, partition).empty() || network.Now() > end) return topics;
    network.Pause(kMetadataPollInterval);
  }
}

absl::StatusOr<Moving> ReadMoving(client::Client& client, const client::Target& target) {
  constexpr int32_t kTimeoutMs = 10'000;
  kafka::ListPartitionReassignmentsRequest request;
  request.timeout_ms = kTimeoutMs;
  request.topics.reset();
  using Response = kafka::ListPartitionReassignmentsResponse;
  // A retry for Target::Any() would go to the same broker.
  const auto needs_controller = [&target](const Response& response) {
    return target == client::Target::Any() &&
           response.error_code == kafka::ErrorCode::kNotController;
  };
  const auto check = [&](const Response& response) {
    return needs_controller(response) ? absl::OkStatus() : client::ErrorOf(response);
  };
  ASSIGN_OR_RETURN(const Response response, client.Send<Response>(target, request, check));
  if (needs_controller(response)) return ReadMoving(client, client::Target::Controller());
  Moving moving;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      moving[{topic.name, partition.partition_index}] = {
          partition.adding_replicas, partition.removing_replicas, partition.replicas};
    }
  }
  return moving;
}

absl::StatusOr<Moving> ReadMovingForCounts(client::Client& client, std::span<const Topic> topics) {
  const auto is_whole = [](const Topic& topic) {
    return CountPartitions(topic).under_replicated == 0;
  };
  if (std::ranges::all_of(topics, is_whole)) return Moving();
  // A denied request would appear in the audit log, and could fire an alert.
  kafka::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto cluster = client.Send<kafka::DescribeClusterResponse>(client::Target::Any(), request);
  if (client::CodeOf(cluster.status()) == kafka::ErrorCode::kUnsupportedVersion) return Moving();
  RETURN_IF_ERROR(cluster.status());
  if (!IncludesOperation(cluster->cluster_authorized_operations, AclOperation::kDescribe)) {
    return Moving();
  }
  return ReadMoving(client, client::Target::Any());
}

size_t ReplicationFactorOf(const Topic& topic, const PartitionMetadata& partition,
                           const Moving& moving) {
  const auto move = moving.find({*topic.name, partition.partition_index});
  return static_cast<size_t>(std::ranges::count_if(partition.replica_nodes, [&](int32_t broker) {
    return move == moving.end() || !std::ranges::contains(move->second.adding, broker);
  }));
}

size_t ReplicationFactorOf(const Topic& topic, const Moving& moving) {
  return topic.partitions.empty() ? 0 : ReplicationFactorOf(topic, topic.partitions[0], moving);
}

PartitionCounts& PartitionCounts::operator+=(const PartitionCounts& other) {
  partitions += other.partitions;
  leaderless += other.leaderless;
  read_only += other.read_only;
  under_replicated += other.under_replicated;
  return *this;
}

PartitionCounts CountPartitions(const Topic& topic, const client::ReadOnlyState& read_only,
                                const Moving& moving) {
  PartitionCounts counts{.partitions = topic.partitions.size()};
  for (const auto& partition : topic.partitions) {
    if (partition.leader_id < 0) {
      ++counts.leaderless;
    } else if (read_only.partitions.contains({*topic.name, partition.partition_index})) {
      ++counts.leaderless;
      ++counts.read_only;
    }
    if (partition.isr_nodes.size() < ReplicationFactorOf(topic, partition, moving)) {
      ++counts.under_replicated;
    }
  }
  return counts;
}

std::vector<int32_t> ClusterView::BrokerIds(bool are_up) const {
  std::vector<int32_t> ids;
  for (const auto& broker : brokers) {
    if (broker.is_fenced != are_up) ids.push_back(broker.broker_id);
  }
  return ids;
}

PartitionCounts ClusterView::Counts() const {
  PartitionCounts all;
  for (const Topic& topic : topics) all += CountPartitions(topic, read_only, moving);
  return all;
}

absl::StatusOr<ClusterView> ReadCluster(client::Client& client) {
  ASSIGN_OR_RETURN(ClusterView view, ReadViewWithoutMoves(client, client::Target::Any()));
  ASSIGN_OR_RETURN(view.moving, ReadMovingForCounts(client, view.topics));
  return view;
}

absl::StatusOr<ClusterView> ReadCurrentCluster(client::Client& client) {
  RETURN_IF_ERROR(client::AwaitCurrentMetadata(client));
  // Before the topics, so that these have the replicas of every restoration that has ended.
  ASSIGN_OR_RETURN(Restorations restorations, ReadRestorations(client));
  // On Apache Kafka, no broker is pinned.
  ASSIGN_OR_RETURN(ClusterView view, ReadViewWithoutMoves(client, client::Target::Controller()));
  ASSIGN_OR_RETURN(view.moving, ReadMoving(client));
  view.restorations = std::move(restorations);
  return view;
}

}  // namespace garam::admin
