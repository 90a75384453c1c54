#include "broker/partition/coordinator_host.h"

#include <utility>

#include "broker/partition/record_reader.h"
#include "broker/replica/batch_writer.h"
#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/record_batch.h"
#include "common/status.h"
#include "common/transaction_marker.h"

namespace garam {
namespace {

// At a time, when a replica catches up on what it has not applied yet.
constexpr size_t kReadBytes = 1 << 20;

constexpr Duration kReadAgain = Millis(20);

// A takeover normally needs one round of replication, and after a start one pass over the log.
constexpr Duration kTakeoverWaitMax = Millis(500);

// Of records that are appended together: followers have to take them in one piece.
constexpr size_t kAppendBytesMax = 16 << 20;

absl::Status NotCoordinatorHere() {
  return MakeError(Errc::kNotCoordinator, "another broker coordinates this: look it up anew");
}

absl::Status StillLoading() {
  return MakeError(Errc::kCoordinatorLoading, "the coordinator is still loading: try again");
}

absl::Status ReplicasTooSlow() {
  return MakeError(Errc::kCoordinatorNotAvailable,
                   "the replicas of the internal topic did not take it in time: try again");
}

// What became of an append, as the coordinator's clients are to hear it.
absl::Status ForClients(const absl::Status& status) {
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
      takeover_late_(parts.context.shard.executor(), [this] { ResumeRequests(StillLoading()); }),
      deadline_(parts.context.shard.executor(), [this] { Run([this] { coordinator_.Tick(); }); }),
      read_again_(parts.context.shard.executor(), [this] { Pump(); }),
      expiry_(parts.context.shard.executor(), [this] {
        Expire();
        expiry_.ArmNoLaterThan(parts_.context.shard.now() + options_.expire_every);
      }) {}

void CoordinatorHost::Start() {
  running_ = true;
  watch_ = parts_.reader.Watch([this](size_t) { Pump(); });
  expiry_.ArmNoLaterThan(parts_.context.shard.now() + options_.expire_every);
  Pump();
}

void CoordinatorHost::Stop() {
  if (!std::exchange(running_, false)) return;
  parts_.reader.Unwatch(watch_);
  for (Alarm* alarm : {&deadline_, &read_again_, &expiry_}) alarm->Cancel();
  coordinator_.Resign();
  FailWaiting();
  ResumeRequests(NotCoordinatorHere());
}

void CoordinatorHost::OnReplaced(Offset end) { outdated_ = outdated_ || applied_ < end; }

void CoordinatorHost::Run(absl::FunctionRef<void()> work) {
  work();
  ArmTimer();
}

void CoordinatorHost::Await(StatusDone done) {
  if (requests_.empty() && !IsTakingOver()) return std::move(done)(absl::OkStatus());
  requests_.push_back(std::move(done));
  takeover_late_.ArmNoLaterThan(parts_.context.shard.now() + kTakeoverWaitMax);
}

// Clients are sent to a replica as soon as it is elected, which is before its coordinator leads.
bool CoordinatorHost::IsTakingOver() const {
  return running_ && parts_.leadership.leading() &&
         leading_in_ != parts_.context.replica.core().term();
}

void CoordinatorHost::ResumeRequests(const absl::Status& status) {
  while (!requests_.empty()) {
    StatusDone done = std::move(requests_.front());
    requests_.pop_front();
    std::move(done)(status);
  }
  takeover_late_.Cancel();
}

// Applies what is committed and not applied yet, then sees whether this replica coordinates.
void CoordinatorHost::Pump() {
  while (running_ && !reading_ && Step()) {
  }
}

// False when there is nothing more to do at once.
bool CoordinatorHost::Step() {
  const Offset start = parts_.context.replica.log().start_offset();
  const Offset high_watermark = parts_.context.offsets.high_watermark();
  if (std::exchange(outdated_, false) || applied_ < start) {
    // The log was replaced, or shortened, faster than this replica went through it.
    coordinator_.Resign();
    coordinator_.Clear();
    leading_in_ = Term(0);
    applied_ = start;
  }
  if (Mutated(Mutation::kGroupsNotFollowed) && leading_in_ == Term(0)) applied_ = high_watermark;
  if (applied_ >= high_watermark) {
    FollowRole();
    if (!requests_.empty() && !IsTakingOver()) ResumeRequests(absl::OkStatus());
    return false;
  }
  reading_ = stepping_ = true;
  failed_ = false;
  parts_.reader.ReadCommitted(applied_, kReadBytes,
                              [this, weak = std::weak_ptr<bool>(alive_)](auto batches) {
                                if (!weak.expired()) Take(std::move(batches));
                              });
  stepping_ = false;
  return !failed_;
}

void CoordinatorHost::Take(absl::StatusOr<std::vector<Bytes>> batches) {
  reading_ = false;
  if (!running_) return;
  const PartitionIdentity& of = parts_.context.identity;
  failed_ = !batches.ok() || batches->empty();
  if (!batches.ok()) {
    LogWarn("{}-{}: what it coordinates is not known here: {}", of.topic, of.index,
            batches.status().ToString());
  }
  // Others may have committed what the disk here does not have yet.
  if (failed_) return read_again_.ArmNoLaterThan(parts_.context.shard.now() + kReadAgain);
  for (const Bytes& batch : *batches) Apply(batch);
  RunApplied();
  if (!stepping_) Pump();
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
  const absl::Status walked = ForEachKeyValue(batch, [&](const KeyValue& record) {
    if (record.offset < applied_ || !record.key) return true;
    const KeyedRecord keyed{*record.key, record.value, record.offset};
    const absl::Status status = header.transactional()
                                    ? coordinator_.ApplyPending(keyed, header.producer_id())
                                    : coordinator_.Apply(keyed);
    if (!status.ok()) LogWarn("{}", status.ToString());
    return true;
  });
  if (!walked.ok()) {
    const PartitionIdentity& of = parts_.context.identity;
    LogWarn("{}-{}: {}", of.topic, of.index, walked.ToString());
  }
  applied_ = header.next_offset();
}

void CoordinatorHost::RunApplied() {
  Run([this] {
    while (!waiting_.empty() && waiting_.begin()->first <= applied_) {
      auto entry = waiting_.extract(waiting_.begin());
      std::move(entry.mapped())(absl::OkStatus());
    }
  });
}

// All that is committed is applied.
void CoordinatorHost::FollowRole() {
  const Term term = parts_.leadership.confirmed_term();
  if (term == leading_in_) return;
  if (leading_in_ != Term(0)) {
    coordinator_.Resign();
    FailWaiting();
  }
  leading_in_ = term;
  if (term != Term(0)) Run([this] { coordinator_.Lead(); });
}

void CoordinatorHost::Append(const std::vector<KeyedRecord>& records, StatusDone done,
                             const ProducerIdentity& producer, const TransactionPermit& permit) {
  Shard& shard = parts_.context.shard;
  size_t bytes = 0;
  for (const KeyedRecord& record : records) {
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
  }
  if (bytes > kAppendBytesMax) {
    return FinishLater(Offset(0), MakeError(Errc::kRecordTooLarge, "too much to be kept at once"),
                       std::move(done));
  }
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
          FinishLater(Offset(0), ForClients(result.status()), std::move(done));
        }
        appending_.erase(number);
        ContinueDrains();
      },
      permit);
}

