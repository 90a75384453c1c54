// The throttles of kafka-reassign-partitions.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ostream>

#include "cli/kafka/cluster/reassignment.h"
#include "client/requests/configs.h"

namespace garam::cli {
namespace {

using client::ConfigChange;
using client::ResourceType;

constexpr char kLeaderRate[] = "leader.replication.throttled.rate";
constexpr char kFollowerRate[] = "follower.replication.throttled.rate";
constexpr char kLogDirRate[] = "replica.alter.log.dirs.io.max.bytes.per.second";
constexpr char kLeaderReplicas[] = "leader.replication.throttled.replicas";
constexpr char kFollowerReplicas[] = "follower.replication.throttled.replicas";

// A request to a stopped broker fails only after the timeout, so the running brokers come first.
// Each of them is altered even if another fails.
absl::Status AlterBrokers(client::Client& client, std::set<int32_t> brokers,
                          const std::vector<ConfigChange>& changes) {
  const auto alter = [&](int32_t broker) {
    return client::AlterConfigs(client, {ResourceType::kBroker, std::to_string(broker)}, changes);
  };
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  absl::Status status;
  for (const auto& running : cluster.brokers) {
    if (brokers.erase(running.node_id) > 0) status.Update(alter(running.node_id));
  }
  RETURN_IF_ERROR(status);
  for (const int32_t stopped : brokers) RETURN_IF_ERROR(alter(stopped));
  return absl::OkStatus();
}

// The brokers that a partition is copied from and to.
struct Copies {
  std::set<int32_t> sources;
  std::set<int32_t> destinations;
};

std::map<client::TopicPartition, Copies> CopiesOf(const Moves& moves, const Assignment& current,
                                                  const Assignment& wanted) {
  std::map<client::TopicPartition, Copies> copies;
  for (const auto& [partition, move] : moves) {
    Copies& each = copies[partition];
    each.sources = {move.replicas.begin(), move.replicas.end()};
    each.destinations = {move.adding.begin(), move.adding.end()};
    for (const int32_t node : move.adding) each.sources.erase(node);
  }
  for (const auto& [partition, nodes] : wanted) {
    Copies& each = copies[partition];
    if (!moves.contains(partition)) {
      const Nodes& now = current.at(partition);
      each.sources = {now.begin(), now.end()};
    }
    each.destinations = {nodes.begin(), nodes.end()};
    for (const int32_t node : each.sources) each.destinations.erase(node);
  }
  return copies;
}

}  // namespace

absl::Status SetThrottle(client::Client& client, const Moves& moves, const Assignment& current,
                         const Assignment& wanted, int64_t bytes_per_second, std::ostream& out) {
  std::set<int32_t> brokers;
  // The throttled leader and follower replicas of each topic, as partition:broker.
  std::map<std::string, std::pair<std::set<std::string>, std::set<std::string>>> topics;
  for (const auto& [partition, copies] : CopiesOf(moves, current, wanted)) {
    auto& [leaders, followers] = topics[partition.topic];
    for (const int32_t node : copies.sources) {
      leaders.insert(fmt::format("{}:{}", partition.partition, node));
    }
    for (const int32_t node : copies.destinations) {
      followers.insert(fmt::format("{}:{}", partition.partition, node));
    }
    brokers.insert(copies.sources.begin(), copies.sources.end());
    brokers.insert(copies.destinations.begin(), copies.destinations.end());
  }
  for (const auto& [topic, replicas] : topics) {
    RETURN_IF_ERROR(client::AlterConfigs(
        client, {ResourceType::kTopic, topic},
        {{kLeaderReplicas, fmt::format("{}", fmt::join(replicas.first, ","))},
         {kFollowerReplicas, fmt::format("{}", fmt::join(replicas.second, ","))}}));
  }
  const std::string rate = std::to_string(bytes_per_second);
  RETURN_IF_ERROR(AlterBrokers(client, brokers, {{kLeaderRate, rate}, {kFollowerRate, rate}}));
  out << fmt::format("The inter-broker throttle limit was set to {} B/s\n", rate);
  return absl::OkStatus();
}

absl::Status SetLogDirThrottle(client::Client& client, const LogDirByReplica& directories,
                               int64_t bytes_per_second, std::ostream& out) {
  std::set<int32_t> brokers;
  for (const auto& [replica, directory] : directories) brokers.insert(replica.broker);
  const std::string rate = std::to_string(bytes_per_second);
  RETURN_IF_ERROR(AlterBrokers(client, brokers, {{kLogDirRate, rate}}));
  out << fmt::format("The replica-alter-dir throttle limit was set to {} B/s\n", rate);
  return absl::OkStatus();
}

absl::Status ClearThrottles(client::Client& client, const Assignment& assignment,
                            std::ostream& out) {
  std::set<int32_t> brokers;
  std::set<std::string> topics;
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  for (const auto& broker : cluster.brokers) brokers.insert(broker.node_id);
  for (const auto& [partition, nodes] : assignment) {
    brokers.insert(nodes.begin(), nodes.end());
    topics.insert(partition.topic);
  }
  out << fmt::format("Clearing broker-level throttles on broker{} {}\n",
                     brokers.size() == 1 ? "" : "s", fmt::join(brokers, ","));
  // The topics are cleared even if a broker is down.
  absl::Status status = AlterBrokers(
      client, brokers,
      {{kLeaderRate, std::nullopt}, {kFollowerRate, std::nullopt}, {kLogDirRate, std::nullopt}});
  out << fmt::format("Clearing topic-level throttles on topic{} {}\n",
                     topics.size() == 1 ? "" : "s", fmt::join(topics, ","));
  for (const std::string& topic : topics) {
    RETURN_IF_ERROR(
        client::AlterConfigs(client, {ResourceType::kTopic, topic},
                             {{kLeaderReplicas, std::nullopt}, {kFollowerReplicas, std::nullopt}}));
  }
  return status;
}

}  // namespace garam::cli
