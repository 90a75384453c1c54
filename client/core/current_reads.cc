#include "client/core/current_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/core/read_only.h"
#include "common/status.h"
#include "common/types/group_partition.h"
#include "proto/kafka/describe_quorum.h"
#include "proto/kafka/find_coordinator.h"

namespace garam::client {
namespace {

constexpr int kAttemptsMax = 10;

struct WatchedPartitions {
  std::vector<std::string> topics;
  absl::FunctionRef<bool(const TopicPartition&)> includes;
};

struct LeaderAndEpoch {
  int32_t node = -1;
  int32_t epoch = -1;

  bool operator==(const LeaderAndEpoch&) const = default;
};
using Leaderships = std::map<TopicPartition, LeaderAndEpoch>;

absl::StatusOr<Leaderships> ReadLeaderships(Client& client, const WatchedPartitions& watched) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&watched.topics));
  Leaderships leaders;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition each{*topic.name, partition.partition_index};
      if (partition.leader_id < 0 || !watched.includes(each)) continue;
      leaders[each] = {partition.leader_id, partition.leader_epoch};
    }
  }
  return leaders;
}

// Asks the leaders themselves, because another broker may not know that they are cut off.
absl::Status CheckNoneReadOnly(Client& client, const Leaderships& leaders,
                               const WatchedPartitions& watched) {
  std::map<int32_t, Target> brokers;
  for (const auto& [each, leader] : leaders) {
    brokers.emplace(leader.node, Target::Leader(each.topic, each.partition));
  }
  if (brokers.empty()) brokers.emplace(-1, Target::Any());
  for (const auto& [node, broker] : brokers) {
    ASSIGN_OR_RETURN(const ReadOnlyState state, DescribeReadOnly(client, watched.topics, broker));
    const auto found = std::ranges::find_if(state.partitions, watched.includes);
    if (found != state.partitions.end()) return state.ErrorFor(*found);
  }
  return absl::OkStatus();
}

// A partition that was read-only only between the two checks has had an election since.
absl::Status ReadWhileLed(Client& client, const WatchedPartitions& watched, RepeatableRead read) {
  ASSIGN_OR_RETURN(Leaderships before, ReadLeaderships(client, watched));
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    RETURN_IF_ERROR(CheckNoneReadOnly(client, before, watched));
    RETURN_IF_ERROR(read());
    RETURN_IF_ERROR(CheckNoneReadOnly(client, before, watched));
    ASSIGN_OR_RETURN(Leaderships after, ReadLeaderships(client, watched));
    if (after == before) return absl::OkStatus();
    before = std::move(after);
  }
  return KafkaError(kafka::ErrorCode::kLeaderNotAvailable, "the partitions' leaders keep changing");
}

// The coordinators of `count` group ids. The ids end in a number in base 31, so their hashes are
// consecutive, and they cover an offsets topic of up to `count` partitions.
absl::StatusOr<std::map<std::string, int32_t>> ProbeCoordinators(Client& client,
                                                                 const std::string& prefix,
                                                                 size_t count) {
  constexpr size_t kBase = 31;
  const auto digit = [](size_t number) { return static_cast<char>('A' + number % kBase); };
  std::vector<std::string> ids;
  ids.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    ids.push_back(
        fmt::format("{}{}{}{}", prefix, digit(i / kBase / kBase), digit(i / kBase), digit(i)));
  }
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys.assign(ids.begin(), ids.end());
  const auto check = [count](const kafka::FindCoordinatorResponse& each) {
    return FirstError(each.coordinators, count);
  };
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::FindCoordinatorResponse>(Target::Any(), request, check));
  std::map<std::string, int32_t> nodes;
  for (const auto& each : response.coordinators) nodes.emplace(each.key, each.node_id);
  return nodes;
}

using QuorumPartition = kafka::DescribeQuorumResponse::PartitionData;

// The end of the broker's metadata log. A broker that has lost its disk can be listed twice.
std::optional<int64_t> MetadataEndOf(const QuorumPartition& quorum, int32_t broker) {
  std::optional<int64_t> end;
  for (const auto* members : {&quorum.current_voters, &quorum.observers}) {
    for (const auto& member : *members) {
      if (member.replica_id == broker) end = std::max(end.value_or(0), member.log_end_offset);
    }
  }
  return end;
}

