// The bytes of v2 record batches, for those who put them together.
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/crc32c.h"
#include "common/endian.h"
#include "common/records/record_batch.h"

namespace garam {

// A number of variable length, zigzag: lengths, deltas and counts of records.
inline void AppendVarint(std::string& out, int64_t value) {
  auto raw = (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
  for (; raw >= 0x80; raw >>= 7) out.push_back(static_cast<char>(raw | 0x80));
  out.push_back(static_cast<char>(raw));
}

struct HeaderView {
  std::string_view key;
  std::string_view value;
};

// Appends a record with its batch's first timestamp. An absent key or value is null.
inline void AppendRecord(std::string& out, size_t position, std::optional<std::string_view> key,
                         std::optional<std::string_view> value,
                         std::span<const HeaderView> headers = {}) {
  std::string body(1, '\0');  // Attributes: none is defined.
  body.reserve(key.value_or("").size() + value.value_or("").size() + 32);
  AppendVarint(body, 0);  // Timestamp delta.
  AppendVarint(body, static_cast<int64_t>(position));
  for (const std::optional<std::string_view>& bytes : {key, value}) {
    AppendVarint(body, bytes ? static_cast<int64_t>(bytes->size()) : -1);
    body += bytes.value_or("");
  }
  AppendVarint(body, static_cast<int64_t>(headers.size()));
  for (const HeaderView& header : headers) {
    for (const std::string_view bytes : {header.key, header.value}) {
      AppendVarint(body, static_cast<int64_t>(bytes.size()));
      body += bytes;
    }
  }
  AppendVarint(out, static_cast<int64_t>(body.size()));
  out += body;
}

// Sets the length and the checksum of a batch that has everything else.
inline void SealBatch(std::string& batch) {
  constexpr size_t kLengthAt = 8;
  constexpr size_t kCrcAt = 17;
  StoreBigEndian<int32_t>(batch.data() + kLengthAt,
                          static_cast<int32_t>(batch.size() - RecordBatchView::kLengthPrefixBytes));
  StoreBigEndian<uint32_t>(batch.data() + kCrcAt,
                           Crc32c(std::string_view(batch).substr(RecordBatchView::kCrcStart)));
}

// What an idempotent producer stamps a batch with.
struct ProducerStamp {
  int64_t id = -1;
  int16_t epoch = -1;
  int32_t sequence = -1;  // Of the first record.
};

// Fills in the header before the `count` records of a batch that is not compressed. Base offset and
// leader epoch are the leader's to patch.
inline void FinishBatch(std::string& batch, size_t count, int64_t timestamp_ms,
                        const ProducerStamp& producer = {}) {
  char* const at = batch.data();
  StoreBigEndian<int32_t>(at + 12, -1);
  at[16] = static_cast<char>(RecordBatchView::kMagic);
  StoreBigEndian<int32_t>(at + 23, static_cast<int32_t>(count) - 1);
  StoreBigEndian<int64_t>(at + 27, timestamp_ms);
  StoreBigEndian<int64_t>(at + 35, timestamp_ms);
  StoreBigEndian<int64_t>(at + 43, producer.id);
  StoreBigEndian<int16_t>(at + 51, producer.epoch);
  StoreBigEndian<int32_t>(at + 53, producer.sequence);
  StoreBigEndian<int32_t>(at + 57, static_cast<int32_t>(count));
  SealBatch(batch);
}

}  // namespace garam
