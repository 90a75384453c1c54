#include "cli/experiment/history.h"

#include <string>

#include "client/core/fetched_batches.h"
#include "common/crc32c.h"
#include "common/records/record_batch.h"
#include "common/records/record_cursor.h"
#include "common/text/numbers.h"

namespace garam::experiment {

void Append(std::vector<Run>& runs, const Run& run) {
  if (!runs.empty()) {
    Run& last = runs.back();
    if (last.first != kCorrupt && last.epoch == run.epoch && last.first + last.count == run.first &&
        last.offset + last.count == run.offset) {
      last.count += run.count;
      return;
    }
  }
  runs.push_back(run);
}

std::vector<Run> TakeRuns(std::string_view records, int64_t& next_offset) {
  std::vector<Run> runs;
  std::string scratch;
  while (const std::optional<RecordBatchView> taken = client::TakeUncheckedBatch(records)) {
    const RecordBatchView batch = *taken;
    const bool is_intact = Crc32c(batch.checked_bytes()) == batch.crc();
    const auto add = [&](const RecordFields& record) {
      int64_t number = kCorrupt;
      if (!is_intact || !ParseNumber(record.key, number)) number = kCorrupt;
      const int64_t offset = batch.base_offset().value() + record.offset_delta;
      Append(runs, {offset, batch.leader_epoch().value(), number});
      return true;
    };
    // A parse error needs no handling: the checker reports the batch's records as missing.
    if (!batch.control()) ForEachRecordFields(batch.bytes(), scratch, add).IgnoreError();
    next_offset = batch.next_offset().value();
  }
  return runs;
}

}  // namespace garam::experiment
