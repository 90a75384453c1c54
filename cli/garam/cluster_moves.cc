#include "cli/garam/cluster_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <map>
#include <ostream>
#include <set>

#include "absl/strings/str_split.h"
#include "cli/admin/cluster_view.h"
#include "cli/garam/hints.h"
#include "cli/admin/move_plan.h"
#include "cli/admin/partition_sizes.h"
#include "common/escape.h"
#include "common/numbers.h"
#include "common/status.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/list_partition_reassignments.h"

namespace garam::cli {
namespace {

using client::milliseconds;
using Partition = std::pair<std::string, int32_t>;

constexpr int32_t kClusterMovesTimeoutMs = 10'000;
constexpr milliseconds kMovesPollInterval{500};
constexpr std::string_view kNoMovesText = "No partitions need to move.";

// The partitions that are being reassigned, each with the replicas that are being removed.
using Moving = std::map<Partition, std::vector<int32_t>>;

absl::StatusOr<Moving> ReadMoving(client::Client& client) {
  kafka::ListPartitionReassignmentsRequest request;
  request.timeout_ms = kClusterMovesTimeoutMs;
  request.topics.reset();
  ASSIGN_OR_RETURN(const auto response, client.Send<kafka::ListPartitionReassignmentsResponse>(
                                            client::Target::Controller(), request));
  Moving moving;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      moving[{topic.name, partition.partition_index}] = partition.removing_replicas;
    }
  }
  return moving;
}

absl::Status StartMoves(client::Client& client, const std::vector<Placement>& moves) {
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = kClusterMovesTimeoutMs;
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

// Waits until none of `partitions` is being reassigned.
absl::Status AwaitMoves(Session& session, client::Client& client,
                        const std::set<Partition>& partitions) {
  while (true) {
    const absl::StatusOr<Moving> moving = ReadMoving(client);
    if (!moving.ok()) {
      return WithHint(
          moving.status(),
          "The moves continue without this command; `garam cluster status` counts them.");
    }
    const auto left = std::count_if(partitions.begin(), partitions.end(),
                                    [&](const Partition& each) { return moving->contains(each); });
    if (left == 0) return absl::OkStatus();
    session.ShowProgress(fmt::format("{} of {} partitions have moved",
                                     partitions.size() - static_cast<size_t>(left),
                                     partitions.size()));
    session.invocation().network.Pause(kMovesPollInterval);
  }
}

// With `has_sizes`, the JSON has the size of each partition too.
Table TableOf(const ClusterView& view, const std::vector<Placement>& moves, bool has_sizes) {
  std::map<Partition, boost::json::array> current;
  for (const Topic& topic : view.topics) {
    for (const auto& partition : topic.partitions) {
      current[{*topic.name, partition.partition_index}] = ListOf(partition.replica_nodes);
    }
  }
  std::vector<std::string> columns{"topic", "partition", "replicas", "new_replicas"};
  if (has_sizes) columns.emplace_back("bytes");
  Table table(std::move(columns));
  if (has_sizes) table.HideLastColumn();
  for (const Placement& move : moves) {
    std::vector<Cell> row{move.topic, move.partition, current[{move.topic, move.partition}],
                          ListOf(move.replicas)};
    if (has_sizes) row.emplace_back(move.bytes);
    table.Add(std::move(row));
  }
  return table;
}

// As in "512 B" and "1.5 GiB".
std::string SizeText(int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  constexpr std::string_view kPrefixes = "KMGTP";
  double size = static_cast<double>(bytes) / 1024;
  size_t prefix = 0;
  for (; size >= 1024 && prefix + 1 < kPrefixes.size(); ++prefix) size /= 1024;
  return fmt::format("{:.1f} {}iB", size, kPrefixes[prefix]);
}

// Each broker's replicas and bytes before and after the moves, and the bytes that they copy.
std::string LoadsText(const ClusterView& view, const std::vector<Placement>& placements,
                      const std::vector<Placement>& moves, const Terminal& terminal) {
  struct Load {
    size_t replicas = 0;
    int64_t bytes = 0;

    void Add(const Placement& placement) {
      ++replicas;
      bytes += placement.bytes;
    }
  };
  std::map<Partition, const Placement*> moved;
  for (const Placement& move : moves) moved[{move.topic, move.partition}] = &move;
  std::map<int32_t, Load> before;
  std::map<int32_t, Load> after;
  Load copied;
  for (const Placement& placement : placements) {
    const auto move = moved.find({placement.topic, placement.partition});
    for (const int32_t broker : placement.replicas) before[broker].Add(placement);
    for (const int32_t broker : (move == moved.end() ? placement : *move->second).replicas) {
      after[broker].Add(placement);
      if (std::ranges::count(placement.replicas, broker) == 0) copied.Add(placement);
    }
  }
  Table table({"broker", "replicas", "new_replicas", "size", "new_size"});
  for (const auto& broker : view.brokers) {
    const int32_t id = broker.broker_id;
    table.Add({id, before[id].replicas, after[id].replicas, SizeText(before[id].bytes),
               SizeText(after[id].bytes)});
  }
  return fmt::format("\n{}\n{} to copy, in {}.\n", table.Text(terminal), SizeText(copied.bytes),
                     Counted(copied.replicas, "replica"));
}

// Starts the moves and waits for them, subject to --no-wait. Also waits for `partitions`, which are
// already moving. `done` is printed at the end.
absl::StatusOr<int> ExecuteMoves(Session& session, const std::vector<Placement>& moves,
                                 std::set<Partition> partitions, std::string_view done) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  for (const Placement& move : moves) partitions.emplace(move.topic, move.partition);
  const std::string count = Counted(partitions.size(), "partition");
  if (!moves.empty()) RETURN_IF_ERROR(StartMoves(*client, moves));
  if (session.options().Has("no-wait")) {
    session.Print(fmt::format("{} to move; `garam cluster status` shows the progress.", count),
                  {{"moving", partitions.size()}});
    return 0;
  }
  RETURN_IF_ERROR(AwaitMoves(session, *client, partitions));
  session.EndProgress();
  session.Print(fmt::format("{} moved. {}", count, done), {{"moved", partitions.size()}});
  return 0;
}

