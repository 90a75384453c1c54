// Types and functions that the actions of kafka-reassign-partitions share.
//
// Errors that Kafka prints without "Error: " in front are kAborted.
#pragma once

#include <compare>
#include <cstdint>
#include <iosfwd>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/shared/command.h"

namespace garam::cli {

using Nodes = std::vector<int32_t>;  // Brokers; the first one is the preferred leader.
using Assignment = std::map<client::TopicPartition, Nodes>;

struct Replica {
  int32_t broker = 0;
  client::TopicPartition partition;

  std::string ToString() const { return partition.ToString() + "-" + std::to_string(broker); }
  friend auto operator<=>(const Replica&, const Replica&) = default;
};
using LogDirByReplica = std::map<Replica, std::string>;

// The contents of a reassignment JSON file.
struct Plan {
  Assignment assignment;
  LogDirByReplica directories;  // Omits replicas whose directory is "any".

  Assignment ReplicasWithDirectory() const;
};
// With `validate`, rejects an empty plan, an empty replica list, and duplicate partitions or
// replicas.
absl::StatusOr<Plan> ReadPlan(const std::string& path, bool validate);
absl::StatusOr<std::vector<std::string>> ReadTopicsToMove(const std::string& path);
// Returns the JSON that ReadPlan reads.
std::string PlanText(const Assignment& assignment, const LogDirByReplica& directories);

// An active reassignment of a partition.
struct Move {
  Nodes replicas;
  Nodes adding;
  Nodes removing;
};
using Moves = std::map<client::TopicPartition, Move>;
absl::StatusOr<Moves> ListMoves(client::Client& client);

// The error message of each partition that failed.
using MoveErrors = std::map<client::TopicPartition, std::string>;
// Starts the reassignments. An empty replica list cancels the partition's reassignment.
absl::StatusOr<MoveErrors> AlterMoves(client::Client& client, const Assignment& assignment,
                                      bool may_change_count);

// The current assignment of `topics`. Fails if a topic does not exist.
absl::StatusOr<Assignment> ReplicasOf(client::Client& client, const std::set<std::string>& topics);

// The log directory of each replica and, during a move within its broker, the target directory.
struct ReplicaLogDirs {
  LogDirByReplica current;
  LogDirByReplica future;
};
absl::StatusOr<ReplicaLogDirs> DescribeReplicaLogDirs(client::Client& client,
                                                      const Assignment& assignment);

// Throttles the replication for the active `moves` and for the change from `current` to `wanted`.
absl::Status SetThrottle(client::Client& client, const Moves& moves, const Assignment& current,
                         const Assignment& wanted, int64_t bytes_per_second, std::ostream& out);
absl::Status SetLogDirThrottle(client::Client& client, const LogDirByReplica& directories,
                               int64_t bytes_per_second, std::ostream& out);
// Removes all throttles that a reassignment of these partitions may have set.
absl::Status ClearThrottles(client::Client& client, const Assignment& assignment,
                            std::ostream& out);

// A broker that --generate may assign replicas to. `rack` is empty if the broker has none.
struct CandidateBroker {
  int32_t id = 0;
  std::string rack;
};

// Spreads the partitions of each topic over `brokers` and keeps the replication factor. The
// replicas of a partition are spread over as many racks as possible.
absl::StatusOr<Assignment> Propose(const Assignment& current,
                                   const std::vector<CandidateBroker>& brokers,
                                   std::mt19937& random);

// The actions.
absl::Status Execute(client::Client& client, const Options& options, Invocation& invocation);
absl::Status Verify(client::Client& client, const Options& options, std::ostream& out);
absl::Status Cancel(client::Client& client, const Options& options, Invocation& invocation);
// Starts to move replicas to the given log directories. Retries for up to `timeout_ms` while a
// replica does not exist on its broker yet.
absl::Status MoveToLogDirs(client::Client& client, LogDirByReplica directories, int64_t timeout_ms,
                           Invocation& invocation);

}  // namespace garam::cli
