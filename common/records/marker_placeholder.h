// The batch that stands for a transaction marker in a backup and in RestoreRecords
// (docs/design/backup.md#markers). It has one offset, no records, the base timestamp -1 and the
// marker's time as its maximum timestamp. Release 0.2.0 treats it as a gap.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <string>

#include "common/records/restore.h"

namespace garam {

inline std::string MarkerPlaceholder(Offset offset, int64_t timestamp_ms) {
  std::string batch = GapBatch(offset, offset + 1, /*timestamp_ms=*/-1);
  StoreBigEndian<int64_t>(batch.data() + RecordBatchView::kMaxTimestampAt, timestamp_ms);
  SealBatch(batch);
  return batch;
}

inline bool IsMarkerPlaceholder(const RecordBatchView& batch) {
  return batch.record_count() == 0 && batch.last_offset_delta() == 0 &&
         batch.base_timestamp_ms() == -1 && batch.max_timestamp_ms() >= 0;
}

}  // namespace garam
