#include "broker/partition/coordinators/coordinator_host.h"

#include <utility>

#include "broker/partition/record_reader.h"
#include "broker/replica/batch_writer.h"
#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/records/record_batch.h"
#include "common/records/transaction_marker.h"
#include "common/status.h"

namespace garam {
namespace {

// The size of one read while the host catches up with the log.
constexpr size_t kReadBytes = 1 << 20;

constexpr Duration kReadRetryDelay = Millis(20);
constexpr Duration kDamagedReadRetryDelay = Millis(1000);

// A takeover normally needs one round of replication, and after a start one pass over the log.
constexpr Duration kTakeoverWaitMax = Millis(500);

// The limit for one append, because followers must receive a batch in one piece.
constexpr size_t kAppendBytesMax = 16 << 20;

// Stands for the leader's term while the replica is read-only.
constexpr Term kReadOnlyTerm(-1);

absl::Status NotCoordinatorHere() {
  return MakeError(Errc::kNotCoordinator,
                   "this broker is not the coordinator; find the coordinator again");
}

absl::Status StillLoading() {
  return MakeError(Errc::kCoordinatorLoading, "the coordinator is still loading; try again");
}

absl::Status ReplicasTooSlow() {
  return MakeError(Errc::kCoordinatorNotAvailable,
                   "the write to the internal topic was not replicated in time; try again");
}

// Converts the error of an append to the error that the coordinator's clients receive.
absl::Status ToCoordinatorError(const absl::Status& status) {
  switch (ErrcOf(status)) {
    case Errc::kNotLeader:
    case Errc::kStorage:
    case Errc::kUnknownTopic:
      return NotCoordinatorHere();
    case Errc::kTimedOut:
    case Errc::kNotEnoughReplicas:
    case Errc::kNotEnoughReplicasAfterAppend:
    case Errc::kThrottled:
      return ReplicasTooSlow();
    default:
      return status;
  }
}

}  // namespace

CoordinatorHost::CoordinatorHost(const Parts& parts, HostedCoordinator& coordinator,
                                 const Options& options)
    : parts_(parts),
      coordinator_(coordinator),
      options_(options),
      takeover_timeout_(parts.context.shard.executor(), [this] { ResumeRequests(StillLoading()); }),
      deadline_(parts.context.shard.executor(), [this] { Run([this] { coordinator_.Tick(); }); }),
      read_retry_(parts.context.shard.executor(), [this] { ApplyCommitted(); }),
      expiry_(parts.context.shard.executor(), [this] {
        Expire();
        expiry_.ArmNoLaterThan(parts_.context.shard.now() + options_.expire_every);
      }) {}

void CoordinatorHost::Start() {
  running_ = true;
  watch_ = parts_.reader.Watch([this](size_t) { ApplyCommitted(); });
  expiry_.ArmNoLaterThan(parts_.context.shard.now() + options_.expire_every);
  ApplyCommitted();
}

void CoordinatorHost::Stop() {
  if (!std::exchange(running_, false)) return;
  parts_.reader.Unwatch(watch_);
  for (Alarm* alarm : {&deadline_, &read_retry_, &expiry_}) alarm->Cancel();
  coordinator_.Resign();
  FailWaiting();
  ResumeRequests(NotCoordinatorHere());
}

void CoordinatorHost::Abandon() {
  requests_.clear();
  waiting_.clear();
  drains_.clear();
}

void CoordinatorHost::OnReplaced(Offset end) { outdated_ = outdated_ || applied_ < end; }

void CoordinatorHost::Run(absl::FunctionRef<void()> work) {
  work();
  ArmTimer();
}

void CoordinatorHost::Await(StatusDone done) {
  if (requests_.empty() && !IsTakingOver()) return std::move(done)(absl::OkStatus());
  requests_.push_back(std::move(done));
  takeover_timeout_.ArmNoLaterThan(parts_.context.shard.now() + kTakeoverWaitMax);
}

// Clients are sent to a replica as soon as it is elected, which is before its coordinator leads.
bool CoordinatorHost::IsTakingOver() const {
  return running_ && parts_.leadership.leading() &&
         leader_term_ != parts_.context.replica.core().term();
}

void CoordinatorHost::ResumeRequests(const absl::Status& status) {
  while (!requests_.empty()) {
    StatusDone done = std::move(requests_.front());
    requests_.pop_front();
    std::move(done)(status);
  }
  takeover_timeout_.Cancel();
}

// Applies the committed records that are not applied yet, then updates the coordinator's role.
void CoordinatorHost::ApplyCommitted() {
  while (running_ && !reading_ && Step()) {
  }
}

// Returns false if there is nothing more to do right now.
bool CoordinatorHost::Step() {
  const Offset start = parts_.context.replica.log().start_offset();
  const Offset high_watermark = parts_.context.offsets.high_watermark();
  if (std::exchange(outdated_, false) || applied_ < start) {
    // Records that were not applied yet have been replaced or deleted, so start over.
    coordinator_.Resign();
    coordinator_.Clear();
    leader_term_ = Term(0);
    applied_ = start;
  }
  if (Mutated(Mutation::kGroupsNotFollowed) && leader_term_ == Term(0)) applied_ = high_watermark;
  if (applied_ >= high_watermark) {
    UpdateRole();
    if (!requests_.empty() && !IsTakingOver()) ResumeRequests(absl::OkStatus());
    return false;
  }
  reading_ = stepping_ = true;
  read_failed_ = false;
  parts_.reader.ReadCommitted(
      applied_, kReadBytes, lifetime_.Guard([this](auto batches) { OnRead(std::move(batches)); }));
  stepping_ = false;
  return !read_failed_;
}

void CoordinatorHost::OnRead(absl::StatusOr<std::vector<Bytes>> batches) {
  reading_ = false;
  if (!running_) return;
  read_failed_ = !batches.ok() || batches->empty();
  if (!batches.ok()) {
    LogWarn("{}: cannot read the coordinator's records, will retry: {}",
            parts_.context.identity.name(), batches.status().ToString());
  }
  // A quorum may have committed records that this replica has not written to disk yet.
  if (read_failed_) {
    const Duration delay =
        storage::IsDamaged(batches.status()) ? kDamagedReadRetryDelay : kReadRetryDelay;
    return read_retry_.ArmNoLaterThan(parts_.context.shard.now() + delay);
  }
  for (const Bytes& batch : *batches) Apply(batch);
  CompleteApplied();
  if (!stepping_) ApplyCommitted();
}

void CoordinatorHost::Apply(const Bytes& batch) {
  const RecordBatchView header(batch.data());
  if (header.next_offset() <= applied_) return;
  if (header.control()) {
    const std::optional<TransactionMarker> marker = DecodeMarker(batch.view());
    if (marker) coordinator_.EndTransaction(marker->producer_id, marker->result);
    applied_ = header.next_offset();
    return;
  }
  const absl::Status parsed = ForEachKeyValue(batch, [&](const KeyValue& record) {
    if (record.offset < applied_ || !record.key) return true;
    const KeyedRecord keyed{*record.key, record.value, record.offset};
    const absl::Status status = header.transactional()
                                    ? coordinator_.ApplyPending(keyed, header.producer_id())
                                    : coordinator_.Apply(keyed);
    if (!status.ok()) {
      LogWarn("{}: skipped the record at offset {}: {}", parts_.context.identity.name(),
              record.offset.value(), status.ToString());
    }
    return true;
  });
  if (!parsed.ok()) {
    LogWarn("{}: skipped the rest of the batch at offset {}: {}", parts_.context.identity.name(),
            header.base_offset().value(), parsed.ToString());
  }
  applied_ = header.next_offset();
}

void CoordinatorHost::CompleteApplied() {
  Run([this] {
    while (!waiting_.empty() && waiting_.begin()->first <= applied_) {
      auto entry = waiting_.extract(waiting_.begin());
      std::move(entry.mapped())(absl::OkStatus());
    }
  });
}

// Called only when all committed records are applied.
void CoordinatorHost::UpdateRole() {
  const Term term = parts_.context.read_only() ? kReadOnlyTerm : parts_.leadership.confirmed_term();
  if (term == leader_term_) return;
  if (leader_term_ != Term(0)) {
    coordinator_.Resign();
    FailWaiting();
  }
  leader_term_ = term;
  if (term == Term(0)) return;
  Run([&] { term == kReadOnlyTerm ? coordinator_.LeadInMemory() : coordinator_.Lead(); });
}

void CoordinatorHost::Append(const std::vector<KeyedRecord>& records, StatusDone done,
                             const ProducerIdentity& producer, const TransactionPermit& permit) {
  Shard& shard = parts_.context.shard;
  size_t bytes = 0;
  for (const KeyedRecord& record : records) {
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
  }
  if (bytes > kAppendBytesMax) {
    return FinishLater(Offset(0),
                       MakeError(Errc::kRecordTooLarge,
                                 "the records are too large for one batch of the internal topic"),
                       std::move(done));
  }
  if (leader_term_ == kReadOnlyTerm)
    return FinishLater(Offset(0), absl::OkStatus(), std::move(done));
  if (unreported_failures_ > 0) return FinishLater(Offset(0), ReplicasTooSlow(), std::move(done));
  if (Mutated(Mutation::kGroupsAnswerEarly)) {
    shard.executor().Post([done = std::exchange(done, [](const absl::Status&) {})]() mutable {
      std::move(done)(absl::OkStatus());
    });
  }
  const auto count = static_cast<int64_t>(records.size());
  const uint64_t number = *appending_.insert(++appends_).first;
  parts_.writer.Produce(
      WriteBatch(records, shard.clock().WallMs(), producer), Acks::kAll,
      shard.now() + options_.append_timeout,
      [this, count, number, is_transactional = producer.id >= 0,
       done = std::move(done)](absl::StatusOr<ProduceResult> result) mutable {
        if (result.ok()) {
          FinishLater(result->base_offset + count, absl::OkStatus(), std::move(done));
        } else if (!is_transactional) {
          FailWithLaterAppends(result.status(), std::move(done));
        } else {
          FinishLater(Offset(0), ToCoordinatorError(result.status()), std::move(done));
        }
        appending_.erase(number);
        ContinueDrains();
      },
      permit);
}

// Until the coordinator learns of a failure, it derives new records from the ones that failed.
// Those must not enter the log without their predecessors, so they fail too. Transactional offset
// commits are exempt, because no record is derived from them.
void CoordinatorHost::FailWithLaterAppends(const absl::Status& reason, StatusDone done) {
  ++unreported_failures_;
  FinishLater(Offset(0), ToCoordinatorError(reason),
              [this, done = std::move(done)](absl::Status status) mutable {
                --unreported_failures_;
                std::move(done)(std::move(status));
              });
  if (ErrcOf(reason) == Errc::kTimedOut) parts_.writer.FailQueued(reason);
}

void CoordinatorHost::Drain(StatusDone done) {
  drains_.emplace(appends_, std::move(done));
  ContinueDrains();
}

// A failed append may still be in the log, so a drain also waits until the current log end offset
// is applied.
void CoordinatorHost::ContinueDrains() {
  while (!drains_.empty() && (appending_.empty() || *appending_.begin() > drains_.begin()->first)) {
    FinishLater(parts_.context.offsets.next(), absl::OkStatus(),
                std::move(drains_.extract(drains_.begin()).mapped()));
  }
}

// Calls `done` once everything below `end` is applied, and never inside the coordinator's own call.
void CoordinatorHost::FinishLater(Offset end, absl::Status status, StatusDone done) {
  auto finish = [this, end, status = std::move(status), done = std::move(done)]() mutable {
    if (status.ok() && running_ && end > applied_) {
      waiting_.emplace(end, std::move(done));
    } else {
      Run([&] { std::move(done)(std::move(status)); });
    }
  };
  parts_.context.shard.executor().Post(lifetime_.Guard(std::move(finish)));
}

void CoordinatorHost::FailWaiting() {
  for (auto& [end, done] : std::exchange(waiting_, {})) std::move(done)(NotCoordinatorHere());
}

void CoordinatorHost::Expire() {
  if (leader_term_ == kReadOnlyTerm) return;
  StatusDone expire = lifetime_.Guard([this](const absl::Status& status) {
    if (running_ && status.ok()) Run([this] { coordinator_.Expire(); });
  });
  if (options_.before_expiry == nullptr || leader_term_ == Term(0)) {
    return std::move(expire)(absl::OkStatus());
  }
  options_.before_expiry(std::move(expire));
}

void CoordinatorHost::ArmTimer() {
  const std::optional<MonoTime> next = running_ ? coordinator_.NextDeadline() : std::nullopt;
  if (next) {
    deadline_.ArmNoLaterThan(*next);
  } else {
    deadline_.Cancel();
  }
}

}  // namespace garam
