// Splits the records of a fetch response into batches. A response can end within a batch, which the
// next fetch returns again.
//
// Threads:   any. Pure.
// Ownership: a batch is a view of the bytes that it was taken from.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/records/record_batch.h"

namespace garam::client {

// Removes the first batch from `fetched`. Returns nothing if `fetched` ends before that batch does,
// and kCorruptRecord if its length, magic, CRC or offsets are wrong.
absl::StatusOr<std::optional<RecordBatchView>> TakeBatch(std::string_view& fetched);

// The same, but checks only the length. Returns nothing if that is too small for a batch.
std::optional<RecordBatchView> TakeUncheckedBatch(std::string_view& fetched);

}  // namespace garam::client
