#include "coordinator/transactions/transaction_rules.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr int16_t kEpochMax = INT16_MAX;
// The highest epoch is reserved for fencing the producer.
constexpr int16_t kClientEpochMax = kEpochMax - 1;

// The Java client sometimes requests a commit before it has sent the transaction's first records.
// INVALID_TXN_STATE is fatal to it, but it retries after CONCURRENT_TRANSACTIONS. So an early
// commit gets the retriable error for this long after the previous transaction has ended.
constexpr int64_t kEarlyEndMs = 500;

absl::Status WrongProducerId() {
  return MakeError(
      Errc::kInvalidProducerIdMapping,
      "the producer id is not assigned to this transactional id; restart the producer");
}

absl::Status ProducerIsFenced() {
  return MakeError(Errc::kProducerFenced,
                   "a newer producer uses this transactional id, or the transaction timed out");
}

absl::Status StillEnding() {
  return MakeError(Errc::kConcurrentTransactions,
                   "the previous transaction is still completing; try again");
}

absl::Status InvalidState() {
  return MakeError(Errc::kInvalidTxnState, "no open transaction can be ended with this result");
}

// The id and epoch that the client has after the ending transaction completes. The client receives
// them earlier, in the EndTxn response.
ProducerIdentity ClientOf(const TransactionState& state) {
  if (state.next_producer_id == -1) return state.producer;
  return {state.next_producer_id, 0};
}

// The same client's id and epoch in the previous epoch. It still uses them if it missed a response.
std::optional<ProducerIdentity> PreviousClientOf(const TransactionState& state) {
  const int64_t id = state.previous_producer_id;
  if (id == -1) return std::nullopt;
  if (id != state.producer.id) return ProducerIdentity{id, kClientEpochMax};
  return ProducerIdentity{id, static_cast<int16_t>(state.producer.epoch - 1)};
}

int16_t EpochAfter(int16_t epoch) {
  return static_cast<int16_t>(std::min(epoch, kClientEpochMax) + 1);
}

PlannedTransaction TransitionTo(TransactionState next) {
  PlannedTransaction plan;
  plan.producer = ClientOf(next);
  plan.next = std::move(next);
  return plan;
}

// The plan for a request that `state` already satisfies. Before version 2, consecutive transactions
// share an epoch, so a deposed coordinator could mistake the request for a retry. The unchanged
// state is therefore appended again, which only the current coordinator can do.
PlannedTransaction Unchanged(const TransactionState& state, int16_t client_version) {
  if (client_version < kVersionWithNewEpochs) return TransitionTo(state);
  return PlannedTransaction{.producer = ClientOf(state)};
}

PlannedTransaction NeedsProducerId() {
  PlannedTransaction plan;
  plan.needs_producer_id = true;
  return plan;
}

absl::Status CheckProducer(const TransactionState* state, const ProducerIdentity& producer) {
  if (state == nullptr) return WrongProducerId();
  const ProducerIdentity client = ClientOf(*state);
  if (client.id != producer.id) return WrongProducerId();
  if (client.epoch != producer.epoch) return ProducerIsFenced();
  return state->ending() ? StillEnding() : absl::OkStatus();
}

// Plans the decision to commit or abort. It is committed to the log before any marker is sent.
PlannedTransaction Decide(const TransactionState& state, TransactionResult result,
                          int16_t client_version, const TransactionContext& context) {
  GARAM_CHECK(!state.ending(), "a decision must not replace another one");
  TransactionState next = state;
  next.status = result == TransactionResult::kCommit ? TransactionStatus::kPrepareCommit
                                                     : TransactionStatus::kPrepareAbort;
  next.client_version = client_version;
  next.updated_ms = context.now_ms;
  if (state.status != TransactionStatus::kOngoing) next.started_ms = context.now_ms;
  if (client_version < kVersionWithNewEpochs) return TransitionTo(std::move(next));
  if (state.producer.epoch >= kClientEpochMax) {
    if (!context.fresh_producer_id) return NeedsProducerId();
    next.next_producer_id = *context.fresh_producer_id;
  }
  next.previous_producer_id = state.producer.id;
  next.producer.epoch = EpochAfter(state.producer.epoch);
  return TransitionTo(std::move(next));
}

// Gives an id without an open transaction its next epoch, or a fresh producer id if the epochs are
// exhausted.
TransactionPlan PlanNextEpoch(const TransactionState& state, int32_t timeout_ms,
                              const std::optional<ProducerIdentity>& expected,
                              const TransactionContext& context) {
  TransactionState next;
  next.producer = state.producer;
  next.previous_producer_id = state.previous_producer_id;
  next.timeout_ms = timeout_ms;
  next.updated_ms = context.now_ms;
  next.client_version = state.client_version;
  // A client that is one epoch behind is retrying, and gets the same response again.
  if (expected && *expected != state.producer) return TransitionTo(std::move(next));
  next.previous_producer_id = expected ? state.producer.id : -1;
  if (state.producer.epoch < kClientEpochMax) {
    next.producer.epoch = EpochAfter(state.producer.epoch);
  } else if (context.fresh_producer_id) {
    next.producer = {*context.fresh_producer_id, 0};
  } else {
    return NeedsProducerId();
  }
  return TransitionTo(std::move(next));
}

}  // namespace

