#include "client/async/batch.h"

#include "common/clock.h"

namespace garam::async {

std::string BatchOf(const std::vector<KeyValue>& records, int64_t timestamp_ms,
                    const ProducerStamp& producer) {
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  for (size_t i = 0; i < records.size(); ++i) {
    AppendRecord(batch, i, records[i].key, records[i].value);
  }
  FinishBatch(batch, records.size(), timestamp_ms, producer);
  return batch;
}

std::string NumberedBatch(int64_t first, int64_t count, std::string_view value,
                          const ProducerStamp& producer) {
  std::vector<std::string> keys;
  for (int64_t i = 0; i < count; ++i) keys.push_back(std::to_string(first + i));
  std::vector<KeyValue> records;
  for (const std::string& key : keys) records.push_back({key, value});
  return BatchOf(records, SystemClock().WallMs(), producer);
}

}  // namespace garam::async
