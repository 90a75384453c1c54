// Preferred leader election, reassignment, drain and their cancellation, with previews.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <map>
#include <set>

#include "client/admin/cluster_view.h"
#include "client/admin/reassignment.h"
#include "client/admin/replica_states.h"
#include "client/core/hint.h"
#include "console/api/cluster.h"
#include "console/api/errors.h"

namespace garam::console {
namespace {

constexpr size_t kListedElectionsMax = 200;
// The page sends the moves back, and this many fit into a request whatever the topics' names.
constexpr size_t kPlannedMovesMax = 10'000;
constexpr client::milliseconds kConsoleElectionTimeout{5'000};

using PlacementIndex = std::map<client::TopicPartition, const admin::Placement*>;

PlacementIndex IndexPlacements(const std::vector<admin::Placement>& placements) {
  PlacementIndex index;
  for (const admin::Placement& each : placements) index[{each.topic, each.partition}] = &each;
  return index;
}

boost::json::array BrokerIdsJson(const std::vector<int32_t>& brokers) {
  boost::json::array list(brokers.begin(), brokers.end());
  return list;
}

boost::json::object ReplicaLoadJson(const admin::ReplicaLoad& load) {
  return {{"replicas", load.replicas},
          {"preferred_leaders", load.preferred_leaders},
          {"bytes", Exact(load.bytes)}};
}

boost::json::object MovePlanJson(const admin::ReassignmentPlan& plan,
                                 const admin::ClusterView& view, bool has_sizes) {
  const PlacementIndex current = IndexPlacements(plan.placements);
  boost::json::array moves;
  for (const admin::Placement& move : plan.moves) {
    if (moves.size() == kPlannedMovesMax) break;
    const admin::Placement& before = *current.at({move.topic, move.partition});
    moves.push_back(boost::json::object{{"topic", move.topic},
                                        {"partition", move.partition},
                                        {"from", BrokerIdsJson(before.replicas)},
                                        {"to", BrokerIdsJson(move.replicas)}});
  }
  admin::PlanLoads loads = admin::LoadsOf(plan);
  boost::json::array brokers;
  for (const auto& broker : view.brokers) {
    const int32_t id = broker.broker_id;
    brokers.push_back(boost::json::object{{"id", id},
                                          {"before", ReplicaLoadJson(loads.before[id])},
                                          {"after", ReplicaLoadJson(loads.after[id])}});
  }
  return {{"move_count", plan.moves.size()}, {"moves", std::move(moves)},
          {"brokers", std::move(brokers)},   {"copied", ReplicaLoadJson(loads.copied)},
          {"has_sizes", has_sizes},          {"down_brokers", BrokerIdsJson(plan.down_brokers)}};
}

// The topics that the parameter `topic` names. All must exist.
absl::StatusOr<std::set<std::string>> ChosenTopics(const Call& call,
                                                   const admin::ClusterView& view) {
  ASSIGN_OR_RETURN(const std::vector<std::string> list, call.input.List<std::string>("topic"));
  std::set<std::string> names(list.begin(), list.end());
  for (const std::string& name : names) {
    RETURN_IF_ERROR(admin::FindTopic(call.client, view.topics, name).status());
  }
  return names;
}

// The brokers that the parameter `broker` names. All must exist.
absl::StatusOr<std::set<int32_t>> ChosenBrokers(const Call& call, const admin::ClusterView& view) {
  ASSIGN_OR_RETURN(const std::vector<int32_t> list, call.input.List<int32_t>("broker"));
  for (const int32_t broker : list) {
    RETURN_IF_ERROR(admin::CheckBrokerExists(view, std::to_string(broker)));
  }
  return std::set<int32_t>(list.begin(), list.end());
}

// A move that is already under way or finished is accepted, so a request can be repeated.
absl::StatusOr<admin::Placement> ParseRequestedMove(const Input& input,
                                                    const PlacementIndex& current) {
  admin::Placement move;
  ASSIGN_OR_RETURN(move.topic, input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(move.partition, input.Required<int32_t>("partition"));
  ASSIGN_OR_RETURN(move.replicas, input.List<int32_t>("to"));
  ASSIGN_OR_RETURN(const std::vector<int32_t> from, input.List<int32_t>("from"));
  if (move.replicas.empty()) return input.Invalid("to", "a list of brokers");
  const auto found = current.find({move.topic, move.partition});
  if (found != current.end() &&
      (std::ranges::is_permutation(found->second->replicas, from) ||
       std::ranges::is_permutation(found->second->replicas, move.replicas))) {
    return move;
  }
  return client::WithHint(
      absl::FailedPreconditionError(
          fmt::format("partition {} of topic {} has changed since the preview; nothing was moved",
                      move.partition, move.topic)),
      "Preview the moves again.");
}

}  // namespace

Result PreviewElection(const Call& call) {
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCluster(call.client));
  ASSIGN_OR_RETURN(const std::set<std::string> names, ChosenTopics(call, view));
  boost::json::array partitions;
  size_t count = 0;
  size_t ready = 0;
  for (const admin::Topic& topic : view.topics) {
    if (!names.empty() && !names.contains(*topic.name)) continue;
    for (const admin::PartitionMetadata& partition : topic.partitions) {
      if (partition.replica_nodes.empty()) continue;
      const int32_t preferred = partition.replica_nodes.front();
      const bool is_read_only =
          view.read_only.partitions.contains({*topic.name, partition.partition_index});
      const admin::ReplicaState state = admin::StateOfReplica(partition, preferred, is_read_only);
      if (state == admin::ReplicaState::kLeader) continue;
      const bool is_ready = state == admin::ReplicaState::kInSync;
      ready += is_ready ? 1 : 0;
      if (++count > kListedElectionsMax) continue;
      partitions.push_back(boost::json::object{{"topic", *topic.name},
                                               {"partition", partition.partition_index},
                                               {"leader", is_read_only ? -1 : partition.leader_id},
                                               {"preferred", preferred},
                                               {"is_ready", is_ready}});
    }
  }
  return boost::json::object{
      {"count", count}, {"ready", ready}, {"partitions", std::move(partitions)}};
}

Result ElectPreferredLeaders(const Call& call) {
  ASSIGN_OR_RETURN(const std::vector<std::string> list, call.input.List<std::string>("topics"));
  const std::set<std::string> names(list.begin(), list.end());
  ASSIGN_OR_RETURN(
      const admin::ElectionOutcome outcome,
      admin::ElectPreferred(call.client, {names.begin(), names.end()}, kConsoleElectionTimeout));
  boost::json::array failed;
  for (const auto& [partition, status] : outcome.failed) {
    if (failed.size() == kListedElectionsMax) break;
    failed.push_back(boost::json::object{{"topic", partition.topic},
                                         {"partition", partition.partition},
                                         {"error", ErrorJson(status)}});
  }
  return boost::json::object{{"elected", outcome.elected},
                             {"failed_count", outcome.failed.size()},
                             {"failed", std::move(failed)}};
}

Result PreviewSpread(const Call& call) {
  ASSIGN_OR_RETURN(const auto replicas, call.input.Optional<int32_t>("replicas"));
  if (replicas && *replicas < 1) return call.input.Invalid("replicas", "at least 1");
  ASSIGN_OR_RETURN(const bool by_count, call.input.Or("by_count", false));
  admin::SpreadOptions options{.replicas = static_cast<size_t>(replicas.value_or(0)),
                               .by_size = !by_count};
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCurrentCluster(call.client));
  ASSIGN_OR_RETURN(options.topics, ChosenTopics(call, view));
  ASSIGN_OR_RETURN(options.brokers, ChosenBrokers(call, view));
  ASSIGN_OR_RETURN(const admin::ReassignmentPlan plan,
                   admin::PlanSpread(call.client, view, options));
  return MovePlanJson(plan, view, options.by_size);
}

Result PreviewDrain(const Call& call) {
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCurrentCluster(call.client));
  ASSIGN_OR_RETURN(const std::set<int32_t> drained, ChosenBrokers(call, view));
  if (drained.empty()) return call.input.Invalid("broker", "a broker id");
  ASSIGN_OR_RETURN(admin::ReassignmentPlan plan, admin::PlanDrain(call.client, view, drained));
  // The plan does not depend on the sizes, so a broker that does not report them is no obstacle.
  const bool has_sizes = admin::AddSizes(call.client, view, plan.placements).ok();
  return MovePlanJson(plan, view, has_sizes);
}

