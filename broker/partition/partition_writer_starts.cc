// PartitionWriter: the entries that move the log start offsets. Every replica applies them, and so
// deletes the same records.
#include <algorithm>
#include <utility>

#include "broker/partition/partition_writer.h"
#include "broker/partition/retention.h"
#include "broker/replica/shard.h"
#include "common/check.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/status.h"
#include "common/types/log_start.h"

namespace garam {

// The last kSetLogStart entry of this leader's log, unless it is known to be committed.
const storage::LogStartRow* PartitionWriter::UncommittedStart() const {
  if (proposed_start_ && proposed_start_->index > context_.replica.log().last_index()) {
    return &*proposed_start_;
  }
  return context_.replica.log().pending_start();
}

// While a partition has a state that is not off, each of its entries carries one. The state of a
// segment copy can be ahead of the entries.
storage::TierStatePtr PartitionWriter::LatestTier() const {
  const storage::LogStartRow* const row = UncommittedStart();
  const storage::TierStatePtr& committed = context_.replica.log().tier();
  if (row == nullptr || row->tier == nullptr) return committed;
  return committed != nullptr && row->tier->IsOlderThan(*committed) ? committed : row->tier;
}

Offset PartitionWriter::LatestStart() const {
  const Offset start = context_.replica.log().start_offset();
  const storage::LogStartRow* const row = UncommittedStart();
  if (row == nullptr) return start;
  return std::max(start, row->tier != nullptr ? row->tier->start : row->start);
}

absl::StatusOr<LogIndex> PartitionWriter::ProposeStartEntry(Offset start,
                                                            std::optional<storage::TierState> tier,
                                                            bool rolls) {
  const Term term = context_.replica.core().term();
  storage::LogStartRow row{context_.replica.core().last_index() + (rolls ? 2 : 1), start};
  std::string payload = EncodeLogStart(start);
  if (tier) {
    tier->term = term;
    tier->index = row.index;
    payload = storage::EncodeTierState(*tier);
    row = {row.index, tier->local_start, storage::DecodeTierState(payload)};
    GARAM_CHECK(row.tier != nullptr, "{}: the tier state is invalid", context_.identity.name());
  }
  std::vector<LogEntry> entries;
  if (rolls) entries.push_back({LogIndex(0), term, EntryKind::kRoll, Bytes()});
  entries.push_back({LogIndex(0), term, EntryKind::kSetLogStart, Bytes::Take(std::move(payload))});
  RETURN_IF_ERROR(context_.replica.Propose(term, std::move(entries)).status());
  row.index = context_.replica.core().last_index();
  if (rolls) BeginSegment(row.index);
  proposed_start_ = std::move(row);
  return proposed_start_->index;
}

absl::StatusOr<LogIndex> PartitionWriter::ProposeStart(Offset start, bool rolls) {
  std::optional<storage::TierState> tier;
  if (const storage::TierStatePtr latest = LatestTier();
      latest != nullptr && latest->mode != storage::TierState::Mode::kOff) {
    tier = AfterDeletion(*latest, context_.replica.log().Segments(), start);
  }
  return ProposeStartEntry(std::max(start, LatestStart()), std::move(tier), rolls);
}

absl::Status PartitionWriter::ProposeTier(storage::TierState state) {
  const Offset start = state.local_start;
  return ProposeStartEntry(start, std::move(state), /*rolls=*/false).status();
}

void PartitionWriter::RollActiveSegment() {
  if (!leadership_.leading() || !leadership_.confirmed()) return;
  const storage::Log& log = context_.replica.log();
  const storage::SegmentInfo active = log.last_segment();
  if (active.next_offset == active.base_offset ||
      context_.replica.core().last_index() != log.last_index()) {
    return;
  }
  const Term term = context_.replica.core().term();
  const absl::StatusOr<LogIndex> index =
      context_.replica.Propose(term, {{LogIndex(0), term, EntryKind::kRoll, Bytes()}});
  if (index.ok()) BeginSegment(*index + 1);  // Otherwise the next retention check retries.
}

void PartitionWriter::DeleteRecords(Offset before, MonoTime deadline,
                                    absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done) {
  if (absl::Status status = CheckProduce(/*batch_bytes=*/0, Acks::kLeader); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  deadline_.ArmNoLaterThan(deadline);
  queued_deletions_.push_back({before, deadline, std::move(done)});
  ProposeQueuedDeletions();
}

// Until its first commit, a new leader's high watermark can be below acknowledged records. The
// requests wait instead of failing, because librdkafka does not retry them.
void PartitionWriter::ProposeQueuedDeletions() {
  while (!queued_deletions_.empty() && leadership_.confirmed()) {
    PendingDeletion pending = std::move(queued_deletions_.front());
    queued_deletions_.pop_front();
    if (!ProposeDeletion(pending)) return queued_deletions_.push_front(std::move(pending));
  }
}

// Returns false if the request must wait, because too much data is uncommitted.
bool PartitionWriter::ProposeDeletion(PendingDeletion& pending) {
  const auto respond = [&pending](absl::StatusOr<Offset> result) {
    std::move(pending.done)(std::move(result));
    return true;
  };
  const Offset high_watermark = context_.offsets.high_watermark();
  if (pending.before == Partition::kHighWatermark) pending.before = high_watermark;
  if (pending.before < Offset(0) || pending.before > high_watermark) {
    return respond(
        MakeError(Errc::kOffsetOutOfRange, "the offset must be between 0 and the high watermark"));
  }
  const Offset start = context_.replica.log().start_offset();
  if (pending.before <= start) return respond(start);
  const absl::StatusOr<LogIndex> index = ProposeStart(pending.before, /*rolls=*/false);
  if (!index.ok()) return ErrcOf(index.status()) != Errc::kThrottled && respond(index.status());
  ProduceResult result;
  result.log_start_offset = pending.before;
  waiters_.AddCommit(
      {*index, pending.deadline, result,
       [done = std::move(pending.done)](absl::StatusOr<ProduceResult> appended) mutable {
         if (!appended.ok()) return std::move(done)(appended.status());
         std::move(done)(appended->log_start_offset);
       }});
  return true;
}

void PartitionWriter::ApplyRetention(std::vector<storage::SegmentInfo> segments) {
  if (!leadership_.leading() || !leadership_.confirmed()) return;
  const storage::Log& log = context_.replica.log();
  // Without a producer state, the last stable offset would stop the retention.
  const Isolation isolation =
      producers_.is_damaged() ? Isolation::kReadUncommitted : Isolation::kReadCommitted;
  const Offset end = Mutated(Mutation::kRetentionAboveCommit)
                         ? log.next_offset()
                         : producers_.EndFor(isolation, context_.offsets.high_watermark());
  const bool has_remote = !segments.empty();
  for (const storage::SegmentInfo& local : log.Segments()) {
    // A segment that is about to be deleted locally is already counted as a remote one.
    if (has_remote && local.sealed && local.next_offset <= log.local_start_offset()) continue;
    segments.push_back(local);
  }
  const std::optional<RetentionStep> step =
      DecideRetention(segments, log.start_offset(), end, RetentionLimits::Of(*context_.config),
                      context_.shard.clock().WallMs());
  if (!step || step->start <= LatestStart()) return;
  GARAM_CHECK(step->start <= end, "{}: retention up to offset {}, last stable offset {}",
              context_.identity.name(), step->start.value(), end.value());
  // Batches that are proposed but not yet appended would land in the segment that is to be rolled
  // and deleted.
  if (step->roll && context_.offsets.next() != log.next_offset()) return;
  const absl::StatusOr<LogIndex> index = ProposeStart(step->start, step->roll);
  if (!index.ok()) {  // The next retention check retries.
    return LogDebug("{}: cannot propose a new log start offset: {}", context_.identity.name(),
                    index.status().ToString());
  }
  LogInfo("{}: deleting records below offset {}, which exceed the retention limits",
          context_.identity.name(), step->start.value());
}

}  // namespace garam
