// Converts between the batches of a read and the offsets of a window. Pure.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/share/delivery_window.h"

namespace garam {

// One element per batch of `read`.
std::vector<LogBatch> LogBatchesOf(const ReadResult& read);

// Those of `batches` that contain an offset of `ranges`.
std::vector<Bytes> BatchesWith(std::vector<Bytes> batches, std::span<const AcquiredRange> ranges);

// Removes all other records from the batch, as compaction would. Returns the whole batch if it is
// compressed or damaged, or has no record at `offset`.
Bytes BatchWithOnly(Bytes batch, Offset offset);

// Estimates the bytes to read for a number of records. Clients ask for up to 50 MB, but acquire a
// few hundred records.
class ReadSizeEstimate {
 public:
  size_t BytesFor(const AcquireLimits& limits) const;
  void Observe(const ReadResult& read);

 private:
  size_t batch_records_ = 64;
  size_t batch_bytes_ = 16 << 10;
};

}  // namespace garam
