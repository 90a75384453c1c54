#include "coordinator/transactions/transaction_coordinator.h"

#include <algorithm>

#include "common/mutation.h"
#include "common/status.h"
#include "coordinator/transactions/transaction_records.h"

namespace garam {
namespace {

// Of an id or a partition, beside its text: nodes of maps.
constexpr size_t kTransactionRowBytes = 200;
constexpr size_t kTransactionPartitionBytes = 80;
// New ids and large transactions leave an eighth of the memory to the clients that are at work.
constexpr size_t kReservedMemoryPart = 8;
constexpr size_t kLargeTransactionBytes = 64 << 10;

TransactionMarker MarkerOf(const TransactionState& state, int32_t coordinator_epoch) {
  const bool raises_epoch = state.client_version >= kVersionWithNewEpochs;
  return {.producer_id = state.producer.id,
          .producer_epoch = state.producer.epoch,
          .coordinator_epoch = coordinator_epoch,
          .result = state.result(),
          .raises_epoch = raises_epoch,
          .decision_offset = raises_epoch ? Offset(-1) : state.logged_at};
}

// Requests for one id that wait for its last transaction to end.
constexpr size_t kTransactionWaitersMax = 1000;

// Between two attempts to tell partitions of a decision, or to log that they know it.
constexpr Duration kMarkersAgain = Millis(100);

constexpr size_t kTombstonesAtOnce = 1000;

absl::Status NotTheCoordinator() {
  return MakeError(Errc::kNotCoordinator,
                   "another broker coordinates this transactional id: look it up anew");
}

template <class Partitions>
size_t BytesOf(const Partitions& partitions) {
  size_t bytes = 0;
  for (const auto& [topic, index] : partitions) bytes += kTransactionPartitionBytes + topic.size();
  return bytes;
}

size_t BytesOfId(const std::string& id) { return kTransactionRowBytes + id.size(); }

// Whether nothing is left to be done in a partition that answered a marker like this. One that
// knows a newer epoch has ended the transaction already.
bool HasEnded(const absl::Status& answer) {
  if (answer.ok()) return true;
  const Errc errc = ErrcOf(answer);
  return errc == Errc::kInvalidProducerEpoch || errc == Errc::kUnknownTopic;
}

}  // namespace

template <class Call>
auto TransactionCoordinator::WhileLeading(Call call) {
  return [this, weak = std::weak_ptr<bool>(alive_), leadership = leadership_,
          call = std::move(call)](auto&& result) mutable {
    if (!weak.expired() && leadership == leadership_) call(result);
  };
}

absl::Status TransactionCoordinator::Apply(const KeyedRecord& record) {
  ASSIGN_OR_RETURN(const std::optional<std::string> id, ParseTransactionKey(record.key));
  if (!id) return absl::OkStatus();
  std::optional<TransactionState> state;
  if (record.value) {
    ASSIGN_OR_RETURN(state, ParseTransactionState(*record.value));
    state->logged_at = record.offset;
  }
  if (const auto before = states_.find(*id); before != states_.end()) {
    id_bytes_ -= BytesOfId(*id);
    partition_bytes_ -= BytesOf(before->second.partitions);
    states_.erase(before);
  }
  if (state) {
    id_bytes_ += BytesOfId(*id);
    partition_bytes_ += BytesOf(state->partitions);
    states_.emplace(*id, *std::move(state));
  }
  Charge();
  if (leads_) Follow(*id);
  return absl::OkStatus();
}

void TransactionCoordinator::Clear() {
  states_.clear();
  id_bytes_ = partition_bytes_ = 0;
  Charge();
}

// The log may hold more ids than this broker would have admitted: other leaders admitted them, or
// the budget was larger then. That excess is not charged, or it would stop every other client.
void TransactionCoordinator::Charge() {
  size_t ids = id_bytes_;
  if (env_.id_memory != nullptr) {
    ids = std::min(ids, id_charge_.bytes() + env_.id_memory->free_bytes());
    id_charge_ = env_.id_memory->ChargeAnyway(ids, std::move(id_charge_));
  }
  if (env_.memory == nullptr) return;
  charge_ = env_.memory->ChargeAnyway(ids + partition_bytes_, std::move(charge_));
}

void TransactionCoordinator::Lead() {
  if (std::exchange(leads_, true)) return;
  ++leadership_;
  for (const auto& [id, state] : states_) Follow(id);
}

void TransactionCoordinator::Resign() {
  if (!std::exchange(leads_, false)) return;
  ++leadership_;
  deadlines_.clear();
  for (auto& [id, work] : std::exchange(work_, {})) {
    for (Request& request : work->waiting) std::move(request.done)(NotTheCoordinator());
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
  const int64_t kept_ms = std::chrono::duration_cast<Millis>(env_.limits.id_expiration).count();
  const int64_t now_ms = env_.now().wall_ms;
  std::vector<KeyedRecord> over;
  const auto append = [&] {
    // What does not go now goes the next time. A request that comes meanwhile logs the whole state
    // again.
    if (!over.empty()) env_.append(std::exchange(over, {}), [](const absl::Status&) {});
  };
  for (const auto& [id, state] : states_) {
    const bool open = state.ending() || state.status == TransactionStatus::kOngoing;
    if (open || work_.contains(id) || now_ms - state.updated_ms < kept_ms) continue;
    over.push_back(TransactionTombstone(id));
    if (over.size() >= kTombstonesAtOnce) append();
  }
  append();
}

void TransactionCoordinator::InitProducer(const std::string& id, int32_t timeout_ms,
                                          std::optional<ProducerIdentity> expected,
                                          ProducerDone done) {
  if (timeout_ms <= 0 || Millis(timeout_ms) > env_.limits.timeout_max) {
    return std::move(done)(MakeError(
        Errc::kInvalidTransactionTimeout,
        "transaction.timeout.ms must be above 0, and transaction.max.timeout.ms at most"));
  }
  Submit(
      id,
      [this, id, timeout_ms, expected](const TransactionState* state,
                                       const TransactionContext& context) -> TransactionPlan {
        if (state == nullptr) RETURN_IF_ERROR(CheckNewId(id));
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
        const bool large = BytesOf(plan->next->partitions) > kLargeTransactionBytes;
        RETURN_IF_ERROR(CheckMemory(BytesOf(partitions), /*leaves_reserve=*/large));
        return plan;
      },
      [done = std::move(done)](const absl::StatusOr<ProducerIdentity>& result) mutable {
        std::move(done)(result.status());
      });
}

absl::StatusOr<std::vector<absl::Status>> TransactionCoordinator::Verify(
    const std::string& id, const ProducerIdentity& producer,
    const std::vector<TopicPartition>& partitions) const {
  RETURN_IF_ERROR(CheckAsked(id));
  return VerifyPartitions(Find(id), producer, partitions);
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
      [producer, result, client_version](const TransactionState* state,
                                         const TransactionContext& context) {
        return PlanEnd(state, producer, result, client_version, context);
      },
      std::move(done));
}

absl::StatusOr<const TransactionState*> TransactionCoordinator::Describe(
    const std::string& id) const {
  RETURN_IF_ERROR(CheckAsked(id));
  if (const TransactionState* const state = Find(id)) return state;
  return MakeError(Errc::kTransactionalIdNotFound, "nobody has used this transactional id");
}

absl::StatusOr<const TransactionCoordinator::States*> TransactionCoordinator::List() const {
  if (!leads_) return NotTheCoordinator();
  return &states_;
}

TransactionCoordinator::Unfinished TransactionCoordinator::CountUnfinished() const {
  Unfinished found;
  for (const auto& [id, work] : work_) {
    const TransactionState* const state = Find(id);
    if (state == nullptr) continue;
    if (state->status != TransactionStatus::kOngoing && !state->ending()) continue;
    ++found.count;
    found.oldest_ms = std::min(found.oldest_ms, state->started_ms);
  }
  return found;
}

const TransactionState* TransactionCoordinator::Find(const std::string& id) const {
  const auto found = states_.find(id);
  return found == states_.end() ? nullptr : &found->second;
}

TransactionCoordinator::Work* TransactionCoordinator::FindWork(const std::string& id) const {
  const auto found = work_.find(id);
  return found == work_.end() ? nullptr : found->second.get();
}

TransactionCoordinator::Work& TransactionCoordinator::WorkOn(const std::string& id) {
  std::unique_ptr<Work>& work = work_[id];
  if (work == nullptr) work = std::make_unique<Work>();
  return *work;
}

absl::Status TransactionCoordinator::CheckNewId(const std::string& id) const {
  if (states_.size() >= env_.limits.ids_max) {
    return MakeError(Errc::kPolicyViolation,
                     "there are as many transactional ids as garam.transactional.ids.max allows");
  }
  if (env_.id_memory != nullptr && !env_.id_memory->Fits(BytesOfId(id))) {
    return MakeError(Errc::kPolicyViolation,
                     "the broker has no more memory for transactional ids: lower "
                     "transactional.id.expiration.ms, or raise garam.memory.budget.bytes");
  }
  return CheckMemory(BytesOfId(id), /*leaves_reserve=*/true);
}

absl::Status TransactionCoordinator::CheckMemory(size_t more, bool leaves_reserve) const {
  if (env_.memory == nullptr) return absl::OkStatus();
  if (leaves_reserve) more += env_.memory->bytes_max() / kReservedMemoryPart;
  if (env_.memory->Fits(more)) return absl::OkStatus();
  return MakeError(Errc::kPolicyViolation,
                   "the broker has no more memory for transactions: raise "
                   "garam.memory.budget.bytes");
}

absl::Status TransactionCoordinator::CheckAsked(const std::string& id) const {
  if (id.empty()) return InvalidRequest("the transactional id is empty");
  return leads_ ? absl::OkStatus() : NotTheCoordinator();
}

void TransactionCoordinator::Submit(const std::string& id, Plan plan, ProducerDone done) {
  if (absl::Status may = CheckAsked(id); !may.ok()) return std::move(done)(std::move(may));
  Try({id, std::move(plan), std::move(done), env_.now().mono + env_.limits.wait_max, {}});
}

void TransactionCoordinator::Try(Request request) {
  if (!leads_) return std::move(request.done)(NotTheCoordinator());
  const Work* const work = FindWork(request.id);
  const bool changing = work != nullptr && work->appends > 0;
  if (changing && work->unsure) return Wait(std::move(request));
  const TransactionState* const state = changing ? &*work->planned : Find(request.id);
  TransactionPlan plan =
      request.plan(state, {env_.now().wall_ms, env_.version(), request.fresh_producer_id});
  if (plan.ok() && plan->needs_producer_id) return TryWithProducerId(std::move(request));
  if (plan.ok() && plan->next) return Append(std::move(request), *std::move(plan));
  // What is answered at once must be true of what is committed.
  const bool ending = !plan.ok() && state != nullptr && state->ending() &&
                      ErrcOf(plan.status()) == Errc::kConcurrentTransactions;
  if (changing || ending) return Wait(std::move(request));
  if (!plan.ok()) return std::move(request.done)(plan.status());
  std::move(request.done)(plan->producer);
}

void TransactionCoordinator::Wait(Request request) {
  Work& work = WorkOn(request.id);
  if (env_.now().mono >= request.until || work.waiting.size() >= kTransactionWaitersMax) {
    return std::move(request.done)(
        MakeError(Errc::kConcurrentTransactions,
                  "the last transaction is still being ended, or changed: try again"));
  }
  const std::string id = request.id;
  work.waiting.push_back(std::move(request));
  Arm(id);
}

void TransactionCoordinator::Retry(const std::string& id) {
  Work* const work = FindWork(id);
  if (work == nullptr) return;
  for (Request& request : std::exchange(work->waiting, {})) Try(std::move(request));
  Arm(id);
}

void TransactionCoordinator::TryWithProducerId(Request request) {
  env_.new_producer_id([this, weak = std::weak_ptr<bool>(alive_),
                        request = std::move(request)](absl::StatusOr<int64_t> id) mutable {
    if (weak.expired()) return;
    if (!id.ok()) {
      return std::move(request.done)(
          MakeError(Errc::kCoordinatorLoading, "no producer id is to be had now: try again"));
    }
    request.fresh_producer_id = *id;
    Try(std::move(request));
  });
}

void TransactionCoordinator::Append(Request request, PlannedTransaction step) {
  request.fresh_producer_id.reset();  // It is taken.
  const KeyedRecord record = TransactionRecord(request.id, *step.next);
  Work& work = WorkOn(request.id);
  work.planned = std::move(step.next);
  ++work.appends;
  if (Mutated(Mutation::kMarkersEarly) && work.planned->ending()) {
    env_.send_markers(MarkerOf(*work.planned, env_.epoch()),
                      {work.planned->partitions.begin(), work.planned->partitions.end()},
                      [](const std::vector<absl::Status>&) {});
  }
  env_.append({record}, [this, weak = std::weak_ptr<bool>(alive_), leadership = leadership_,
                         request = std::move(request), producer = step.producer,
                         again = step.again](absl::Status status) mutable {
    if (weak.expired()) return;
    if (leadership != leadership_) return std::move(request.done)(NotTheCoordinator());
    OnAppended(request.id, status.ok());
    if (!status.ok()) return std::move(request.done)(std::move(status));
    if (again) return Try(std::move(request));
    std::move(request.done)(producer);
  });
}

void TransactionCoordinator::OnAppended(const std::string& id, bool committed) {
  if (committed) return Landed(id);
  FindWork(id)->unsure = true;
  env_.drain(WhileLeading([this, id](const absl::Status&) { Landed(id); }));
}

// One append less is under way: it is committed and applied, or lost.
void TransactionCoordinator::Landed(const std::string& id) {
  Work& work = *FindWork(id);
  if (--work.appends == 0) {
    work.planned.reset();
    work.unsure = false;
  }
  Retry(id);
}

// Looks at what is committed of the id by now.
void TransactionCoordinator::Follow(const std::string& id) {
  const TransactionState* const state = Find(id);
  const bool ongoing = state != nullptr && state->status == TransactionStatus::kOngoing;
  const bool ending = state != nullptr && state->ending();
  if (!ongoing && !ending && FindWork(id) == nullptr) return;
  Work& work = WorkOn(id);
  const Moment now = env_.now();
  if (!ongoing) work.times_out.reset();
  if (!ending) work.markers.reset();
  if (ongoing && !work.times_out) {
    // The wall clock may have jumped: nobody gets more than the whole time.
    const int64_t left_ms = state->started_ms + state->timeout_ms - now.wall_ms;
    work.times_out =
        now.mono + Millis(std::clamp<int64_t>(left_ms, 0, std::max(state->timeout_ms, 0)));
  }
  if (ending && !work.markers) {
    work.markers = {{state->partitions.begin(), state->partitions.end()}, {}};
    SendMarkers(id);
  }
  Arm(id);
}

void TransactionCoordinator::SendMarkers(const std::string& id) {
  Markers& markers = *FindWork(id)->markers;
  markers.again_at.reset();
  if (markers.left.empty()) return Complete(id);
  markers.attempt = ++attempts_;
  const TransactionState& state = *Find(id);
  env_.send_markers(
      MarkerOf(state, env_.epoch()), markers.left,
      WhileLeading([this, id, attempt = markers.attempt](const std::vector<absl::Status>& answers) {
        OnMarkers(id, attempt, answers);
      }));
}

void TransactionCoordinator::OnMarkers(const std::string& id, uint64_t attempt,
                                       const std::vector<absl::Status>& answers) {
  Work* const work = FindWork(id);
  // The log may have said meanwhile that the transaction is over: by the leader before this one.
  if (work == nullptr || !work->markers || work->markers->attempt != attempt) return;
  Markers& markers = *work->markers;
  const MonoTime now = env_.now().mono;
  std::vector<TopicPartition> left;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (!HasEnded(answers[i])) left.push_back(std::move(markers.left[i]));
  }
  markers.left = std::move(left);
  if (markers.left.empty()) return Complete(id);
  markers.again_at = now + kMarkersAgain;
  Arm(id);
}