TransactionPlan PlanInit(const TransactionState* state, int32_t timeout_ms,
                         const std::optional<ProducerIdentity>& expected,
                         const TransactionContext& context) {
  if (state == nullptr) {
    if (!context.fresh_producer_id) return NeedsProducerId();
    TransactionState next;
    next.producer = {*context.fresh_producer_id, 0};
    next.timeout_ms = timeout_ms;
    next.updated_ms = context.now_ms;
    return TransitionTo(std::move(next));
  }
  const bool ongoing = state->status == TransactionStatus::kOngoing;
  if (expected && *expected != ClientOf(*state) &&
      (ongoing || expected != PreviousClientOf(*state))) {
    return ProducerIsFenced();
  }
  if (state->ending()) return StillEnding();
  if (!ongoing) return PlanNextEpoch(*state, timeout_ms, expected, context);
  TransactionPlan plan = PlanFence(*state, context);
  plan->plan_again = true;
  return plan;
}

TransactionPlan PlanAdd(const TransactionState* state, const ProducerIdentity& producer,
                        const std::vector<TopicPartition>& partitions, int16_t client_version,
                        size_t partitions_max, const TransactionContext& context) {
  RETURN_IF_ERROR(CheckProducer(state, producer));
  const bool ongoing = state->status == TransactionStatus::kOngoing;
  const bool has_all = std::all_of(
      partitions.begin(), partitions.end(),
      [&](const TopicPartition& partition) { return state->partitions.contains(partition); });
  if (ongoing && has_all) return Unchanged(*state, client_version);
  TransactionState next = *state;
  next.partitions.insert(partitions.begin(), partitions.end());
  if (next.partitions.size() > partitions_max) {
    return MakeError(Errc::kPolicyViolation,
                     "the transaction would exceed garam.transaction.partitions.max partitions");
  }
  next.status = TransactionStatus::kOngoing;
  if (!ongoing) next.started_ms = context.now_ms;
  next.updated_ms = context.now_ms;
  next.client_version = client_version;
  return TransitionTo(std::move(next));
}

TransactionPlan PlanEnd(const TransactionState* state, const ProducerIdentity& producer,
                        TransactionResult result, int16_t client_version,
                        const TransactionContext& context) {
  if (state == nullptr) return WrongProducerId();
  const ProducerIdentity client = ClientOf(*state);
  const bool new_epochs = client_version >= kVersionWithNewEpochs;
  const bool decided = state->ending() || state->ended();
  // Whether this is a retry of the EndTxn that was decided last. Before version 2, a retry cannot
  // be distinguished from a request to end another transaction.
  const bool is_retry =
      decided && (new_epochs ? producer == PreviousClientOf(*state) : producer == client);
  if (!is_retry && producer != client) {
    return producer.id == client.id ? ProducerIsFenced() : WrongProducerId();
  }
  if (is_retry && result != state->result()) return InvalidState();
  if (state->ending()) return StillEnding();
  if (is_retry) return Unchanged(*state, client_version);
  // With version 2, a client does not know whether its Produce requests opened a transaction, so it
  // may abort when none is open.
  const bool may_be_empty = new_epochs && result == TransactionResult::kAbort;
  if (state->status != TransactionStatus::kOngoing && !may_be_empty) {
    const bool early = state->ended() && context.now_ms - state->updated_ms < kEarlyEndMs;
    return new_epochs && early ? StillEnding() : InvalidState();
  }
  return Decide(*state, result, client_version, context);
}

TransactionPlan PlanFence(const TransactionState& state, const TransactionContext& context) {
  GARAM_CHECK(state.status == TransactionStatus::kOngoing, "status {}", NameOf(state.status));
  PlannedTransaction plan = Decide(state, TransactionResult::kAbort, context.version, context);
  if (context.version < kVersionWithNewEpochs) {
    // No client receives this epoch, and the fenced producer cannot recover from it.
    plan.next->producer.epoch = EpochAfter(state.producer.epoch);
    plan.next->previous_producer_id = -1;
  }
  if (Mutated(Mutation::kTimeoutKeepsEpoch) && plan.next) plan.next->producer = state.producer;
  return plan;
}

TransactionState Completed(const TransactionState& state, int64_t now_ms) {
  GARAM_CHECK(state.ending(), "status {}", NameOf(state.status));
  TransactionState next = state;
  next.status = state.result() == TransactionResult::kCommit ? TransactionStatus::kCompleteCommit
                                                             : TransactionStatus::kCompleteAbort;
  next.producer = ClientOf(state);
  next.next_producer_id = -1;
  next.partitions.clear();
  next.updated_ms = now_ms;
  return next;
}

TransactionState WithProducerFenced(TransactionState state) {
  state.producer.epoch = kEpochMax;
  state.previous_producer_id = state.next_producer_id = -1;
  return state;
}

absl::StatusOr<std::vector<absl::Status>> VerifyPartitions(
    const TransactionState* state, const ProducerIdentity& producer,
    const std::vector<TopicPartition>& partitions) {
  RETURN_IF_ERROR(CheckProducer(state, producer));
  std::vector<absl::Status> statuses;
  statuses.reserve(partitions.size());
  for (const TopicPartition& partition : partitions) {
    statuses.push_back(state->partitions.contains(partition)
                           ? absl::OkStatus()
                           : MakeError(Errc::kTransactionAbortable,
                                       "the partition does not belong to the transaction"));
  }
  return statuses;
}

}  // namespace garam