// The broker that is named in place of a dedicated controller may be unable to catch up, as with a
// full disk. Another one that has the metadata up to `committed` then takes its place.
absl::Status ChooseCurrentBroker(Client& client, const QuorumPartition& quorum, int64_t committed) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  if (MetadataEndOf(quorum, cluster.controller_id).value_or(committed) >= committed) {
    client.PinBroker(cluster.controller_id);
    return absl::OkStatus();
  }
  for (const Client::Broker& broker : cluster.brokers) {
    if (MetadataEndOf(quorum, broker.node_id).value_or(-1) < committed) continue;
    client.PinBroker(broker.node_id);
    return absl::OkStatus();
  }
  return KafkaError(
      kafka::ErrorCode::kLeaderNotAvailable,
      fmt::format("broker {} has not caught up with the controller", cluster.controller_id));
}

}  // namespace

absl::Status ReadFromLeaders(Client& client, const std::set<TopicPartition>& partitions,
                             RepeatableRead read) {
  if (partitions.empty()) return read();
  std::vector<std::string> topics;
  for (const TopicPartition& each : partitions) {
    if (topics.empty() || topics.back() != each.topic) topics.push_back(each.topic);
  }
  const auto includes = [&](const TopicPartition& each) { return partitions.contains(each); };
  return ReadWhileLed(client, {std::move(topics), includes}, read);
}

absl::Status ReadFromCoordinators(Client& client, RepeatableRead read) {
  const auto includes = [](const TopicPartition& each) { return each.topic == kGroupOffsetsTopic; };
  return ReadWhileLed(client, {{kGroupOffsetsTopic}, includes}, read);
}

absl::Status ReadFromCoordinator(Client& client, const std::string& group, RepeatableRead read) {
  const std::vector<std::string> names{kGroupOffsetsTopic};
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  const auto count = static_cast<int32_t>(metadata.topics.front().partitions.size());
  if (count == 0) return ReadFromCoordinators(client, read);
  // Apache Kafka may choose another partition, but it has no read-only replicas to detect.
  const TopicPartition partition{kGroupOffsetsTopic, GroupPartition(group, count)};
  return ReadFromLeaders(client, {partition}, read);
}

absl::Status ReadWhileCoordinated(Client& client, const std::string& prefix, RepeatableRead read) {
  constexpr size_t kProbes = 1000;
  // A broker logs each id that it denies, so one id goes first.
  RETURN_IF_ERROR(ProbeCoordinators(client, prefix, 1).status());
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    ASSIGN_OR_RETURN(const auto before, ProbeCoordinators(client, prefix, kProbes));
    RETURN_IF_ERROR(read());
    ASSIGN_OR_RETURN(const auto after, ProbeCoordinators(client, prefix, kProbes));
    if (after == before) return absl::OkStatus();
  }
  return KafkaError(kafka::ErrorCode::kCoordinatorNotAvailable, "the coordinators keep changing");
}

absl::StatusOr<kafka::MetadataResponse> CurrentMetadata(Client& client,
                                                        const std::vector<std::string>& topics) {
  ASSIGN_OR_RETURN(const ReadOnlyState state, DescribeReadOnly(client, topics));
  if (state.may_be_stale) {
    return KafkaError(kafka::ErrorCode::kLeaderNotAvailable, "the broker's metadata may be stale");
  }
  return client.Metadata(&topics);
}

absl::Status AwaitCurrentMetadata(Client& client) {
  client.PinBroker(std::nullopt);
  ASSIGN_OR_RETURN(const auto versions, client.ApiVersions(Target::Any()));
  const auto is_garam_only = [](const auto& api) { return kafka::IsGaramOnly(api.api_key); };
  if (std::ranges::none_of(versions.api_keys, is_garam_only)) return absl::OkStatus();
  kafka::DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  std::optional<int64_t> committed;
  const auto check = [&](const kafka::DescribeQuorumResponse& response) -> absl::Status {
    RETURN_IF_ERROR(ErrorOf(response));
    if (response.topics.empty()) return IncompleteResponse();
    RETURN_IF_ERROR(FirstError(response.topics[0].partitions));
    const QuorumPartition& quorum = response.topics[0].partitions[0];
    // Later changes do not prolong the wait.
    if (!committed) committed = quorum.high_watermark;
    return ChooseCurrentBroker(client, quorum, *committed);
  };
  return client.Send<kafka::DescribeQuorumResponse>(Target::Controller(), request, check).status();
}

}  // namespace garam::client