// All partitions know the decision. The next transaction need not wait until that is logged.
void TransactionCoordinator::Complete(const std::string& id) {
  const auto try_again = [this, id] {
    Work* const work = FindWork(id);
    if (work == nullptr || !work->markers) return;  // It has been logged after all.
    work->markers->again_at = env_.now().mono + kMarkersAgain;
    Arm(id);
  };
  if (FindWork(id)->unsure) return try_again();
  const TransactionState& ending = *Find(id);
  PlannedTransaction step;
  step.next = Completed(ending, env_.now().wall_ms);
  Request request;
  request.id = id;
  request.done =
      WhileLeading([this, try_again, result = ending.result(), started_ms = ending.started_ms](
                       const absl::StatusOr<ProducerIdentity>& logged) {
        if (!logged.ok()) return try_again();
        TellEnded(result, started_ms);
      });
  Append(std::move(request), std::move(step));
  Retry(id);
}

void TransactionCoordinator::TellEnded(TransactionResult result, int64_t started_ms) const {
  if (env_.ended == nullptr) return;
  env_.ended(result, Millis(std::max<int64_t>(env_.now().wall_ms - started_ms, 0)));
}

void TransactionCoordinator::Abort(const std::string& id) {
  const TransactionState* const open = Find(id);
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
  Try(std::move(request));
}

void TransactionCoordinator::OnDeadline(const std::string& id, MonoTime now) {
  Work& work = *FindWork(id);
  if (work.markers && work.markers->again_at && *work.markers->again_at <= now) SendMarkers(id);
  if (work.times_out && *work.times_out <= now) {
    work.times_out = now + env_.limits.abort_again;  // If it cannot be aborted now.
    Abort(id);
  }
  Retry(id);
}

// Sets the id's alarm, and forgets about it when nothing is going on.
void TransactionCoordinator::Arm(const std::string& id) {
  const auto found = work_.find(id);
  if (found == work_.end()) return;
  Work& work = *found->second;
  std::optional<MonoTime> next = work.times_out;
  const auto ring_by = [&](const std::optional<MonoTime>& at) {
    if (at && (!next || *at < *next)) next = at;
  };
  if (work.markers) ring_by(work.markers->again_at);
  for (const Request& request : work.waiting) ring_by(request.until);
  if (next != work.deadline) {
    if (work.deadline) deadlines_.erase({*work.deadline, id});
    if (next) deadlines_.emplace(*next, id);
    work.deadline = next;
  }
  if (!next && work.appends == 0 && !work.markers) work_.erase(found);
}

}  // namespace garam
