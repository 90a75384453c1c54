// kafka-reassign-partitions --verify.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ostream>

#include "cli/kafka/cluster/reassignment.h"

namespace garam::cli {
namespace {

using client::TopicPartition;

// The current assignment of the topics in `wanted`. Omits topics that do not exist.
absl::StatusOr<Assignment> ExistingOf(client::Client& client, const Assignment& wanted) {
  std::vector<std::string> topics;
  for (const auto& [partition, nodes] : wanted) {
    if (topics.empty() || topics.back() != partition.topic) topics.push_back(partition.topic);
  }
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&topics));
  Assignment existing;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      existing[{*topic.name, partition.partition_index}] = partition.replica_nodes;
    }
  }
  return existing;
}

std::string StateOf(const TopicPartition& partition, const Nodes& wanted, const Moves& moves,
                    Assignment& existing) {
  const std::string name = partition.ToString();
  if (moves.contains(partition)) {
    return fmt::format("Reassignment of partition {} is still in progress.", name);
  }
  const Nodes& now = existing[partition];
  if (now == wanted) return fmt::format("Reassignment of partition {} is completed.", name);
  return fmt::format(
      "There is no active reassignment of partition {}, but replica set is {} rather than {}.",
      name, fmt::join(now, ","), fmt::join(wanted, ","));
}

std::string StateOf(const Replica& replica, const std::string& wanted,
                    const ReplicaLogDirs& log_dirs) {
  const std::string partition = replica.partition.ToString();
  const auto now = log_dirs.current.find(replica);
  const auto next = log_dirs.future.find(replica);
  if (now == log_dirs.current.end()) {
    return fmt::format(
        "Partition {} is not found in any live log dir on broker {}. There is likely an offline "
        "log directory on the broker.",
        partition, replica.broker);
  }
  if (next != log_dirs.future.end() && next->second == wanted) {
    return fmt::format("Reassignment of replica {} is still in progress.", replica.ToString());
  }
  if (next != log_dirs.future.end()) {
    return fmt::format("Partition {} on broker {} is being moved to log dir {} instead of {}.",
                       partition, replica.broker, next->second, wanted);
  }
  if (now->second == wanted) {
    return fmt::format("Reassignment of replica {} completed successfully.", replica.ToString());
  }
  return fmt::format("Partition {} on broker {} is not being moved from log dir {} to {}.",
                     partition, replica.broker, now->second, wanted);
}

}  // namespace

absl::Status Verify(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const Plan plan, ReadPlan(*options.Text("reassignment-json-file"), false));
  ASSIGN_OR_RETURN(const Moves moves, ListMoves(client));
  ASSIGN_OR_RETURN(Assignment existing, ExistingOf(client, plan.assignment));
  out << "Status of partition reassignment:\n";
  for (const auto& [partition, nodes] : plan.assignment) {
    out << StateOf(partition, nodes, moves, existing) << "\n";
  }
  ASSIGN_OR_RETURN(const ReplicaLogDirs log_dirs,
                   DescribeReplicaLogDirs(client, plan.ReplicasWithDirectory()));
  std::vector<std::string> lines;
  bool is_done = moves.empty();
  for (const auto& [replica, directory] : plan.directories) {
    lines.push_back(StateOf(replica, directory, log_dirs));
    if (log_dirs.future.contains(replica)) is_done = false;
  }
  out << fmt::format("{}\n", fmt::join(lines, "\n"));
  // Other reassignments may use the same throttles, so clear them only when all are complete.
  if (!is_done || options.Has("preserve-throttles")) return absl::OkStatus();
  return ClearThrottles(client, plan.assignment, out);
}

}  // namespace garam::cli
