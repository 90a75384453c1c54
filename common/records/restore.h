// The definitions that the broker and the commands share for restoring a topic
// (docs/design/backup.md).
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/records/batch_bytes.h"

namespace garam {

// While a topic has this configuration, it accepts RestoreRecords and rejects Produce.
inline constexpr char kRestoreIdConfig[] = "garam.restore.id";

// The number of batches that one RestoreRecords request may hold.
inline constexpr size_t kRestoreBatchesMax = 10'000;

// Restored offsets stay below this, so that offset arithmetic cannot overflow.
inline constexpr int64_t kRestoredOffsetMax = int64_t{1} << 62;

// The number of offsets that one batch can span.
inline constexpr int64_t kBatchOffsetsMax = std::numeric_limits<int32_t>::max();

// A batch without records that occupies the offsets [from, to): 1 to kBatchOffsetsMax of them.
std::string GapBatch(Offset from, Offset to, int64_t timestamp_ms);

// Returns the first batch of `bytes` after checking its length, magic, CRC and offsets. It does not
// read the records. kCorruptRecord.
absl::StatusOr<RecordBatchView> FirstBatchOf(std::string_view bytes);

// Checks that `batch`, a result of FirstBatchOf, belongs to no producer or transaction, and that
// its records are well-formed. As in a compacted log, the records may skip offsets, and there may
// be none. This decompresses the batch, so do not call it on an event loop. kCorruptRecord,
// kInvalidRecord, kRecordTooLarge.
absl::Status CheckRestoredBatch(const RecordBatchView& batch);

}  // namespace garam
