#include "common/records/restore.h"

#include "absl/strings/str_cat.h"
#include "common/records/decompressor.h"
#include "common/records/record_cursor.h"
#include "common/records/record_stream.h"
#include "common/status.h"

namespace garam {
namespace {

absl::Status InvalidBatch(const RecordBatchView& batch, const char* problem) {
  return MakeError(Errc::kInvalidRecord,
                   absl::StrCat("the batch at offset ", batch.base_offset().value(), " ", problem));
}

// `records` is a RecordCursor with RecordFields, or a RecordStream with RecordHead.
template <class Record, class Records>
absl::Status CheckRestoredRecords(const RecordBatchView& batch, Records& records) {
  Record record;
  int32_t previous_delta = -1;
  for (int32_t i = 0; i < batch.record_count(); ++i) {
    if (!records.Next(record)) return InvalidBatch(batch, "has a malformed record");
    if (record.offset_delta <= previous_delta || record.offset_delta > batch.last_offset_delta()) {
      return InvalidBatch(batch, "has a record whose offset is out of order");
    }
    previous_delta = record.offset_delta;
  }
  return records.at_end() ? absl::OkStatus()
                          : InvalidBatch(batch, "has extra bytes after its last record");
}

}  // namespace

std::string GapBatch(Offset from, Offset to, int64_t timestamp_ms) {
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  FinishBatch(batch, /*count=*/0, timestamp_ms);
  StoreBigEndian<int64_t>(batch.data(), from.value());
  StoreBigEndian<int32_t>(batch.data() + RecordBatchView::kLastOffsetDeltaAt,
                          static_cast<int32_t>(to.value() - from.value() - 1));
  SealBatch(batch);
  return batch;
}

absl::StatusOr<RecordBatchView> FirstBatchOf(std::string_view bytes) {
  constexpr int32_t kLengthMin =
      RecordBatchView::kHeaderBytes - RecordBatchView::kLengthPrefixBytes;
  const RecordBatchView batch(bytes.data());
  if (bytes.size() < RecordBatchView::kHeaderBytes || batch.batch_length() < kLengthMin ||
      batch.size_bytes() > bytes.size()) {
    return MakeError(Errc::kCorruptRecord, "a record batch is truncated");
  }
  if (batch.magic() != RecordBatchView::kMagic) {
    return MakeError(Errc::kCorruptRecord, "a record batch does not have magic 2");
  }
  if (Crc32c(batch.checked_bytes()) != batch.crc()) {
    return MakeError(Errc::kCorruptRecord, "the CRC of a record batch is wrong");
  }
  if (batch.base_offset() < Offset(0) || batch.base_offset() >= Offset(kRestoredOffsetMax) ||
      batch.last_offset_delta() < 0 || batch.last_offset_delta() >= kBatchOffsetsMax ||
      batch.record_count() < 0) {
    return MakeError(Errc::kCorruptRecord, "a record batch has invalid offsets");
  }
  return batch;
}

absl::Status CheckRestoredBatch(const RecordBatchView& batch) {
  constexpr uint16_t kDeleteHorizonAttribute = 0x40;
  constexpr uint16_t kAllowedAttributes =
      RecordBatchView::kCodecBits | RecordBatchView::kLogAppendTimeBit | kDeleteHorizonAttribute;
  if ((batch.attributes() & ~kAllowedAttributes) != 0) {
    return InvalidBatch(batch, "is transactional or has unknown attributes");
  }
  if (batch.producer_id() != -1 || batch.producer_epoch() != -1 || batch.base_sequence() != -1) {
    return InvalidBatch(batch, "belongs to a producer");
  }
  const auto codec = static_cast<Compression>(batch.codec_bits());
  if (codec > Compression::kZstd) return InvalidBatch(batch, "has an unknown compression codec");
  if (codec == Compression::kNone) {
    RecordCursor records(batch.records());
    return CheckRestoredRecords<RecordFields>(batch, records);
  }
  RecordStream records(NewDecompressor(codec, batch.records(), kDecompressedBytesMax));
  const absl::Status status = CheckRestoredRecords<RecordHead>(batch, records);
  return records.status().ok() ? status : records.status();
}

}  // namespace garam
