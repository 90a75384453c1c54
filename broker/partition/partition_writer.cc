#include "broker/partition/partition_writer.h"

#include <utility>

#include "broker/partition/retention.h"
#include "broker/replica/shard.h"
#include "common/expire_producers.h"
#include "common/log_start.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/status.h"
#include "common/transaction_marker.h"

namespace garam {
namespace {

// Batches up to this size leave the (larger) receive buffer that they came in, so that neither the
// uncommitted tail nor the cache pins a whole buffer for a few bytes.
constexpr size_t kCopyBytesMax = 16 * 1024;

// Every replica drops the same records, for the log start is an entry like any other.
LogEntry StartEntry(Term term, Offset start) {
  return {LogIndex(0), term, EntryKind::kSetLogStart, Bytes::Take(EncodeLogStart(start))};
}

}  // namespace

PartitionWriter::PartitionWriter(PartitionContext& context, const Leadership& leadership,
                                 ProducerKeeper& producers)
    : context_(context),
      leadership_(leadership),
      producers_(producers),
      deadline_(context.shard.executor(), [this] { Expire(); }) {}

absl::Status PartitionWriter::CheckProduce(size_t batch_bytes, Acks acks) const {
  RETURN_IF_ERROR(context_.CheckLeader(std::nullopt));
  if (static_cast<int64_t>(batch_bytes) > context_.config->segment_bytes) {
    return MakeError(Errc::kBatchOverSegment, "the batch is larger than segment.bytes");
  }
  if (acks == Acks::kAll && leadership_.confirmed() && !leadership_.HasMinimum()) {
    return MakeError(Errc::kNotEnoughReplicas,
                     "fewer in-sync replicas than min.insync.replicas; start the missing brokers");
  }
  return absl::OkStatus();
}

void PartitionWriter::Produce(Bytes batch, Acks acks, MonoTime deadline, ProduceDone done,
                              const TransactionPermit& permit) {
  const RecordBatchView view(batch.data());
  producers_.OnArrived({view.producer_id(), view.producer_epoch()}, view.base_sequence());
  TopicTraffic& traffic = *context_.identity.traffic;
  traffic.produces.Add();
  if (absl::Status status = CheckProduce(batch.size(), acks); !status.ok()) {
    traffic.produces_refused.Add();
    std::move(done)(std::move(status));
    return;
  }
  if (batch.size() <= kCopyBytesMax) batch = Bytes::Copy(batch.view());
  Offer({std::move(batch), acks, deadline, std::move(done), /*raises_epoch=*/false, permit});
}

void PartitionWriter::EndTransaction(const TransactionMarker& marker, MonoTime deadline,
                                     absl::AnyInvocable<void(absl::Status) &&> done) {
  Bytes batch = EncodeMarker(marker, context_.shard.clock().WallMs());
  if (absl::Status status = CheckProduce(batch.size(), Acks::kAll); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  Offer({std::move(batch), Acks::kAll, deadline,
         [done = std::move(done)](const absl::StatusOr<ProduceResult>& result) mutable {
           std::move(done)(result.status());
         },
         marker.raises_epoch});
}

// Nobody overtakes a batch that waits for the followers to catch up.
void PartitionWriter::Offer(Offered offered) {
  if (offered_.empty() && Propose(offered)) return;
  deadline_.ArmNoLaterThan(offered.deadline);
  offered_.push_back(std::move(offered));
}

// False, with `offered` as it was, if the batch must wait: too much is not committed yet, or it is
// not known yet what its producer has sent before.
bool PartitionWriter::Propose(Offered& offered) {
  ProducerBatch batch = ProducerBatch::Of(RecordBatchView(offered.batch.data()));
  if (!batch.idempotent()) return ProposeNew(offered);
  batch.raises_epoch = offered.raises_epoch;
  batch.starts_at_zero = offered.permit.starts_at_zero;
  if (!producers_.ready()) return false;
  const absl::StatusOr<std::optional<ProducerState::Original>> known = producers_.Check(batch);
  if (!known.ok()) {
    RefuseOnceSure(offered, known.status());
    return true;
  }
  if (batch.marker()) joining_.OnMarker(batch);
  if (known->has_value()) {
    AnswerDuplicate(offered, **known);
    return true;
  }
  if (Permits(offered.permit, batch)) return ProposeNew(offered);
  std::move(offered.done)(MakeError(
      Errc::kNotEnoughReplicas,
      "the producer's last transaction has ended meanwhile, or the leadership: try again"));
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

// Whether the batch is of no transaction, or no marker has come since its request got the permit.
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

// A deposed leader may lack newer batches of the producer. Confirm leadership before reporting a
// gap, for the producer would give up.
void PartitionWriter::RefuseOnceSure(Offered& offered, absl::Status reason) {
  if (ErrcOf(reason) != Errc::kOutOfOrderSequence) return std::move(offered.done)(reason);
  ConfirmLeader(offered.deadline, [reason = std::move(reason), done = std::move(offered.done)](
                                      const absl::Status& leads) mutable {
    std::move(done)(leads.ok() ? reason : leads);
  });
}

void PartitionWriter::ConfirmLeader(MonoTime deadline,
                                    absl::AnyInvocable<void(absl::Status) &&> done) {
  const absl::StatusOr<uint64_t> round = context_.replica.AskStillLeader();
  if (!round.ok()) return std::move(done)(NotLeader());
  unsure_.push_back({*round, deadline, std::move(done)});
  deadline_.ArmNoLaterThan(deadline);
}

void PartitionWriter::OnStillLeader(uint64_t round) {
  std::vector<Unsure> sure;
  while (!unsure_.empty() && unsure_.front().round <= round) {
    sure.push_back(std::move(unsure_.front()));
    unsure_.pop_front();
  }
  for (Unsure& each : sure) std::move(each.done)(absl::OkStatus());
}

// The duplicate is answered when its original is safe.
void PartitionWriter::AnswerDuplicate(Offered& offered, const ProducerState::Original& original) {
  ProduceResult result;
  result.base_offset = original.base_offset;
  if (context_.config->message_timestamp_type == TimestampType::kLogAppendTime)
    result.log_append_time_ms = original.timestamp_ms;
  result.log_start_offset = context_.replica.log().start_offset();
  if (offered.acks == Acks::kNone) return std::move(offered.done)(result);
  Park(offered.acks, {original.index, offered.deadline, result, std::move(offered.done)});
  context_.replica.MarkDirty();  // It may be safe already: the end of the turn looks.
}

bool PartitionWriter::ProposeNew(Offered& offered) {
  Replica& replica = context_.replica;
  const Term term = replica.core().term();
  ProduceResult result;
  result.base_offset = context_.offsets.next();
  result.log_start_offset = replica.log().start_offset();
  const RecordBatchView view(offered.batch.data());
  if (view.log_append_time()) result.log_append_time_ms = view.max_timestamp_ms();
  // The caller gave these bytes up (see Partition::Produce): nobody else reads them yet.
  PatchRecordBatch(const_cast<char*>(offered.batch.data()), result.base_offset, term);

  std::vector<LogEntry> entries;
  const bool rolls = EndsSegment(view);
  if (rolls) entries.push_back({LogIndex(0), term, EntryKind::kRoll, Bytes()});
  entries.push_back({LogIndex(0), term, EntryKind::kBatch, offered.batch});
  const absl::StatusOr<LogIndex> index = replica.Propose(term, std::move(entries));
  if (!index.ok()) {
    if (ErrcOf(index.status()) == Errc::kThrottled) return false;
    std::move(offered.done)(index.status());
    return true;
  }
  // The batch is the last of what was proposed.
  const LogIndex last = replica.core().last_index();
  if (rolls) BeginSegment(last);
  context_.identity.traffic->records_in.Add(static_cast<uint64_t>(view.record_count()));
  context_.identity.traffic->bytes_in.Add(offered.batch.size());
  context_.offsets.OnProposed(view.next_offset());
  planned_.Add(view.size_bytes(), view.max_timestamp_ms(), view.next_offset(),
               context_.shard.clock().WallMs());
  planned_through_ = last;
  producers_.OnProposed(last, ProducerBatch::Of(view));
  if (offered.acks == Acks::kNone) {
    std::move(offered.done)(result);
    return true;
  }
  Park(offered.acks, {last, offered.deadline, result, std::move(offered.done)});
  return true;
}

// Whether the log's last segment, with all that is proposed and not in it yet, ends before `batch`.
bool PartitionWriter::EndsSegment(const RecordBatchView& batch) {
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

void PartitionWriter::ProposeOffered() {
  while (!offered_.empty() && Propose(offered_.front())) offered_.pop_front();
}

void PartitionWriter::Park(Acks acks, ProduceWaiters::Waiter waiter) {
  deadline_.ArmNoLaterThan(waiter.deadline);
  if (acks == Acks::kAll) {
    waiters_.AddAll(std::move(waiter));
  } else {
    waiters_.AddLeader(std::move(waiter));
  }
}

void PartitionWriter::OnProgress() {
  AnswerWaiters();
  ProposeOffered();
}

void PartitionWriter::AnswerWaiters() {
  if (waiters_.empty() || !context_.replica.leads()) return;
  const raft::Core& core = context_.replica.core();
  waiters_.LeaderHas(core.MatchOf(core.self()));
  if (!leadership_.confirmed()) return;
  waiters_.Committed(core.commit_index(),
                     [this](LogIndex index) { return leadership_.MinimumHas(index); });
  if (!leadership_.HasMinimum()) {
    waiters_.FailAll(MakeError(Errc::kNotEnoughReplicasAfterAppend,
                               "the in-sync replicas fell below min.insync.replicas after the "
                               "append; the record may still be committed"));
  }
}

void PartitionWriter::Expire() {
  const MonoTime now = context_.shard.now();
  waiters_.Expire(now);
  for (Offered& late : TakeExpired(offered_, now)) {
    std::move(late.done)(
        MakeError(Errc::kTimedOut, "the replicas were too far behind to take the record in time"));
  }
  for (Unsure& late : TakeExpired(unsure_, now)) {
    std::move(late.done)(MakeError(Errc::kTimedOut, "the other replicas do not answer"));
  }
  if (const std::optional<MonoTime> next = waiters_.NextDeadline()) deadline_.ArmNoLaterThan(*next);
  for (const Offered& offered : offered_) deadline_.ArmNoLaterThan(offered.deadline);
  for (const Unsure& unsure : unsure_) deadline_.ArmNoLaterThan(unsure.deadline);
}

void PartitionWriter::FailOffered(const absl::Status& reason) {
  for (Offered& offered : std::exchange(offered_, {})) std::move(offered.done)(reason);
}

void PartitionWriter::Fail(const absl::Status& reason) {
  deadline_.Cancel();
  waiters_.FailEverything(reason);
  FailOffered(reason);
  for (Unsure& unsure : std::exchange(unsure_, {})) std::move(unsure.done)(reason);
}

void PartitionWriter::DropPlans() {
  joining_.Clear();
  planned_through_ = LogIndex(0);
  retention_start_ = Offset(0);
}

void PartitionWriter::ExpireProducers(LogIndex before) {
  if (!context_.open) return;
  const Term term = context_.replica.core().term();
  // If it is refused, the next look tries again.
  const absl::StatusOr<LogIndex> proposed =
      context_.replica.Propose(term, {{LogIndex(0), term, EntryKind::kExpireProducers,
                                       Bytes::Take(EncodeExpireProducers(before))}});
  if (!proposed.ok()) {
    LogDebug("group {}: {}", context_.identity.group.value(), proposed.status().ToString());
  }
}

void PartitionWriter::DeleteRecords(Offset before, MonoTime deadline,
                                    absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done) {
  if (absl::Status status = context_.CheckLeader(std::nullopt); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  const Offset high_watermark = context_.offsets.high_watermark();
  if (before == Partition::kHighWatermark) before = high_watermark;
  if (before < Offset(0) || before > high_watermark) {
    return std::move(done)(
        MakeError(Errc::kOffsetOutOfRange, "records are deleted up to the high watermark at most"));
  }
  const Offset start = context_.replica.log().start_offset();
  if (before <= start) return std::move(done)(start);
  const Term term = context_.replica.core().term();
  const absl::StatusOr<LogIndex> index = context_.replica.Propose(term, {StartEntry(term, before)});
  if (!index.ok()) return std::move(done)(index.status());
  ProduceResult result;
  result.log_start_offset = before;
  Park(Acks::kAll, {*index, deadline, result,
                    [done = std::move(done)](absl::StatusOr<ProduceResult> put) mutable {
                      if (!put.ok()) return std::move(done)(put.status());
                      std::move(done)(put->log_start_offset);
                    }});
}

void PartitionWriter::ApplyRetention() {
  if (!leadership_.leading() || !leadership_.confirmed()) return;
  const storage::Log& log = context_.replica.log();
  const Offset end =
      Mutated(Mutation::kRetentionAboveCommit)
          ? log.next_offset()
          : producers_.EndFor(Isolation::kReadCommitted, context_.offsets.high_watermark());
  const std::optional<RetentionStep> step =
      DecideRetention(log.Segments(), log.start_offset(), end,
                      RetentionLimits::Of(*context_.config), context_.shard.clock().WallMs());
  if (!step || step->start <= retention_start_) return;
  // What was proposed in this turn would be in the segment that is to end.
  if (step->roll && context_.offsets.next() != log.next_offset()) return;
  const Term term = context_.replica.core().term();
  std::vector<LogEntry> entries;
  if (step->roll) entries.push_back({LogIndex(0), term, EntryKind::kRoll, Bytes()});
  entries.push_back(StartEntry(term, step->start));
  const absl::StatusOr<LogIndex> first = context_.replica.Propose(term, std::move(entries));
  if (!first.ok()) {  // The next look tries it again.
    return LogDebug("group {}: {}", context_.identity.group.value(), first.status().ToString());
  }
  LogInfo("{}-{}: records below offset {} are past their retention", context_.identity.topic,
          context_.identity.index, step->start.value());
  retention_start_ = step->start;
  if (step->roll) BeginSegment(*first + 1);
}

}  // namespace garam
