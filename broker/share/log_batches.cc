#include "broker/share/log_batches.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "common/records/batch_bytes.h"
#include "common/records/record_batch.h"
#include "common/records/record_cursor.h"

namespace garam {

std::vector<LogBatch> LogBatchesOf(const ReadResult& read) {
  // The first offset of each aborted transaction, by its producer and its last offset.
  std::map<std::pair<int64_t, Offset>, Offset> aborted;
  for (const AbortedTransaction& each : read.aborted) {
    aborted.emplace(std::pair(each.producer_id, each.last_offset), each.first_offset);
  }
  const auto is_aborted = [&aborted](const RecordBatchView& batch) {
    const auto next = aborted.lower_bound({batch.producer_id(), batch.base_offset()});
    return batch.transactional() && next != aborted.end() &&
           next->first.first == batch.producer_id() && next->second <= batch.base_offset();
  };
  std::vector<LogBatch> batches;
  batches.reserve(read.batches.size());
  for (const Bytes& bytes : read.batches) {
    const RecordBatchView batch(bytes.data());
    batches.push_back({batch.base_offset(), batch.last_offset(),
                       !batch.control() && batch.record_count() > 0 && !is_aborted(batch)});
  }
  return batches;
}

std::vector<Bytes> BatchesWith(std::vector<Bytes> batches, std::span<const AcquiredRange> ranges) {
  std::erase_if(batches, [ranges](const Bytes& bytes) {
    const RecordBatchView batch(bytes.data());
    const auto range =
        std::ranges::lower_bound(ranges, batch.base_offset(), {}, &AcquiredRange::last);
    return range == ranges.end() || range->first > batch.last_offset();
  });
  return batches;
}

Bytes BatchWithOnly(Bytes batch, Offset offset) {
  const RecordBatchView header(batch.data());
  if (header.codec_bits() != 0 || header.record_count() <= 1) return batch;
  // A new checksum would hide the damage from the client.
  if (Crc32c(header.checked_bytes()) != header.crc()) return batch;
  RecordCursor cursor(batch.view().substr(RecordBatchView::kHeaderBytes));
  for (RecordFields record; !cursor.at_end() && cursor.Next(record);) {
    if (header.base_offset() + record.offset_delta != offset) continue;
    std::string cut(batch.view().substr(0, RecordBatchView::kHeaderBytes));
    cut += record.bytes;
    StoreBigEndian<int32_t>(cut.data() + RecordBatchView::kRecordCountAt, 1);
    SealBatch(cut);
    return Bytes::Take(std::move(cut));
  }
  return batch;
}

// A read that ends with the last acquired batch lets the log continue there without its index. An
// exact fetch may begin inside a batch. A small read costs no less than one of kReadBytesMin, and
// would miss batches of uneven sizes.
size_t ReadSizeEstimate::BytesFor(const AcquireLimits& limits) const {
  constexpr size_t kReadBytesMin = 8 << 10;
  const size_t records = std::min(static_cast<size_t>(limits.records_max), kShareRangesMax);
  const size_t batches = (records + batch_records_ - 1) / batch_records_ +
                         (limits.mode == AcquireMode::kRecordLimit ? 1 : 0);
  return std::max(batches * batch_bytes_ + batch_bytes_ / 2, kReadBytesMin);
}

void ReadSizeEstimate::Observe(const ReadResult& read) {
  size_t records = 0;
  for (const Bytes& batch : read.batches) {
    records += static_cast<size_t>(RecordBatchView(batch.data()).record_count());
  }
  if (records == 0) return;
  batch_records_ = std::max<size_t>(records / read.batches.size(), 1);
  batch_bytes_ = read.bytes / read.batches.size() + 1;
}

}  // namespace garam
