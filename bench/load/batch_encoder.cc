#include "bench/load/batch_encoder.h"

#include <algorithm>
#include <cstring>
#include <random>
#include <vector>

#include "client/async/batch.h"
#include "common/records/record_batch.h"

namespace garam::experiment {

std::string EncodeBatch(size_t records, size_t record_bytes, int64_t timestamp_ms, uint64_t seed) {
  std::mt19937_64 random(seed);
  std::string bytes(records * record_bytes, '\0');
  for (size_t i = 0; i < bytes.size(); i += sizeof(uint64_t)) {
    const uint64_t word = random();
    std::memcpy(bytes.data() + i, &word, std::min(sizeof(word), bytes.size() - i));
  }
  std::vector<async::KeyValue> values(records);
  for (size_t i = 0; i < records; ++i) {
    values[i].value = std::string_view(bytes).substr(i * record_bytes, record_bytes);
  }
  return async::BatchOf(values, timestamp_ms);
}

size_t RecordsPerBatch(size_t record_bytes, size_t batch_bytes) {
  // A record's own fields take at most 12 bytes at these sizes.
  const size_t overhead = 12;
  if (batch_bytes <= RecordBatchView::kHeaderBytes) return 1;
  return std::max<size_t>(
      1, (batch_bytes - RecordBatchView::kHeaderBytes) / (record_bytes + overhead));
}

}  // namespace garam::experiment
