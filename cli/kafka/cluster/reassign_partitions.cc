// kafka-reassign-partitions.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "absl/strings/str_split.h"
#include "cli/kafka/cluster/reassignment.h"
#include "cli/kafka/commands.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr Option kReassignPartitionsOptions[] = {
    {"bootstrap-server", "The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "Server(s) to use for bootstrapping"},
    {"bootstrap-controller",
     "The KRaft controllers to connect to. Garam's controllers do not serve the Kafka protocol: "
     "use --bootstrap-server.",
     Type::kText, "bootstrap controller to connect to"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "Admin client property file"},
    {"generate", "Propose a reassignment for topics, without executing it."},
    {"execute", "Start the reassignment."},
    {"verify", "Show the status of the reassignment, and remove its throttles if it is complete."},
    {"cancel", "Cancel the reassignment."},
    {"list", "List the active reassignments."},
    {"reassignment-json-file",
     "The target assignment, as --generate prints it: {\"version\": 1, \"partitions\": "
     "[{\"topic\": \"a\", \"partition\": 0, \"replicas\": [1, 2, 3]}]}",
     Type::kText, "manual assignment json file path"},
    {"topics-to-move-json-file",
     "Topics for --generate: {\"version\": 1, \"topics\": [{\"topic\": \"a\"}]}", Type::kText,
     "topics to reassign json file path"},
    {"broker-list", "Brokers for --generate: 1,2,3", Type::kText, "brokerlist"},
    {"disable-rack-aware", "With --generate: ignore the brokers' racks."},
    {"throttle", "The limit for copying between brokers, in bytes per second.", Type::kLong,
     "throttle"},
    {"replica-alter-log-dirs-throttle",
     "The limit for copying between a broker's log directories, in bytes per second.", Type::kLong,
     "replicaAlterLogDirsThrottle"},
    {"timeout",
     "How long to wait for moves between log directories to start, in ms. The default is 10000.",
     Type::kLong, "timeout"},
    {"additional",
     "Execute even if another reassignment is active. Can also be used to change the throttle."},
    {"preserve-throttles", "Do not remove the throttles."},
    {"disallow-replication-factor-change",
     "Fail if the replication factor of a partition would change."},
};
constexpr Syntax kReassignPartitionsSyntax{"Moves replicas of partitions between brokers.",
                                           kReassignPartitionsOptions};

struct ReassignAction {
  std::string_view name;
  std::vector<std::string_view> required;
  std::vector<std::string_view> allowed;
};

const std::vector<ReassignAction>& Actions() {
  static const std::vector<ReassignAction> kActions = {
      {"generate", {"topics-to-move-json-file", "broker-list"}, {"disable-rack-aware"}},
      {"execute",
       {"reassignment-json-file"},
       {"additional", "throttle", "replica-alter-log-dirs-throttle", "timeout",
        "disallow-replication-factor-change"}},
      {"verify", {"reassignment-json-file"}, {"preserve-throttles"}},
      {"cancel",
       {"reassignment-json-file"},
       {"preserve-throttles", "timeout", "bootstrap-controller"}},
      {"list", {}, {"bootstrap-controller"}},
  };
  return kActions;
}

absl::StatusOr<const ReassignAction*> ChosenAction(const Options& options) {
  const ReassignAction* chosen = nullptr;
  int count = 0;
  for (const ReassignAction& action : Actions()) {
    if (!options.Has(action.name)) continue;
    chosen = &action;
    ++count;
  }
  if (count == 1) return chosen;
  return UsageError(
      "Command must include exactly one action: --generate, --execute, --verify, --cancel, --list");
}

