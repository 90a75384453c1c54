// The routes that list transactions, find hanging ones, and abort them.
#include "client/admin/transactions.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <limits>
#include <span>

#include "client/admin/cluster_view.h"
#include "client/admin/group_offsets.h"
#include "client/core/hint.h"
#include "client/requests/acls.h"
#include "console/api/json_values.h"
#include "console/api/route.h"
#include "proto/kafka/list_transactions.h"

namespace garam::console {
namespace {

namespace json = boost::json;
using client::TopicPartition;

constexpr size_t kListedTransactionsMax = 500;
// One unresponsive broker must leave time for the others.
constexpr client::milliseconds kTransactionCallTimeout{1'000};

struct ListedTransaction {
  admin::Transaction state;
  int32_t coordinator = -1;
  bool is_described = false;  // Otherwise `state` has only the id, the producer id and the state.
};

bool IsOpenTransaction(const admin::Transaction& transaction) {
  const std::string& state = transaction.transaction_state;
  return state == "Ongoing" || state.starts_with("Prepare");
}

std::vector<TopicPartition> PartitionsOfTransaction(const admin::Transaction& transaction) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : transaction.topics) {
    for (const int32_t each : topic.partitions) partitions.push_back({topic.topic, each});
  }
  std::ranges::sort(partitions, std::less());
  return partitions;
}

json::object TransactionJson(const ListedTransaction& listed, int64_t now_ms) {
  constexpr size_t kTopicsMax = 3;
  const admin::Transaction& state = listed.state;
  json::object result = {
      {"id", state.transactional_id},      {"ref", PercentEncoded(state.transactional_id)},
      {"state", state.transaction_state},  {"is_open", IsOpenTransaction(state)},
      {"coordinator", listed.coordinator}, {"producer_id", Exact(state.producer_id)}};
  if (!listed.is_described) return result;
  json::array topics;
  size_t partition_count = 0;
  for (const auto& topic : state.topics) {
    if (topics.size() < kTopicsMax) topics.emplace_back(topic.topic);
    partition_count += topic.partitions.size();
  }
  result["producer_epoch"] = state.producer_epoch;
  result["timeout_ms"] = state.transaction_timeout_ms;
  result["topics"] = std::move(topics);
  result["topic_count"] = state.topics.size();
  result["partition_count"] = partition_count;
  if (state.transaction_start_time_ms < 0) return result;
  result["start_ms"] = Exact(state.transaction_start_time_ms);
  result["age_ms"] = Exact(std::max<int64_t>(now_ms - state.transaction_start_time_ms, 0));
  return result;
}

// Without a leader, a partition's transactional IDs are missing from every broker's list.
absl::Status CheckTransactionCoordinators(client::Client& client) {
  const std::vector<std::string> names = {"__transaction_state"};
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  const auto has_leader = [](const auto& partition) { return partition.leader_id >= 0; };
  if (std::ranges::all_of(metadata.topics.front().partitions, has_leader)) return absl::OkStatus();
  return client::KafkaError(kafka::ErrorCode::kCoordinatorNotAvailable,
                            "Some partitions of __transaction_state have no leader.");
}

// Lists what the available brokers know, with the open transactions first.
absl::StatusOr<std::vector<ListedTransaction>> ListAvailableTransactions(client::Client& client,
                                                                         absl::Status& error) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  error = CheckTransactionCoordinators(client);
  // Two brokers can list an id whose coordinator moves between the requests.
  std::map<std::string, ListedTransaction> by_id;
  for (const auto& broker : cluster.brokers) {
    const auto response = client.Send<kafka::ListTransactionsResponse>(
        client::Target::Node(broker.node_id), kafka::ListTransactionsRequest());
    error.Update(response.status());
    if (!response.ok()) continue;
    for (const auto& each : response->transaction_states) {
      ListedTransaction& listed = by_id[each.transactional_id];
      listed.state.transactional_id = each.transactional_id;
      listed.state.transaction_state = each.transaction_state;
      listed.state.producer_id = each.producer_id;
      listed.coordinator = broker.node_id;
    }
  }
  std::vector<ListedTransaction> all;
  all.reserve(by_id.size());
  for (auto& [id, listed] : by_id) all.push_back(std::move(listed));
  std::ranges::stable_partition(all, IsOpenTransaction, &ListedTransaction::state);
  return all;
}

// Sends one request to each coordinator. Returns the first error.
absl::Status DescribeListedTransactions(client::Client& client, std::span<ListedTransaction> all) {
  std::map<int32_t, std::map<std::string, ListedTransaction*>> by_coordinator;
  for (ListedTransaction& each : all) {
    by_coordinator[each.coordinator][each.state.transactional_id] = &each;
  }
  absl::Status error;
  for (const auto& [coordinator, by_id] : by_coordinator) {
    kafka::DescribeTransactionsRequest request;
    for (const auto& [id, listed] : by_id) request.transactional_ids.push_back(id);
    const auto response = client.Send<kafka::DescribeTransactionsResponse>(
        client::Target::Node(coordinator), request);
    error.Update(response.status());
    if (!response.ok()) continue;
    for (const admin::Transaction& state : response->transaction_states) {
      const auto found = by_id.find(state.transactional_id);
      if (found == by_id.end() || !client::ErrorOf(state).ok()) continue;
      *found->second = {state, coordinator, /*is_described=*/true};
    }
  }
  return error;
}

