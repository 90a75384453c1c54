// The state machine of a transactional id. Each function computes the next state to append, or an
// error, from the current state and a request. The rules are Kafka's (KIP-98, KIP-360, KIP-890) and
// cover both protocols: with transaction.version 2, a producer gets a new epoch for each
// transaction; older clients keep their epoch.
//
// The functions are pure. `state` is null for an unknown id. The coordinator calls a function again
// if the state changes before it can respond.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/transactions/transaction_state.h"

namespace garam {

// The first transaction.version with a new epoch for each transaction.
inline constexpr int16_t kVersionWithNewEpochs = 2;

struct TransactionContext {
  int64_t now_ms = 0;
  // The cluster's transaction.version. It applies to aborts that the coordinator initiates.
  int16_t version = 0;
  // An unused producer id. Set after a plan has returned needs_producer_id.
  std::optional<int64_t> fresh_producer_id{};
};

struct PlannedTransaction {
  std::optional<TransactionState> next{};  // nullopt: there is nothing to append.
  ProducerIdentity producer{};             // The id and epoch that the client continues with.
  bool needs_producer_id = false;          // Plan again with a fresh producer id.
  bool plan_again = false;                 // Plan again once the transaction has completed.
};

// kConcurrentTransactions: the previous transaction is still completing; plan again afterwards.
// kProducerFenced, kInvalidProducerIdMapping: the transactional id belongs to another producer.
using TransactionPlan = absl::StatusOr<PlannedTransaction>;

// InitProducerId. `expected` is the producer's current id and epoch if it is recovering from an
// error (KIP-360). An open transaction is aborted first.
TransactionPlan PlanInit(const TransactionState* state, int32_t timeout_ms,
                         const std::optional<ProducerIdentity>& expected,
                         const TransactionContext& context);
// AddPartitionsToTxn. kPolicyViolation if the transaction would exceed `partitions_max`.
TransactionPlan PlanAdd(const TransactionState* state, const ProducerIdentity& producer,
                        const std::vector<TopicPartition>& partitions, int16_t client_version,
                        size_t partitions_max, const TransactionContext& context);
// EndTxn. kInvalidTxnState if there is no transaction to end, or if it has the other result.
TransactionPlan PlanEnd(const TransactionState* state, const ProducerIdentity& producer,
                        TransactionResult result, int16_t client_version,
                        const TransactionContext& context);
// Aborts the transaction, which must be ongoing, and fences its producer.
TransactionPlan PlanFence(const TransactionState& state, const TransactionContext& context);
// The state that follows `state`, which must be ending(), once all partitions have the marker.
TransactionState Completed(const TransactionState& state, int64_t now_ms);
// `state` with an epoch that no client has. The id's next producer gets a new producer id.
TransactionState WithProducerFenced(TransactionState state);

// Returns one status per partition: kTransactionAbortable if it is not part of the transaction.
absl::StatusOr<std::vector<absl::Status>> VerifyPartitions(
    const TransactionState* state, const ProducerIdentity& producer,
    const std::vector<TopicPartition>& partitions);

}  // namespace garam
