#include "common/records/transaction_marker.h"

#include <string>

#include "common/byte_codec.h"
#include "common/records/batch_bytes.h"
#include "common/records/record_cursor.h"

namespace garam {
namespace {

constexpr int16_t kMarkerVersion = 0;

}  // namespace

Bytes EncodeMarker(const TransactionMarker& marker, int64_t timestamp_ms) {
  std::string key;
  ByteWriter key_writer(key);
  key_writer.Put(kMarkerVersion);
  key_writer.Put(static_cast<int16_t>(marker.result));
  std::string value;
  ByteWriter value_writer(value);
  value_writer.Put(kMarkerVersion);
  value_writer.Put(marker.coordinator_epoch);
  if (marker.decision_offset >= Offset(0)) value_writer.Put(marker.decision_offset.value());
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  StoreBigEndian<uint16_t>(batch.data() + RecordBatchView::kAttributesAt,
                           RecordBatchView::kTransactionalBit | RecordBatchView::kControlBit);
  AppendRecord(batch, 0, key, value);
  FinishBatch(batch, 1, timestamp_ms, {.id = marker.producer_id, .epoch = marker.producer_epoch});
  return Bytes::Take(std::move(batch));
}

std::optional<TransactionMarker> DecodeMarker(std::string_view batch) {
  const RecordBatchView header(batch.data());
  if (!header.control() || header.producer_id() < 0) return std::nullopt;
  TransactionMarker marker{.producer_id = header.producer_id(),
                           .producer_epoch = header.producer_epoch()};
  if (header.record_count() == 0) return marker;
  RecordFields record;
  if (header.codec_bits() != 0 || !RecordCursor(header.records()).Next(record)) return std::nullopt;
  ByteReader key(record.key);
  key.Get<int16_t>();  // Later versions only add fields.
  const auto result = key.Get<int16_t>();
  ByteReader value(record.value.value_or(""));
  value.Get<int16_t>();
  marker.coordinator_epoch = value.Get<int32_t>();
  if (value.left() >= sizeof(int64_t)) marker.decision_offset = Offset(value.Get<int64_t>());
  if (!key.ok() || !value.ok() || result < 0 || result > 1) return std::nullopt;
  marker.result = static_cast<TransactionResult>(result);
  return marker;
}

}  // namespace garam
