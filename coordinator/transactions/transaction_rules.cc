#include "coordinator/transactions/transaction_rules.h"

#include <algorithm>
#include <utility>

#include "common/mutation.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr int16_t kEpochMax = INT16_MAX;
// The one above it is left for fencing its producer.
constexpr int16_t kClientEpochMax = kEpochMax - 1;

// Java's client at times asks to commit before it has sent the transaction's first records. It
// gives up when told that there is no transaction, and goes on when told that the last one is
// ending.
constexpr int64_t kEarlyEndMs = 500;

absl::Status WrongProducerId() {
  return MakeError(Errc::kInvalidProducerIdMapping,
                   "the transactional id does not belong to this producer id: start the producer "
                   "anew");
}

absl::Status ProducerIsFenced() {
  return MakeError(Errc::kProducerFenced,
                   "a newer producer has this transactional id, or its transaction timed out");
}

absl::Status StillEnding() {
  return MakeError(Errc::kConcurrentTransactions,
                   "the last transaction is still being ended: try again");
}

absl::Status WrongState() {
  return MakeError(Errc::kInvalidTxnState, "there is no such transaction to be ended");
}

// Who the client is once an ending transaction has ended; it is told before that.
ProducerIdentity ClientOf(const TransactionState& state) {
  if (state.next_producer_id == -1) return state.producer;
  return {state.next_producer_id, 0};
}

// Who the same client was one epoch ago: it may not have heard of the new one.
std::optional<ProducerIdentity> ClientBefore(const TransactionState& state) {
  const int64_t id = state.previous_producer_id;
  if (id == -1) return std::nullopt;
  if (id != state.producer.id) return ProducerIdentity{id, kClientEpochMax};
  return ProducerIdentity{id, static_cast<int16_t>(state.producer.epoch - 1)};
}

int16_t EpochAfter(int16_t epoch) {
  return static_cast<int16_t>(std::min(epoch, kClientEpochMax) + 1);
}

PlannedTransaction StepTo(TransactionState next) {
  PlannedTransaction step;
  step.producer = ClientOf(next);
  step.next = std::move(next);
  return step;
}

// The plan for a request that `state` already satisfies. Before version 2, the epoch does not tell
// one transaction from the next, so a deposed coordinator would take the request for a repeated
// one. The unchanged state is therefore logged again, which only the current coordinator can do.
PlannedTransaction Unchanged(const TransactionState& state, int16_t client_version) {
  if (client_version < kVersionWithNewEpochs) return StepTo(state);
  return PlannedTransaction{.producer = ClientOf(state)};
}

PlannedTransaction NeedsProducerId() {
  PlannedTransaction step;
  step.needs_producer_id = true;
  return step;
}

absl::Status CheckProducer(const TransactionState* state, const ProducerIdentity& producer) {
  if (state == nullptr) return WrongProducerId();
  const ProducerIdentity client = ClientOf(*state);
  if (client.id != producer.id) return WrongProducerId();
  if (client.epoch != producer.epoch) return ProducerIsFenced();
  return state->ending() ? StillEnding() : absl::OkStatus();
}

// The decision, which is logged before any partition hears of it.
PlannedTransaction Decide(const TransactionState& state, TransactionResult result,
                          int16_t client_version, const TransactionContext& context) {
  TransactionState next = state;
  next.status = result == TransactionResult::kCommit ? TransactionStatus::kPrepareCommit
                                                     : TransactionStatus::kPrepareAbort;
  next.client_version = client_version;
  next.updated_ms = context.now_ms;
  if (state.status != TransactionStatus::kOngoing) next.started_ms = context.now_ms;
  if (client_version < kVersionWithNewEpochs) return StepTo(std::move(next));
  if (state.producer.epoch >= kClientEpochMax) {
    if (!context.fresh_producer_id) return NeedsProducerId();
    next.next_producer_id = *context.fresh_producer_id;
  }
  next.previous_producer_id = state.producer.id;
  next.producer.epoch = EpochAfter(state.producer.epoch);
  return StepTo(std::move(next));
}