Result GetTransactions(const Call& call) {
  ASSIGN_OR_RETURN(const auto search, call.input.Or<std::string>("search", ""));
  call.client.SetApiTimeout(kTransactionCallTimeout);
  absl::Status error;
  ASSIGN_OR_RETURN(auto all, ListAvailableTransactions(call.client, error));
  json::object result = {
      {"count", all.size()},
      {"open_count", std::ranges::count_if(all, IsOpenTransaction, &ListedTransaction::state)}};
  std::erase_if(all, [&search](const ListedTransaction& each) {
    return !each.state.transactional_id.contains(search) && Exact(each.state.producer_id) != search;
  });
  result["matching_count"] = all.size();
  all.resize(std::min(all.size(), kListedTransactionsMax));
  error.Update(DescribeListedTransactions(call.client, all));
  const int64_t now_ms = admin::CurrentTimeMs();
  json::array transactions;
  for (const ListedTransaction& each : all) transactions.push_back(TransactionJson(each, now_ms));
  result["transactions"] = std::move(transactions);
  result["error"] = ErrorOrNull(error);
  return result;
}

// The producer's state in the partition, if it has an open transaction there.
std::optional<admin::ProducerState> OpenProducerState(const admin::Producers& producers,
                                                      const TopicPartition& partition,
                                                      int64_t producer_id) {
  const auto found = producers.find(partition);
  if (found == producers.end()) return std::nullopt;
  for (const admin::ProducerState& each : found->second) {
    if (each.producer_id == producer_id && each.current_txn_start_offset >= 0) return each;
  }
  return std::nullopt;
}

Result GetTransaction(const Call& call) {
  constexpr size_t kPartitionsMax = 1000;
  ASSIGN_OR_RETURN(const auto id, call.input.Required<std::string>("id"));
  ASSIGN_OR_RETURN(const admin::Transaction state, admin::DescribeTransaction(call.client, id));
  ASSIGN_OR_RETURN(const auto coordinator, call.client.BrokerOf(client::Target::Transaction(id)));
  std::vector<TopicPartition> partitions = PartitionsOfTransaction(state);
  partitions.resize(std::min(partitions.size(), kPartitionsMax));
  call.client.SetApiTimeout(kTransactionCallTimeout);
  client::Client::Outcomes failed;
  const admin::Producers producers =
      admin::DescribeAvailableProducers(call.client, partitions, failed);
  json::array rows;
  for (const TopicPartition& each : partitions) {
    json::object row = {
        {"topic", each.topic}, {"partition", each.partition}, {"error", ErrorOrNull(failed[each])}};
    if (const auto open = OpenProducerState(producers, each, state.producer_id)) {
      row["start_offset"] = Exact(open->current_txn_start_offset);
      row["last_write_ms"] = Exact(open->last_timestamp);
    }
    rows.push_back(std::move(row));
  }
  const ListedTransaction listed{state, coordinator.node_id, /*is_described=*/true};
  return json::object{{"transaction", TransactionJson(listed, admin::CurrentTimeMs())},
                      {"partitions", std::move(rows)}};
}

absl::Status TransactionHasEnded() {
  return absl::FailedPreconditionError("this transaction is no longer open");
}

// The start time identifies the transaction, so that a repeated request fences no later producer.
Result TerminateTransaction(const Call& call) {
  ASSIGN_OR_RETURN(const auto id, call.input.Required<std::string>("id"));
  ASSIGN_OR_RETURN(const auto start_ms, call.input.Required<int64_t>("start_ms"));
  ASSIGN_OR_RETURN(const admin::Transaction state, admin::DescribeTransaction(call.client, id));
  if (state.transaction_state != "Ongoing" || state.transaction_start_time_ms != start_ms) {
    return TransactionHasEnded();
  }
  RETURN_IF_ERROR(admin::FenceProducer(call.client, id));
  return json::object();
}

// The partitions of the input's topic, or of all topics, sorted.
absl::StatusOr<std::vector<TopicPartition>> PartitionsToSearchForHanging(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Optional<std::string>("topic"));
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics,
                   name ? admin::FindTopics(call.client, {*name}) : admin::ReadTopics(call.client));
  std::vector<TopicPartition> partitions;
  for (const admin::Topic& topic : topics) {
    for (const auto& each : topic.partitions) {
      partitions.push_back({topic.name.value_or(""), each.partition_index});
    }
  }
  std::ranges::sort(partitions, std::less());
  return partitions;
}

