#include "client/backup/log_sample.h"

#include <algorithm>
#include <string>

#include "client/backup/batches.h"
#include "common/crc32c.h"
#include "common/records/record_cursor.h"

namespace garam::backup {

absl::Status LogSample::Add(const Chunk& chunk) {
  if (chunk.is_deleted || chunk.is_compacted) incomplete_below_ = chunk.to;
  std::string scratch;
  return ForEachBatch(chunk, [&](const RecordBatchView& batch) {
    return ForEachRecordFields(batch.bytes(), scratch, [&](const RecordFields& record) {
      const uint32_t of_time = Crc32c(std::to_string(TimestampOf(batch, record)));
      const uint32_t of_key = record.has_key ? Crc32c(record.key, of_time) : of_time;
      checksums_[batch.base_offset().value() + record.offset_delta] =
          record.value ? Crc32c(*record.value, of_key) : of_key;
      return true;
    });
  });
}

bool LogSample::FitsInto(const LogSample& other) const {
  return std::ranges::all_of(checksums_, [&](const auto& record) {
    const auto found = other.checksums_.find(record.first);
    return found == other.checksums_.end() ? record.first < other.incomplete_below_
                                           : found->second == record.second;
  });
}

}  // namespace garam::backup
