#include "broker/partition/partition_reader.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/partition/remote_reads.h"
#include "broker/replica/shard.h"
#include "common/check.h"
#include "common/records/record_batch.h"
#include "common/status.h"

namespace garam {
namespace {

// How long a follower caches new batches after a consumer's last fetch.
constexpr Duration kFollowerCacheTime = std::chrono::seconds(10);

void SetRecords(ReadResult& result, std::vector<Bytes> batches) {
  result.batches = std::move(batches);
  for (const Bytes& batch : result.batches) result.bytes += batch.size();
}

void SetRecords(ReadResult& result, std::optional<storage::SegmentRange> range) {
  if (!range) return;
  result.bytes = range->size();
  result.range = std::make_shared<const storage::SegmentRange>(*std::move(range));
}

void DropRecords(ReadResult& result) {
  result.batches.clear();
  result.range = nullptr;
  result.bytes = 0;
}

// The result must have records.
Offset NextOffsetOf(const ReadResult& result) {
  if (result.range != nullptr) return result.range->end.offset;
  return RecordBatchView(result.batches.back().data()).next_offset();
}

}  // namespace

PartitionReader::PartitionReader(PartitionContext& context, const Leadership& leadership,
                                 const ProducerKeeper& producers)
    : context_(context),
      leadership_(leadership),
      producers_(producers),
      tail_(context.shard.batch_cache()) {}

absl::Status ToClientError(const absl::Status& status) {
  if (!storage::IsDamaged(status)) return status;
  return MakeError(Errc::kStorage,
                   "a record is corrupt on this broker's disk; see the broker's log");
}

absl::StatusOr<std::optional<DivergingEpoch>> PartitionReader::FindDivergingEpoch(
    const ReadSpec& spec) const {
  if (!spec.last_fetched_epoch) return std::nullopt;
  ASSIGN_OR_RETURN(const EpochEnd end, EndOfEpoch(*spec.last_fetched_epoch, std::nullopt));
  if (end == EpochEnd()) {
    return MakeError(Errc::kOffsetOutOfRange, "the last fetched epoch is unknown to the leader");
  }
  if (end.epoch == *spec.last_fetched_epoch && end.end_offset >= spec.from) return std::nullopt;
  return DivergingEpoch{end.epoch, end.end_offset};
}

// Whether this follower may serve the client. A follower without a leader may be partitioned off,
// and one that is degraded or whose log has failed falls behind. Their consumers must return to the
// leader.
bool PartitionReader::CanServeAsFollower(const ReadSpec& spec) const {
  return spec.nearby != nullptr && spec.nearby->contains(context_.shard.self()) &&
         context_.replica.core().leader() != kNoNode && !context_.replica.failed() &&
         !context_.shard.is_degraded();
}

// Returns an error unless this replica serves the read. The result is the diverging epoch if the
// client has read records that were truncated since.
absl::StatusOr<std::optional<DivergingEpoch>> PartitionReader::CheckRead(
    const ReadSpec& spec) const {
  const bool read_only = context_.read_only();
  RETURN_IF_ERROR(context_.CheckEpoch(read_only ? std::nullopt : spec.current_leader_epoch));
  std::optional<DivergingEpoch> diverging;
  if (read_only) {
    // The client may have read further from the last leader. It waits, and keeps its position.
    if (spec.from >= context_.replica.log().start_offset()) return diverging;
  } else if (context_.replica.leads()) {
    ASSIGN_OR_RETURN(diverging, FindDivergingEpoch(spec));
  } else if (!CanServeAsFollower(spec)) {
    return NotLeader();
  } else if (spec.from > context_.offsets.next()) {  // Only the leader knows if it exists.
    return MakeError(Errc::kLeaderNotReady,
                     "this follower has not reached the offset; fetch from the leader");
  }
  // If the offset is beyond the log end because of a truncation, return the diverging epoch instead
  // of an error.
  if (spec.from < context_.replica.log().start_offset() ||
      (spec.from > context_.offsets.next() && !diverging)) {
    return MakeError(Errc::kOffsetOutOfRange, "the offset is outside the log");
  }
  return diverging;
}

// Returns the preferred read replica: the most up-to-date member of the ISR near the client.
// Returns kNoNode if the leader itself is near the client, or if that member lacks the offset and
// would redirect the client back at once.
NodeId PartitionReader::PreferredReadReplica(const ReadSpec& spec) const {
  if (spec.nearby == nullptr || !leadership_.confirmed() ||
      spec.nearby->contains(context_.shard.self()))
    return kNoNode;
  const raft::Core& core = context_.replica.core();
  NodeId best = kNoNode;
  for (const NodeId node : *spec.nearby) {
    if (!leadership_.isr().Contains(node) || core.IsDegraded(node)) continue;
    if (best == kNoNode || core.MatchOf(node) > core.MatchOf(best)) best = node;
  }
  if (best == kNoNode || EndOfMember(core.MatchOf(best)) < spec.from) return kNoNode;
  return best;
}

// Returns the log end offset of a member with the match index `match`, or -1 if the member is so
// far behind that its next entries are not in memory.
Offset PartitionReader::EndOfMember(LogIndex match) const {
  const raft::LogTail& tail = context_.replica.core().tail();
  for (LogIndex index = match + 1; index <= context_.replica.core().last_index(); ++index) {
    if (!tail.Has(index)) return Offset(-1);
    const LogEntry& entry = tail.At(index);
    if (entry.kind == EntryKind::kBatch) return RecordBatchView(entry.bytes.data()).base_offset();
  }
  return context_.offsets.next();
}

// Adds the aborted transactions that overlap the batches. If the index has dropped aborted
// transactions since the read began, for example after compaction, the list could be incomplete.
// The batches are then discarded, and the client fetches again.
void PartitionReader::AddAbortedTransactions(const ReadSpec& spec, Offset forgotten_below,
                                             ReadResult& result) const {
  if (spec.isolation == Isolation::kReadUncommitted || result.bytes == 0) return;
  const TransactionIndex& transactions = producers_.transactions();
  if (producers_.ready() && transactions.forgotten_below() == forgotten_below) {
    result.aborted = transactions.AbortedIn(spec.from, NextOffsetOf(result));
    return;
  }
  DropRecords(result);
}

void PartitionReader::Read(const ReadSpec& spec,
                           absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done) {
  const std::shared_ptr<TopicTraffic>& traffic = context_.identity.traffic;
  traffic->fetches.Add();
  const absl::StatusOr<std::optional<DivergingEpoch>> diverging = CheckRead(spec);
  if (!diverging.ok()) {
    traffic->fetches_refused.Add();
    return std::move(done)(diverging.status());
  }
  const Offset high_watermark = context_.offsets.high_watermark();
  storage::Log& log = context_.replica.log();
  if (!context_.replica.leads()) cache_until_ = context_.shard.now() + kFollowerCacheTime;
  ReadResult result;
  // A new leader or a follower knows only a lower bound of the high watermark. It reports at least
  // the fetch offset, because the client has already received the records below it.
  result.high_watermark =
      leadership_.confirmed() ? high_watermark : std::max(high_watermark, spec.from);
  if (producers_.ready()) {
    result.last_stable_offset = producers_.EndFor(Isolation::kReadCommitted, result.high_watermark);
  }
  result.log_start_offset = log.start_offset();
  result.diverging = *diverging;
  if (!result.diverging) result.read_from = PreferredReadReplica(spec);
  const Offset end = producers_.EndFor(spec.isolation, high_watermark);
  if (result.diverging || result.read_from != kNoNode || spec.from >= end) {
    std::move(done)(std::move(result));
    return;
  }
  GARAM_CHECK(log.start_offset() <= spec.from && end <= high_watermark,
              "{}: read of [{}, {}), log start offset {}, high watermark {}",
              context_.identity.name(), spec.from.value(), end.value(), log.start_offset().value(),
              high_watermark.value());
  if (context_.IsRemote(spec.from))
    return std::move(done)(ReadRemote(spec, end, std::move(result)));
  if (tail_.Covers(spec.from)) {
    ReadRecent(spec, end, result);
    AddAbortedTransactions(spec, producers_.transactions().forgotten_below(), result);
    traffic->bytes_out.Add(result.bytes);
    std::move(done)(std::move(result));
    return;
  }
  if (spec.from >= log.written_offset() || (spec.bytes_max == 0 && !spec.first_batch_whole)) {
    // This replica has not written the committed batch yet, or the response is full. The client
    // fetches again.
    std::move(done)(std::move(result));
    return;
  }
  ReadFromLog(spec, end, std::move(result), std::move(done));
}

absl::StatusOr<ReadResult> PartitionReader::ReadRemote(const ReadSpec& spec, Offset end,
                                                       ReadResult result) {
  if (context_.remote == nullptr) return result;
  RETURN_IF_ERROR(context_.remote->Read(spec, end, result));
  context_.identity.traffic->bytes_out.Add(result.bytes);
  return result;
}

// A socket must copy batches that are in memory, so a large read is cheaper from the page cache.
void PartitionReader::ReadRecent(const ReadSpec& spec, Offset end, ReadResult& result) {
  storage::Log& log = context_.replica.log();
  const size_t copied_bytes_max = 4 * context_.shard.range_bytes_min();
  if (spec.accepts_range && !context_.DiskHangs() &&
      tail_.BytesToRead(spec.from, end, spec.bytes_max, false) > copied_bytes_max &&
      log.OffersRange(spec.from, end, spec.bytes_max)) {
    SetRecords(result, log.FindVerifiedRange(spec.from, end, spec.bytes_max));
    if (result.range != nullptr) return;
  }
  result.batches =
      tail_.Read(spec.from, end, spec.bytes_max, spec.first_batch_whole, &result.bytes);
}

void PartitionReader::ReadFromLog(const ReadSpec& spec, Offset end, ReadResult result,
                                  absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done) {
  if (context_.DiskHangs()) {
    // Some consumers repeat a failed fetch without a backoff.
    constexpr Duration kErrorDelay = Millis(100);
    context_.shard.executor().PostAt(
        context_.shard.now() + kErrorDelay,
        [done = std::move(done), error = context_.HungDiskError()]() mutable {
          std::move(done)(std::move(error));
        });
    return;
  }
  const std::shared_ptr<TopicTraffic>& traffic = context_.identity.traffic;
  const Offset forgotten_below = producers_.transactions().forgotten_below();
  auto finish = [this, spec, forgotten_below, done = std::move(done),
                 traffic](absl::StatusOr<ReadResult> read) mutable {
    if (!read.ok()) return std::move(done)(ToClientError(read.status()));
    if (!spec.first_batch_whole && read->bytes > spec.bytes_max) DropRecords(*read);
    AddAbortedTransactions(spec, forgotten_below, *read);
    traffic->bytes_out.Add(read->bytes);
    std::move(done)(std::move(read));
  };
  auto on_read = [this, from = spec.from, result = std::move(result),
                  finish = context_.disk_waiters.Track(std::move(finish))](auto records) mutable {
    // The local segment was deleted during the read. The client's next fetch reads its object.
    if (!records.ok() && context_.IsRemote(from)) return finish(std::move(result));
    if (!records.ok()) return finish(records.status());
    SetRecords(result, *std::move(records));
    finish(std::move(result));
  };
  storage::Log& log = context_.replica.log();
  if (spec.accepts_range && log.OffersRange(spec.from, end, spec.bytes_max)) {
    return log.ReadRange(spec.from, end, spec.bytes_max, std::move(on_read));
  }
  log.Read(spec.from, end, spec.bytes_max, std::move(on_read));
}

void PartitionReader::ReadCommitted(
    Offset from, size_t bytes_max,
    absl::AnyInvocable<void(absl::StatusOr<std::vector<Bytes>>) &&> done) {
  if (tail_.Covers(from)) {
    size_t bytes = 0;
    return std::move(done)(tail_.Read(from, context_.offsets.high_watermark(), bytes_max,
                                      /*first_whole=*/true, &bytes));
  }
  context_.replica.log().Read(from, context_.offsets.high_watermark(), bytes_max, std::move(done));
}

absl::StatusOr<ReadForecast> PartitionReader::Forecast(const ReadSpec& spec) const {
  ASSIGN_OR_RETURN(const std::optional<DivergingEpoch> diverging, CheckRead(spec));
  const Offset end = producers_.EndFor(spec.isolation, context_.offsets.high_watermark());
  ReadForecast forecast;
  forecast.urgent = diverging.has_value() || PreferredReadReplica(spec) != kNoNode;
  if (forecast.urgent || spec.from >= end) return forecast;
  if (context_.IsRemote(spec.from)) {
    if (context_.remote != nullptr) return context_.remote->Forecast(spec, end);
  } else if (tail_.Covers(spec.from)) {
    forecast.bytes = tail_.BytesToRead(spec.from, end, spec.bytes_max, spec.first_batch_whole);
  } else {
    forecast.bytes = static_cast<size_t>(context_.replica.log().EstimateBytes(spec.from, end));
  }
  return forecast;
}

void PartitionReader::OnAppended(const std::vector<LogEntry>& entries) {
  const bool leads = context_.replica.leads();
  if (!leads && context_.shard.now() >= cache_until_) return;
  for (const LogEntry& entry : entries) {
    if (entry.kind != EntryKind::kBatch) continue;
    const RecordBatchView view(entry.bytes.data());
    // A follower's entries share one network frame. Copy them so that the cache does not pin it.
    tail_.Add(view.base_offset(), view.next_offset(),
              leads ? entry.bytes : Bytes::Copy(entry.bytes.view()));
  }
}

Partition::WatchId PartitionReader::Watch(std::function<void(size_t bytes)> wake) {
  watches_.emplace(++last_watch_, std::move(wake));
  return last_watch_;
}

void PartitionReader::Unwatch(Partition::WatchId id) { watches_.erase(id); }

void PartitionReader::Wake(size_t bytes) {
  // A woken fetch may add and remove watches, including those of other fetches.
  std::vector<Partition::WatchId> ids;
  ids.reserve(watches_.size());
  for (const auto& [id, wake] : watches_) ids.push_back(id);
  for (Partition::WatchId id : ids) {
    auto found = watches_.find(id);
    if (found == watches_.end()) continue;
    std::function<void(size_t)> wake = found->second;
    wake(bytes);
  }
}

absl::StatusOr<EpochEnd> PartitionReader::EndOfEpoch(
    Term epoch, std::optional<Term> current_leader_epoch) const {
  RETURN_IF_ERROR(context_.CheckReadable(current_leader_epoch));
  const Term term = context_.replica.core().term();
  // Only an epoch that a later committed entry follows has a known end. A client treats an end
  // below its position as a truncation.
  if (context_.read_only() &&
      epoch >= context_.replica.TermAt(context_.replica.core().commit_index())) {
    return EpochEnd{epoch, Offset(std::numeric_limits<int64_t>::max())};
  }
  if (epoch == term) return EpochEnd{epoch, context_.offsets.next()};
  if (epoch > term || epoch < Term(0)) return EpochEnd{};
  const storage::Log& log = context_.replica.log();
  const TermRows epochs = context_.Epochs();
  if (const auto end = epochs.EndOf(epoch, log.start_offset())) {
    return EpochEnd{end->term, end->end_offset};
  }
  // The leader's own term is not in the log yet.
  const std::optional<TermRow> last = epochs.RowAtOrBelow(epoch);
  return EpochEnd{last ? last->term : epoch, log.next_offset()};
}

}  // namespace garam
