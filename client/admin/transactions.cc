#include "client/admin/transactions.h"

#include <algorithm>

#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/list_transactions.h"

namespace garam::admin {
namespace {

using client::Target;
using client::TopicPartition;

// Adds the producers of the partitions that succeed to `producers`.
absl::StatusOr<client::Client::Outcomes> SendDescribeProducers(
    client::Client& client, const Target& target, const std::vector<TopicPartition>& partitions,
    Producers& producers) {
  kafka::DescribeProducersRequest request;
  for (const TopicPartition& each : partitions) {
    request.topics.push_back({each.topic, {each.partition}});
  }
  ASSIGN_OR_RETURN(auto response, client.Send<kafka::DescribeProducersResponse>(target, request));
  client::Client::Outcomes outcomes;
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      const TopicPartition each{topic.name, partition.partition_index};
      outcomes[each] = client::ErrorOf(partition);
      if (outcomes[each].ok()) producers[each] = std::move(partition.active_producers);
    }
  }
  return outcomes;
}

// A transaction hangs if its coordinator does not list the partition, since the coordinator will
// then never write a marker there.
absl::StatusOr<bool> Hangs(client::Client& client, const std::string& id,
                           const TopicPartition& partition) {
  const absl::StatusOr<Transaction> known = DescribeTransaction(client, id);
  if (client::CodeOf(known.status()) == kafka::ErrorCode::kTransactionalIdNotFound) return true;
  RETURN_IF_ERROR(known.status());
  return !IncludesPartition(*known, partition);
}

}  // namespace

Producers DescribeAvailableProducers(client::Client& client,
                                     const std::vector<TopicPartition>& partitions,
                                     client::Client::Outcomes& failed) {
  Producers producers;
  const auto send = [&](const Target& leader, const std::vector<TopicPartition>& led) {
    return SendDescribeProducers(client, leader, led, producers);
  };
  for (const auto& [partition, status] : client.AskLeaders(partitions, send)) {
    if (!status.ok()) failed[partition] = status;
  }
  return producers;
}

absl::StatusOr<Producers> DescribeProducers(client::Client& client,
                                            const std::vector<TopicPartition>& partitions,
                                            std::optional<int32_t> broker) {
  Producers producers;
  client::Client::Outcomes outcomes;
  if (broker) {
    ASSIGN_OR_RETURN(outcomes,
                     SendDescribeProducers(client, Target::Node(*broker), partitions, producers));
  } else {
    producers = DescribeAvailableProducers(client, partitions, outcomes);
  }
  for (const auto& [partition, status] : outcomes) RETURN_IF_ERROR(status);
  for (const TopicPartition& each : partitions) {
    if (!producers.contains(each)) return client::IncompleteResponse();
  }
  return producers;
}

absl::StatusOr<Transaction> DescribeTransaction(client::Client& client, const std::string& id) {
  kafka::DescribeTransactionsRequest request;
  request.transactional_ids.push_back(id);
  const auto check = [](const auto& each) { return client::FirstError(each.transaction_states); };
  ASSIGN_OR_RETURN(auto response, client.Send<kafka::DescribeTransactionsResponse>(
                                      Target::Transaction(id), request, check));
  return std::move(response.transaction_states[0]);
}

TransactionEnd AbortMarkerOf(const ProducerState& producer) {
  TransactionEnd marker;
  marker.producer_id = producer.producer_id;
  marker.producer_epoch = static_cast<int16_t>(producer.producer_epoch);
  marker.coordinator_epoch = std::max(0, producer.coordinator_epoch);
  return marker;
}

absl::Status WriteTransactionMarker(client::Client& client, const TopicPartition& partition,
                                    TransactionEnd marker) {
  marker.topics.push_back({partition.topic, {partition.partition}});
  kafka::WriteTxnMarkersRequest request;
  request.markers.push_back(std::move(marker));
  const auto check = [](const kafka::WriteTxnMarkersResponse& response) {
    if (response.markers.empty()) return client::IncompleteResponse();
    return client::FirstPartitionError(response.markers.front().topics, 1);
  };
  return client
      .Send<kafka::WriteTxnMarkersResponse>(Target::Leader(partition.topic, partition.partition),
                                            request, check)
      .status();
}

absl::StatusOr<std::map<int64_t, std::string>> TransactionalIdsOf(
    client::Client& client, const std::set<int64_t>& producer_ids) {
  std::map<int64_t, std::string> ids;
  if (producer_ids.empty()) return ids;
  kafka::ListTransactionsRequest request;
  request.producer_id_filters.assign(producer_ids.begin(), producer_ids.end());
  // The cached list of brokers could lack a new coordinator.
  const std::vector<std::string> no_topics;
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Metadata(&no_topics));
  for (const auto& broker : cluster.brokers) {
    ASSIGN_OR_RETURN(const auto response, client.Send<kafka::ListTransactionsResponse>(
                                              client::Target::Node(broker.node_id), request));
    for (const auto& each : response.transaction_states) {
      ids[each.producer_id] = each.transactional_id;
    }
  }
  return ids;
}

bool IncludesPartition(const Transaction& transaction, const TopicPartition& partition) {
  return std::ranges::any_of(transaction.topics, [&](const auto& topic) {
    return topic.topic == partition.topic &&
           std::ranges::contains(topic.partitions, partition.partition);
  });
}

absl::StatusOr<PartitionTransactions> HangingTransactions(client::Client& client,
                                                          const Producers& producers,
                                                          int64_t written_before_ms) {
  PartitionTransactions open;
  std::set<int64_t> producer_ids;
  for (const auto& [partition, states] : producers) {
    for (const ProducerState& state : states) {
      if (state.current_txn_start_offset < 0 || state.last_timestamp >= written_before_ms) continue;
      open.emplace_back(partition, state);
      producer_ids.insert(state.producer_id);
    }
  }
  ASSIGN_OR_RETURN(const auto ids, TransactionalIdsOf(client, producer_ids));
  PartitionTransactions hanging;
  for (const auto& [partition, state] : open) {
    if (const auto id = ids.find(state.producer_id); id != ids.end()) {
      ASSIGN_OR_RETURN(const bool hangs, Hangs(client, id->second, partition));
      if (!hangs) continue;
    }
    hanging.emplace_back(partition, state);
  }
  return hanging;
}

absl::Status FenceProducer(client::Client& client, const std::string& id) {
  constexpr int32_t kTransactionTimeoutMs = 30'000;
  kafka::InitProducerIdRequest request;
  request.transactional_id = id;
  request.transaction_timeout_ms = kTransactionTimeoutMs;
  return client.Send<kafka::InitProducerIdResponse>(Target::Transaction(id), request).status();
}

}  // namespace garam::admin
