// kafka-transactions find-hanging.
#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/cluster/transactions.h"
#include "cli/kafka/table.h"
#include "common/clock.h"

namespace garam::cli {
namespace {

using client::TopicPartition;

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kTimeoutMinutes = 15;

absl::StatusOr<std::vector<TopicPartition>> PartitionsToSearch(client::Client& client,
                                                               const Options& options) {
  const std::optional<std::string> topic = options.Text("topic");
  const std::optional<int64_t> only = options.Number("partition");
  if (topic && only) {
    return std::vector<TopicPartition>{{*topic, static_cast<int32_t>(*only)}};
  }
  std::vector<std::string> names;
  if (topic) names.push_back(*topic);
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata,
                   client.Metadata(topic ? &names : nullptr));
  RETURN_IF_ERROR(client::FirstError(metadata.topics, names.size()));
  const std::optional<int64_t> broker = options.Number("broker-id");
  std::vector<TopicPartition> partitions;
  for (const auto& each : metadata.topics) {
    for (const auto& partition : each.partitions) {
      const std::vector<int32_t>& nodes = partition.replica_nodes;
      if (!broker || std::count(nodes.begin(), nodes.end(), *broker) > 0) {
        partitions.push_back({*each.name, partition.partition_index});
      }
    }
  }
  return partitions;
}

}  // namespace

absl::Status FindHanging(client::Client& client, const Options& options, std::ostream& out) {
  if (!options.Has("topic") && !options.Has("broker-id")) {
    return absl::InvalidArgumentError(
        "The `find-hanging` command requires either --topic or --broker-id to limit the scope of "
        "the search");
  }
  if (options.Has("partition") && !options.Has("topic")) {
    return absl::InvalidArgumentError("The --partition argument requires --topic to be provided");
  }
  ASSIGN_OR_RETURN(const std::vector<TopicPartition> partitions,
                   PartitionsToSearch(client, options));
  std::optional<int32_t> broker;
  if (const auto id = options.Number("broker-id")) broker = static_cast<int32_t>(*id);
  ASSIGN_OR_RETURN(const admin::Producers producers,
                   admin::DescribeProducers(client, partitions, broker));
  const int64_t now_ms = SystemClock().WallMs();
  const int64_t allowed_ms =
      options.Number("max-transaction-timeout").value_or(kTimeoutMinutes) * kMinuteMs;
  ASSIGN_OR_RETURN(const auto hanging,
                   admin::HangingTransactions(client, producers, now_ms - allowed_ms));
  std::vector<Row> rows;
  for (const auto& [partition, state] : hanging) {
    rows.push_back(
        {partition.topic, std::to_string(partition.partition), std::to_string(state.producer_id),
         std::to_string(state.producer_epoch), std::to_string(state.coordinator_epoch),
         std::to_string(state.current_txn_start_offset), std::to_string(state.last_timestamp),
         std::to_string((now_ms - state.last_timestamp) / kMinuteMs)});
  }
  PrintTable({"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch",
              "StartOffset", "LastTimestamp", "Duration(min)"},
             rows, out);
  return absl::OkStatus();
}

}  // namespace garam::cli
