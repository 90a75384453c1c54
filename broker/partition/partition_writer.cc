#include "broker/partition/partition_writer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/shard.h"
#include "common/check.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/records/restore.h"
#include "common/records/transaction_marker.h"
#include "common/status.h"
#include "common/types/expire_producers.h"

namespace garam {
namespace {

// Batches up to this size are copied out of their receive buffer, so that neither the uncommitted
// tail nor the cache pins a large buffer for a few bytes.
constexpr size_t kCopyBytesMax = 16 * 1024;

}  // namespace

PartitionWriter::PartitionWriter(PartitionContext& context, const Leadership& leadership,
                                 ProducerKeeper& producers)
    : context_(context),
      leadership_(leadership),
      producers_(producers),
      deadline_(context.shard.executor(), [this] { Expire(); }) {}

// Whether nothing can commit without this replica's disk, which hangs.
bool PartitionWriter::NeedsHungDisk() const {
  const raft::Core& core = context_.replica.core();
  return context_.DiskHangs() && core.stage() == raft::Stage::kDurable &&
         !core.HasQuorumWithout({core.self()});
}

absl::Status PartitionWriter::CheckProduce(size_t batch_bytes, Acks acks) const {
  RETURN_IF_ERROR(context_.CheckLeader(std::nullopt));
  if (static_cast<int64_t>(batch_bytes) > context_.config->segment_bytes) {
    return MakeError(Errc::kBatchOverSegment, "the batch is larger than segment.bytes");
  }
  if (acks == Acks::kAll && leadership_.confirmed() && !leadership_.HasMinIsr()) {
    return MakeError(Errc::kNotEnoughReplicas,
                     "fewer in-sync replicas than min.insync.replicas; start the missing brokers");
  }
  // One write at a time is accepted, because the disk may only be very slow.
  const raft::Core& core = context_.replica.core();
  if (acks != Acks::kNone && NeedsHungDisk() && core.durable_index() < core.last_index()) {
    return context_.HungDiskError();
  }
  return absl::OkStatus();
}

// An open transaction blocks consumers and uploads, so it continues. A transaction that is open in
// other partitions waits only for an older one, so two transactions never wait for each other. It
// is known to be younger if its producer has written here since the blocking transaction began.
bool PartitionWriter::IsExemptFromPause(const RecordBatchView& batch) const {
  const ProducerState& state = producers_.state();
  if (state.OpenTransactionOf(batch.producer_id())) return true;
  return batch.transactional() && pause_->blocked_at &&
         state.LastOffsetOf(batch.producer_id()) < *pause_->blocked_at;
}

absl::Status PartitionWriter::CheckRecords(const Bytes& batch, Acks acks) const {
  RETURN_IF_ERROR(CheckProduce(batch.size(), acks));
  if (!pause_ || IsExemptFromPause(RecordBatchView(batch.data()))) return absl::OkStatus();
  return MakeError(Errc::kStorage,
                   "a replica's disk is nearly full, and segments wait for their upload");
}

void PartitionWriter::Produce(Bytes batch, Acks acks, MonoTime deadline, ProduceDone done,
                              const TransactionPermit& permit) {
  const RecordBatchView view(batch.data());
  producers_.OnArrived({view.producer_id(), view.producer_epoch()}, view.base_sequence());
  TopicTraffic& traffic = *context_.identity.traffic;
  traffic.produces.Add();
  absl::Status status = CheckRecords(batch, acks);
  if (status.ok() && !context_.config->restore_id.empty()) {
    status = MakeError(Errc::kPolicyViolation,
                       "the topic is being restored or migrated, and rejects producers until "
                       "garam restore or garam migrate --cut-over has finished");
  }
  if (!status.ok()) {
    traffic.produces_refused.Add();
    std::move(done)(std::move(status));
    return;
  }
  if (batch.size() <= kCopyBytesMax) batch = Bytes::Copy(batch.view());
  ProposeOrQueue(
      {std::move(batch), acks, deadline, std::move(done), /*raises_epoch=*/false, permit});
}

void PartitionWriter::Restore(Bytes batch, MonoTime deadline, ProduceDone done) {
  if (absl::Status status = CheckRecords(batch, Acks::kAll); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  if (batch.size() <= kCopyBytesMax) batch = Bytes::Copy(batch.view());
  ProposeOrQueue({.batch = std::move(batch),
                  .acks = Acks::kAll,
                  .deadline = deadline,
                  .done = std::move(done),
                  .is_restored = true});
}

// Returns false if the batch must wait, as Propose does.
bool PartitionWriter::ProposeRestored(PendingBatch& pending) {
  const RecordBatchView view(pending.batch.data());
  const Offset end = context_.offsets.next();
  if (context_.config->restore_id.empty()) {
    std::move(pending.done)(MakeError(Errc::kPolicyViolation, "the topic is not being restored"));
    return true;
  }
  if (view.next_offset() <= end) {
    AcknowledgeDuplicate(pending, {context_.replica.core().last_index(), view.base_offset(),
                                   view.last_offset(), view.max_timestamp_ms()});
    return true;
  }
  if (view.base_offset() == end) return ProposeNew(pending);
  // Two runs of a migration can divide the same gap differently.
  if (view.base_offset() < end && view.record_count() == 0) {
    pending.batch = Bytes::Take(GapBatch(end, view.next_offset(), view.max_timestamp_ms()));
    return ProposeNew(pending);
  }
  std::move(pending.done)(
      MakeError(Errc::kOffsetOutOfRange,
                absl::StrCat("the batch begins at offset ", view.base_offset().value(),
                             ", but the log ends at offset ", end.value())));
  return true;
}

void PartitionWriter::EndTransaction(const TransactionMarker& marker, MonoTime deadline,
                                     absl::AnyInvocable<void(absl::Status) &&> done) {
  Bytes batch = EncodeMarker(marker, context_.shard.clock().WallMs());
  if (absl::Status status = CheckProduce(batch.size(), Acks::kAll); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  ProposeOrQueue({std::move(batch), Acks::kAll, deadline,
                  [done = std::move(done)](const absl::StatusOr<ProduceResult>& result) mutable {
                    std::move(done)(result.status());
                  },
                  marker.raises_epoch, TransactionPermit(), /*is_restored=*/false,
                  marker.no_abort_after});
}

// Preserves the order: while any batch is queued, new batches queue behind it.
void PartitionWriter::ProposeOrQueue(PendingBatch pending) {
  if (queued_.empty() && Propose(pending)) return;
  deadline_.ArmNoLaterThan(pending.deadline);
  queued_.push_back(std::move(pending));
}

// Returns false, and does not complete `pending`, if the batch must wait: either too much data is
// uncommitted, or the producer state is still being loaded.
bool PartitionWriter::Propose(PendingBatch& pending) {
  if (pending.is_restored) return ProposeRestored(pending);
  ProducerBatch batch = ProducerBatch::Of(RecordBatchView(pending.batch.data()));
  if (!batch.idempotent()) return ProposeNew(pending);
  batch.raises_epoch = pending.raises_epoch;
  batch.starts_at_zero = pending.permit.starts_at_zero;
  if (!producers_.ready()) return false;
  const absl::StatusOr<std::optional<ProducerState::Original>> original = producers_.Check(batch);
  if (!original.ok()) {
    Reject(pending, original.status());
    return true;
  }
  if (batch.marker()) joining_.OnMarker(batch);
  // A producer whose records were rejected during a restore aborts its transaction. The marker
  // would take the offset of a restored record.
  if (batch.marker() && !context_.config->restore_id.empty() &&
      !producers_.state().Knows(batch.producer_id)) {
    std::move(pending.done)(ProduceResult());
    return true;
  }
  const TransactionMatch match = Match(batch, pending.no_abort_after);
  if (match == TransactionMatch::kReject) {
    Reject(pending, MakeError(Errc::kInvalidTxnState,
                              "the partition may have lost a part of the transaction; abort it"));
    return true;
  }
  if (original->has_value()) {
    AcknowledgeDuplicate(pending, **original);
    return true;
  }
  if (Permits(pending.permit, batch)) {
    if (match == TransactionMatch::kContinues) return ProposeNew(pending);
    const int16_t epoch = producers_.state().OpenTransactionOf(batch.producer_id)->epoch;
    return ProposeAbort({batch.producer_id, epoch}) && ProposeNew(pending);
  }
  std::move(pending.done)(MakeError(
      Errc::kNotEnoughReplicas,
      "the transaction ended or the leader changed while the request was in progress; try again"));
  return true;
}

bool PartitionWriter::MayLackMarker(Offset transaction_start) const {
  const Replica& replica = context_.replica;
  return MayLackRecordsAfter(transaction_start, replica.log().terms(), replica.core());
}

TransactionMatch PartitionWriter::Match(const ProducerBatch& batch,
                                        std::optional<Offset> no_abort_after) const {
  if (batch.step == TransactionStep::kNone) return TransactionMatch::kContinues;
  const auto open = producers_.state().OpenTransactionOf(batch.producer_id);
  if (!open) return TransactionMatch::kContinues;
  return MatchTransaction(batch, *open, MayLackMarker(open->start), no_abort_after);
}

// Aborts the producer's open transaction. Returns false if the log takes no marker now.
bool PartitionWriter::ProposeAbort(const ProducerIdentity& producer) {
  const ProducerState::Open open = *producers_.state().OpenTransactionOf(producer.id);
  const TransactionMarker marker{producer.id, producer.epoch, std::max(open.coordinator_epoch, 0)};
  PendingBatch pending{EncodeMarker(marker, context_.shard.clock().WallMs()), Acks::kNone,
                       MonoTime::max(), [](const absl::StatusOr<ProduceResult>&) {}};
  if (!ProposeNew(pending) || producers_.state().OpenTransactionOf(producer.id)) return false;
  LogWarn(
      "{}: aborting the transaction of producer {} that began at offset {}, because its result "
      "may have been lost",
      context_.identity.name(), producer.id, open.start.value());
  return true;
}

TransactionPermit PartitionWriter::EnterTransaction(const ProducerIdentity& producer,
                                                    int32_t base_sequence) {
  producers_.OnArrived(producer, base_sequence);
  TransactionPermit permit;
  if (producers_.ready()) {
    permit.open_from = producers_.state().TransactionStart(producer.id, producer.epoch);
  }
  if (!permit.open() && leadership_.leading()) permit.ticket = joining_.Begin(producer);
  return permit;
}

// Whether the batch may be appended: either it holds no transactional records, or no marker of its
// producer has arrived since its request got the permit.
bool PartitionWriter::Permits(const TransactionPermit& permit, const ProducerBatch& batch) const {
  if (batch.step != TransactionStep::kRecords || Mutated(Mutation::kMarkerOvertaken)) return true;
  const Offset open_from = producers_.state().TransactionStart(batch.producer_id, batch.epoch);
  const ProducerIdentity producer{batch.producer_id, batch.epoch};
  if (Mutated(Mutation::kPermitPerProducer)) {
    return open_from >= Offset(0) || joining_.TicketOf(producer).has_value();
  }
  return permit.open() ? permit.open_from == open_from
                       : joining_.TicketOf(producer) == permit.ticket;
}

// A deposed leader may lack newer batches of the producer, so confirm the leadership before
// reporting a sequence gap. After a false report, the client would start a new epoch and could
// write records twice.
void PartitionWriter::Reject(PendingBatch& pending, absl::Status reason) {
  if (ErrcOf(reason) != Errc::kOutOfOrderSequence) return std::move(pending.done)(reason);
  ConfirmLeader(pending.deadline, [reason = std::move(reason), done = std::move(pending.done)](
                                      const absl::Status& confirmed) mutable {
    std::move(done)(confirmed.ok() ? reason : confirmed);
  });
}

void PartitionWriter::ConfirmLeader(MonoTime deadline,
                                    absl::AnyInvocable<void(absl::Status) &&> done) {
  const absl::StatusOr<uint64_t> round = context_.replica.AskStillLeader();
  if (!round.ok()) return std::move(done)(NotLeader());
  leader_checks_.push_back({*round, deadline, std::move(done)});
  deadline_.ArmNoLaterThan(deadline);
}

void PartitionWriter::OnStillLeader(uint64_t round) {
  std::vector<LeaderCheck> confirmed;
  while (!leader_checks_.empty() && leader_checks_.front().round <= round) {
    confirmed.push_back(std::move(leader_checks_.front()));
    leader_checks_.pop_front();
  }
  for (LeaderCheck& check : confirmed) std::move(check.done)(absl::OkStatus());
}

// A duplicate is acknowledged once the original batch satisfies the duplicate's `acks`.
void PartitionWriter::AcknowledgeDuplicate(PendingBatch& pending,
                                           const ProducerState::Original& original) {
  ProduceResult result;
  result.base_offset = original.base_offset;
  if (context_.config->message_timestamp_type == TimestampType::kLogAppendTime)
    result.log_append_time_ms = original.timestamp_ms;
  result.log_start_offset = context_.replica.log().start_offset();
  if (pending.acks == Acks::kNone) return std::move(pending.done)(result);
  AddWaiter(pending.acks, {original.index, pending.deadline, result, std::move(pending.done)});
  context_.replica.MarkDirty();  // Runs OnProgress, in case the original is already replicated.
}

bool PartitionWriter::ProposeNew(PendingBatch& pending) {
  Replica& replica = context_.replica;
  const Term term = replica.core().term();
  ProduceResult result;
  result.base_offset = context_.offsets.next();
  result.log_start_offset = replica.log().start_offset();
  const RecordBatchView view(pending.batch.data());
  if (view.log_append_time()) result.log_append_time_ms = view.max_timestamp_ms();
  // The caller has handed over these bytes (see Partition::Produce), and nothing else reads them
  // yet.
  PatchRecordBatch(const_cast<char*>(pending.batch.data()), result.base_offset, term);

  std::vector<LogEntry> entries;
  const bool rolls = NeedsRoll(view);
  if (rolls) entries.push_back({LogIndex(0), term, EntryKind::kRoll, Bytes()});
  entries.push_back({LogIndex(0), term, EntryKind::kBatch, pending.batch});
  const absl::StatusOr<LogIndex> index = replica.Propose(term, std::move(entries));
  if (!index.ok()) {
    if (ErrcOf(index.status()) == Errc::kThrottled) return false;
    std::move(pending.done)(index.status());
    return true;
  }
  // The waiter and the producer state identify the batch by this index.
  const LogIndex last = replica.core().last_index();
  GARAM_CHECK(last == *index + (rolls ? 1 : 0), "{}: proposed at index {}, last index {}",
              context_.identity.name(), index->value(), last.value());
  if (rolls) BeginSegment(last);
  context_.identity.traffic->records_in.Add(static_cast<uint64_t>(view.record_count()));
  context_.identity.traffic->bytes_in.Add(pending.batch.size());
  context_.offsets.OnProposed(view.next_offset());
  planned_.Add(view.size_bytes(), view.max_timestamp_ms(), view.next_offset(),
               context_.shard.clock().WallMs());
  planned_through_ = last;
  producers_.OnProposed(last, ProducerBatch::Of(view));
  if (pending.acks == Acks::kNone) {
    std::move(pending.done)(result);
    return true;
  }
  AddWaiter(pending.acks, {last, pending.deadline, result, std::move(pending.done)});
  return true;
}

// Whether the active segment, including the proposed entries that it does not have yet, must be
// rolled before `batch`.
bool PartitionWriter::NeedsRoll(const RecordBatchView& batch) {
  const storage::Log& log = context_.replica.log();
  if (log.last_index() >= planned_through_) planned_ = log.last_segment();
  return storage::EndsBefore(
      planned_, log.options(), context_.identity.group,
      {batch.size_bytes(), batch.max_timestamp_ms(), context_.shard.clock().WallMs()});
}

// A kRoll has been proposed: the next segment begins with the entry at `base`.
void PartitionWriter::BeginSegment(LogIndex base) {
  planned_ = storage::SegmentInfo{};
  planned_.base_index = planned_.next_index = base;
  planned_.base_offset = planned_.next_offset = context_.offsets.next();
  planned_through_ = base - 1;
}

void PartitionWriter::ProposeQueued() {
  while (!queued_.empty() && Propose(queued_.front())) queued_.pop_front();
}

void PartitionWriter::AddWaiter(Acks acks, ProduceWaiters::Waiter waiter) {
  deadline_.ArmNoLaterThan(waiter.deadline);
  if (acks == Acks::kAll) {
    waiters_.AddAll(std::move(waiter));
  } else {
    waiters_.AddLeader(std::move(waiter));
  }
}

void PartitionWriter::OnProgress() {
  CompleteWaiters();
  const bool needed_hung_disk = std::exchange(needs_hung_disk_, NeedsHungDisk());
  if (needs_hung_disk_ && !needed_hung_disk) {
    Fail(MakeError(Errc::kTimedOut, "the leader's disk hangs; the record may still be committed"));
  }
  ProposeQueuedDeletions();
  ProposeQueued();
}

void PartitionWriter::CompleteWaiters() {
  if (waiters_.empty() || !context_.replica.confirmed()) return;
  const raft::Core& core = context_.replica.core();
  waiters_.LeaderHas(core.MatchOf(core.self()));
  if (!leadership_.confirmed()) return;
  waiters_.Committed(context_.offsets.commit_index(),
                     [this](LogIndex index) { return leadership_.MinIsrHasStored(index); });
  if (!leadership_.HasMinIsr()) {
    waiters_.FailAll(MakeError(Errc::kNotEnoughReplicasAfterAppend,
                               "the in-sync replicas fell below min.insync.replicas after the "
                               "append; the record may still be committed"));
  }
}

void PartitionWriter::Expire() {
  const MonoTime now = context_.shard.now();
  waiters_.Expire(now);
  for (PendingBatch& expired : TakeExpired(queued_, now)) {
    std::move(expired.done)(MakeError(
        Errc::kTimedOut,
        "the batch timed out before it was appended, because replication is too far behind"));
  }
  for (PendingDeletion& expired : TakeExpired(queued_deletions_, now)) {
    std::move(expired.done)(MakeError(
        Errc::kTimedOut, "no records were deleted, because replication is too far behind"));
  }
  for (LeaderCheck& expired : TakeExpired(leader_checks_, now)) {
    std::move(expired.done)(
        MakeError(Errc::kTimedOut, "a quorum of replicas did not confirm the leader in time"));
  }
  if (const std::optional<MonoTime> next = waiters_.NextDeadline()) deadline_.ArmNoLaterThan(*next);
  for (const PendingBatch& pending : queued_) deadline_.ArmNoLaterThan(pending.deadline);
  for (const PendingDeletion& each : queued_deletions_) deadline_.ArmNoLaterThan(each.deadline);
  for (const LeaderCheck& check : leader_checks_) deadline_.ArmNoLaterThan(check.deadline);
}

void PartitionWriter::FailQueued(const absl::Status& reason) {
  for (PendingBatch& pending : std::exchange(queued_, {})) std::move(pending.done)(reason);
}

void PartitionWriter::Fail(const absl::Status& reason) {
  deadline_.Cancel();
  waiters_.FailEverything(reason);
  FailQueued(reason);
  for (PendingDeletion& each : std::exchange(queued_deletions_, {})) std::move(each.done)(reason);
  for (LeaderCheck& check : std::exchange(leader_checks_, {})) std::move(check.done)(reason);
}

void PartitionWriter::Abandon() {
  waiters_ = ProduceWaiters();
  queued_.clear();
  queued_deletions_.clear();
  leader_checks_.clear();
}

void PartitionWriter::ClearLeaderState() {
  joining_.Clear();
  planned_through_ = LogIndex(0);
  proposed_start_.reset();
}

void PartitionWriter::ExpireProducers(LogIndex before) {
  if (!context_.open) return;
  const Term term = context_.replica.core().term();
  // If the proposal fails, the next expiration check repeats it.
  const absl::StatusOr<LogIndex> proposed =
      context_.replica.Propose(term, {{LogIndex(0), term, EntryKind::kExpireProducers,
                                       Bytes::Take(EncodeExpireProducers(before))}});
  if (!proposed.ok()) {
    LogDebug("{}: cannot propose the expiration of producers: {}", context_.identity.name(),
             proposed.status().ToString());
  }
}

}  // namespace garam