// The placements after the reassignments in progress have finished.
std::vector<Placement> PlacementsOf(const std::vector<Topic>& topics, const Moving& moving) {
  std::vector<Placement> placements;
  for (const Topic& topic : topics) {
    for (const auto& partition : topic.partitions) {
      Placement& placement = placements.emplace_back();
      placement = {*topic.name, partition.partition_index, partition.replica_nodes};
      const auto move = moving.find({placement.topic, placement.partition});
      if (move == moving.end()) continue;
      std::erase_if(placement.replicas, [&](int32_t each) {
        return std::find(move->second.begin(), move->second.end(), each) != move->second.end();
      });
    }
  }
  return placements;
}

// Sets the size of each placement. One that no running broker reports counts as empty.
absl::Status AddSizes(client::Client& client, const ClusterView& view,
                      std::vector<Placement>& placements) {
  ASSIGN_OR_RETURN(PartitionSizes sizes, ReadPartitionSizes(client, view.BrokerIds(true)));
  for (Placement& each : placements) each.bytes = sizes[{each.topic, each.partition}];
  return absl::OkStatus();
}

MoveGoal GoalOf(const ClusterView& view) {
  MoveGoal goal;
  for (const auto& broker : view.brokers) {
    goal.brokers[broker.broker_id] = {broker.rack.value_or(""), !broker.is_fenced};
  }
  return goal;
}

// Parses a list such as 1,2,3. Every broker in it must exist.
absl::StatusOr<std::set<int32_t>> ParseBrokerList(const std::string& list,
                                                  const ClusterView& view) {
  std::set<int32_t> brokers;
  const std::vector<std::string> words = absl::StrSplit(list, ',');
  for (const std::string& word : words) {
    int32_t broker = -1;
    const bool exists = ParseNumber(word, broker) &&
                        std::any_of(view.brokers.begin(), view.brokers.end(),
                                    [&](const auto& each) { return each.broker_id == broker; });
    if (!exists) {
      return ErrorWithHint(fmt::format("broker '{}' does not exist", word),
                           "`garam cluster brokers` lists the brokers.");
    }
    brokers.insert(broker);
  }
  return brokers;
}

// A drained broker stays a member of the cluster, and counts as down once it is stopped.
void PrintUnregisterHint(Session& session, const ClusterView& view,
                         const std::set<int32_t>& drained) {
  const auto other = std::ranges::find_if(view.brokers, [&](const auto& broker) {
    return !broker.is_fenced && !drained.contains(broker.broker_id);
  });
  if (other == view.brokers.end()) return;
  const client::Endpoint address{other->host, static_cast<uint16_t>(other->port)};
  const Terminal& terminal = session.environment().err;
  const std::string file = session.ClientFile();
  for (const int32_t broker : drained) {
    session.invocation().err << fmt::format(
        "{0} To remove broker {1} from the cluster{2}, stop it and run `kafka-cluster unregister "
        "--bootstrap-server {3}{4} --id {1}`.\n",
        terminal.Paint("hint:", Colour::kWarning), broker,
        session.options().Has("no-wait") ? " after the moves" : "",
        terminal.Escape(address.ToString()),
        file.empty() ? "" : " --command-config " + ShellWord(file));
  }
}

}  // namespace

