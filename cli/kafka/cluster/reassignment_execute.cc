// kafka-reassign-partitions --execute and --cancel.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/cluster/reassignment.h"
#include "proto/kafka/alter_replica_log_dirs.h"

namespace garam::cli {
namespace {

using client::Target;
using client::TopicPartition;
using std::chrono::milliseconds;

constexpr milliseconds kLogDirRetryBackoff{100};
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

// The current replicas of the partitions in `wanted`.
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
  return SetLogDirThrottle(client, plan.directories, within_broker, out);
}

// Returns false if the broker does not have the replica yet.
absl::StatusOr<bool> MoveToLogDir(client::Client& client, const Replica& replica,
                                  const std::string& directory) {
  kafka::AlterReplicaLogDirsRequest request;
  request.dirs.push_back({directory, {{replica.partition.topic, {replica.partition.partition}}}});
  ASSIGN_OR_RETURN(const auto response, client.Send<kafka::AlterReplicaLogDirsResponse>(
                                            Target::Node(replica.broker), request));
  for (const auto& topic : response.results) {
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

absl::Status MoveToLogDirs(client::Client& client, LogDirByReplica directories, int64_t timeout_ms,
                           Invocation& invocation) {
  const client::Time end = invocation.network.Now() + milliseconds(timeout_ms);
  while (true) {
    for (auto at = directories.begin(); at != directories.end();) {
      const auto& [replica, directory] = *at;
      ASSIGN_OR_RETURN(const bool has_started, MoveToLogDir(client, replica, directory));
      if (has_started) {
        invocation.out << fmt::format(
            "Successfully started moving log directory to {} for replica {} with broker {} \n",
            directory, replica.partition.ToString(), replica.broker);
      }
      at = has_started ? directories.erase(at) : std::next(at);
    }
    if (directories.empty()) return absl::OkStatus();
    if (invocation.network.Now() >= end) break;
    invocation.network.Pause(kLogDirRetryBackoff);
  }
  std::vector<std::string> names;
  for (const auto& [replica, directory] : directories) names.push_back(replica.ToString());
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
  ASSIGN_OR_RETURN(const ReplicaLogDirs log_dirs, DescribeReplicaLogDirs(client, current));
  invocation.out << fmt::format(
      "Current partition replica assignment\n\n{}\n\nSave this to use as the "
      "--reassignment-json-file option during rollback\n",
      PlanText(current, log_dirs.current));
  RETURN_IF_ERROR(SetThrottles(client, options, moves, current, plan, invocation.out));
  ASSIGN_OR_RETURN(
      const MoveErrors errors,
      AlterMoves(client, plan.assignment, !options.Has("disallow-replication-factor-change")));
  if (!errors.empty()) {
    return absl::AbortedError(fmt::format("Error reassigning partition(s):\n{}", ListOf(errors)));
  }
  invocation.out << fmt::format("Successfully started partition reassignment{} for {}\n",
                                plan.assignment.size() == 1 ? "" : "s", ListOf(plan.assignment));
  return MoveToLogDirs(client, plan.directories,
                       options.Number("timeout").value_or(kReassignmentExecuteTimeoutMs),
                       invocation);
}

absl::Status Cancel(client::Client& client, const Options& options, Invocation& invocation) {
  ASSIGN_OR_RETURN(const Plan plan, ReadPlan(*options.Text("reassignment-json-file"), false));
  ASSIGN_OR_RETURN(const Moves moves, ListMoves(client));
  Assignment active;  // An empty replica list cancels the reassignment.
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
  // Cancel a move between log directories by moving the replica to its current directory.
  ASSIGN_OR_RETURN(const ReplicaLogDirs log_dirs,
                   DescribeReplicaLogDirs(client, plan.ReplicasWithDirectory()));
  LogDirByReplica back;
  for (const auto& [replica, directory] : plan.directories) {
    if (log_dirs.future.contains(replica) && log_dirs.current.contains(replica)) {
      back[replica] = log_dirs.current.at(replica);
    }
  }
  // Kafka's tool also prints no newline here.
  if (back.empty()) invocation.out << "None of the specified partition moves are active.";
  RETURN_IF_ERROR(MoveToLogDirs(
      client, back, options.Number("timeout").value_or(kReassignmentExecuteTimeoutMs), invocation));
  return options.Has("preserve-throttles")
             ? absl::OkStatus()
             : ClearThrottles(client, plan.assignment, invocation.out);
}

}  // namespace garam::cli
