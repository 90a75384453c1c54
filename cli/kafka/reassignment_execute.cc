// kafka-reassign-partitions --execute and --cancel.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/reassignment.h"
#include "proto/kafka/alter_replica_log_dirs.h"

namespace garam::cli {
namespace {

using client::Target;
using client::TopicPartition;
using std::chrono::milliseconds;

constexpr milliseconds kPause{100};
constexpr int64_t kReassignmentExecuteTimeoutMs = 10'000;

std::string ListOf(const Assignment& assignment) {
  std::vector<std::string> names;
  for (const auto& [partition, nodes] : assignment) names.push_back(partition.ToString());
  return fmt::format("{}", fmt::join(names, ","));
}

std::string ListOf(const MoveErrors& errors) {
  std::vector<std::string> lines;
  for (const auto& [partition, why] : errors) {
    lines.push_back(fmt::format("{}: {}", partition.ToString(), why));
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

absl::Status CheckBrokers(client::Client& client, const Assignment& assignment) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  std::set<int32_t> known;
  for (const auto& broker : cluster.brokers) known.insert(broker.node_id);
  for (const auto& [partition, nodes] : assignment) {
    for (const int32_t node : nodes) {
      if (!known.contains(node))
        return absl::InvalidArgumentError(fmt::format("Unknown broker id {}", node));
    }
  }
  return absl::OkStatus();
}

// Where the partitions of `wanted` are now.
absl::StatusOr<Assignment> CurrentOf(client::Client& client, const Assignment& wanted) {
  std::set<std::string> topics;
  for (const auto& [partition, nodes] : wanted) topics.insert(partition.topic);
  ASSIGN_OR_RETURN(Assignment current, ReplicasOf(client, topics));
  std::erase_if(current, [&](const auto& each) { return !wanted.contains(each.first); });
  std::vector<std::string> missing;
  for (const auto& [partition, nodes] : wanted) {
    if (!current.contains(partition)) missing.push_back(partition.ToString());
  }
  if (missing.empty()) return current;
  return client::KafkaError(kafka::ErrorCode::kUnknownTopicOrPartition,
                            fmt::format("Unable to find partition: {}", fmt::join(missing, ", ")));
}

absl::Status SetThrottles(client::Client& client, const Options& options, const Moves& moves,
                          const Assignment& current, const Plan& plan, std::ostream& out) {
  const int64_t between_brokers = options.Number("throttle").value_or(-1);
  const int64_t within_broker = options.Number("replica-alter-log-dirs-throttle").value_or(-1);
  if (between_brokers < 0 && within_broker < 0) return absl::OkStatus();
  out << "Warning: You must run --verify periodically, until the reassignment completes, to ensure "
         "the throttle is removed.\n";
  if (between_brokers >= 0) {
    RETURN_IF_ERROR(SetThrottle(client, moves, current, plan.assignment, between_brokers, out));
  }
  if (within_broker < 0) return absl::OkStatus();
  return SetFolderThrottle(client, plan.folders, within_broker, out);
}

// False where the replica is not there yet.
absl::StatusOr<bool> MoveToFolder(client::Client& client, const Replica& replica,
                                  const std::string& folder) {
  kafka::AlterReplicaLogDirsRequest request;
  request.dirs.push_back({folder, {{replica.partition.topic, {replica.partition.partition}}}});
  ASSIGN_OR_RETURN(const auto answer, client.Send<kafka::AlterReplicaLogDirsResponse>(
                                          Target::Node(replica.broker), request));
  for (const auto& topic : answer.results) {
    for (const auto& each : topic.partitions) {
      if (each.error_code == kafka::ErrorCode::kReplicaNotAvailable) return false;
      if (each.error_code == kafka::ErrorCode::kNone) return true;
      return absl::InvalidArgumentError(
          fmt::format("Failed to alter dir for {}: {}", replica.ToString(),
                      ErrorText(client::KafkaError(each.error_code))));
    }
  }
  return client::IncompleteResponse();
}

}  // namespace

absl::Status MoveToFolders(client::Client& client, Folders folders, int64_t timeout_ms,
                           Invocation& invocation) {
  const client::Time end = invocation.network.Now() + milliseconds(timeout_ms);
  while (true) {
    for (auto at = folders.begin(); at != folders.end();) {
      const auto& [replica, folder] = *at;
      ASSIGN_OR_RETURN(const bool has_begun, MoveToFolder(client, replica, folder));
      if (has_begun) {
        invocation.out << fmt::format(
            "Successfully started moving log directory to {} for replica {} with broker {} \n",
            folder, replica.partition.ToString(), replica.broker);
      }
      at = has_begun ? folders.erase(at) : std::next(at);
    }
    if (folders.empty()) return absl::OkStatus();
    if (invocation.network.Now() >= end) break;
    invocation.network.Pause(kPause);
  }
  std::vector<std::string> names;
  for (const auto& [replica, folder] : folders) names.push_back(replica.ToString());
  return absl::AbortedError(
      fmt::format("Timed out before log directory move{} could be started for: {}",
                  names.size() == 1 ? "" : "s", fmt::join(names, ",")));
}

absl::Status Execute(client::Client& client, const Options& options, Invocation& invocation) {
  ASSIGN_OR_RETURN(const Plan plan, ReadPlan(*options.Text("reassignment-json-file"), true));
  ASSIGN_OR_RETURN(const Moves moves, ListMoves(client));
  if (!moves.empty() && !options.Has("additional")) {
    return absl::AbortedError(
        "Cannot execute because there is an existing partition assignment.  Use --additional to "
        "override this and create a new partition assignment in addition to the existing one. The "
        "--additional flag can also be used to change the throttle by resubmitting the current "
        "reassignment.");
  }
  RETURN_IF_ERROR(CheckBrokers(client, plan.assignment));
  ASSIGN_OR_RETURN(const Assignment current, CurrentOf(client, plan.assignment));
  ASSIGN_OR_RETURN(const Places places, PlacesOf(client, current));
  invocation.out << fmt::format(
      "Current partition replica assignment\n\n{}\n\nSave this to use as the "
      "--reassignment-json-file option during rollback\n",
      PlanText(current, places.current));
  RETURN_IF_ERROR(SetThrottles(client, options, moves, current, plan, invocation.out));
  ASSIGN_OR_RETURN(
      const MoveErrors errors,
      AlterMoves(client, plan.assignment, !options.Has("disallow-replication-factor-change")));
  if (!errors.empty()) {
    return absl::AbortedError(fmt::format("Error reassigning partition(s):\n{}", ListOf(errors)));
  }
  invocation.out << fmt::format("Successfully started partition reassignment{} for {}\n",
                                plan.assignment.size() == 1 ? "" : "s", ListOf(plan.assignment));
  return MoveToFolders(client, plan.folders,
                       options.Number("timeout").value_or(kReassignmentExecuteTimeoutMs),
                       invocation);
}

absl::Status Cancel(client::Client& client, const Options& options, Invocation& invocation) {
  ASSIGN_OR_RETURN(const Plan plan, ReadPlan(*options.Text("reassignment-json-file"), false));
  ASSIGN_OR_RETURN(const Moves moves, ListMoves(client));
  Assignment active;  // No nodes: as it was.
  for (const auto& [partition, nodes] : plan.assignment) {
    if (moves.contains(partition)) active[partition];
  }
  if (active.empty()) {
    invocation.out << "None of the specified partition reassignments are active.\n";
  } else {
    ASSIGN_OR_RETURN(const MoveErrors errors, AlterMoves(client, active, true));
    if (!errors.empty()) {
      return absl::AbortedError(fmt::format("Error cancelling partition reassignment{} for:\n{}",
                                            errors.size() == 1 ? "" : "s", ListOf(errors)));
    }
    invocation.out << fmt::format("Successfully cancelled partition reassignment{} for: {}\n",
                                  active.size() == 1 ? "" : "s", ListOf(active));
  }
  // Replicas on their way to another folder go back to the one they are in.
  ASSIGN_OR_RETURN(const Places places, PlacesOf(client, plan.assignment));
  Folders back;
  for (const auto& [replica, folder] : plan.folders) {
    if (places.future.contains(replica) && places.current.contains(replica)) {
      back[replica] = places.current.at(replica);
    }
  }
  // Without the end of its line, as Kafka's.
  if (back.empty()) invocation.out << "None of the specified partition moves are active.";
  RETURN_IF_ERROR(MoveToFolders(
      client, back, options.Number("timeout").value_or(kReassignmentExecuteTimeoutMs), invocation));
  return options.Has("preserve-throttles")
             ? absl::OkStatus()
             : ClearThrottles(client, plan.assignment, invocation.out);
}

}  // namespace garam::cli
