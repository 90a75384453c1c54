// garam cluster status, brokers and elect.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <map>

#include "cli/garam/cluster/can_stop.h"
#include "cli/garam/cluster/cluster_moves.h"
#include "cli/garam/cluster/controller.h"
#include "cli/garam/cluster/recover.h"
#include "cli/garam/commands.h"
#include "cli/garam/hints.h"
#include "cli/garam/session.h"
#include "client/admin/cluster_view.h"
#include "client/admin/reassignment.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr client::milliseconds kPreferredElectionTimeout{10'000};

absl::StatusOr<int> Status(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCluster(*client));
  ASSIGN_OR_RETURN(const std::optional<size_t> moving, CountMoving(*client));
  if (!moving) session.PrintNote(admin::kPartialViewNote);
  const std::optional<int32_t> controller = ConfirmController(session, *client, view.controller);
  const admin::PartitionCounts counts = view.Counts();
  const std::vector<int32_t> down = view.BrokerIds(false);
  const auto painted = [&](size_t count, Colour colour) {
    return session.terminal().Paint(std::to_string(count), count == 0 ? Colour::kNone : colour);
  };
  session.Print(
      fmt::format(
          "Cluster           {}\n"
          "Brokers up        {}\n"
          "Brokers down      {}\n"
          "Controller        {}\n"
          "Topics            {}\n"
          "Partitions        {}\n"
          "Leaderless        {}\n"
          "Under-replicated  {}\n"
          "Moving            {}\n"
          "Read-only         {}\n",
          view.id, fmt::join(view.BrokerIds(true), ", "),
          session.terminal().Paint(down.empty() ? "none" : fmt::format("{}", fmt::join(down, ", ")),
                                   down.empty() ? Colour::kNone : Colour::kBad),
          controller ? std::to_string(*controller) : session.terminal().Paint("none", Colour::kBad),
          view.topics.size(), counts.partitions, painted(counts.leaderless, Colour::kBad),
          painted(counts.under_replicated, Colour::kWarning), TextOf(OrNull(moving)),
          painted(counts.read_only, Colour::kBad)),
      {{"cluster", view.id},
       {"brokers_up", ListOf(view.BrokerIds(true))},
       {"brokers_down", ListOf(down)},
       {"controller", OrNull(controller)},
       {"topics", view.topics.size()},
       {"partitions", counts.partitions},
       {"leaderless", counts.leaderless},
       {"under_replicated", counts.under_replicated},
       {"moving", OrNull(moving)},
       {"read_only", counts.read_only}});
  return 0;
}

absl::StatusOr<int> Brokers(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const admin::ClusterView view, admin::ReadCluster(*client));
  const std::optional<int32_t> controller = ConfirmController(session, *client, view.controller);
  std::map<int32_t, size_t> leader_counts;
  std::map<int32_t, size_t> replica_counts;
  for (const admin::Topic& topic : view.topics) {
    for (const auto& partition : topic.partitions) {
      if (!view.read_only.partitions.contains({*topic.name, partition.partition_index})) {
        ++leader_counts[partition.leader_id];
      }
      for (const int32_t broker : partition.replica_nodes) ++replica_counts[broker];
    }
  }
  Table table({"broker", "address", "rack", "state", "controller", "leads", "replicas"});
  for (const auto& broker : view.brokers) {
    const int32_t id = broker.broker_id;
    table.Add({id, fmt::format("{}:{}", broker.host, broker.port), OrNull(broker.rack),
               broker.is_fenced ? Cell("down", Colour::kBad) : Cell("up", Colour::kGood),
               id == controller, leader_counts[id], replica_counts[id]});
  }
  session.Print(table);
  return 0;
}

absl::StatusOr<int> Elect(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const admin::ElectionOutcome outcome,
                   admin::ElectPreferred(*client, session.words(), kPreferredElectionTimeout));
  const size_t elected = outcome.elected;
  const size_t failed = outcome.failed.size();
  Table failures({"topic", "partition", "reason"});
  for (const auto& [partition, status] : outcome.failed) {
    failures.Add({partition.topic, partition.partition, std::string(status.message())});
  }
  std::string text = elected == 0 && failed == 0
                         ? "Every partition has its preferred leader.\n"
                         : fmt::format("{} {} a new leader.\n", elected,
                                       elected == 1 ? "partition has" : "partitions have");
  if (failed > 0) text += failures.Text(session.terminal());
  session.Print(text, {{"elected", elected}, {"failed", failures.Json()}});
  return failed == 0 ? 0 : 1;
}

