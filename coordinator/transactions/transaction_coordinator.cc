#include "coordinator/transactions/transaction_coordinator.h"

#include <algorithm>

#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"
#include "coordinator/transactions/transaction_records.h"

namespace garam {
namespace {

TransactionMarker MarkerOf(const TransactionState& state, int32_t coordinator_epoch) {
  const bool raises_epoch = state.client_version >= kVersionWithNewEpochs;
  return {.producer_id = state.producer.id,
          .producer_epoch = state.producer.epoch,
          .coordinator_epoch = coordinator_epoch,
          .result = state.result(),
          .raises_epoch = raises_epoch,
          .decision_offset = raises_epoch ? Offset(-1) : state.logged_at};
}

// The maximum number of waiting requests per transactional id.
constexpr size_t kTransactionWaitersMax = 1000;

// The delay before sending markers again, or before appending the completed state again.
constexpr Duration kMarkerRetryDelay = Millis(100);

constexpr size_t kTombstonesPerAppend = 1000;

absl::Status NotTheCoordinator() {
  return MakeError(
      Errc::kNotCoordinator,
      "this broker does not coordinate the transactional id; find the coordinator again");
}

// Whether a partition that returned `status` for a marker needs no retry. A partition that has seen
// a newer producer epoch has already ended the transaction.
bool IsMarkerDone(const absl::Status& status) {
  if (status.ok()) return true;
  const Errc errc = ErrcOf(status);
  return errc == Errc::kInvalidProducerEpoch || errc == Errc::kUnknownTopic;
}

}  // namespace

template <class Call>
auto TransactionCoordinator::WhileLeading(Call call) {
  return lifetime_.Guard(
      [this, leadership = leadership_, call = std::move(call)](auto&& result) mutable {
        if (leadership == leadership_) call(result);
      });
}

TransactionCoordinator::TransactionCoordinator(Env env)
    : env_(std::move(env)),
      store_({.ids_max = env_.limits.ids_max,
              .memory = env_.memory,
              .id_memory = env_.id_memory,
              .leader_epoch_of = env_.leader_epoch_of,
              .may_have_lost_since = env_.may_have_lost_since}) {}

absl::Status TransactionCoordinator::Apply(const KeyedRecord& record) {
  ASSIGN_OR_RETURN(const std::optional<std::string> id, store_.Apply(record));
  if (id && leads_) OnStateCommitted(*id);
  return absl::OkStatus();
}

void TransactionCoordinator::Lead() {
  if (std::exchange(leads_, true)) return;
  ++leadership_;
  store_.RefreshLeaderEpochs();
  for (const auto& [id, state] : store_.states()) OnStateCommitted(id);
}

void TransactionCoordinator::Resign() {
  if (!std::exchange(leads_, false)) return;
  ++leadership_;
  deadlines_.clear();
  for (auto& [id, pending] : std::exchange(pending_, {})) {
    for (Request& request : pending->waiting) std::move(request.done)(NotTheCoordinator());
  }
}

void TransactionCoordinator::Tick() {
  const MonoTime now = env_.now().mono;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    OnDeadline(std::string(deadlines_.begin()->second), now);
  }
}

std::optional<MonoTime> TransactionCoordinator::NextDeadline() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->first;
}

void TransactionCoordinator::Expire() {
  if (!leads_) return;
  const int64_t expiration_ms =
      std::chrono::duration_cast<Millis>(env_.limits.id_expiration).count();
  const int64_t now_ms = env_.now().wall_ms;
  std::vector<KeyedRecord> tombstones;
  const auto append = [&] {
    // If the append fails, the next Expire retries it. A request that arrives meanwhile appends the
    // id's full state after the tombstone.
    if (!tombstones.empty()) env_.append(std::exchange(tombstones, {}), [](const absl::Status&) {});
  };
  for (const auto& [id, state] : store_.states()) {
    const bool open = state.ending() || state.status == TransactionStatus::kOngoing;
    if (open || pending_.contains(id) || now_ms - state.updated_ms < expiration_ms) continue;
    tombstones.push_back(TransactionTombstone(id));
    if (tombstones.size() >= kTombstonesPerAppend) append();
  }
  append();
}

