#include "client/backup/live_keys.h"

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>

#include "client/backup/batches.h"
#include "common/records/record_cursor.h"

namespace garam::backup {

bool LiveKeys::Covers(int32_t partition) const {
  const auto index = static_cast<uint64_t>(partition);
  return index < source_starts_.size() && index >= first_ / ids_per_partition_ &&
         index <= last_ / ids_per_partition_;
}

absl::Status LiveKeys::ForEachKeyInRange(const Chunk& chunk, KeyVisitor visit) const {
  const uint64_t base_id = static_cast<uint64_t>(chunk.partition) * ids_per_partition_;
  std::string scratch;
  return ForEachBatch(chunk, [&](const RecordBatchView& batch) {
    return ForEachRecordFields(batch.bytes(), scratch, [&](const RecordFields& record) {
      const uint64_t id = base_id + std::hash<std::string_view>()(record.key) % ids_per_partition_;
      if (record.has_key && id >= first_ && id <= last_) {
        visit(id, batch.base_offset().value() + record.offset_delta, record.value.has_value());
      }
      return true;
    });
  });
}

void LiveKeys::HalveRange() {
  last_ = first_ + (last_ - first_) / 2;
  absl::erase_if(offsets_, [this](const auto& entry) { return entry.first > last_; });
}

absl::Status LiveKeys::AddCopied(const Chunk& chunk) {
  return ForEachKeyInRange(chunk, [this](uint64_t id, int64_t offset, bool has_value) {
    if (has_value) {
      offsets_[id] = offset;
    } else {
      offsets_.erase(id);
    }
    while (offsets_.size() > keys_max_) HalveRange();
  });
}

absl::Status LiveKeys::RemoveThoseInSource(const Chunk& chunk) {
  if (chunk.is_deleted) source_starts_[static_cast<size_t>(chunk.partition)] = chunk.to;
  return ForEachKeyInRange(chunk, [this](uint64_t id, int64_t, bool) { offsets_.erase(id); });
}

bool LiveKeys::HasDeletedKey() const {
  return std::any_of(offsets_.begin(), offsets_.end(), [this](const auto& entry) {
    return entry.second >= source_starts_[entry.first / ids_per_partition_];
  });
}

bool LiveKeys::NextRange() {
  if (last_ == UINT64_MAX) return false;
  const uint64_t width = last_ - first_;
  first_ = last_ + 1;
  last_ = first_ + std::min(width, UINT64_MAX - first_);
  offsets_.clear();
  return true;
}

}  // namespace garam::backup
