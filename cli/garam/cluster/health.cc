// garam health.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>

#include "cli/garam/cluster/controller.h"
#include "cli/garam/commands.h"
#include "cli/garam/session.h"
#include "client/admin/cluster_view.h"
#include "common/status.h"

namespace garam::cli {
namespace {

constexpr client::milliseconds kHealthPollInterval{250};
constexpr char kNoControllerProblem[] =
    "no controller responds: start a majority of the metadata voters, or if their data is lost, "
    "read the brokers' logs and run `garam cluster recover`";

std::string ReadOnlyAdvice(const std::vector<int32_t>& down) {
  if (down.empty()) return "if the missing replicas are lost, run `garam cluster recover`";
  return fmt::format(
      "start the missing brokers, or if their data is lost, run `garam cluster recover --lost {}`",
      fmt::join(down, ","));
}

bool HasOfflineOffsets(const admin::ClusterView& view) {
  return std::ranges::any_of(view.topics, [&](const admin::Topic& topic) {
    if (topic.name != "__consumer_offsets") return false;
    const admin::PartitionCounts counts = admin::CountPartitions(topic, view.read_only);
    return counts.leaderless > counts.read_only;
  });
}

// These partitions are not under-replicated, but scripts wait for health before they stop a broker.
// Brokers up to 0.2.0 also list the repair of a lost replica in this way.
size_t CountGainingReplicas(const admin::ClusterView& view) {
  return static_cast<size_t>(std::ranges::count_if(
      view.moving, [](const auto& each) { return !each.second.adding.empty(); }));
}

std::vector<std::string> ProblemsOf(const admin::ClusterView& view) {
  std::vector<std::string> problems;
  const std::vector<int32_t> down = view.BrokerIds(false);
  const admin::PartitionCounts counts = view.Counts();
  if (view.brokers.empty()) problems.emplace_back("no broker has joined the cluster yet");
  if (counts.read_only > 0) {
    problems.push_back(view.read_only.Text());
    problems.push_back(fmt::format("{} without a majority, available only for reads: {}",
                                   Counted(counts.read_only, "partition"),
                                   ReadOnlyAdvice(view.read_only.unavailable_brokers)));
  } else if (!down.empty()) {
    problems.push_back(fmt::format("broker{} {} {} down", down.size() == 1 ? "" : "s",
                                   fmt::join(down, ", "), down.size() == 1 ? "is" : "are"));
  }
  if (counts.leaderless > counts.read_only) {
    problems.push_back(Counted(counts.leaderless - counts.read_only, "partition") +
                       " without a leader, unavailable for reads and writes");
    if (down.empty())
      problems.back() += ": if this persists and no cause follows, run `garam cluster recover`";
  }
  if (counts.read_only > 0 && HasOfflineOffsets(view)) {
    problems.emplace_back(
        "consumer groups wait, because the running brokers may lack their latest commits");
  }
  if (counts.under_replicated > 0) {
    problems.push_back(Counted(counts.under_replicated, "under-replicated partition"));
  }
  if (const size_t gaining = CountGainingReplicas(view); gaining > 0) {
    problems.push_back(
        fmt::format("replicas are being added to {}", Counted(gaining, "partition")));
  }
  return problems;
}

// Lists the problems that the broker reports, and the voters that have never joined.
std::vector<std::string> QuorumProblemsOf(const admin::ClusterView& view,
                                          const kafka::DescribeQuorumResponse& quorum) {
  std::vector<std::string> problems;
  if (!quorum.error_message.value_or("").empty()) problems.emplace_back(*quorum.error_message);
  for (const auto& voter : quorum.topics[0].partitions[0].current_voters) {
    const auto matches = [&](const auto& broker) { return broker.broker_id == voter.replica_id; };
    if (std::any_of(view.brokers.begin(), view.brokers.end(), matches)) continue;
    // A dedicated controller is listed in `nodes`, but not as a broker.
    const auto is_node = [&](const auto& node) { return node.node_id == voter.replica_id; };
    if (std::ranges::any_of(quorum.nodes, is_node)) continue;
    problems.push_back(fmt::format("broker {} has not joined the cluster yet", voter.replica_id));
  }
  return problems;
}

struct HealthReport {
  admin::ClusterView cluster;
  std::vector<std::string> problems;
  bool is_partial = false;  // The user may not describe the cluster.
};

absl::StatusOr<HealthReport> CheckHealth(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  HealthReport report;
  ASSIGN_OR_RETURN(report.cluster, admin::ReadCluster(*client));
  report.problems = ProblemsOf(report.cluster);
  // The request is slow to fail, and the report on read-only partitions already names a step.
  if (report.cluster.Counts().read_only == 0) {
    const auto quorum = DescribeQuorumPromptly(*client);
    if (kafka::IsRetriable(client::CodeOf(quorum.status()))) {
      report.problems.emplace_back(kNoControllerProblem);
    } else if (report.problems.empty()) {
      report.is_partial = admin::LacksClusterRight(quorum.status());
      if (report.is_partial) return report;
      RETURN_IF_ERROR(quorum.status());
      report.problems = QuorumProblemsOf(report.cluster, *quorum);
    }
  }
  if (!report.problems.empty()) {
    const std::string problem = ReadClusterProblem(*client);
    if (!problem.empty() && !std::ranges::contains(report.problems, problem)) {
      report.problems.push_back(problem);
    }
    return report;
  }
  // A voter that has joined since the first request was taken for a dedicated controller.
  ASSIGN_OR_RETURN(const auto cluster, client->Send<kafka::DescribeClusterResponse>(
                                           client::Target::Any(), kafka::DescribeClusterRequest()));
  if (cluster.brokers.size() > report.cluster.brokers.size()) return CheckHealth(session);
  return report;
}

absl::StatusOr<int> Health(Session& session) {
  client::Network& network = session.invocation().network;
  const std::chrono::seconds timeout(session.options().Number("wait").value_or(0));
  const client::Time end = network.Now() + timeout;
  while (true) {
    const absl::StatusOr<HealthReport> report = CheckHealth(session);
    const std::vector<std::string> problems =
        report.ok() ? report->problems
                    : std::vector<std::string>{std::string(report.status().message())};
    if (problems.empty()) {
      const admin::ClusterView& cluster = report->cluster;
      session.EndProgress();
      if (report->is_partial) session.PrintNote(admin::kPartialViewNote);
      session.Print(session.terminal().Paint("healthy", Colour::kGood) +
                        fmt::format(": {}, {}", Counted(cluster.brokers.size(), "broker"),
                                    Counted(cluster.Counts().partitions, "partition")),
                    {{"healthy", true}, {"problems", boost::json::array()}});
      return 0;
    }
    if (network.Now() + kHealthPollInterval > end) {
      RETURN_IF_ERROR(report.status());
      session.EndProgress();
      session.Print(
          fmt::format("{}: {}\n", session.terminal().Paint("unhealthy", Colour::kBad),
                      fmt::join(problems, "\n           ")),
          {{"healthy", false}, {"problems", boost::json::array(problems.begin(), problems.end())}});
      return 1;
    }
    session.ShowProgress("waiting: " + problems.front());
    network.Pause(kHealthPollInterval);
  }
}

constexpr Option kHealthOptions[] = {
    {.name = "wait",
     .help = "Wait up to this long for the cluster to become healthy.",
     .type = Option::Type::kInteger,
     .value = "SECONDS",
     .letter = 'w'},
};

}  // namespace

std::span<const Action> HealthActions() {
  static constexpr Action kActions[] = {
      {.name = "",
       .summary = "Check the cluster, and exit with 0 only if it is healthy.",
       .examples = "garam health\ngaram health --wait 30 && ./start-my-app",
       .options = kHealthOptions,
       .run = Health,
       .details =
           "A cluster is healthy when every broker has joined and is up, every partition has a\n"
           "leader, and all replicas are in sync. No broker may have a full, hung or far slower\n"
           "disk, or reach only a part of the cluster."},
  };
  return kActions;
}

}  // namespace garam::cli