void TransactionCoordinator::InitProducer(const std::string& id, int32_t timeout_ms,
                                          std::optional<ProducerIdentity> expected,
                                          ProducerDone done) {
  if (timeout_ms <= 0 || Millis(timeout_ms) > env_.limits.timeout_max) {
    return std::move(done)(MakeError(
        Errc::kInvalidTransactionTimeout,
        "transaction.timeout.ms must be positive and at most transaction.max.timeout.ms"));
  }
  Submit(
      id,
      [this, id, timeout_ms, expected](const TransactionState* state,
                                       const TransactionContext& context) -> TransactionPlan {
        if (state == nullptr) RETURN_IF_ERROR(store_.CheckNewId(id));
        return PlanInit(state, timeout_ms, expected, context);
      },
      std::move(done));
}

void TransactionCoordinator::AddPartitions(const std::string& id, const ProducerIdentity& producer,
                                           std::vector<TopicPartition> partitions,
                                           int16_t client_version, StatusDone done) {
  Submit(
      id,
      [this, producer, partitions = std::move(partitions), client_version](
          const TransactionState* state, const TransactionContext& context) -> TransactionPlan {
        TransactionPlan plan = PlanAdd(state, producer, partitions, client_version,
                                       env_.limits.partitions_max, context);
        if (!plan.ok() || !plan->next) return plan;
        RETURN_IF_ERROR(store_.CheckNewPartitions(partitions, *plan->next));
        return plan;
      },
      [done = std::move(done)](const absl::StatusOr<ProducerIdentity>& result) mutable {
        std::move(done)(result.status());
      });
}

absl::StatusOr<std::vector<absl::Status>> TransactionCoordinator::Verify(
    const std::string& id, const ProducerIdentity& producer,
    const std::vector<TopicPartition>& partitions) const {
  RETURN_IF_ERROR(CheckRequest(id));
  const TransactionState* const state = store_.Find(id);
  if (!MayBeOutdated(state)) return VerifyPartitions(state, producer, partitions);
  const TransactionState fenced = WithProducerFenced(*state);
  return VerifyPartitions(&fenced, producer, partitions);
}

void TransactionCoordinator::Join(TransactionJoin join, int16_t client_version, JoinDone done) {
  if (join.verify_only) {
    return std::move(done)(Verify(join.transactional_id, join.producer, join.partitions));
  }
  const size_t count = join.partitions.size();
  AddPartitions(join.transactional_id, join.producer, std::move(join.partitions), client_version,
                [count, done = std::move(done)](absl::Status status) mutable {
                  if (!status.ok()) return std::move(done)(std::move(status));
                  std::move(done)(std::vector<absl::Status>(count));
                });
}

void TransactionCoordinator::End(const std::string& id, const ProducerIdentity& producer,
                                 TransactionResult result, int16_t client_version,
                                 ProducerDone done) {
  Submit(
      id,
      [this, id, producer, result, client_version](
          const TransactionState* state, const TransactionContext& context) -> TransactionPlan {
        TransactionPlan plan = PlanEnd(state, producer, result, client_version, context);
        const bool commits =
            plan.ok() && plan->next && plan->next->status == TransactionStatus::kPrepareCommit;
        if (!commits || !store_.MayHaveLostRecords(id)) return plan;
        return MakeError(Errc::kTransactionAbortable,
                         "a partition may have lost a part of the transaction; abort it");
      },
      std::move(done));
}

absl::StatusOr<const TransactionState*> TransactionCoordinator::Describe(
    const std::string& id) const {
  RETURN_IF_ERROR(CheckRequest(id));
  if (const TransactionState* const state = store_.Find(id)) return state;
  return MakeError(Errc::kTransactionalIdNotFound, "the transactional id does not exist");
}

absl::StatusOr<const TransactionCoordinator::States*> TransactionCoordinator::List() const {
  if (!leads_) return NotTheCoordinator();
  return &store_.states();
}

TransactionCoordinator::Unfinished TransactionCoordinator::CountUnfinished() const {
  Unfinished found;
  for (const auto& [id, pending] : pending_) {
    const TransactionState* const state = store_.Find(id);
    if (state == nullptr) continue;
    if (state->status != TransactionStatus::kOngoing && !state->ending()) continue;
    ++found.count;
    found.oldest_ms = std::min(found.oldest_ms, state->started_ms);
  }
  return found;
}

