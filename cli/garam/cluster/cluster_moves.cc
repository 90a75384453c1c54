#include "cli/garam/cluster/cluster_moves.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <cstdint>
#include <map>
#include <ostream>
#include <set>

#include "absl/strings/str_split.h"
#include "cli/garam/cluster/controller.h"
#include "cli/garam/cluster/move_result.h"
#include "cli/garam/hints.h"
#include "client/admin/cluster_view.h"
#include "client/admin/reassignment.h"
#include "common/escape.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

using Partition = client::TopicPartition;

constexpr int kPollsPerObstacleCheck = 10;
constexpr std::string_view kNoMovesText = "No partitions need to move.";

// The faults that a move may be waiting for, or an empty string.
std::string DescribeObstacles(client::Client& client) {
  std::vector<std::string> found;
  if (const absl::StatusOr<admin::ClusterView> view = admin::ReadCluster(client); view.ok()) {
    for (const int32_t broker : view->BrokerIds(false)) {
      found.push_back(fmt::format("broker {} is down", broker));
    }
    if (const size_t count = view->Counts().leaderless; count > 0) {
      found.push_back(Counted(count, "partition") +
                      " without a leader cannot move: start the brokers that are down, or if their "
                      "data is lost, run `garam cluster recover`");
    }
  }
  if (std::string problem = ReadClusterProblem(client); !problem.empty()) {
    found.push_back(std::move(problem));
  }
  return fmt::format("{}", fmt::join(found, "; "));
}

// Waits until none of `partitions` is being reassigned.
absl::Status AwaitMoves(Session& session, client::Client& client,
                        const std::set<Partition>& partitions) {
  std::string reported;
  for (int polls = 1;; ++polls) {
    const absl::StatusOr<admin::Moving> moving = admin::ReadMoving(client);
    if (!moving.ok()) {
      return WithHint(
          moving.status(),
          "The moves continue without this command; `garam cluster status` counts them.");
    }
    const auto left = std::count_if(partitions.begin(), partitions.end(),
                                    [&](const Partition& each) { return moving->contains(each); });
    if (left == 0) return absl::OkStatus();
    const std::string obstacles =
        polls % kPollsPerObstacleCheck == 0 ? DescribeObstacles(client) : "";
    if (!obstacles.empty() && obstacles != reported) {
      reported = obstacles;
      session.EndProgress();
      session.PrintNote(fmt::format("The moves may be waiting for a fault: {}.", obstacles));
    }
    session.ShowProgress(fmt::format("{} of {} partitions have moved",
                                     partitions.size() - static_cast<size_t>(left),
                                     partitions.size()));
    session.invocation().network.Pause(kMovesPollInterval);
  }
}