absl::Status CheckReassignPartitionsOptions(const Options& options, const ReassignAction& action) {
  const bool has_server = options.Has("bootstrap-server");
  if (has_server == options.Has("bootstrap-controller")) {
    return UsageError(
        has_server ? "Please don't specify both --bootstrap-server and --bootstrap-controller"
                   : "Please specify either --bootstrap-server or --bootstrap-controller");
  }
  for (const std::string_view name : action.required) {
    RETURN_IF_ERROR(CheckRequired(options, {name}));
  }
  std::set<std::string_view> known = {action.name, "bootstrap-server", "command-config"};
  known.insert(action.required.begin(), action.required.end());
  known.insert(action.allowed.begin(), action.allowed.end());
  for (const std::string& name : options.order()) {
    if (known.contains(name)) continue;
    return UsageError(
        fmt::format("Option \"[{}]\" can't be used with action \"[{}]\"", name, action.name));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::set<int32_t>> ParseBrokers(const std::string& list) {
  std::set<int32_t> brokers;
  std::set<int32_t> duplicates;
  for (const auto part : absl::StrSplit(list, ',')) {
    const std::string_view text(part.data(), part.size());
    int32_t broker = 0;
    if (!ParseNumber(text, broker)) {
      return absl::InvalidArgumentError(fmt::format("For input string: \"{}\"", text));
    }
    if (!brokers.insert(broker).second) duplicates.insert(broker);
  }
  if (duplicates.empty()) return brokers;
  return absl::InvalidArgumentError(
      fmt::format("Broker list contains duplicate entries: [{}]", fmt::join(duplicates, ", ")));
}

absl::StatusOr<std::vector<CandidateBroker>> CandidateBrokers(client::Client& client,
                                                              const std::set<int32_t>& chosen,
                                                              bool with_racks) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  std::vector<CandidateBroker> candidates;
  for (const auto& broker : cluster.brokers) {
    if (!chosen.contains(broker.node_id)) continue;
    candidates.push_back({broker.node_id, with_racks ? broker.rack.value_or("") : ""});
  }
  const auto without =
      std::count_if(candidates.begin(), candidates.end(),
                    [](const CandidateBroker& candidate) { return candidate.rack.empty(); });
  if (without == 0 || without == std::ssize(candidates)) return candidates;
  return absl::InvalidArgumentError(
      "Not all brokers have rack information. Add --disable-rack-aware in command line to make "
      "replica assignment without rack information.");
}

absl::Status Generate(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::set<int32_t> brokers, ParseBrokers(*options.Text("broker-list")));
  ASSIGN_OR_RETURN(const std::vector<std::string> topics,
                   ReadTopicsToMove(*options.Text("topics-to-move-json-file")));
  ASSIGN_OR_RETURN(const Assignment current, ReplicasOf(client, {topics.begin(), topics.end()}));
  ASSIGN_OR_RETURN(const ReplicaLogDirs log_dirs, DescribeReplicaLogDirs(client, current));
  ASSIGN_OR_RETURN(const std::vector<CandidateBroker> candidates,
                   CandidateBrokers(client, brokers, !options.Has("disable-rack-aware")));
  std::mt19937 random(std::random_device{}());
  ASSIGN_OR_RETURN(const Assignment proposed, Propose(current, candidates, random));
  out << fmt::format(
      "Current partition replica assignment\n{}\n\nProposed partition reassignment "
      "configuration\n{}\n",
      PlanText(current, log_dirs.current), PlanText(proposed, {}));
  return absl::OkStatus();
}

absl::Status ListReassignments(client::Client& client, std::ostream& out) {
  ASSIGN_OR_RETURN(const Moves moves, ListMoves(client));
  out << (moves.empty() ? "No partition reassignments found.\n"
                        : "Current partition reassignments:\n");
  for (const auto& [partition, move] : moves) {
    const auto part = [](std::string_view name, const Nodes& nodes) {
      return nodes.empty() ? "" : fmt::format(" {}: {}.", name, fmt::join(nodes, ","));
    };
    out << fmt::format("{}: replicas: {}.{}{}\n", partition.ToString(),
                       fmt::join(move.replicas, ","), part("adding", move.adding),
                       part("removing", move.removing));
  }
  return absl::OkStatus();
}

absl::Status Reassign(Invocation& invocation, const Options& options, std::string_view action) {
  RETURN_IF_ERROR(options.Check());
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  if (action == "generate") return Generate(*client, options, invocation.out);
  if (action == "execute") return Execute(*client, options, invocation);
  if (action == "verify") return Verify(*client, options, invocation.out);
  if (action == "cancel") return Cancel(*client, options, invocation);
  return ListReassignments(*client, invocation.out);
}

}  // namespace

int RunKafkaReassignPartitions(Invocation& invocation) {
  return RunWithOptions(
      invocation, kReassignPartitionsSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        ASSIGN_OR_RETURN(const ReassignAction* const action, ChosenAction(options));
        RETURN_IF_ERROR(CheckReassignPartitionsOptions(options, *action));
        const absl::Status status = Reassign(invocation, options, action->name);
        if (status.ok()) return 0;
        // Kafka's tool prints its errors to standard output.
        invocation.out << (absl::IsAborted(status) ? "" : "Error: ") << ErrorText(status) << "\n";
        return 1;
      });
}

}  // namespace garam::cli
