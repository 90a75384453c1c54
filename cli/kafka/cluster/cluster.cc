// kafka-cluster.
#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/cluster/api_versions.h"
#include "cli/kafka/commands.h"
#include "cli/shared/old_options.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/unregister_broker.h"

namespace garam::cli {
namespace {

using client::Target;
using Type = Option::Type;

constexpr Option kClusterServer{
    .name = "bootstrap-server",
    .help = "The brokers to connect to, as host:port, separated by commas.",
    .type = Type::kText,
    .letter = 'b'};
constexpr Option kClusterController{.name = "bootstrap-controller",
                                    .help =
                                        "The KRaft controllers to connect to. Garam's controllers "
                                        "do not serve the Kafka protocol: use --bootstrap-server.",
                                    .type = Type::kText,
                                    .letter = 'C'};
constexpr Option kOldConfig{"config", "The old name of --command-config.", Type::kText};
constexpr Option kClusterConfig{.name = "command-config",
                                .help = "A properties file with the client's configuration.",
                                .type = Type::kText,
                                .letter = 'c'};
constexpr Option kId{.name = "id",
                     .help = "The node ID.",
                     .type = Type::kInteger,
                     .is_required = true,
                     .letter = 'i'};

constexpr Option kPlain[] = {kClusterServer, kClusterController, kOldConfig, kClusterConfig};
constexpr Option kWithId[] = {kClusterServer, kClusterController, kOldConfig, kClusterConfig, kId};
constexpr Option kEndpoints[] = {kClusterServer,
                                 kClusterController,
                                 kOldConfig,
                                 kClusterConfig,
                                 {"include-fenced-brokers", "Also list fenced brokers."}};
constexpr Subcommand kClusterSubcommands[] = {
    {"cluster-id", "Show the cluster ID.", kPlain},
    {"unregister", "Unregister a broker that has been shut down permanently.", kWithId},
    {"unregister-controller", "Unregister a controller. Garam does not support this.", kWithId},
    {"list-endpoints", "List the endpoints of the brokers.", kEndpoints},
    {"api-versions", "Show the API versions that each broker supports.", kPlain},
};
constexpr SubcommandSyntax kClusterSyntax{
    .program = "kafka-cluster",
    .summary = "Shows the cluster's ID and brokers, and unregisters brokers.",
    .options = {},
    .subcommands = kClusterSubcommands,
    .help_code = 1};

absl::StatusOr<kafka::DescribeClusterResponse> DescribeCluster(client::Client& client,
                                                               bool with_fenced) {
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers = with_fenced;
  return client.Send<kafka::DescribeClusterResponse>(Target::Any(), request);
}

absl::Status ListEndpoints(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto cluster,
                   DescribeCluster(client, options.Has("include-fenced-brokers")));
  size_t host = 0;
  size_t rack = 0;
  for (const auto& broker : cluster.brokers) {
    host = std::max(host, broker.host.size());
    rack = std::max(rack, broker.rack.value_or("").size());
  }
  if (rack == 0) rack = 10;
  const auto print = [&](const auto& id, std::string_view name, const auto& port,
                         std::string_view place, std::string_view state, std::string_view type) {
    out << fmt::format("{:<10} {:<{}} {:<10} {:<{}} {:<10} {:<15}\n", id, name, host, port, place,
                       rack, state, type);
  };
  print("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
  for (const auto& broker : cluster.brokers) {
    print(broker.broker_id, broker.host, broker.port, broker.rack.value_or("null"),
          broker.is_fenced ? "fenced" : "unfenced", "broker");
  }
  return absl::OkStatus();
}

absl::Status Unregister(client::Client& client, const Options& options, std::ostream& out) {
  kafka::UnregisterBrokerRequest request;
  request.broker_id = static_cast<int32_t>(*options.Number("id"));
  RETURN_IF_ERROR(
      client.Send<kafka::UnregisterBrokerResponse>(Target::Controller(), request).status());
  out << fmt::format("Broker {} is no longer registered.\n", request.broker_id);
  return absl::OkStatus();
}

absl::Status PrintApis(client::Client& client, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto cluster, DescribeCluster(client, false));
  for (const auto& broker : cluster.brokers) {
    out << DescribeApis({broker.broker_id, broker.host, broker.port, broker.rack, broker.is_fenced},
                        client.ApiVersions(Target::Node(broker.broker_id)));
  }
  return absl::OkStatus();
}

absl::Status ActOnCluster(Invocation& invocation, const Options& options) {
  const bool is_old = options.Has("config");
  if (is_old && options.Has("command-config")) {
    return absl::InvalidArgumentError(
        "--config and --command-config cannot be specified together.");
  }
  if (is_old) PrintDeprecatedOption("config", "command-config", invocation.out);
  ASSIGN_OR_RETURN(const auto client,
                   MakeClient(invocation, options, is_old ? "config" : "command-config"));
  const std::string& action = options.words()[0];
  if (action == "unregister") return Unregister(*client, options, invocation.out);
  if (action == "list-endpoints") return ListEndpoints(*client, options, invocation.out);
  if (action == "api-versions") return PrintApis(*client, invocation.out);
  if (action == "unregister-controller") {
    invocation.out << "The target cluster does not support the controller unregistration API.\n";
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto cluster, DescribeCluster(*client, false));
  invocation.out << "Cluster ID: " << cluster.cluster_id << "\n";
  return absl::OkStatus();
}

}  // namespace

int RunKafkaCluster(Invocation& invocation) {
  return RunWithSubcommands(invocation, kClusterSyntax,
                            [&](const Options& options) -> absl::StatusOr<int> {
                              RETURN_IF_ERROR(ActOnCluster(invocation, options));
                              return 0;
                            });
}

}  // namespace garam::cli