// A transaction also seems to hang if its coordinator is down, or hides its id from the caller.
absl::Status CheckThatAllTransactionsAreListed(client::Client& client) {
  const client::AccessQuestion question{AclOperation::kDescribe, AclResourceType::kTransactionalId,
                                        std::string(kAclWildcard)};
  ASSIGN_OR_RETURN(const auto access, client::DescribeAccess(client, question));
  if (access.allowed) return CheckTransactionCoordinators(client);
  return client::WithHint(
      client::KafkaError(kafka::ErrorCode::kTransactionalIdAuthorizationFailed),
      "To tell whether a transaction hangs, you need Describe on the transactional ID *.");
}

Result GetHangingTransactions(const Call& call) {
  constexpr size_t kPartitionsPerStep = 1000;
  constexpr size_t kFoundMax = 1000;
  ASSIGN_OR_RETURN(const auto idle_minutes, call.input.Or<int32_t>("idle_minutes", 15));
  if (idle_minutes < 0) return call.input.Invalid("idle_minutes", "at least 0");
  ASSIGN_OR_RETURN(const auto first, call.input.Or<int32_t>("first", 0));
  if (first < 0) return call.input.Invalid("first", "at least 0");
  RETURN_IF_ERROR(CheckThatAllTransactionsAreListed(call.client));
  ASSIGN_OR_RETURN(const std::vector<TopicPartition> all, PartitionsToSearchForHanging(call));
  const auto rest = std::span(all).subspan(std::min(static_cast<size_t>(first), all.size()));
  const auto step = rest.first(std::min(rest.size(), kPartitionsPerStep));
  client::Client::Outcomes failed;
  const admin::Producers producers =
      admin::DescribeAvailableProducers(call.client, {step.begin(), step.end()}, failed);
  const int64_t now_ms = admin::CurrentTimeMs();
  ASSIGN_OR_RETURN(
      auto hanging,
      admin::HangingTransactions(call.client, producers, now_ms - idle_minutes * int64_t{60'000}));
  hanging.resize(std::min(hanging.size(), kFoundMax));
  json::array found;
  for (const auto& [partition, state] : hanging) {
    found.push_back(json::object{{"topic", partition.topic},
                                 {"partition", partition.partition},
                                 {"producer_id", Exact(state.producer_id)},
                                 {"producer_epoch", state.producer_epoch},
                                 {"start_offset", Exact(state.current_txn_start_offset)},
                                 {"last_write_ms", Exact(state.last_timestamp)}});
  }
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, call.client.Cluster());
  json::array brokers;
  for (const auto& broker : cluster.brokers) brokers.emplace_back(broker.node_id);
  return json::object{
      {"hanging", std::move(found)},
      {"brokers", std::move(brokers)},
      {"partition_count", all.size()},
      {"searched_count", all.size() - rest.size() + step.size()},
      {"failed_count", failed.size()},
      {"error", ErrorOrNull(failed.empty() ? absl::OkStatus() : failed.begin()->second)}};
}

// A marker for a transaction that its coordinator later commits would break atomicity.
Result AbortHangingTransaction(const Call& call) {
  TopicPartition partition;
  ASSIGN_OR_RETURN(partition.topic, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(partition.partition, call.input.Required<int32_t>("partition"));
  ASSIGN_OR_RETURN(const auto producer_id, call.input.Required<int64_t>("producer_id"));
  ASSIGN_OR_RETURN(const auto start_offset, call.input.Required<int64_t>("start_offset"));
  const auto find_open = [&]() -> absl::StatusOr<admin::ProducerState> {
    ASSIGN_OR_RETURN(const admin::Producers producers,
                     admin::DescribeProducers(call.client, {partition}, std::nullopt));
    const auto open = OpenProducerState(producers, partition, producer_id);
    if (!open || open->current_txn_start_offset != start_offset) return TransactionHasEnded();
    return *open;
  };
  RETURN_IF_ERROR(CheckThatAllTransactionsAreListed(call.client));
  ASSIGN_OR_RETURN(const admin::ProducerState before, find_open());
  const admin::Producers candidate = {{partition, {before}}};
  ASSIGN_OR_RETURN(
      const auto hanging,
      admin::HangingTransactions(call.client, candidate, std::numeric_limits<int64_t>::max()));
  if (hanging.empty()) {
    return client::WithHint(absl::FailedPreconditionError("this transaction does not hang"),
                            "Its coordinator will complete it, or abort it after its timeout.");
  }
  // The coordinator also forgets a partition when it has just completed the transaction.
  ASSIGN_OR_RETURN(const admin::ProducerState after, find_open());
  RETURN_IF_ERROR(
      admin::WriteTransactionMarker(call.client, partition, admin::AbortMarkerOf(after)));
  return json::object();
}

}  // namespace

std::vector<Route> TransactionRoutes() {
  using enum ConsoleMode;
  return {{"GET", "/transactions", kMetadata, GetTransactions},
          {"GET", "/transaction", kMetadata, GetTransaction},
          {"POST", "/transaction/terminate", kReadWrite, TerminateTransaction},
          {"GET", "/hanging-transactions", kMetadata, GetHangingTransactions},
          {"POST", "/hanging-transactions/abort", kReadWrite, AbortHangingTransaction}};
}

}  // namespace garam::console
