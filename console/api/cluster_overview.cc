// The brokers and their replicas. Only the serving broker is asked, so a broker that is down or
// frozen cannot delay the response.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <map>

#include "absl/strings/ascii.h"
#include "client/admin/cluster_view.h"
#include "client/admin/reassignment.h"
#include "client/admin/replica_states.h"
#include "console/api/cluster.h"
#include "proto/kafka/describe_quorum.h"

namespace garam::console {
namespace {

constexpr size_t kOverviewTopicsMax = 50;
// Topics beyond these limits have only counts.
constexpr size_t kTilePartitionsMax = 600;
constexpr size_t kTilePartitionsPerTopicMax = 64;

constexpr std::array<const char*, admin::kReplicaStates> kReplicaStateNames{
    "leader", "in_sync", "catching_up", "waiting", "read_only", "down"};

struct OverviewFilter {
  std::string text;  // In lower case.
  bool has_internal = false;
  bool only_problems = false;

  bool Matches(const admin::Topic& topic, const admin::PartitionCounts& counts) const {
    if (admin::IsShownAsInternal(topic) && !has_internal) return false;
    if (only_problems && counts.leaderless + counts.under_replicated == 0) return false;
    return absl::AsciiStrToLower(*topic.name).contains(text);
  }
};

struct BrokerTotals {
  size_t leaders = 0;
  size_t replicas = 0;
  size_t replica_skews = 0;
  size_t leader_skews = 0;
};

boost::json::object TilesJson(const admin::PartitionMetadata& partition, bool is_read_only,
                              const admin::MoveInProgress& move) {
  boost::json::array replicas;
  for (const int32_t broker : partition.replica_nodes) {
    const admin::ReplicaState state = admin::StateOfReplica(partition, broker, is_read_only);
    boost::json::object replica{{"broker", broker},
                                {"state", kReplicaStateNames.at(static_cast<size_t>(state))}};
    if (std::ranges::contains(move.adding, broker)) replica["move"] = "adding";
    if (std::ranges::contains(move.removing, broker)) replica["move"] = "removing";
    replicas.push_back(std::move(replica));
  }
  return {{"partition", partition.partition_index},
          {"leader_epoch", partition.leader_epoch},
          {"replicas", std::move(replicas)}};
}

boost::json::object OverviewTopicJson(const admin::Topic& topic, const admin::ClusterView& view,
                                      const admin::Moving& moving, bool has_tiles) {
  boost::json::array shares;
  for (const auto& [broker, share] : admin::SharesOf(topic, view.read_only)) {
    boost::json::object states;
    for (size_t i = 0; i < admin::kReplicaStates; ++i) {
      states[kReplicaStateNames.at(i)] = share.by_state.at(i);
    }
    shares.push_back(boost::json::object{{"broker", broker},
                                         {"states", std::move(states)},
                                         {"has_replica_skew", share.has_replica_skew},
                                         {"has_leader_skew", share.has_leader_skew}});
  }
  boost::json::object json{{"name", *topic.name},
                           {"is_internal", admin::IsShownAsInternal(topic)},
                           {"partition_count", topic.partitions.size()},
                           {"shares", std::move(shares)}};
  if (!has_tiles) return json;
  boost::json::array& partitions = json["partitions"].emplace_array();
  for (const admin::PartitionMetadata& partition : topic.partitions) {
    const client::TopicPartition name{*topic.name, partition.partition_index};
    const auto move = moving.find(name);
    partitions.push_back(TilesJson(partition, view.read_only.partitions.contains(name),
                                   move == moving.end() ? admin::MoveInProgress() : move->second));
  }
  return json;
}

boost::json::array OverviewTopicsJson(const std::vector<const admin::Topic*>& topics,
                                      const admin::ClusterView& view, const admin::Moving& moving,
                                      const OverviewFilter& filter) {
  boost::json::array list;
  size_t left = kTilePartitionsMax;
  for (const admin::Topic* topic : topics) {
    if (list.size() == kOverviewTopicsMax) break;
    const size_t count = topic->partitions.size();
    const bool is_chosen = topics.size() == 1 || absl::AsciiStrToLower(*topic->name) == filter.text;
    const bool has_tiles = count <= left && (is_chosen || count <= kTilePartitionsPerTopicMax);
    if (has_tiles) left -= count;
    list.push_back(OverviewTopicJson(*topic, view, moving, has_tiles));
  }
  return list;
}

boost::json::array OverviewBrokersJson(const admin::ClusterView& view,
                                       const OverviewFilter& filter) {
  std::map<int32_t, BrokerTotals> totals;
  for (const admin::Topic& topic : view.topics) {
    if (admin::IsShownAsInternal(topic) && !filter.has_internal) continue;
    for (const auto& [broker, share] : admin::SharesOf(topic, view.read_only)) {
      BrokerTotals& total = totals[broker];
      total.leaders += share.leaders();
      total.replicas += share.replicas;
      total.replica_skews += share.has_replica_skew ? 1 : 0;
      total.leader_skews += share.has_leader_skew ? 1 : 0;
    }
  }
  boost::json::array brokers;
  for (const auto& broker : view.brokers) {
    const BrokerTotals& total = totals[broker.broker_id];
    boost::json::object json{{"id", broker.broker_id},
                             {"address", fmt::format("{}:{}", broker.host, broker.port)},
                             {"is_up", !broker.is_fenced},
                             {"leaders", total.leaders},
                             {"replicas", total.replicas},
                             {"replica_skews", total.replica_skews},
                             {"leader_skews", total.leader_skews}};
    if (broker.rack) json["rack"] = *broker.rack;
    brokers.push_back(std::move(json));
  }
  return brokers;
}

// What the broker reports to `garam health`, such as a hung disk. Empty if there is no problem.
// A request that names no topic does not wait for the controller.
absl::StatusOr<std::string> ReadOverviewProblem(client::Client& client) {
  const kafka::DescribeQuorumRequest request{};
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::DescribeQuorumResponse>(client::Target::Any(), request));
  return response.error_message.value_or("");
}

}  // namespace