absl::StatusOr<std::optional<size_t>> CountMoving(client::Client& client) {
  const absl::StatusOr<Moving> moving = ReadMoving(client);
  if (LacksClusterRight(moving.status())) return std::optional<size_t>();
  RETURN_IF_ERROR(moving.status());
  return std::optional<size_t>(moving->size());
}

absl::StatusOr<int> DrainBroker(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const ClusterView view, ReadCluster(*client));
  ASSIGN_OR_RETURN(const Moving moving, ReadMoving(*client));
  ASSIGN_OR_RETURN(const bool sees_all_topics, MayDescribeAnyTopic(*client));
  if (!sees_all_topics) {
    return ErrorWithHint("your user may not describe all topics, so replicas would be left behind",
                         "An administrator can run `garam acl allow USER describe 'topic:*'`.");
  }
  const std::string& name = session.words()[0];
  ASSIGN_OR_RETURN(const std::set<int32_t> drained, ParseBrokerList(name, view));
  const auto has_drained = [&](const std::vector<int32_t>& brokers) {
    return std::any_of(brokers.begin(), brokers.end(),
                       [&](int32_t each) { return drained.contains(each); });
  };
  MoveGoal goal = GoalOf(view);
  for (const int32_t broker : drained) goal.brokers.erase(broker);
  std::vector<Placement> placements = PlacementsOf(view.topics, moving);
  for (Placement& placement : placements) placement.may_move = has_drained(placement.replicas);
  ASSIGN_OR_RETURN(const std::vector<Placement> moves, PlanMoves(std::move(placements), goal));
  if (session.options().Has("dry-run")) {
    session.Print(TableOf(view, moves, /*has_sizes=*/false), kNoMovesText);
    return 0;
  }
  std::set<Partition> leaving;  // Already moving off the broker.
  for (const auto& [partition, removing] : moving) {
    if (has_drained(removing)) leaving.insert(partition);
  }
  ASSIGN_OR_RETURN(const int code,
                   ExecuteMoves(session, moves, std::move(leaving),
                                fmt::format("Broker {} has no replicas left.", name)));
  PrintUnregisterHint(session, view, drained);
  return code;
}

absl::StatusOr<int> ReassignTopics(Session& session) {
  const Options& options = session.options();
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  RETURN_IF_ERROR(FindTopics(*client, session.words()).status());
  ASSIGN_OR_RETURN(const ClusterView view, ReadCluster(*client));
  ASSIGN_OR_RETURN(const Moving moving, ReadMoving(*client));
  MoveGoal goal = GoalOf(view);
  goal.is_even = true;
  if (const auto replicas = options.Number("replicas")) {
    if (*replicas < 1)
      return ErrorWithHint("--replicas must be at least 1", "For example: --replicas 3.");
    goal.replicas = static_cast<size_t>(*replicas);
  }
  if (const auto list = options.Text("to")) {
    ASSIGN_OR_RETURN(const std::set<int32_t> wanted, ParseBrokerList(*list, view));
    std::erase_if(goal.brokers, [&](const auto& each) { return !wanted.contains(each.first); });
  }
  std::vector<Placement> placements = PlacementsOf(view.topics, moving);
  const std::set<std::string> names(session.words().begin(), session.words().end());
  for (Placement& placement : placements) {
    placement.may_move = names.empty() || names.contains(placement.topic);
  }
  const bool has_sizes = !options.Has("by-count");
  if (has_sizes) RETURN_IF_ERROR(AddSizes(*client, view, placements));
  ASSIGN_OR_RETURN(const std::vector<Placement> moves, PlanMoves(placements, goal));
  for (const auto& [broker, target] : goal.brokers) {
    if (target.is_up) continue;
    session.PrintNote(fmt::format("Broker {} is down, so no replicas move to it.", broker));
  }
  if (!options.Has("dry-run")) {
    return ExecuteMoves(session, moves, {}, "The topics are spread evenly.");
  }
  session.Print(TableOf(view, moves, has_sizes), kNoMovesText);
  // Standard output has only the moves, because scripts read it.
  if (has_sizes && !session.wants_json()) {
    session.invocation().err << LoadsText(view, placements, moves, session.environment().err);
  }
  return 0;
}

}  // namespace garam::cli
