// Describes transactions and their producers, finds hanging transactions, and aborts them.
//
// Threads and errors are those of Client.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/write_txn_markers.h"

namespace garam::admin {

using ProducerState = kafka::DescribeProducersResponse::ProducerState;
using Producers = std::map<client::TopicPartition, std::vector<ProducerState>>;
using Transaction = kafka::DescribeTransactionsResponse::TransactionState;
using TransactionEnd = kafka::WriteTxnMarkersRequest::WritableTxnMarker;

// The active producers of `partitions`, from `broker` if it is given and otherwise from the
// leaders.
absl::StatusOr<Producers> DescribeProducers(client::Client& client,
                                            const std::vector<client::TopicPartition>& partitions,
                                            std::optional<int32_t> broker);
// The same from the leaders, without the partitions that fail. Adds their errors to `failed`.
Producers DescribeAvailableProducers(client::Client& client,
                                     const std::vector<client::TopicPartition>& partitions,
                                     client::Client::Outcomes& failed);

absl::StatusOr<Transaction> DescribeTransaction(client::Client& client, const std::string& id);

// Maps those of `producer_ids` that a coordinator knows to their transactional IDs.
absl::StatusOr<std::map<int64_t, std::string>> TransactionalIdsOf(
    client::Client& client, const std::set<int64_t>& producer_ids);

// A coordinator writes markers only to the partitions that its transaction includes.
bool IncludesPartition(const Transaction& transaction, const client::TopicPartition& partition);

// The marker, without topics, that aborts the producer's open transaction.
TransactionEnd AbortMarkerOf(const ProducerState& producer);
absl::Status WriteTransactionMarker(client::Client& client, const client::TopicPartition& partition,
                                    TransactionEnd marker);

using PartitionTransactions = std::vector<std::pair<client::TopicPartition, ProducerState>>;

// The open transactions of `producers` that no coordinator will complete, and whose last write was
// before `written_before_ms`. They include those whose transactional ID the user may not describe.
absl::StatusOr<PartitionTransactions> HangingTransactions(client::Client& client,
                                                          const Producers& producers,
                                                          int64_t written_before_ms);

// Bumps the producer epoch of a transactional ID, which aborts its open transaction.
absl::Status FenceProducer(client::Client& client, const std::string& id);

}  // namespace garam::admin
