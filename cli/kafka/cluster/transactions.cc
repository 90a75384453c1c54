// kafka-transactions.
#include "cli/kafka/cluster/transactions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/kafka/table.h"
#include "common/clock.h"
#include "proto/kafka/list_transactions.h"

namespace garam::cli {
namespace {

using client::Target;
using client::TopicPartition;
using Type = Option::Type;

constexpr Option kTransactionsOptions[] = {
    {.name = "version", .help = "Display the version.", .letter = 'v'},
    {"command-config", "A properties file with the client's configuration.", Type::kText},
    {.name = "bootstrap-server",
     .help = "The brokers to connect to, as host:port, separated by commas.",
     .type = Type::kText,
     .is_required = true},
};
constexpr Option kTransactionsTopic{
    .name = "topic", .help = "The topic.", .type = Type::kText, .is_required = true};
constexpr Option kPartition{
    .name = "partition", .help = "The partition.", .type = Type::kInteger, .is_required = true};

constexpr Option kList[] = {
    {"duration-filter", "Only transactions that have run longer than this many ms.", Type::kLong},
    {"transactional-id-pattern", "Only transactional IDs that match this regular expression.",
     Type::kText},
};
constexpr Option kTransactionsDescribe[] = {
    {.name = "transactional-id",
     .help = "The transactional ID.",
     .type = Type::kText,
     .is_required = true},
};
constexpr Option kProducers[] = {
    {"broker-id", "Query this replica instead of the leader.", Type::kInteger},
    kTransactionsTopic,
    kPartition};
constexpr Option kAbort[] = {
    kTransactionsTopic,
    kPartition,
    {"start-offset",
     "The first offset of the transaction. The producer ID and the epochs are looked up.",
     Type::kLong},
    {"producer-id", "For brokers older than 3.0.", Type::kLong},
    {"producer-epoch", "For brokers older than 3.0.", Type::kInteger},
    {"coordinator-epoch", "For brokers older than 3.0.", Type::kInteger},
};
constexpr Option kHanging[] = {
    {"broker-id", "Search the partitions of this broker.", Type::kInteger},
    {"max-transaction-timeout",
     "Check only transactions without a write for this many minutes. The default is 15.",
     Type::kInteger},
    {"topic", "Search this topic.", Type::kText},
    {"partition", "Search this partition of --topic.", Type::kInteger},
};
constexpr Option kTerminate[] = {
    {.name = "transactionalId",
     .help = "The transactional ID.",
     .type = Type::kText,
     .is_required = true},
};
constexpr Subcommand kTransactionsSubcommands[] = {
    {"list", "List the transactions of all coordinators.", kList},
    {"describe", "Show the transaction state of a transactional ID.", kTransactionsDescribe},
    {"describe-producers", "Show the active producers of a partition.", kProducers},
    {"abort", "Abort a hanging transaction in a partition.", kAbort},
    {"find-hanging", "Find open transactions that no coordinator will complete.", kHanging},
    {"forceTerminateTransaction",
     "Abort the open transaction of a transactional ID, and fence its producer.", kTerminate},
};
constexpr SubcommandSyntax kTransactionsSyntax{
    .program = "kafka-transactions.sh",
    .summary = "Shows the state of producers and transactions, and aborts hanging transactions.",
    .options = kTransactionsOptions,
    .subcommands = kTransactionsSubcommands,
    .help_code = 1};

int32_t Integer(const Options& options, std::string_view name) {
  return static_cast<int32_t>(*options.Number(name));
}

TopicPartition PartitionOf(const Options& options) {
  return {*options.Text("topic"), Integer(options, "partition")};
}

absl::Status ListTransactions(client::Client& client, const Options& options, std::ostream& out) {
  const std::optional<std::string> pattern = options.Text("transactional-id-pattern");
  kafka::ListTransactionsRequest request;
  request.duration_filter = options.Number("duration-filter").value_or(-1);
  if (pattern) request.transactional_id_pattern = *pattern;
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  std::vector<Row> rows;
  for (const auto& broker : cluster.brokers) {
    const auto response =
        client.Send<kafka::ListTransactionsResponse>(Target::Node(broker.node_id), request);
    if (!response.ok()) return TransactionError("list transactions", response.status());
    for (const auto& each : response->transaction_states) {
      rows.push_back({each.transactional_id, std::to_string(broker.node_id),
                      std::to_string(each.producer_id), each.transaction_state});
    }
  }
  PrintTable({"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}, rows, out);
  return absl::OkStatus();
}

absl::Status ShowTransaction(client::Client& client, const Options& options, std::ostream& out) {
  const std::string id = *options.Text("transactional-id");
  const absl::StatusOr<admin::Transaction> found = admin::DescribeTransaction(client, id);
  if (!found.ok()) {
    return TransactionError(fmt::format("describe transaction state of transactional-id `{}`", id),
                            found.status());
  }
  const bool is_open = found->transaction_start_time_ms >= 0;
  const int64_t now_ms = SystemClock().WallMs();
  std::vector<std::string> partitions;
  for (const auto& topic : found->topics) {
    for (const int32_t partition : topic.partitions) {
      partitions.push_back(TopicPartition{topic.topic, partition}.ToString());
    }
  }
  ASSIGN_OR_RETURN(const auto coordinator, client.BrokerOf(Target::Transaction(id)));
  PrintTable({"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
              "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs",
              "TopicPartitions"},
             {{std::to_string(coordinator.node_id), id, std::to_string(found->producer_id),
               std::to_string(found->producer_epoch), found->transaction_state,
               std::to_string(found->transaction_timeout_ms),
               is_open ? std::to_string(found->transaction_start_time_ms) : "None",
               is_open ? std::to_string(now_ms - found->transaction_start_time_ms) : "None",
               fmt::format("{}", fmt::join(partitions, ","))}},
             out);
  return absl::OkStatus();
}

absl::Status PrintProducers(client::Client& client, const Options& options, std::ostream& out) {
  const TopicPartition partition = PartitionOf(options);
  std::optional<int32_t> broker;
  if (options.Has("broker-id")) broker = Integer(options, "broker-id");
  const absl::StatusOr<admin::Producers> producers =
      admin::DescribeProducers(client, {partition}, broker);
  if (!producers.ok()) {
    return TransactionError(
        fmt::format("describe producers for partition {} on {}", partition.ToString(),
                    broker ? fmt::format("broker {}", *broker) : "leader"),
        producers.status());
  }
  std::vector<Row> rows;
  for (const admin::ProducerState& each : producers->at(partition)) {
    rows.push_back({std::to_string(each.producer_id), std::to_string(each.producer_epoch),
                    std::to_string(each.coordinator_epoch), std::to_string(each.last_sequence),
                    std::to_string(each.last_timestamp),
                    each.current_txn_start_offset < 0
                        ? "None"
                        : std::to_string(each.current_txn_start_offset)});
  }
  PrintTable({"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence",
              "LastTimestamp", "CurrentTransactionStartOffset"},
             rows, out);
  return absl::OkStatus();
}

// Builds the abort marker for the transaction that the options identify.
absl::StatusOr<admin::TransactionEnd> MarkerOf(client::Client& client, const Options& options,
                                               const TopicPartition& partition) {
  if (const auto start = options.Number("start-offset")) {
    const absl::StatusOr<admin::Producers> producers =
        admin::DescribeProducers(client, {partition}, std::nullopt);
    if (!producers.ok()) {
      return TransactionError(
          fmt::format("validate producer state for partition {}", partition.ToString()),
          producers.status());
    }
    for (const admin::ProducerState& each : producers->at(partition)) {
      if (each.current_txn_start_offset == *start) return admin::AbortMarkerOf(each);
    }
    return absl::InvalidArgumentError(
        fmt::format("Could not find any open transactions starting at offset {} on partition {}",
                    *start, partition.ToString()));
  }
  if (!options.Has("producer-id")) {
    return absl::InvalidArgumentError(
        "The transaction to abort must be identified either with --start-offset (for brokers on "
        "3.0 or above) or with --producer-id, --producer-epoch, and --coordinator-epoch (for older "
        "brokers)");
  }
  for (const std::string_view name : {"producer-epoch", "coordinator-epoch"}) {
    if (!options.Has(name))
      return absl::InvalidArgumentError(fmt::format("Missing required argument --{}", name));
  }
  admin::TransactionEnd marker;
  marker.producer_id = *options.Number("producer-id");
  marker.producer_epoch = static_cast<int16_t>(Integer(options, "producer-epoch"));
  marker.coordinator_epoch = std::max(0, Integer(options, "coordinator-epoch"));
  return marker;
}

absl::Status Abort(client::Client& client, const Options& options) {
  const TopicPartition partition = PartitionOf(options);
  ASSIGN_OR_RETURN(auto marker, MarkerOf(client, options, partition));
  const std::string what = fmt::format(
      "abort transaction AbortTransactionSpec(topicPartition={}, producerId={}, producerEpoch={}, "
      "coordinatorEpoch={})",
      partition.ToString(), marker.producer_id, marker.producer_epoch, marker.coordinator_epoch);
  const absl::Status status = admin::WriteTransactionMarker(client, partition, std::move(marker));
  return status.ok() ? status : TransactionError(what, status);
}

absl::Status Terminate(client::Client& client, const Options& options) {
  const std::string id = *options.Text("transactionalId");
  const absl::Status status = admin::FenceProducer(client, id);
  return status.ok()
             ? status
             : TransactionError(fmt::format("force terminate transactionalId `{}`", id), status);
}

absl::Status ActOnTransactions(Invocation& invocation, const Options& options) {
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  const std::string& action = options.words()[0];
  if (action == "list") return ListTransactions(*client, options, invocation.out);
  if (action == "describe") return ShowTransaction(*client, options, invocation.out);
  if (action == "describe-producers") return PrintProducers(*client, options, invocation.out);
  if (action == "abort") return Abort(*client, options);
  if (action == "find-hanging") return FindHanging(*client, options, invocation.out);
  return Terminate(*client, options);
}

}  // namespace

absl::Status TransactionError(std::string_view what, const absl::Status& why) {
  return absl::InvalidArgumentError(
      fmt::format("Failed to {}: {}.", what, std::string(why.message())));
}

int RunKafkaTransactions(Invocation& invocation) {
  const std::vector<std::string>& words = invocation.arguments;
  if (!words.empty() && (words[0] == "--version" || words[0] == "-v")) {
    return PrintVersion(invocation);
  }
  return RunWithSubcommands(invocation, kTransactionsSyntax,
                            [&](const Options& options) -> absl::StatusOr<int> {
                              RETURN_IF_ERROR(ActOnTransactions(invocation, options));
                              return 0;
                            });
}

}  // namespace garam::cli