TransactionCoordinator::PendingState* TransactionCoordinator::FindPending(
    const std::string& id) const {
  const auto found = pending_.find(id);
  return found == pending_.end() ? nullptr : found->second.get();
}

TransactionCoordinator::PendingState& TransactionCoordinator::FindOrAddPending(
    const std::string& id) {
  std::unique_ptr<PendingState>& pending = pending_[id];
  if (pending == nullptr) pending = std::make_unique<PendingState>();
  return *pending;
}

absl::Status TransactionCoordinator::CheckRequest(const std::string& id) const {
  if (id.empty()) return InvalidRequest("the transactional id is empty");
  return leads_ ? absl::OkStatus() : NotTheCoordinator();
}

// Whether the id may have had later states, which were lost (docs/design/recovery.md#transactions).
bool TransactionCoordinator::MayBeOutdated(const TransactionState* state) const {
  return state != nullptr && state->logged_at >= Offset(0) &&
         env_.may_lack_records_after(state->logged_at);
}

TransactionPlan TransactionCoordinator::PlanOf(const Request& request,
                                               const TransactionState* state) const {
  const int64_t now_ms = env_.now().wall_ms;
  if (!MayBeOutdated(state)) {
    return request.plan(state, {now_ms, env_.version(), request.fresh_producer_id});
  }
  const TransactionState fenced = WithProducerFenced(*state);
  // With version 2, an abort would let the producer continue with a new id.
  return request.plan(&fenced, {now_ms, /*version=*/0, request.fresh_producer_id});
}