Result GetCluster(const Call& call) {
  OverviewFilter filter;
  ASSIGN_OR_RETURN(filter.text, call.input.Or<std::string>("topic", ""));
  absl::AsciiStrToLower(&filter.text);
  ASSIGN_OR_RETURN(filter.has_internal, call.input.Or("internal", false));
  ASSIGN_OR_RETURN(filter.only_problems, call.input.Or("problems", false));
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCluster(call.client));
  const absl::StatusOr<admin::Moving> moving =
      admin::ReadMoving(call.client, client::Target::Any());
  if (!admin::LacksClusterRight(moving.status())) RETURN_IF_ERROR(moving.status());

  std::vector<const admin::Topic*> matching;
  admin::PartitionCounts all;
  size_t internal_topics = 0;
  size_t internal_partitions = 0;
  for (const admin::Topic& topic : view.topics) {
    const admin::PartitionCounts counts =
        admin::CountPartitions(topic, view.read_only, view.moving);
    all += counts;
    internal_topics += admin::IsShownAsInternal(topic) ? 1 : 0;
    internal_partitions += admin::IsShownAsInternal(topic) ? counts.partitions : 0;
    if (filter.Matches(topic, counts)) matching.push_back(&topic);
  }
  boost::json::object counts{{"topics", view.topics.size()},
                             {"internal_topics", internal_topics},
                             {"partitions", all.partitions},
                             {"internal_partitions", internal_partitions},
                             {"leaderless", all.leaderless},
                             {"read_only", all.read_only},
                             {"under_replicated", all.under_replicated}};
  std::string problem;
  if (moving.ok()) {  // The user may describe the cluster.
    counts["moving"] = moving->size();
    ASSIGN_OR_RETURN(problem, ReadOverviewProblem(call.client));
  }
  return boost::json::object{
      {"id", view.id},
      {"controller", view.controller},
      {"problem", problem},
      {"counts", std::move(counts)},
      {"brokers", OverviewBrokersJson(view, filter)},
      {"matching_topics", matching.size()},
      {"topics", OverviewTopicsJson(matching, view, moving.value_or(admin::Moving()), filter)}};
}

}  // namespace garam::console
