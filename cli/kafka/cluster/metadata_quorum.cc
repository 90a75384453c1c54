// kafka-metadata-quorum.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/kafka/table.h"
#include "cli/shared/json.h"
#include "client/requests/quorum.h"
#include "common/clock.h"
#include "common/types/voter_change.h"
#include "proto/kafka/describe_cluster.h"

namespace garam::cli {
namespace {

using Type = Option::Type;
using QuorumResponse = kafka::DescribeQuorumResponse;
using QuorumReplica = QuorumResponse::ReplicaState;
using Quorum = QuorumResponse::PartitionData;

constexpr Option kMetadataQuorumOptions[] = {
    {"command-config", "A properties file with the client's configuration.", Type::kText},
    {"bootstrap-server", "The brokers to connect to, as host:port, separated by commas.",
     Type::kText},
    {"bootstrap-controller",
     "The KRaft controllers to connect to. Garam's controllers do not serve the Kafka protocol: "
     "use --bootstrap-server.",
     Type::kText},
};
constexpr Option kMetadataQuorumDescribe[] = {
    {"status", "Show the leader, the voters and the maximum follower lag."},
    {"replication", "Show the log end offset and the lag of each replica."},
    {"human-readable", "With --replication: print times relative to now."},
};
constexpr Option kAdd[] = {{"dry-run", "Print what would be done, and change nothing."}};
constexpr Option kRemove[] = {
    {.name = "controller-id",
     .help = "The controller to remove.",
     .type = Type::kInteger,
     .is_required = true,
     .letter = 'i'},
    {.name = "controller-directory-id",
     .help = "The controller's directory ID.",
     .type = Type::kText,
     .is_required = true,
     .letter = 'd'},
    kAdd[0],
    {"unregister", "Also unregister the controller."},
};
constexpr Subcommand kMetadataQuorumSubcommands[] = {
    {"describe", "Show the state of the metadata quorum.", kMetadataQuorumDescribe},
    {"add-controller", "Add a controller to the quorum. Garam does not support this.", kAdd},
    {"remove-controller", "Remove a controller from the quorum. Garam does not support this.",
     kRemove},
};
constexpr SubcommandSyntax kMetadataQuorumSyntax{
    "kafka-metadata-quorum", "Describes the quorum that replicates the cluster metadata.",
    kMetadataQuorumOptions, kMetadataQuorumSubcommands};

const QuorumReplica* Leader(const Quorum& quorum) {
  const auto found =
      std::find_if(quorum.current_voters.begin(), quorum.current_voters.end(),
                   [&](const QuorumReplica& each) { return each.replica_id == quorum.leader_id; });
  return found == quorum.current_voters.end() ? nullptr : &*found;
}

// Kafka's tool puts a space after each comma and colon, which Boost.JSON has no option for.
std::string SerializeWithSpaces(const boost::json::value& value) {
  std::vector<std::string> parts;
  if (const boost::json::array* items = value.if_array()) {
    for (const boost::json::value& item : *items) parts.push_back(SerializeWithSpaces(item));
    return fmt::format("[{}]", fmt::join(parts, ", "));
  }
  if (const boost::json::object* fields = value.if_object()) {
    for (const auto& field : *fields) {
      parts.push_back(SerializeJson(field.key()) + ": " + SerializeWithSpaces(field.value()));
    }
    return fmt::format("{{{}}}", fmt::join(parts, ", "));
  }
  return SerializeJson(value);
}

std::string ReplicasJson(const QuorumResponse& response,
                         const std::vector<QuorumReplica>& replicas) {
  boost::json::array list;
  for (const QuorumReplica& replica : replicas) {
    boost::json::object fields;
    fields["id"] = replica.replica_id;
    if (!replica.replica_directory_id.IsZero()) {
      fields["directoryId"] = replica.replica_directory_id.ToString();
    }
    for (const auto& node : response.nodes) {
      if (node.node_id != replica.replica_id || node.listeners.empty()) continue;
      boost::json::array& endpoints = fields["endpoints"].emplace_array();
      for (const auto& listener : node.listeners) {
        const client::Endpoint address{listener.host, listener.port};
        endpoints.emplace_back(fmt::format("{}://{}", listener.name, address.ToString()));
      }
    }
    list.push_back(std::move(fields));
  }
  return SerializeWithSpaces(std::move(list));
}

absl::Status PrintStatus(client::Client& client, const QuorumResponse& response,
                         std::ostream& out) {
  ASSIGN_OR_RETURN(const auto cluster, client.Send<kafka::DescribeClusterResponse>(
                                           client::Target::Any(), kafka::DescribeClusterRequest()));
  const Quorum& quorum = response.topics[0].partitions[0];
  const QuorumReplica* const leader = Leader(quorum);
  if (leader == nullptr)
    return absl::InvalidArgumentError(
        "No value present: the metadata quorum currently has no leader");
  const QuorumReplica& slowest =
      *std::min_element(quorum.current_voters.begin(), quorum.current_voters.end(),
                        [](auto& a, auto& b) { return a.log_end_offset < b.log_end_offset; });
  int64_t lag_ms = -1;
  if (slowest.replica_id == leader->replica_id) {
    lag_ms = 0;
  } else if (leader->last_caught_up_timestamp >= 0 && slowest.last_caught_up_timestamp >= 0) {
    lag_ms = leader->last_caught_up_timestamp - slowest.last_caught_up_timestamp;
  }
  const std::pair<std::string_view, std::string> rows[] = {
      {"ClusterId", cluster.cluster_id},
      {"LeaderId", std::to_string(quorum.leader_id)},
      {"LeaderEpoch", std::to_string(quorum.leader_epoch)},
      {"HighWatermark", std::to_string(quorum.high_watermark)},
      {"MaxFollowerLag", std::to_string(leader->log_end_offset - slowest.log_end_offset)},
      {"MaxFollowerLagTimeMs", std::to_string(lag_ms)},
      {"CurrentVoters", ReplicasJson(response, quorum.current_voters)},
      {"CurrentObservers", ReplicasJson(response, quorum.observers)},
  };
  for (const auto& [name, value] : rows) {
    out << fmt::format("{:<24}{}\n", fmt::format("{}:", name), value);
  }
  return absl::OkStatus();
}

std::string TimeText(int64_t time_ms, bool is_relative) {
  if (time_ms < 0 || !is_relative) return std::to_string(time_ms);
  const int64_t now_ms = SystemClock().WallMs();
  return fmt::format("{} ms ago", std::max<int64_t>(0, now_ms - time_ms));
}

absl::Status PrintReplication(const QuorumResponse& response, bool is_relative, std::ostream& out) {
  const Quorum& quorum = response.topics[0].partitions[0];
  const QuorumReplica* const leader = Leader(quorum);
  if (leader == nullptr)
    return absl::InvalidArgumentError(
        "No value present: the metadata quorum currently has no leader");
  std::vector<Row> rows;
  const auto add = [&](const QuorumReplica& replica, const std::string& role) {
    rows.push_back({std::to_string(replica.replica_id), replica.replica_directory_id.ToString(),
                    std::to_string(replica.log_end_offset),
                    std::to_string(leader->log_end_offset - replica.log_end_offset),
                    TimeText(replica.last_fetch_timestamp, is_relative),
                    TimeText(replica.last_caught_up_timestamp, is_relative), role});
  };
  add(*leader, "Leader");
  for (const QuorumReplica& replica : quorum.current_voters) {
    if (&replica != leader) add(replica, "Follower");
  }
  for (const QuorumReplica& replica : quorum.observers) add(replica, "Observer");
  PrintTable({"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp",
              "LastCaughtUpTimestamp", "Status"},
             rows, out);
  return absl::OkStatus();
}

absl::Status RunDescribe(client::Client& client, const Options& options, std::ostream& out) {
  if (options.Has("status") && options.Has("replication")) {
    return absl::InvalidArgumentError(
        "Only one of --status or --replication should be specified with describe sub-command");
  }
  if (!options.Has("status") && !options.Has("replication")) {
    return absl::InvalidArgumentError(
        "One of --status or --replication must be specified with describe sub-command");
  }
  if (options.Has("status") && options.Has("human-readable")) {
    return absl::InvalidArgumentError(
        "The option --human-readable is only supported along with --replication");
  }
  ASSIGN_OR_RETURN(const QuorumResponse response, client::DescribeMetadataQuorum(client));
  return options.Has("status") ? PrintStatus(client, response, out)
                               : PrintReplication(response, options.Has("human-readable"), out);
}

// Garam's brokers refuse AddRaftVoter and RemoveRaftVoter.
absl::Status VoterChangeRefused() {
  return client::KafkaError(kafka::ErrorCode::kUnsupportedVersion, kVoterChangeRefusal);
}

absl::Status Remove(const Options& options, std::ostream& out) {
  const int64_t id = *options.Number("controller-id");
  if (id < 0)
    return absl::InvalidArgumentError(fmt::format("Invalid negative --controller-id: {}", id));
  const std::string directory_id = *options.Text("controller-directory-id");
  if (!Uuid::Parse(directory_id)) {
    return absl::InvalidArgumentError(fmt::format(
        "Failed to parse --controller-directory-id: {} is not a valid UUID", directory_id));
  }
  if (!options.Has("dry-run")) return VoterChangeRefused();
  out << fmt::format("DRY RUN of removing KRaft controller {} with directory id {}\n", id,
                     directory_id);
  if (options.Has("unregister")) {
    out << fmt::format("DRY RUN of unregistering KRaft controller {}\n", id);
  }
  return absl::OkStatus();
}

absl::Status ActOnQuorum(Invocation& invocation, const Options& options) {
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  const std::string& action = options.words()[0];
  if (action == "describe") return RunDescribe(*client, options, invocation.out);
  if (action == "remove-controller") return Remove(options, invocation.out);
  if (!options.Has("command-config")) {
    return absl::InvalidArgumentError(
        "You must supply the configuration file of the controller you are adding when using "
        "add-controller.");
  }
  return VoterChangeRefused();
}

}  // namespace

int RunKafkaMetadataQuorum(Invocation& invocation) {
  return RunWithSubcommands(invocation, kMetadataQuorumSyntax,
                            [&](const Options& options) -> absl::StatusOr<int> {
                              RETURN_IF_ERROR(ActOnQuorum(invocation, options));
                              return 0;
                            });
}

}  // namespace garam::cli