void TransactionCoordinator::Submit(const std::string& id, Plan plan, ProducerDone done) {
  if (absl::Status status = CheckRequest(id); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  Process({id, std::move(plan), std::move(done), env_.now().mono + env_.limits.wait_max, {}});
}

void TransactionCoordinator::Process(Request request) {
  if (!leads_) return std::move(request.done)(NotTheCoordinator());
  const PendingState* const pending = FindPending(request.id);
  const bool appending = pending != nullptr && pending->appends_in_flight > 0;
  if (appending && pending->outcome_unknown) return Wait(std::move(request));
  const TransactionState* const state = appending ? &*pending->planned : store_.Find(request.id);
  TransactionPlan plan = PlanOf(request, state);
  if (plan.ok() && plan->needs_producer_id) return ProcessWithProducerId(std::move(request));
  if (plan.ok() && plan->next) {
    GARAM_CHECK(state == nullptr || !state->ending(), "only Complete may append after a decision");
    return Append(std::move(request), *std::move(plan));
  }
  // A response without an append must reflect committed state, so wait for appends in flight.
  const bool ending = !plan.ok() && state != nullptr && state->ending() &&
                      ErrcOf(plan.status()) == Errc::kConcurrentTransactions;
  if (appending || ending) return Wait(std::move(request));
  if (!plan.ok()) return std::move(request.done)(plan.status());
  std::move(request.done)(plan->producer);
}

void TransactionCoordinator::Wait(Request request) {
  PendingState& pending = FindOrAddPending(request.id);
  if (env_.now().mono >= request.wait_until || pending.waiting.size() >= kTransactionWaitersMax) {
    return std::move(request.done)(
        MakeError(Errc::kConcurrentTransactions,
                  "an earlier change of the transaction is still in progress; try again"));
  }
  const std::string id = request.id;
  pending.waiting.push_back(std::move(request));
  UpdateDeadline(id);
}

void TransactionCoordinator::RetryWaiting(const std::string& id) {
  PendingState* const pending = FindPending(id);
  if (pending == nullptr) return;
  for (Request& request : std::exchange(pending->waiting, {})) Process(std::move(request));
  UpdateDeadline(id);
}

void TransactionCoordinator::ProcessWithProducerId(Request request) {
  auto done = [this, request = std::move(request)](absl::StatusOr<int64_t> id) mutable {
    if (!id.ok()) {
      return std::move(request.done)(
          MakeError(Errc::kCoordinatorLoading, "cannot allocate a producer id now; try again"));
    }
    request.fresh_producer_id = *id;
    Process(std::move(request));
  };
  env_.new_producer_id(lifetime_.Guard(std::move(done)));
}

void TransactionCoordinator::Append(Request request, PlannedTransaction plan) {
  request.fresh_producer_id.reset();  // The plan has consumed it.
  const KeyedRecord record = TransactionRecord(request.id, *plan.next);
  PendingState& pending = FindOrAddPending(request.id);
  pending.planned = std::move(plan.next);
  ++pending.appends_in_flight;
  if (Mutated(Mutation::kMarkersEarly) && pending.planned->ending()) {
    env_.send_markers(MarkerOf(*pending.planned, env_.epoch()),
                      {pending.planned->partitions.begin(), pending.planned->partitions.end()},
                      [](const std::vector<absl::Status>&) {});
  }
  auto done = [this, leadership = leadership_, request = std::move(request),
               producer = plan.producer,
               plan_again = plan.plan_again](absl::Status status) mutable {
    if (leadership != leadership_) return std::move(request.done)(NotTheCoordinator());
    OnAppended(request.id, status.ok());
    if (!status.ok()) return std::move(request.done)(std::move(status));
    if (plan_again) return Process(std::move(request));
    std::move(request.done)(producer);
  };
  env_.append({record}, lifetime_.Guard(std::move(done)));
}

void TransactionCoordinator::OnAppended(const std::string& id, bool committed) {
  if (committed) return OnAppendSettled(id);
  FindPending(id)->outcome_unknown = true;
  env_.drain(WhileLeading([this, id](const absl::Status&) { OnAppendSettled(id); }));
}

// An append has reached its final outcome: it is committed and applied, or it is lost.
void TransactionCoordinator::OnAppendSettled(const std::string& id) {
  PendingState* const pending = FindPending(id);
  GARAM_CHECK(pending != nullptr && pending->appends_in_flight > 0);
  if (--pending->appends_in_flight == 0) {
    pending->planned.reset();
    pending->outcome_unknown = false;
  }
  RetryWaiting(id);
}

// Starts or stops the timeout and the markers according to the id's committed state.
void TransactionCoordinator::OnStateCommitted(const std::string& id) {
  const TransactionState* const state = store_.Find(id);
  const bool ongoing = state != nullptr && state->status == TransactionStatus::kOngoing;
  const bool ending = state != nullptr && state->ending();
  if (!ongoing && !ending && FindPending(id) == nullptr) return;
  PendingState& pending = FindOrAddPending(id);
  const Moment now = env_.now();
  if (!ongoing) pending.timeout_at.reset();
  if (!ending) pending.markers.reset();
  if (ongoing && !pending.timeout_at) {
    // The wall clock may have jumped, so never allow more than the full timeout.
    const int64_t left_ms =
        MayBeOutdated(state) ? 0 : state->started_ms + state->timeout_ms - now.wall_ms;
    pending.timeout_at =
        now.mono + Millis(std::clamp<int64_t>(left_ms, 0, std::max(state->timeout_ms, 0)));
  }
  if (ending && !pending.markers) {
    pending.markers = {{state->partitions.begin(), state->partitions.end()}, {}};
    SendMarkers(id);
  }
  UpdateDeadline(id);
}

void TransactionCoordinator::SendMarkers(const std::string& id) {
  MarkerProgress& markers = *FindPending(id)->markers;
  markers.retry_at.reset();
  if (markers.remaining.empty()) return Complete(id);
  markers.attempt = ++last_attempt_;
  const TransactionState* const state = store_.Find(id);
  GARAM_CHECK(state != nullptr && state->ending(), "markers need a committed decision");
  TransactionMarker marker = MarkerOf(*state, env_.epoch());
  if (!marker.raises_epoch && !MayBeOutdated(state)) marker.no_abort_after = state->no_abort_after;
  env_.send_markers(marker, markers.remaining,
                    WhileLeading([this, id, attempt = markers.attempt](
                                     const std::vector<absl::Status>& statuses) {
                      OnMarkers(id, attempt, statuses);
                    }));
}

void TransactionCoordinator::OnMarkers(const std::string& id, uint64_t attempt,
                                       const std::vector<absl::Status>& statuses) {
  PendingState* const pending = FindPending(id);
  // The transaction may have completed meanwhile, through a record of the previous leader.
  if (pending == nullptr || !pending->markers || pending->markers->attempt != attempt) return;
  MarkerProgress& markers = *pending->markers;
  // A partition without a status would be dropped below, and never get its marker.
  GARAM_CHECK(statuses.size() == markers.remaining.size(), "{} statuses for {} partitions",
              statuses.size(), markers.remaining.size());
  const MonoTime now = env_.now().mono;
  std::vector<TopicPartition> remaining;
  for (size_t i = 0; i < statuses.size(); ++i) {
    if (!IsMarkerDone(statuses[i])) remaining.push_back(std::move(markers.remaining[i]));
  }
  markers.remaining = std::move(remaining);
  if (markers.remaining.empty()) return Complete(id);
  markers.retry_at = now + kMarkerRetryDelay;
  UpdateDeadline(id);
}

// All partitions have the marker, so append the completed state. The next transaction need not wait
// for its commit.
void TransactionCoordinator::Complete(const std::string& id) {
  const auto retry_later = [this, id] {
    PendingState* const pending = FindPending(id);
    if (pending == nullptr || !pending->markers) return;  // The append was committed after all.
    pending->markers->retry_at = env_.now().mono + kMarkerRetryDelay;
    UpdateDeadline(id);
  };
  if (FindPending(id)->outcome_unknown) return retry_later();
  const TransactionState& ending = *store_.Find(id);
  PlannedTransaction plan;
  plan.next =
      Completed(MayBeOutdated(&ending) ? WithProducerFenced(ending) : ending, env_.now().wall_ms);
  Request request;
  request.id = id;
  request.done =
      WhileLeading([this, retry_later, result = ending.result(), started_ms = ending.started_ms](
                       const absl::StatusOr<ProducerIdentity>& appended) {
        if (!appended.ok()) return retry_later();
        ReportCompleted(result, started_ms);
      });
  Append(std::move(request), std::move(plan));
  RetryWaiting(id);
}

void TransactionCoordinator::ReportCompleted(TransactionResult result, int64_t started_ms) const {
  if (env_.ended == nullptr) return;
  env_.ended(result, Millis(std::max<int64_t>(env_.now().wall_ms - started_ms, 0)));
}

void TransactionCoordinator::AbortTimedOut(const std::string& id) {
  const TransactionState* const open = store_.Find(id);
  GARAM_CHECK(open != nullptr && open->status == TransactionStatus::kOngoing);
  Request request;
  request.id = id;
  request.plan = [started = open->started_ms](
                     const TransactionState* state,
                     const TransactionContext& context) -> TransactionPlan {
    const bool same = state != nullptr && state->status == TransactionStatus::kOngoing &&
                      state->started_ms == started;
    return same ? PlanFence(*state, context) : PlannedTransaction();
  };
  request.done = [](const absl::StatusOr<ProducerIdentity>&) {};
  Process(std::move(request));
}

void TransactionCoordinator::OnDeadline(const std::string& id, MonoTime now) {
  PendingState& pending = *FindPending(id);
  if (pending.markers && pending.markers->retry_at && *pending.markers->retry_at <= now) {
    SendMarkers(id);
  }
  if (pending.timeout_at && *pending.timeout_at <= now) {
    pending.timeout_at = now + env_.limits.abort_retry_interval;  // In case this attempt fails.
    AbortTimedOut(id);
  }
  RetryWaiting(id);
}

// Updates the id's deadline, and erases its PendingState if nothing is pending.
void TransactionCoordinator::UpdateDeadline(const std::string& id) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  PendingState& pending = *found->second;
  std::optional<MonoTime> next = pending.timeout_at;
  const auto consider = [&](const std::optional<MonoTime>& at) {
    if (at && (!next || *at < *next)) next = at;
  };
  if (pending.markers) consider(pending.markers->retry_at);
  for (const Request& request : pending.waiting) consider(request.wait_until);
  if (next != pending.deadline) {
    if (pending.deadline) deadlines_.erase({*pending.deadline, id});
    if (next) deadlines_.emplace(*next, id);
    pending.deadline = next;
  }
  if (!next && pending.appends_in_flight == 0 && !pending.markers) pending_.erase(found);
}

}  // namespace garam