Result StartReassignments(const Call& call) {
  ASSIGN_OR_RETURN(const std::vector<Input> items, call.input.List<Input>("moves"));
  if (items.empty() || items.size() > kPlannedMovesMax) {
    return call.input.Invalid("moves", fmt::format("a list of 1 to {} moves", kPlannedMovesMax));
  }
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCurrentCluster(call.client));
  const std::vector<admin::Placement> placements = admin::PlacementsOf(view.topics, view.moving);
  const PlacementIndex current = IndexPlacements(placements);
  std::vector<admin::Placement> moves;
  for (const Input& item : items) {
    ASSIGN_OR_RETURN(moves.emplace_back(), ParseRequestedMove(item, current));
  }
  std::ranges::sort(moves, {}, &admin::Placement::topic);
  const bool keeps_factors = std::ranges::all_of(moves, [&](const admin::Placement& move) {
    return current.at({move.topic, move.partition})->replicas.size() == move.replicas.size();
  });
  RETURN_IF_ERROR(admin::StartMoves(call.client, moves, keeps_factors));
  return boost::json::object{{"started", moves.size()}};
}

Result ListReassignments(const Call& call) {
  ASSIGN_OR_RETURN(const admin::Moving moving, admin::ReadMoving(call.client));
  ASSIGN_OR_RETURN(const auto list, call.input.List<std::string>("topic"));
  const std::set<std::string> topics(list.begin(), list.end());
  const auto without = [](std::vector<int32_t> replicas, const std::vector<int32_t>& others) {
    std::erase_if(replicas, [&](int32_t broker) { return std::ranges::contains(others, broker); });
    return BrokerIdsJson(replicas);
  };
  boost::json::array moves;
  size_t count = 0;
  for (const auto& [partition, move] : moving) {
    if (!topics.empty() && !topics.contains(partition.topic)) continue;
    if (++count > kPlannedMovesMax) continue;
    moves.push_back(boost::json::object{{"topic", partition.topic},
                                        {"partition", partition.partition},
                                        {"from", without(move.replicas, move.adding)},
                                        {"to", without(move.replicas, move.removing)}});
  }
  return boost::json::object{{"move_count", count}, {"moves", std::move(moves)}};
}

Result CancelReassignments(const Call& call) {
  ASSIGN_OR_RETURN(const std::vector<Input> items, call.input.List<Input>("partitions"));
  if (items.empty() || items.size() > kPlannedMovesMax) {
    return call.input.Invalid("partitions",
                              fmt::format("a list of 1 to {} partitions", kPlannedMovesMax));
  }
  std::set<client::TopicPartition> partitions;
  for (const Input& item : items) {
    ASSIGN_OR_RETURN(auto topic, item.Required<std::string>("topic"));
    ASSIGN_OR_RETURN(const int32_t partition, item.Required<int32_t>("partition"));
    partitions.insert({std::move(topic), partition});
  }
  ASSIGN_OR_RETURN(const size_t cancelled, admin::CancelMoves(call.client, partitions));
  return boost::json::object{{"cancelled", cancelled}};
}

}  // namespace garam::console
