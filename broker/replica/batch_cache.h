// The recent batches of a shard's partitions, as the buffers that came in: tail reads are served
// from memory, older ones from the segment files.
//
// One budget for the shard; the oldest batch of any partition goes first. The pinned buffer is what
// counts, so callers copy small batches out of large buffers before they add them.
//
// Threads: the shard's. Ownership: the cache outlives its PartitionTails.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"

namespace garam {

class PartitionTail;

class BatchCache {
 public:
  explicit BatchCache(size_t bytes_max) : bytes_max_(bytes_max) {}
  BatchCache(const BatchCache&) = delete;
  BatchCache& operator=(const BatchCache&) = delete;

  // What a cached batch takes in memory beside its own bytes, more or less.
  static constexpr size_t kBatchOverheadBytes = 128;

  // Of the batches alone.
  size_t bytes() const { return bytes_; }

 private:
  friend class PartitionTail;
  using Order = std::list<PartitionTail*>;  // The owner of each batch, oldest first.

  Order::iterator Add(PartitionTail* tail, size_t bytes);
  void Remove(Order::iterator place, size_t bytes);
  void EvictExcess();

  size_t bytes_max_;
  size_t bytes_ = 0;
  Order order_;
};

// The cached run of one partition: contiguous in offsets, ending at the newest batch.
class PartitionTail {
 public:
  explicit PartitionTail(BatchCache& cache) : cache_(cache) {}
  ~PartitionTail() { Clear(); }
  PartitionTail(const PartitionTail&) = delete;
  PartitionTail& operator=(const PartitionTail&) = delete;

  // Adds the batch that covers [base, next). A gap to what is cached empties the run first.
  void Add(Offset base, Offset next, Bytes batch);
  // Drops batches that end above `next`: they were truncated.
  void TruncateTo(Offset next);
  // Drops batches that begin below `offset`: the log has others there.
  void DropBefore(Offset offset);
  void Clear();

  // Whether the batch that holds `offset` is cached.
  bool Covers(Offset offset) const;
  // Batches from the one that holds `from`, ending at or below `end`; `from` must be covered. At
  // least one batch when `first_whole`, then up to `bytes_max`. Adds what it took to `*bytes`.
  std::vector<Bytes> Read(Offset from, Offset end, size_t bytes_max, bool first_whole,
                          size_t* bytes) const;
  // The bytes that Read would take, in logarithmic time.
  size_t BytesToRead(Offset from, Offset end, size_t bytes_max, bool first_whole) const;

 private:
  friend class BatchCache;
  struct Batch {
    Offset base;
    Offset next;
    BatchCache::Order::iterator place;
    Bytes bytes;
    size_t bytes_through;  // The size of the run up to its end, with the evicted batches.
  };

  void EvictFront();
  size_t PositionOf(Offset offset) const;

  BatchCache& cache_;
  std::deque<Batch> batches_;
};

}  // namespace garam