// Until the coordinator learns of a failure, it derives its records from the ones that failed. Such
// records must not enter the log alone. No record is derived from a transaction's offsets.
void CoordinatorHost::FailWithLaterAppends(const absl::Status& reason, StatusDone done) {
  ++unreported_failures_;
  FinishLater(Offset(0), ForClients(reason),
              [this, done = std::move(done)](absl::Status status) mutable {
                --unreported_failures_;
                std::move(done)(std::move(status));
              });
  if (ErrcOf(reason) == Errc::kTimedOut) parts_.writer.FailOffered(reason);
}

void CoordinatorHost::Drain(StatusDone done) {
  drains_.emplace(appends_, std::move(done));
  ContinueDrains();
}

// A failed append may be in the log all the same, so a drain also waits for the end of the log.
void CoordinatorHost::ContinueDrains() {
  while (!drains_.empty() && (appending_.empty() || *appending_.begin() > drains_.begin()->first)) {
    FinishLater(parts_.context.offsets.next(), absl::OkStatus(),
                std::move(drains_.extract(drains_.begin()).mapped()));
  }
}

// Calls `done` once everything below `end` is applied, and never inside the coordinator's own call.
void CoordinatorHost::FinishLater(Offset end, absl::Status status, StatusDone done) {
  parts_.context.shard.executor().Post([this, weak = std::weak_ptr<bool>(alive_), end,
                                        status = std::move(status),
                                        done = std::move(done)]() mutable {
    if (weak.expired()) return;
    if (status.ok() && running_ && end > applied_) {
      waiting_.emplace(end, std::move(done));
    } else {
      Run([&] { std::move(done)(std::move(status)); });
    }
  });
}

void CoordinatorHost::FailWaiting() {
  for (auto& [end, done] : std::exchange(waiting_, {})) std::move(done)(NotCoordinatorHere());
}

void CoordinatorHost::Expire() {
  StatusDone expire = [this, weak = std::weak_ptr<bool>(alive_)](const absl::Status& status) {
    if (!weak.expired() && running_ && status.ok()) Run([this] { coordinator_.Expire(); });
  };
  if (options_.before_expiry == nullptr || leading_in_ == Term(0)) {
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