constexpr Option kDryRun{.name = "dry-run", .help = "Show the moves without starting them."};
constexpr Option kNoWait{.name = "no-wait", .help = "Exit as soon as the moves have started."};
constexpr Option kDrainOptions[] = {kDryRun, kNoWait};
constexpr Option kReassignOptions[] = {
    {.name = "to",
     .help = "The brokers to place the replicas on; default: all brokers that are up.",
     .type = Type::kText,
     .value = "BROKER,..."},
    {.name = "replicas",
     .help = "The new replication factor; default: unchanged.",
     .type = Type::kInteger,
     .value = "COUNT",
     .letter = 'r'},
    {.name = "by-count", .help = "Balance the number of replicas, and ignore their sizes."},
    kDryRun,
    kNoWait,
};
constexpr Option kCanStopOptions[] = {
    {.name = "wait",
     .help = "Wait up to this long until the broker can stop.",
     .type = Type::kInteger,
     .value = "SECONDS",
     .letter = 'w'},
    {.name = "allow-unprotected",
     .help = "Ignore partitions that never tolerate the stop, such as those with one replica."},
};
constexpr Option kRecoverOptions[] = {
    {.name = "lost",
     .help = "The brokers and dedicated controllers whose data is gone for good.",
     .type = Type::kText,
     .value = "BROKER,..."},
    {.name = "yes", .help = "Carry out the plan. This cannot be undone."},
    {.name = "allow-empty",
     .help = "Start partitions that have no surviving replica again, empty."},
};

}  // namespace

std::span<const Action> ClusterActions() {
  static constexpr Action kActions[] = {
      {.name = "status",
       .summary = "Show the status of the cluster.",
       .examples = "garam cluster status",
       .run = Status},
      {.name = "brokers",
       .summary = "List the brokers with their leader and replica counts.",
       .examples = "garam cluster brokers",
       .run = Brokers},
      {.name = "can-stop",
       .words = "BROKER",
       .summary = "Exit with 0 only if a broker can stop without making a partition unwritable.",
       .examples = "garam cluster can-stop 2\ngaram cluster can-stop 2 --wait 600",
       .options = kCanStopOptions,
       .run = CanStopBroker,
       .details =
           "Each partition of the broker must keep a majority and min.insync.replicas, and the\n"
           "cluster metadata a majority of its voters. The result reserves nothing, so stop one\n"
           "broker at a time, or set garam.shutdown.wait.ms on the brokers."},
      {.name = "drain",
       .words = "BROKER",
       .summary = "Move all replicas off a broker.",
       .examples = "garam cluster drain 3\ngaram cluster drain 3 --dry-run",
       .options = kDrainOptions,
       .run = DrainBroker,
       .details =
           "This starts ordinary partition reassignments over the Kafka protocol, so it needs no "
           "HTTP\n"
           "listener. A replica is removed only after its records have been copied, and clients "
           "keep\n"
           "working. Ctrl-C stops the wait, not the moves. Afterwards, remove the broker from the\n"
           "cluster with `kafka-cluster unregister --id BROKER`."},
      {.name = "reassign",
       .words = "[TOPIC...]",
       .summary = "Spread topics evenly over the brokers by size, copying little data.",
       .examples = "garam cluster reassign\n"
                   "garam cluster reassign orders --to 1,2,3\n"
                   "garam cluster reassign orders --replicas 3 --dry-run",
       .options = kReassignOptions,
       .run = ReassignTopics,
       .details =
           "Without a TOPIC, all topics are reassigned. Large partitions are spread by bytes, and\n"
           "small ones by count. --dry-run also shows each broker's bytes before and after.\n"
           "Ctrl-C stops the wait, not the moves. Use kafka-reassign-partitions to cancel or\n"
           "throttle them."},
      {.name = "elect",
       .words = "[TOPIC...]",
       .summary = "Move the leadership of partitions to their preferred (first) replicas.",
       .examples = "garam cluster elect\ngaram cluster elect orders",
       .run = Elect,
       .details =
           "Brokers do this automatically a few seconds after the preferred replica is in sync."},
      {.name = "recover",
       .summary = "Make the cluster writable again after a majority of replicas is lost.",
       .examples = "garam cluster recover --lost 2,3\n"
                   "garam cluster recover --lost 2,3 --yes\n"
                   "garam cluster recover --yes --allow-empty",
       .options = kRecoverOptions,
       .run = RecoverCluster,
       .details =
           "Without --yes, the command only shows its plan. It needs no controller. Start every\n"
           "broker that still has its data first: records that only lost brokers have are lost.\n"
           "Without --lost, it recovers partitions that have no leader although all brokers run.\n"
           "With --yes, it also ends hanging transactions and resets the groups whose offsets are\n"
           "beyond the end. If it is interrupted, run it again."},
  };
  return kActions;
}

}  // namespace garam::cli