// With `has_sizes`, the JSON has the size of each partition too.
Table TableOf(const admin::ClusterView& view, const std::vector<admin::Placement>& moves,
              bool has_sizes) {
  std::map<Partition, boost::json::array> current;
  for (const admin::Topic& topic : view.topics) {
    for (const auto& partition : topic.partitions) {
      current[{*topic.name, partition.partition_index}] = ListOf(partition.replica_nodes);
    }
  }
  std::vector<std::string> columns{"topic", "partition", "replicas", "new_replicas"};
  if (has_sizes) columns.emplace_back("bytes");
  Table table(std::move(columns));
  if (has_sizes) table.HideLastColumn();
  for (const admin::Placement& move : moves) {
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
std::string LoadsText(const admin::ClusterView& view, const admin::ReassignmentPlan& plan,
                      const Terminal& terminal) {
  auto [before, after, copied] = admin::LoadsOf(plan);
  Table table({"broker", "replicas", "new_replicas", "size", "new_size"});
  for (const auto& broker : view.brokers) {
    const int32_t id = broker.broker_id;
    table.Add({id, before[id].replicas, after[id].replicas, SizeText(before[id].bytes),
               SizeText(after[id].bytes)});
  }
  return fmt::format("\n{}\n{} to copy, in {}.\n", table.Text(terminal), SizeText(copied.bytes),
                     Counted(copied.replicas, "replica"));
}

// Starts the moves and waits for them, subject to --no-wait. Also waits for the plan's moves that
// are already in progress. `done` is printed at the end.
absl::StatusOr<int> ExecuteMoves(Session& session, const admin::ReassignmentPlan& plan,
                                 bool keeps_factors, const MoveResult& expected,
                                 std::string_view done) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  std::set<Partition> partitions = plan.in_progress;
  for (const admin::Placement& move : plan.moves) partitions.insert({move.topic, move.partition});
  const std::string count = Counted(partitions.size(), "partition");
  if (!plan.moves.empty()) RETURN_IF_ERROR(admin::StartMoves(*client, plan.moves, keeps_factors));
  if (session.options().Has("no-wait")) {
    session.Print(fmt::format("{} to move; `garam cluster status` shows the progress.", count),
                  {{"moving", partitions.size()}});
    return 0;
  }
  RETURN_IF_ERROR(AwaitMoves(session, *client, partitions));
  session.EndProgress();
  RETURN_IF_ERROR(CheckMoved(session, *client, expected));
  session.Print(fmt::format("{} moved. {}", count, done), {{"moved", partitions.size()}});
  return 0;
}

// Parses a list such as 1,2,3. Every broker in it must exist.
absl::StatusOr<std::set<int32_t>> ParseBrokerList(const std::string& list,
                                                  const admin::ClusterView& view) {
  std::set<int32_t> brokers;
  const std::vector<std::string> words = absl::StrSplit(list, ',');
  for (const std::string& word : words) {
    RETURN_IF_ERROR(admin::CheckBrokerExists(view, word));
    if (int32_t broker = -1; ParseNumber(word, broker)) brokers.insert(broker);
  }
  return brokers;
}

// A drained broker stays a member of the cluster, and counts as down once it is stopped.
void PrintUnregisterHint(Session& session, const admin::ClusterView& view,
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

absl::StatusOr<int> DrainOnce(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCurrentCluster(*client));
  const std::string& name = session.words()[0];
  ASSIGN_OR_RETURN(const std::set<int32_t> drained, ParseBrokerList(name, view));
  ASSIGN_OR_RETURN(const admin::ReassignmentPlan plan, admin::PlanDrain(*client, view, drained));
  if (session.options().Has("dry-run")) {
    session.Print(TableOf(view, plan.moves, /*has_sizes=*/false), kNoMovesText);
    return 0;
  }
  ASSIGN_OR_RETURN(const int code,
                   ExecuteMoves(session, plan, /*keeps_factors=*/true, {.drained = drained},
                                fmt::format("Broker {} has no replicas left.", name)));
  PrintUnregisterHint(session, view, drained);
  return code;
}

absl::StatusOr<int> ReassignOnce(Session& session) {
  const Options& options = session.options();
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCurrentCluster(*client));
  for (const std::string& name : session.words()) {
    RETURN_IF_ERROR(admin::FindTopic(*client, view.topics, name).status());
  }
  admin::SpreadOptions spread{.topics = {session.words().begin(), session.words().end()},
                              .by_size = !options.Has("by-count")};
  if (const auto replicas = options.Number("replicas")) {
    if (*replicas < 1)
      return ErrorWithHint("--replicas must be at least 1", "For example: --replicas 3.");
    spread.replicas = static_cast<size_t>(*replicas);
  }
  if (const auto list = options.Text("to")) {
    ASSIGN_OR_RETURN(spread.brokers, ParseBrokerList(*list, view));
  }
  ASSIGN_OR_RETURN(const admin::ReassignmentPlan plan, admin::PlanSpread(*client, view, spread));
  for (const int32_t broker : plan.down_brokers) {
    session.PrintNote(fmt::format("Broker {} is down, so no replicas move to it.", broker));
  }
  if (!options.Has("dry-run")) {
    const bool keeps_factors = spread.replicas == 0;
    return ExecuteMoves(session, plan, keeps_factors, ResultOfSpread(view, plan, keeps_factors),
                        "The topics are spread evenly.");
  }
  session.Print(TableOf(view, plan.moves, spread.by_size), kNoMovesText);
  // Standard output has only the moves, because scripts read it.
  if (spread.by_size && !session.wants_json()) {
    session.invocation().err << LoadsText(view, plan, session.environment().err);
  }
  return 0;
}

// Plans again if a replication factor is being restored, or has changed since the plan.
absl::StatusOr<int> WithCurrentPlan(Session& session, absl::StatusOr<int> (*attempt)(Session&)) {
  constexpr int kPlansMax = 10;
  for (int plans = 1;; ++plans) {
    absl::StatusOr<int> result = attempt(session);
    if (client::CodeOf(result.status()) != kafka::ErrorCode::kInvalidReplicationFactor) {
      return result;
    }
    if (plans == kPlansMax) {
      if (client::AttachedHint(result.status())) return result;
      return WithHint(result.status(), "Run the command again when `garam health` succeeds.");
    }
    session.invocation().network.Pause(kMovesPollInterval);
  }
}

}  // namespace

absl::StatusOr<std::optional<size_t>> CountMoving(client::Client& client) {
  const absl::StatusOr<admin::Moving> moving = admin::ReadMoving(client);
  if (admin::LacksClusterRight(moving.status())) return std::optional<size_t>();
  RETURN_IF_ERROR(moving.status());
  return std::optional<size_t>(moving->size());
}

absl::StatusOr<int> DrainBroker(Session& session) { return WithCurrentPlan(session, DrainOnce); }

absl::StatusOr<int> ReassignTopics(Session& session) {
  return WithCurrentPlan(session, ReassignOnce);
}

}  // namespace garam::cli
