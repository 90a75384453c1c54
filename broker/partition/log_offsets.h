// The positions of a replica's log in Kafka offsets. Raft commits entries by index; this class
// converts the commit index to the high watermark.
//
// Threads: the partition's shard; no I/O.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "common/ids.h"
#include "common/types/log_entry.h"

namespace garam {

class LogOffsets {
 public:
  // Call it when the log is opened. `last` is its last index and `next` its log end offset. The
  // high watermark stays at `start` until the commit index is known.
  void Open(Offset start, LogIndex last, Offset next);
  // Tells where an entry ends that was in the log when it was opened. Call it after Open.
  void AddBoundary(LogIndex index, Offset next);
  // Call it when a segment copy from the leader has replaced the log.
  void Replace(LogIndex last, Offset next);

  // The offset that the next record gets. It exceeds appended() while a leader has proposed records
  // that are not in the log yet.
  Offset next() const { return next_; }
  Offset appended() const { return appended_; }
  Offset high_watermark() const { return high_watermark_; }
  // A committed entry that ends at the high watermark; 0 if none is known.
  LogIndex high_watermark_index() const { return high_watermark_index_; }
  // The commit index of the last OnCommitted. Raft's own is ahead until the replica is drained.
  LogIndex commit_index() const { return commit_index_; }

  // A leader has proposed records up to `next`.
  void OnProposed(Offset next) { next_ = next; }
  // Call it when the leadership ends. Frees the offsets of proposals that never reached the log.
  void DropProposed() { next_ = appended_; }

  // See ReplicaEvents.
  void OnAppended(const std::vector<LogEntry>& entries);
  void OnTruncated(LogIndex from, Offset next);
  // Returns the size of the batches that became visible, or 0 if the high watermark did not move.
  size_t OnCommitted(LogIndex commit);

 private:
  // The log end offset after one entry, and the size of the entry's batch.
  struct Boundary {
    LogIndex index;
    Offset next;
    size_t bytes;
  };

  Offset next_;
  Offset appended_;
  Offset high_watermark_;
  LogIndex high_watermark_index_;
  LogIndex commit_index_;
  std::deque<Boundary> boundaries_;  // Entries not known to be committed, in log order.
};

}  // namespace garam
