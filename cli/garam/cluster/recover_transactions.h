// Ends the transactions that a recovery has left open. A partition's survivor may lack a marker,
// and the coordinator's survivor may lack a whole transaction.
//
// Threads and errors are those of Client.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "cli/kafka/cluster/transactions.h"
#include "client/core/client.h"

namespace garam::cli {

// A transaction that is open in one partition, and what its coordinator knows.
struct OpenTransaction {
  client::TopicPartition partition{};
  admin::ProducerState producer{};
  std::optional<admin::Transaction>
      coordinated{};  // Unset if no coordinator knows the producer id.
  // The coordinator's last commit had this producer id and epoch, and no other transaction did.
  bool is_known_committed = false;
};

enum class TransactionVerdict {
  kLeave,  // The producer or the transaction's timeout will end it.
  kWait,   // The coordinator is writing markers, which may belong to another transaction.
  kCommit,
  kAbort,
};

// Pure.
TransactionVerdict JudgeTransaction(const OpenTransaction& open);

// Ends the open transactions in `partitions` that no coordinator will end, and calls `ended` for
// each.
absl::Status EndHangingTransactions(
    client::Client& client, client::Network& network,
    const std::vector<client::TopicPartition>& partitions,
    absl::FunctionRef<void(const OpenTransaction& open, bool committed)> ended);

}  // namespace garam::cli
