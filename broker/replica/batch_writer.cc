#include "broker/replica/batch_writer.h"

#include <string>
#include <utility>

#include "common/records/batch_bytes.h"

namespace garam {

Bytes WriteBatch(const std::vector<KeyedRecord>& records, int64_t timestamp_ms,
                 const ProducerIdentity& producer) {
  std::string out(RecordBatchView::kHeaderBytes, '\0');
  for (size_t i = 0; i < records.size(); ++i) {
    const std::optional<Bytes>& value = records[i].value;
    AppendRecord(out, i, records[i].key.view(),
                 value ? std::optional(value->view()) : std::nullopt);
  }
  if (producer.id >= 0) {
    StoreBigEndian<uint16_t>(out.data() + RecordBatchView::kAttributesAt,
                             RecordBatchView::kTransactionalBit);
  }
  FinishBatch(out, records.size(), timestamp_ms, {producer.id, producer.epoch});
  return Bytes::Take(std::move(out));
}

}  // namespace garam
