// Types and functions that the actions of kafka-transactions share.
#pragma once

#include <iosfwd>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/command.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/describe_transactions.h"

namespace garam::cli {

using ProducerState = kafka::DescribeProducersResponse::ProducerState;
using Producers = std::map<client::TopicPartition, std::vector<ProducerState>>;
using Transaction = kafka::DescribeTransactionsResponse::TransactionState;

// The active producers of `partitions`, from `broker` if it is given and otherwise from the
// leaders.
absl::StatusOr<Producers> DescribeProducers(client::Client& client,
                                            const std::vector<client::TopicPartition>& partitions,
                                            std::optional<int32_t> broker);

absl::StatusOr<Transaction> DescribeTransaction(client::Client& client, const std::string& id);

// Returns an error with the message "Failed to <what>: <why>."
absl::Status TransactionError(std::string_view what, const absl::Status& why);

// Runs find-hanging: prints the open transactions that no coordinator will complete.
absl::Status FindHanging(client::Client& client, const Options& options, std::ostream& out);

}  // namespace garam::cli
