// Types and functions that the actions of kafka-transactions and `garam cluster recover` share.
#pragma once

#include <iosfwd>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/command.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/write_txn_markers.h"

namespace garam::cli {

using ProducerState = kafka::DescribeProducersResponse::ProducerState;
using Producers = std::map<client::TopicPartition, std::vector<ProducerState>>;
using Transaction = kafka::DescribeTransactionsResponse::TransactionState;
using TransactionEnd = kafka::WriteTxnMarkersRequest::WritableTxnMarker;

// The active producers of `partitions`, from `broker` if it is given and otherwise from the
// leaders.
absl::StatusOr<Producers> DescribeProducers(client::Client& client,
                                            const std::vector<client::TopicPartition>& partitions,
                                            std::optional<int32_t> broker);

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

// Returns an error with the message "Failed to <what>: <why>."
absl::Status TransactionError(std::string_view what, const absl::Status& why);

// Runs find-hanging: prints the open transactions that no coordinator will complete.
absl::Status FindHanging(client::Client& client, const Options& options, std::ostream& out);

}  // namespace garam::cli
