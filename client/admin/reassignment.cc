#include "client/admin/reassignment.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/admin/partition_sizes.h"
#include "client/core/hint.h"
#include "common/status.h"
#include "common/text/numbers.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/elect_leaders.h"

namespace garam::admin {
namespace {

constexpr int32_t kReassignmentTimeoutMs = 10'000;

MoveGoal GoalOf(const ClusterView& view) {
  MoveGoal goal;
  for (const auto& broker : view.brokers) {
    goal.brokers[broker.broker_id] = {broker.rack.value_or(""), !broker.is_fenced};
  }
  return goal;
}

// The controller cannot check this, because it gets no request for a partition that need not move.
absl::Status CheckRestorationKeepsGoal(const ClusterView& view, const Placement& placement,
                                       const MoveGoal& goal) {
  const auto found = view.restorations.find({placement.topic, placement.partition});
  if (found == view.restorations.end() || found->second == placement.replicas.size()) {
    return absl::OkStatus();
  }
  const auto conflict = [&found](std::string_view result) {
    return client::KafkaError(
        kafka::ErrorCode::kInvalidReplicationFactor,
        fmt::format("{} is being restored to {} replicas after a recovery, so {}",
                    found->first.ToString(), found->second, result));
  };
  if (found->second < placement.replicas.size()) {
    if (goal.replicas != placement.replicas.size()) return absl::OkStatus();
    return client::WithHint(conflict("it loses one when every replica has rejoined"),
                            "Start its brokers and try again, or name only other topics.");
  }
  if (goal.replicas == placement.replicas.size()) {
    return client::WithHint(conflict("it gets another one when a broker is available"),
                            "Add a broker and try again, or name only other topics.");
  }
  if (goal.replicas > 0) return absl::OkStatus();  // A move to another factor ends the restoration.
  for (const int32_t broker : view.BrokerIds(/*are_up=*/true)) {
    if (!goal.brokers.contains(broker))
      return conflict(fmt::format("broker {} may get one", broker));
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<Placement> PlacementsOf(const std::vector<Topic>& topics, const Moving& moving) {
  std::vector<Placement> placements;
  for (const Topic& topic : topics) {
    for (const auto& partition : topic.partitions) {
      Placement& placement = placements.emplace_back();
      placement = {*topic.name, partition.partition_index, partition.replica_nodes};
      const auto move = moving.find({placement.topic, placement.partition});
      if (move == moving.end()) continue;
      placement.replicas = move->second.replicas;  // The move may be newer than `topics`.
      std::erase_if(placement.replicas, [&](int32_t each) {
        return std::ranges::contains(move->second.removing, each);
      });
    }
  }
  return placements;
}

absl::Status CheckBrokerExists(const ClusterView& view, const std::string& id) {
  int32_t broker = -1;
  const auto is_it = [&](const auto& each) { return each.broker_id == broker; };
  if (ParseNumber(id, broker) && std::ranges::any_of(view.brokers, is_it)) return absl::OkStatus();
  return client::ErrorWithHint(fmt::format("broker '{}' does not exist", id),
                               "`garam cluster brokers` lists the brokers.");
}

absl::Status AddSizes(client::Client& client, const ClusterView& view,
                      std::vector<Placement>& placements) {
  ASSIGN_OR_RETURN(PartitionSizes sizes, ReadPartitionSizes(client, view.BrokerIds(true)));
  for (Placement& each : placements) each.bytes = sizes[{each.topic, each.partition}];
  return absl::OkStatus();
}

absl::StatusOr<ReassignmentPlan> PlanSpread(client::Client& client, const ClusterView& view,
                                            const SpreadOptions& options) {
  MoveGoal goal = GoalOf(view);
  goal.is_even = true;
  goal.replicas = options.replicas;
  if (!options.brokers.empty()) {
    std::erase_if(goal.brokers,
                  [&](const auto& each) { return !options.brokers.contains(each.first); });
  }
  ReassignmentPlan plan{.placements = PlacementsOf(view.topics, view.moving)};
  for (Placement& placement : plan.placements) {
    placement.may_move = options.topics.empty() || options.topics.contains(placement.topic);
    const client::TopicPartition partition{placement.topic, placement.partition};
    if (placement.may_move && view.moving.contains(partition)) {
      plan.in_progress.insert(partition);
    }
  }
  if (options.by_size) RETURN_IF_ERROR(AddSizes(client, view, plan.placements));
  ASSIGN_OR_RETURN(plan.moves, PlanMoves(plan.placements, goal));
  for (const Placement& placement : plan.placements) {
    if (placement.may_move) RETURN_IF_ERROR(CheckRestorationKeepsGoal(view, placement, goal));
  }
  for (const auto& [broker, target] : goal.brokers) {
    if (!target.is_up) plan.down_brokers.push_back(broker);
  }
  return plan;
}

absl::StatusOr<ReassignmentPlan> PlanDrain(client::Client& client, const ClusterView& view,
                                           const std::set<int32_t>& drained) {
  ASSIGN_OR_RETURN(const bool sees_all_topics, MayDescribeAnyTopic(client));
  if (!sees_all_topics) {
    return client::ErrorWithHint(
        "your user may not describe all topics, so replicas would be left behind",
        "An administrator can run `garam acl allow USER describe 'topic:*'`.");
  }
  const auto has_drained = [&](const std::vector<int32_t>& brokers) {
    return std::ranges::any_of(brokers, [&](int32_t each) { return drained.contains(each); });
  };
  MoveGoal goal = GoalOf(view);
  for (const int32_t broker : drained) goal.brokers.erase(broker);
  ReassignmentPlan plan{.placements = PlacementsOf(view.topics, view.moving)};
  for (Placement& placement : plan.placements) placement.may_move = has_drained(placement.replicas);
  ASSIGN_OR_RETURN(plan.moves, PlanMoves(plan.placements, goal));
  for (const Placement& placement : plan.placements) {
    RETURN_IF_ERROR(CheckRestorationKeepsGoal(view, placement, goal));
  }
  for (const auto& [partition, move] : view.moving) {
    if (has_drained(move.removing)) plan.in_progress.insert(partition);
  }
  return plan;
}

PlanLoads LoadsOf(const ReassignmentPlan& plan) {
  std::map<client::TopicPartition, const Placement*> moved;
  for (const Placement& move : plan.moves) moved[{move.topic, move.partition}] = &move;
  PlanLoads loads;
  for (const Placement& placement : plan.placements) {
    const auto add = [&](ReplicaLoad& load, bool is_preferred) {
      ++load.replicas;
      load.preferred_leaders += is_preferred ? 1 : 0;
      load.bytes += placement.bytes;
    };
    const std::vector<int32_t>& before = placement.replicas;
    const auto move = moved.find({placement.topic, placement.partition});
    const std::vector<int32_t>& after = move == moved.end() ? before : move->second->replicas;
    for (const int32_t broker : before) add(loads.before[broker], broker == before.front());
    for (const int32_t broker : after) {
      add(loads.after[broker], broker == after.front());
      if (!std::ranges::contains(before, broker)) add(loads.copied, false);
    }
  }
  return loads;
}

absl::Status StartMoves(client::Client& client, const std::vector<Placement>& moves,
                        bool keeps_factors) {
  kafka::AlterPartitionReassignmentsRequest request;
  // Version 1 has the check. Apache Kafka supports it since 4.1.
  ASSIGN_OR_RETURN(const bool can_check,
                   client.Supports(client::Target::Controller(),
                                   kafka::ApiKey::kAlterPartitionReassignments, /*version_min=*/1));
  request.allow_replication_factor_change = !keeps_factors || !can_check;
  request.timeout_ms = kReassignmentTimeoutMs;
  for (const Placement& move : moves) {
    if (request.topics.empty() || request.topics.back().name != move.topic) {
      request.topics.emplace_back().name = move.topic;
    }
    request.topics.back().partitions.push_back({move.partition, move.replicas});
  }
  return client
      .Send<kafka::AlterPartitionReassignmentsResponse>(
          client::Target::Controller(), request,
          [&](const kafka::AlterPartitionReassignmentsResponse& response) {
            RETURN_IF_ERROR(client::ErrorOf(response));
            return client::FirstPartitionError(response.responses, moves.size());
          })
      .status();
}

absl::StatusOr<size_t> CancelMoves(client::Client& client,
                                   const std::set<client::TopicPartition>& partitions) {
  using Response = kafka::AlterPartitionReassignmentsResponse;
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = kReassignmentTimeoutMs;
  for (const client::TopicPartition& each : partitions) {
    if (request.topics.empty() || request.topics.back().name != each.topic) {
      request.topics.emplace_back().name = each.topic;
    }
    request.topics.back().partitions.push_back({each.partition, std::nullopt});
  }
  const auto check = [](const Response& response) { return client::ErrorOf(response); };
  ASSIGN_OR_RETURN(const Response response,
                   client.Send<Response>(client::Target::Controller(), request, check));
  size_t cancelled = 0;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == kafka::ErrorCode::kNoReassignmentInProgress) continue;
      RETURN_IF_ERROR(client::ErrorOf(partition));
      ++cancelled;
    }
  }
  return cancelled;
}

absl::StatusOr<ElectionOutcome> ElectPreferred(client::Client& client,
                                               const std::vector<std::string>& names,
                                               client::milliseconds timeout) {
  kafka::ElectLeadersRequest request;
  request.timeout_ms = static_cast<int32_t>(timeout.count());
  if (names.empty()) {
    request.topic_partitions.reset();
  } else {
    ASSIGN_OR_RETURN(const std::vector<Topic> topics, FindTopics(client, names));
    for (size_t i = 0; i < names.size(); ++i) {
      auto& requested = request.topic_partitions->emplace_back();
      requested.topic = names[i];
      for (const auto& partition : topics[i].partitions) {
        requested.partitions.push_back(partition.partition_index);
      }
    }
  }
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::ElectLeadersResponse>(client::Target::Controller(), request));
  if (!names.empty() && response.replica_election_results.empty()) {
    return client::IncompleteResponse();
  }
  ElectionOutcome outcome;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& partition : topic.partition_result) {
      const absl::Status status = client::ErrorOf(partition);
      if (status.ok()) ++outcome.elected;
      if (status.ok() || partition.error_code == kafka::ErrorCode::kElectionNotNeeded) continue;
      outcome.failed.push_back({{topic.topic, partition.partition_id}, status});
    }
  }
  return outcome;
}

}  // namespace garam::admin
