// A downloaded and verified block of a remote segment.
//
// Threads: any; it is immutable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "common/bytes.h"
#include "common/records/record_batch.h"
#include "common/types/transaction.h"
#include "storage/remote/trailer.h"

namespace garam::storage {

class Block {
 public:
  // Nothing if `bytes` are not those that `info` describes.
  static std::optional<Block> Verify(const BlockInfo& info, const Trailer& trailer, Bytes bytes);

  const BlockInfo& info() const { return info_; }
  // The aborted transactions that overlap the block.
  const std::vector<AbortedTransaction>& aborted() const { return aborted_; }

  // Returns whole batches, from the one that has `from`, up to `end` and `bytes_max`. With
  // `is_first_whole`, the first may exceed `bytes_max`. They are slices of what `take` returns for
  // the part of the block that has them: either a copy, or bytes that keep the block in memory.
  std::vector<Bytes> Read(Offset from, Offset end, size_t bytes_max, bool is_first_whole,
                          absl::FunctionRef<Bytes(const Bytes&)> take = std::identity()) const;
  // The first batch with records in [from, end) whose largest timestamp is at least `timestamp_ms`.
  std::optional<Bytes> FindByTimestamp(int64_t timestamp_ms, Offset from, Offset end) const;
  // The largest timestamp of the batches that end above `from`; -1 if there is none.
  int64_t MaxTimestamp(Offset from) const;

 private:
  struct IndexRow {
    Offset offset;
    size_t position = 0;
  };

  Block(const BlockInfo& info, Bytes bytes) : info_(info), bytes_(std::move(bytes)) {}

  // Visits the batches that end above `from` and at or below `end`, until `visit` returns false.
  void ForEachBatch(Offset from, Offset end,
                    absl::FunctionRef<bool(const RecordBatchView&, size_t position)> visit) const;

  BlockInfo info_;
  Bytes bytes_;
  std::vector<IndexRow> index_;
  std::vector<AbortedTransaction> aborted_;
};

}  // namespace garam::storage
