#include "client/backup/batches.h"

#include <algorithm>
#include <string>

#include "client/core/fetched_batches.h"
#include "common/records/batch_bytes.h"
#include "common/records/compression.h"
#include "common/records/marker_placeholder.h"
#include "common/records/record_cursor.h"
#include "common/records/record_stream.h"
#include "common/records/restore.h"
#include "common/status.h"

namespace garam::backup {
namespace {

// Returns the batch with -1 as its producer id, epoch and sequence, and without the transactional
// flag. If that changes the batch, the result is a view of `scratch`.
RecordBatchView WithoutProducer(const RecordBatchView& batch, std::string& scratch) {
  if (batch.producer_id() == -1 && batch.producer_epoch() == -1 && batch.base_sequence() == -1 &&
      !batch.transactional()) {
    return batch;
  }
  scratch = batch.bytes();
  std::fill(scratch.begin() + RecordBatchView::kProducerIdAt,
            scratch.begin() + RecordBatchView::kRecordCountAt, '\xff');
  StoreBigEndian<uint16_t>(
      scratch.data() + RecordBatchView::kAttributesAt,
      static_cast<uint16_t>(batch.attributes() & ~RecordBatchView::kTransactionalBit));
  SealBatch(scratch);
  return RecordBatchView(scratch.data());
}

// `at` is a variable-length number that has been parsed before.
size_t SkipVarint(std::string_view bytes, size_t at) {
  while (static_cast<uint8_t>(bytes[at]) >= 0x80) ++at;
  return at + 1;
}

// A record consists of its length, attributes, timestamp delta, offset delta and contents.
void AppendWithOffsetDelta(std::string_view record, int64_t offset_delta, std::string& out) {
  const size_t attributes_at = SkipVarint(record, 0);
  const size_t offset_delta_at = SkipVarint(record, attributes_at + 1);
  std::string body(record.substr(attributes_at, offset_delta_at - attributes_at));
  AppendVarint(body, offset_delta);
  body += record.substr(SkipVarint(record, offset_delta_at));
  AppendVarint(out, static_cast<int64_t>(body.size()));
  out += body;
}

// Appends the records of `batch` in the offsets [from, to) to `chunk`, as one batch.
absl::Status AppendRange(const RecordBatchView& batch, int64_t from, int64_t to, Chunk& chunk) {
  const int64_t base = batch.base_offset().value();
  from = std::max(from, base);
  to = std::min(to, batch.next_offset().value());
  if (from >= to || (batch.record_count() == 0 && !IsMarkerPlaceholder(batch)))
    return absl::OkStatus();
  if (from == base && Offset(to) == batch.next_offset()) {
    chunk.batches += batch.bytes();
    chunk.records += batch.record_count();
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckRestoredBatch(batch));
  std::string scratch;
  std::string records;
  int32_t count = 0;
  int64_t max_timestamp_ms = -1;
  RETURN_IF_ERROR(ForEachRecordFields(batch.bytes(), scratch, [&](const RecordFields& record) {
    const int64_t offset = base + record.offset_delta;
    if (offset < from || offset >= to) return true;
    AppendWithOffsetDelta(record.bytes, offset - from, records);
    max_timestamp_ms = std::max(max_timestamp_ms, TimestampOf(batch, record));
    ++count;
    return true;
  }));
  if (count == 0) return absl::OkStatus();
  std::string out(batch.bytes().substr(0, RecordBatchView::kHeaderBytes));
  out += Compress(static_cast<Compression>(batch.codec_bits()), records);
  StoreBigEndian<int64_t>(out.data(), from);
  StoreBigEndian<int32_t>(out.data() + RecordBatchView::kLastOffsetDeltaAt,
                          static_cast<int32_t>(to - from - 1));
  StoreBigEndian<int64_t>(out.data() + RecordBatchView::kMaxTimestampAt, max_timestamp_ms);
  StoreBigEndian<int32_t>(out.data() + RecordBatchView::kRecordCountAt, count);
  SealBatch(out);
  chunk.batches += out;
  chunk.records += count;
  return absl::OkStatus();
}

// The offset of the first record, at `from` or later, whose timestamp is after `time_ms`.
absl::StatusOr<std::optional<int64_t>> FirstOffsetAfter(const RecordBatchView& batch, int64_t from,
                                                        int64_t time_ms) {
  std::optional<int64_t> found;
  if (batch.max_timestamp_ms() <= time_ms) return found;
  RETURN_IF_ERROR(CheckRestoredBatch(batch));
  RETURN_IF_ERROR(ForEachRecordHead(batch.bytes(), [&](const RecordHead& record) {
    const int64_t offset = batch.base_offset().value() + record.offset_delta;
    if (offset >= from && TimestampOf(batch, record) > time_ms) found = offset;
    return !found;
  }));
  return found;
}

}  // namespace

absl::StatusOr<Chunk> CommittedChunk(std::string_view fetched, std::vector<AbortedStart> aborted,
                                     int64_t end, Position& position) {
  Chunk chunk{.from = position.offset};
  chunk.batches.reserve(fetched.size());
  client::AbortFilter filter(std::move(aborted));
  std::string scratch;
  while (fetched.size() > RecordBatchView::kMagicAt && position.offset < end) {
    const RecordBatchView next(fetched.data());
    if (next.magic() == 0 || next.magic() == 1) {
      return MakeError(Errc::kInvalidRecord,
                       "the records have a format from before Kafka 0.11, which is not supported");
    }
    ASSIGN_OR_RETURN(const std::optional<RecordBatchView> taken, client::TakeBatch(fetched));
    if (!taken) break;
    const RecordBatchView batch = *taken;
    const bool is_committed = filter.HasCommittedRecords(batch);
    if (batch.next_offset() <= Offset(position.offset)) continue;
    if (batch.base_offset() > Offset(position.offset) ||
        batch.record_count() <= batch.last_offset_delta()) {
      chunk.is_compacted = true;
    }
    if (batch.base_offset() >= Offset(end)) {
      // Compaction has removed the records before `end`. Their leader epoch is unknown.
      position = {end, -1};
      break;
    }
    if (batch.control() && batch.record_count() > 0) {
      chunk.batches += MarkerPlaceholder(std::max(batch.base_offset(), Offset(position.offset)),
                                         batch.max_timestamp_ms());
    } else if (is_committed && batch.record_count() > 0) {
      RETURN_IF_ERROR(AppendRange(WithoutProducer(batch, scratch), position.offset, end, chunk));
    }
    position = {std::min(batch.next_offset().value(), end),
                static_cast<int32_t>(batch.leader_epoch().value())};
  }
  chunk.to = position.offset;
  return chunk;
}

absl::StatusOr<bool> CutChunk(Chunk& chunk, int64_t from, std::optional<int64_t> until_ms) {
  if (from <= chunk.from && !until_ms) return false;
  Chunk kept{chunk.topic, chunk.partition, std::max(from, chunk.from), chunk.to};
  kept.is_deleted = chunk.is_deleted;
  std::optional<int64_t> later;
  RETURN_IF_ERROR(ForEachBatch(chunk, [&](const RecordBatchView& batch) -> absl::Status {
    if (until_ms && !later) {
      ASSIGN_OR_RETURN(later, FirstOffsetAfter(batch, kept.from, *until_ms));
      kept.to = later.value_or(kept.to);
    }
    return AppendRange(batch, kept.from, kept.to, kept);
  }));
  chunk = std::move(kept);
  return later.has_value();
}

absl::Status ForEachBatch(const Chunk& chunk,
                          absl::FunctionRef<absl::Status(const RecordBatchView&)> visit) {
  for (size_t at = 0; at < chunk.batches.size();) {
    const RecordBatchView batch(chunk.batches.data() + at);
    RETURN_IF_ERROR(visit(batch));
    at += batch.size_bytes();
  }
  return absl::OkStatus();
}

bool HasBatchBefore(const Chunk& chunk, int64_t time_ms) {
  for (size_t at = 0; at < chunk.batches.size();) {
    const RecordBatchView batch(chunk.batches.data() + at);
    const int64_t timestamp_ms = batch.max_timestamp_ms();
    if (batch.record_count() > 0 && timestamp_ms >= 0 && timestamp_ms < time_ms) return true;
    at += batch.size_bytes();
  }
  return false;
}

absl::Status ForEachBatchAndGap(const Chunk& chunk,
                                absl::FunctionRef<absl::Status(std::string_view batch)> visit) {
  Offset next(chunk.from);
  // A gap has the timestamp of its neighbour, so that segments roll and expire as without it.
  int64_t timestamp_ms = -1;
  const auto fill_up_to = [&](Offset end) -> absl::Status {
    while (next < end) {
      const Offset to = std::min(end, next + kBatchOffsetsMax);
      RETURN_IF_ERROR(visit(GapBatch(next, to, timestamp_ms)));
      next = to;
    }
    return absl::OkStatus();
  };
  const auto visit_with_gap = [&](const RecordBatchView& batch) -> absl::Status {
    timestamp_ms = batch.max_timestamp_ms();
    RETURN_IF_ERROR(fill_up_to(batch.base_offset()));
    next = batch.next_offset();
    return visit(batch.bytes());
  };
  RETURN_IF_ERROR(ForEachBatch(chunk, visit_with_gap));
  return fill_up_to(Offset(chunk.to));
}

}  // namespace garam::backup
