#include "client/core/fetched_batches.h"

#include "common/records/restore.h"
#include "common/status.h"

namespace garam::client {
namespace {

bool EndsWithinFirstBatch(std::string_view fetched) {
  if (fetched.size() < RecordBatchView::kHeaderBytes) return true;
  const RecordBatchView batch(fetched.data());
  return batch.batch_length() > 0 && batch.size_bytes() > fetched.size();
}

}  // namespace

absl::StatusOr<std::optional<RecordBatchView>> TakeBatch(std::string_view& fetched) {
  if (EndsWithinFirstBatch(fetched)) return std::nullopt;
  ASSIGN_OR_RETURN(const RecordBatchView batch, FirstBatchOf(fetched));
  fetched.remove_prefix(batch.size_bytes());
  return batch;
}

std::optional<RecordBatchView> TakeUncheckedBatch(std::string_view& fetched) {
  if (EndsWithinFirstBatch(fetched)) return std::nullopt;
  const RecordBatchView batch(fetched.data());
  if (batch.batch_length() < 0 || batch.size_bytes() < RecordBatchView::kHeaderBytes) {
    return std::nullopt;
  }
  fetched.remove_prefix(batch.size_bytes());
  return batch;
}

}  // namespace garam::client
