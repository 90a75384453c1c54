// Tracks the acknowledgements and reads of one partition, and the stalls between them.
//
// Records are numbered from 0 in the order in which they were sent. The producer reports
// acknowledgements and the consumer reports reads. At the end, Verify checks the log (checker.h).
//
// Threads: one. Times are nanoseconds of any one monotonic clock.
#pragma once

#include <cstdint>
#include <vector>

#include "cli/experiment/gap_tracker.h"
#include "cli/experiment/history.h"

namespace garam::experiment {

struct RecordCounts {
  int64_t acknowledged = 0;
  int64_t lost = 0;        // Acknowledged, but not in the log.
  int64_t duplicated = 0;  // Copies in the log beyond the first.
  int64_t reordered = 0;   // Not at the acknowledged offset, or before an earlier record.
  int64_t vanished = 0;    // Read, but not in the log at that offset.

  RecordCounts& operator+=(const RecordCounts& other);
};

class Ledger {
 public:
  struct Mark {
    int64_t at_ns = 0;
    int64_t records = 0;  // Acknowledged or read by this response.
  };
  struct Gaps {
    GapTracker::Window acknowledged;
    GapTracker::Window read;
  };

  explicit Ledger(int64_t start_ns) : acknowledged_gaps_(start_ns), read_gaps_(start_ns) {}

  // `run.epoch` is not needed.
  void OnAcknowledged(const Run& run, int64_t now_ns);
  // A produce request has failed with NOT_ENOUGH_REPLICAS.
  void OnRejected(int64_t now_ns) { rejected_.push_back({now_ns, 1}); }
  // `runs` are the records of one fetch response, and may be empty.
  void OnRead(const std::vector<Run>& runs, int64_t now_ns);
  // Another consumer has read these records. Verify checks them, but they do not end a stall.
  void OnReread(const std::vector<Run>& runs);

  // Returns the longest stalls since the last call.
  Gaps Cut(int64_t now_ns);

  const std::vector<Mark>& acknowledged() const { return acknowledged_; }
  const std::vector<Mark>& read() const { return read_; }
  // A mark counts one request.
  const std::vector<Mark>& rejected() const { return rejected_; }

  // Compares the records that were acknowledged or read with `log`, the final read.
  RecordCounts Verify(const Call& log) const;

 private:
  std::vector<Run> written_;
  std::vector<Run> seen_;  // By any consumer.
  std::vector<Mark> acknowledged_;
  std::vector<Mark> read_;
  std::vector<Mark> rejected_;
  GapTracker acknowledged_gaps_;
  GapTracker read_gaps_;
};

}  // namespace garam::experiment
