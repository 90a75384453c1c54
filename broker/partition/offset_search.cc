#include "broker/partition/offset_search.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/partition/partition_reader.h"
#include "broker/partition/remote_reads.h"
#include "broker/replica/shard.h"
#include "common/records/record_batch.h"
#include "common/status.h"

namespace garam {
namespace {

// The timestamp of a search that matches every record except transaction markers.
constexpr int64_t kAnyDataRecord = std::numeric_limits<int64_t>::min();
// A search needs more than two rounds only if records are deleted or uploaded while it runs.
constexpr int kMaxTimestampRoundsMax = 4;

absl::Status Overtaken() {
  return MakeError(Errc::kLeaderNotReady, "records were deleted during the search; try again");
}

absl::Status LeaderIsNew() {
  return MakeError(Errc::kLeaderNotReady, "the new leader is not ready yet; try again");
}

absl::Status StillWriting() {
  return MakeError(Errc::kLeaderNotReady,
                   "the leader is still writing committed records to its log; try again");
}

FoundOffset Found(const Bytes& batch, const RecordPosition& record) {
  return {record.offset, record.timestamp_ms, RecordBatchView(batch.data()).leader_epoch()};
}

}  // namespace

absl::Status OffsetSearch::CheckEndKnown(Isolation isolation) const {
  const bool known = isolation == Isolation::kReadUncommitted || producers_.ready();
  return (leadership_.confirmed() || context_.read_only()) && known ? absl::OkStatus()
                                                                    : LeaderIsNew();
}

Offset OffsetSearch::EndFor(Isolation isolation) const {
  return producers_.EndFor(isolation, context_.offsets.high_watermark());
}

void OffsetSearch::FindSpecial(SpecialOffset which, Isolation isolation,
                               std::optional<Term> current_leader_epoch, Done done) {
  if (absl::Status status = context_.CheckReadable(current_leader_epoch); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  const storage::Log& log = context_.replica.log();
  const storage::TierStatePtr& tier = log.tier();
  const bool has_uploads =
      tier != nullptr && tier->mode == storage::TierState::Mode::kOn && tier->end_position > 0;
  FoundOffset found;
  switch (which) {
    case SpecialOffset::kLatest:
      if (absl::Status known = CheckEndKnown(isolation); !known.ok()) return std::move(done)(known);
      found.offset = EndFor(isolation);
      found.leader_epoch = context_.read_only()
                               ? context_.replica.TermAt(context_.replica.core().commit_index())
                               : context_.replica.core().term();
      break;
    case SpecialOffset::kEarliest:
      found = WithEpoch(log.start_offset());
      break;
    case SpecialOffset::kEarliestLocal:
      found = WithEpoch(log.local_start_offset());
      break;
    case SpecialOffset::kLatestTiered:
      if (has_uploads && tier->start < tier->end) found = WithEpoch(tier->end - 1);
      break;
    case SpecialOffset::kEarliestPendingUpload:
      if (has_uploads) found = WithEpoch(tier->end);
      break;
    case SpecialOffset::kMaxTimestamp:
      return FindMaxTimestamp(Offset(0), {isolation}, std::move(done));
  }
  std::move(done)(found);
}

FoundOffset OffsetSearch::WithEpoch(Offset offset) const {
  return {.offset = offset, .leader_epoch = context_.Epochs().TermOfOffset(offset)};
}

void OffsetSearch::FindMaxTimestamp(Offset from, MaxSearch search, Done done) {
  auto search_batch = [this, search, done = std::move(done)](Batch found) mutable {
    if (!found.ok()) return std::move(done)(found.status());
    if (!found->has_value()) return std::move(done)(FoundOffset());
    const Bytes batch = **std::move(found);
    const Offset start = context_.replica.log().start_offset();
    const auto scan = [start](const Bytes& scanned) { return MaxTimestamp(scanned, start); };
    ScanBatch(batch, scan, [=, this, done = std::move(done)](Position record) mutable {
      if (!record.ok()) return std::move(done)(record.status());
      const RecordBatchView header(batch.data());
      const FoundOffset first = *record ? Found(batch, **record) : FoundOffset();
      if (header.base_offset() >= start || first.timestamp_ms == header.max_timestamp_ms()) {
        return std::move(done)(first);
      }
      // The batch's maximum timestamp belongs to a deleted record.
      CompareWithLater(first, header.next_offset(), search, std::move(done));
    });
  };
  FindMaxTimestampBatch(from, search, std::move(search_batch));
}

// Gives `first`, unless a record at or above `from` has a larger timestamp.
void OffsetSearch::CompareWithLater(const FoundOffset& first, Offset from, MaxSearch search,
                                    Done done) {
  auto compare = [=, this, done = std::move(done)](absl::StatusOr<FoundOffset> later) mutable {
    if (!later.ok() || first.timestamp_ms < 0) return std::move(done)(std::move(later));
    // The record with the largest timestamp may have been deleted during the later search.
    if (context_.replica.log().start_offset() > from) {
      return FindMaxTimestamp(Offset(0), search.Next(), std::move(done));
    }
    std::move(done)(later->timestamp_ms > first.timestamp_ms ? *later : first);
  };
  FindMaxTimestamp(from, search.Next(), std::move(compare));
}

// Gives the first local or remote batch from `from` on with the largest maximum timestamp.
void OffsetSearch::FindMaxTimestampBatch(Offset from, MaxSearch search, BatchDone done) {
  if (!context_.open) return std::move(done)(NotLeader());
  if (search.round > kMaxTimestampRoundsMax) return std::move(done)(Overtaken());
  if (absl::Status known = CheckEndKnown(search.isolation); !known.ok())
    return std::move(done)(known);
  if (context_.DiskHangs()) return std::move(done)(context_.HungDiskError());
  const Offset end = EndFor(search.isolation);
  // A search reads the local log, which may not have written all committed records yet.
  if (context_.replica.log().written_offset() < end) return std::move(done)(StillWriting());
  context_.replica.log().FindMaxTimestampBatch(
      from, end, [this, from, search, done = std::move(done)](Batch local) mutable {
        if (!local.ok()) return std::move(done)(ToClientError(local.status()));
        if (!context_.IsRemote(from)) return std::move(done)(std::move(local));
        CompareWithRemote(*std::move(local), from, search, std::move(done));
      });
}

void OffsetSearch::CompareWithRemote(std::optional<Bytes> local, Offset from, MaxSearch search,
                                     BatchDone done) {
  const storage::TierStatePtr& tier = context_.replica.log().tier();
  if (context_.remote == nullptr || tier == nullptr) return std::move(done)(LeaderIsNew());
  const int64_t local_ms = local ? RecordBatchView(local->data()).max_timestamp_ms() : -1;
  if (local_ms > tier->remote_time_ms) return std::move(done)(std::move(local));
  const Offset start = context_.replica.log().start_offset();
  context_.remote->FindMaxTimestamp(
      from, [=, this, done = std::move(done)](const absl::StatusOr<RemoteFound>& largest) mutable {
        if (!largest.ok()) return std::move(done)(largest.status());
        const int64_t largest_ms = largest->timestamp_ms;
        if (largest_ms < std::max<int64_t>(0, local_ms)) return std::move(done)(local);
        if (context_.remote == nullptr) return std::move(done)(LeaderIsNew());
        context_.remote->FindBatch(
            largest_ms, from,
            [=, this, done = std::move(done)](const absl::StatusOr<RemoteFound>& found) mutable {
              if (!found.ok()) return std::move(done)(found.status());
              if (found->batch) return std::move(done)(found->batch);
              // The batch is in a remote segment's local part, or it has been deleted meanwhile.
              // In the first case, it may be newer than the local search.
              if (context_.replica.log().start_offset() == start && largest_ms == local_ms) {
                return std::move(done)(local);
              }
              FindMaxTimestampBatch(from, search.Next(), std::move(done));
            });
      });
}

void OffsetSearch::FindByTimestamp(int64_t timestamp_ms, Isolation isolation,
                                   std::optional<Term> current_leader_epoch, Done done) {
  if (absl::Status status = context_.CheckReadable(current_leader_epoch); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  if (absl::Status known = CheckEndKnown(isolation); !known.ok()) return std::move(done)(known);
  SearchFrom(context_.replica.log().start_offset(), timestamp_ms, isolation, std::move(done));
}

void OffsetSearch::FindRecord(Offset from, Done done) {
  if (absl::Status status = context_.CheckReadable(std::nullopt); !status.ok()) {
    return std::move(done)(std::move(status));
  }
  if (!context_.IsRemote(from)) {
    return SearchFrom(from, kAnyDataRecord, Isolation::kReadUncommitted, std::move(done));
  }
  if (context_.remote == nullptr) return std::move(done)(LeaderIsNew());
  context_.remote->EstimateTimestamp(
      from, [this, done = std::move(done)](const absl::StatusOr<RemoteFound>& found) mutable {
        if (!found.ok()) return std::move(done)(found.status());
        if (!found->has_record) return FindRecord(found->searched_until, std::move(done));
        std::move(done)(FoundOffset{found->searched_until, found->timestamp_ms});
      });
}

void OffsetSearch::SearchFrom(Offset from, int64_t timestamp_ms, Isolation isolation, Done done) {
  if (!context_.open) return std::move(done)(NotLeader());
  from = std::max(from, context_.replica.log().start_offset());
  if (context_.IsRemote(from)) return SearchRemote(from, timestamp_ms, isolation, std::move(done));
  if (context_.DiskHangs()) return std::move(done)(context_.HungDiskError());
  const Offset end = EndFor(isolation);
  context_.replica.log().FindBatchByTimestamp(
      timestamp_ms, from, end,
      [this, from, timestamp_ms, isolation, behind = context_.replica.log().written_offset() < end,
       done = std::move(done)](absl::StatusOr<std::optional<Bytes>> found) mutable {
        // Local segments were deleted during the search.
        if (context_.IsRemote(from))
          return SearchFrom(from, timestamp_ms, isolation, std::move(done));
        if (!found.ok()) return std::move(done)(ToClientError(found.status()));
        if (!found->has_value() && behind) return std::move(done)(StillWriting());
        if (!found->has_value()) return std::move(done)(FoundOffset());
        SearchBatch(**found, from, timestamp_ms, isolation, std::move(done));
      });
}

void OffsetSearch::SearchRemote(Offset from, int64_t timestamp_ms, Isolation isolation, Done done) {
  if (context_.remote == nullptr) return std::move(done)(LeaderIsNew());
  context_.remote->FindBatch(
      timestamp_ms, from,
      [this, from, timestamp_ms, isolation,
       done = std::move(done)](const absl::StatusOr<RemoteFound>& found) mutable {
        if (!found.ok()) return std::move(done)(found.status());
        if (!found->batch) {
          return SearchFrom(found->searched_until, timestamp_ms, isolation, std::move(done));
        }
        SearchBatch(*found->batch, from, timestamp_ms, isolation, std::move(done));
      });
}

// A batch's maximum timestamp may belong to a record that is below the log start offset or that
// compaction has removed. The search then continues after that batch.
void OffsetSearch::SearchBatch(const Bytes& batch, Offset from, int64_t timestamp_ms,
                               Isolation isolation, Done done) {
  const auto scan = [timestamp_ms, from](const Bytes& scanned) -> Position {
    if (timestamp_ms == kAnyDataRecord && RecordBatchView(scanned.data()).control()) {
      return std::optional<RecordPosition>();
    }
    return FirstAtOrAfter(scanned, timestamp_ms, from);
  };
  ScanBatch(
      batch, scan,
      [this, timestamp_ms, isolation, batch, done = std::move(done)](Position record) mutable {
        if (!record.ok()) return std::move(done)(record.status());
        if (*record) return std::move(done)(Found(batch, **record));
        context_.shard.executor().Post([this, timestamp_ms, isolation,
                                        next = RecordBatchView(batch.data()).next_offset(),
                                        done = std::move(done)]() mutable {
          SearchFrom(next, timestamp_ms, isolation, std::move(done));
        });
      });
}

// A compressed batch may be very large once decompressed, so it is scanned on the thread pool.
void OffsetSearch::ScanBatch(const Bytes& batch, absl::AnyInvocable<Position(const Bytes&)> scan,
                             absl::AnyInvocable<void(Position) &&> done) {
  if (RecordBatchView(batch.data()).codec_bits() == 0) return std::move(done)(scan(batch));
  context_.shard.heavy_pool().Submit([&home = context_.shard.executor(), batch,
                                      scan = std::move(scan), done = std::move(done)]() mutable {
    home.Post([done = std::move(done), found = scan(batch)]() mutable {
      std::move(done)(std::move(found));
    });
  });
}

}  // namespace garam