// An id without an open transaction gets its next epoch, or a fresh producer id when there is none.
TransactionPlan Begin(const TransactionState& state, int32_t timeout_ms,
                      const std::optional<ProducerIdentity>& expected,
                      const TransactionContext& context) {
  TransactionState next;
  next.producer = state.producer;
  next.previous_producer_id = state.previous_producer_id;
  next.timeout_ms = timeout_ms;
  next.updated_ms = context.now_ms;
  next.client_version = state.client_version;
  // Who is one epoch behind asks a second time, and is told the same.
  if (expected && *expected != state.producer) return StepTo(std::move(next));
  next.previous_producer_id = expected ? state.producer.id : -1;
  if (state.producer.epoch < kClientEpochMax) {
    next.producer.epoch = EpochAfter(state.producer.epoch);
  } else if (context.fresh_producer_id) {
    next.producer = {*context.fresh_producer_id, 0};
  } else {
    return NeedsProducerId();
  }
  return StepTo(std::move(next));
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
    return StepTo(std::move(next));
  }
  const bool ongoing = state->status == TransactionStatus::kOngoing;
  if (expected && *expected != ClientOf(*state) && (ongoing || expected != ClientBefore(*state))) {
    return ProducerIsFenced();
  }
  if (state->ending()) return StillEnding();
  if (!ongoing) return Begin(*state, timeout_ms, expected, context);
  TransactionPlan step = PlanFence(*state, context);
  step->again = true;
  return step;
}

TransactionPlan PlanAdd(const TransactionState* state, const ProducerIdentity& producer,
                        const std::vector<TopicPartition>& partitions, int16_t client_version,
                        size_t partitions_max, const TransactionContext& context) {
  RETURN_IF_ERROR(CheckProducer(state, producer));
  const bool ongoing = state->status == TransactionStatus::kOngoing;
  const bool has_all =
      std::all_of(partitions.begin(), partitions.end(),
                  [&](const TopicPartition& one) { return state->partitions.contains(one); });
  if (ongoing && has_all) return Unchanged(*state, client_version);
  TransactionState next = *state;
  next.partitions.insert(partitions.begin(), partitions.end());
  if (next.partitions.size() > partitions_max) {
    return MakeError(Errc::kPolicyViolation,
                     "the transaction has as many partitions as garam.transaction.partitions.max "
                     "allows");
  }
  next.status = TransactionStatus::kOngoing;
  if (!ongoing) next.started_ms = context.now_ms;
  next.updated_ms = context.now_ms;
  next.client_version = client_version;
  return StepTo(std::move(next));
}

TransactionPlan PlanEnd(const TransactionState* state, const ProducerIdentity& producer,
                        TransactionResult result, int16_t client_version,
                        const TransactionContext& context) {
  if (state == nullptr) return WrongProducerId();
  const ProducerIdentity client = ClientOf(*state);
  const bool new_epochs = client_version >= kVersionWithNewEpochs;
  const bool decided = state->ending() || state->ended();
  // Of the transaction that was decided last. Without new epochs nothing tells it from a request
  // to end one more.
  const bool repeated =
      decided && (new_epochs ? producer == ClientBefore(*state) : producer == client);
  if (!repeated && producer != client) {
    return producer.id == client.id ? ProducerIsFenced() : WrongProducerId();
  }
  if (repeated && result != state->result()) return WrongState();
  if (state->ending()) return StillEnding();
  if (repeated) return Unchanged(*state, client_version);
  // A client of the new generation does not know whether its records made a transaction: it may
  // abort what there is not.
  const bool may_be_empty = new_epochs && result == TransactionResult::kAbort;
  if (state->status != TransactionStatus::kOngoing && !may_be_empty) {
    const bool early = state->ended() && context.now_ms - state->updated_ms < kEarlyEndMs;
    return new_epochs && early ? StillEnding() : WrongState();
  }
  return Decide(*state, result, client_version, context);
}

TransactionPlan PlanFence(const TransactionState& state, const TransactionContext& context) {
  PlannedTransaction step = Decide(state, TransactionResult::kAbort, context.version, context);
  if (context.version < kVersionWithNewEpochs) {
    // Nobody is told of this epoch, and its producer does not come back.
    step.next->producer.epoch = EpochAfter(state.producer.epoch);
    step.next->previous_producer_id = -1;
  }
  if (Mutated(Mutation::kTimeoutKeepsEpoch) && step.next) step.next->producer = state.producer;
  return step;
}

TransactionState Completed(const TransactionState& state, int64_t now_ms) {
  TransactionState next = state;
  next.status = state.result() == TransactionResult::kCommit ? TransactionStatus::kCompleteCommit
                                                             : TransactionStatus::kCompleteAbort;
  next.producer = ClientOf(state);
  next.next_producer_id = -1;
  next.partitions.clear();
  next.updated_ms = now_ms;
  return next;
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
