// garam health.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>

#include "cli/client/quorum.h"
#include "cli/garam/cluster_view.h"
#include "cli/garam/commands.h"
#include "cli/garam/session.h"
#include "common/status.h"

namespace garam::cli {
namespace {

constexpr client::milliseconds kHealthBetweenLooks{250};

std::vector<std::string> ProblemsOf(const ClusterView& view) {
  std::vector<std::string> problems;
  const std::vector<int32_t> down = view.BrokerIds(false);
  const PartitionCounts counts = view.Counts();
  if (view.brokers.empty()) problems.emplace_back("no broker has joined the cluster yet");
  if (!down.empty()) {
    problems.push_back(fmt::format("broker{} {} {} down", down.size() == 1 ? "" : "s",
                                   fmt::join(down, ", "), down.size() == 1 ? "is" : "are"));
  }
  if (counts.leaderless > 0) {
    problems.push_back(Counted(counts.leaderless, "partition") +
                       " without a leader: nobody can read or write there");
  }
  if (counts.under_replicated > 0) {
    problems.push_back(Counted(counts.under_replicated, "partition") +
                       " with fewer replicas in sync than there are to be");
  }
  return problems;
}

// Lists the problems that the broker reports, and the voters that have never joined.
absl::StatusOr<std::vector<std::string>> QuorumProblemsOf(const ClusterView& view,
                                                          client::Client& client) {
  ASSIGN_OR_RETURN(const auto quorum, client::DescribeMetadataQuorum(client));
  std::vector<std::string> awaited;
  if (!quorum.error_message.value_or("").empty()) awaited.emplace_back(*quorum.error_message);
  for (const auto& voter : quorum.topics[0].partitions[0].current_voters) {
    const auto is_it = [&](const auto& broker) { return broker.broker_id == voter.replica_id; };
    if (std::any_of(view.brokers.begin(), view.brokers.end(), is_it)) continue;
    // A dedicated controller is among the nodes only.
    const auto is_node = [&](const auto& node) { return node.node_id == voter.replica_id; };
    if (std::ranges::any_of(quorum.nodes, is_node)) continue;
    awaited.push_back(fmt::format("broker {} has not joined the cluster yet", voter.replica_id));
  }
  return awaited;
}

struct Finding {
  ClusterView cluster;
  std::vector<std::string> problems;
};

absl::StatusOr<Finding> Look(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  Finding finding;
  ASSIGN_OR_RETURN(finding.cluster, ReadCluster(*client));
  finding.problems = ProblemsOf(finding.cluster);
  // Where brokers are down there may be no controller, and its answer would take long to fail.
  if (finding.problems.empty()) {
    ASSIGN_OR_RETURN(finding.problems, QuorumProblemsOf(finding.cluster, *client));
  }
  return finding;
}

absl::StatusOr<int> Health(Session& session) {
  client::Network& network = session.invocation().network;
  const std::chrono::seconds patience(session.options().Number("wait").value_or(0));
  const client::Time end = network.Now() + patience;
  while (true) {
    const absl::StatusOr<Finding> finding = Look(session);
    const std::vector<std::string> problems =
        finding.ok() ? finding->problems
                     : std::vector<std::string>{std::string(finding.status().message())};
    if (problems.empty()) {
      const ClusterView& cluster = finding->cluster;
      session.EndProgress();
      session.Print(session.terminal().Paint("healthy", Colour::kGood) +
                        fmt::format(": {}, {}", Counted(cluster.brokers.size(), "broker"),
                                    Counted(cluster.Counts().partitions, "partition")),
                    {{"healthy", true}, {"problems", boost::json::array()}});
      return 0;
    }
    if (network.Now() + kHealthBetweenLooks > end) {
      RETURN_IF_ERROR(finding.status());
      session.EndProgress();
      session.Print(
          fmt::format("{}: {}\n", session.terminal().Paint("unhealthy", Colour::kBad),
                      fmt::join(problems, "\n           ")),
          {{"healthy", false}, {"problems", boost::json::array(problems.begin(), problems.end())}});
      return 1;
    }
    session.ShowProgress("waiting: " + problems.front());
    network.Pause(kHealthBetweenLooks);
  }
}

constexpr Option kHealthOptions[] = {
    {.name = "wait",
     .help = "Wait so long until the cluster is well.",
     .type = Option::Type::kInteger,
     .value = "SECONDS",
     .letter = 'w'},
};

}  // namespace

std::span<const Action> HealthActions() {
  static constexpr Action kActions[] = {
      {.name = "",
       .summary = "Say whether the cluster is well, and end with 0 only then.",
       .examples = "garam health\ngaram health --wait 30 && ./start-my-app",
       .options = kHealthOptions,
       .run = Health,
       .details = "A cluster is well when every broker has joined and is up, every partition has a "
                  "leader, and all replicas are in sync."},
  };
  return kActions;
}

}  // namespace garam::cli
