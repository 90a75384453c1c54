// The three ends of a log (log.h): durable <= written <= appended. Each end is the place just after
// an entry, together with the `seq` of the last LogWrite that it covers. Log moves the appended
// end, and WritePipeline raises the other two. This class does no I/O.
//
// Threads:   the log's executor.
// Ownership: `dir`, which names the log in failed checks, outlives it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "common/ids.h"
#include "storage/format/frame.h"
#include "storage/log/log_rows.h"

namespace garam::storage {

class LogEnds {
 public:
  // The appended end at the start of a job, and the unsynced data before it.
  struct Target {
    LogPoint end;
    uint64_t seq = 0;
    size_t unsynced_bytes = 0;
    int64_t unsynced_records = 0;

    // Does nothing if `end` is not above `limit`.
    void LowerTo(const LogPoint& limit);
  };

  explicit LogEnds(const std::string& dir) : dir_(dir) {}

  const LogPoint& appended() const { return appended_; }
  const LogPoint& written() const { return written_; }
  const LogPoint& durable() const { return durable_; }
  uint64_t appended_seq() const { return appended_seq_; }
  uint64_t written_seq() const { return written_seq_; }
  uint64_t durable_seq() const { return durable_seq_; }
  // These include entries that were truncated before their sync.
  size_t unsynced_bytes() const { return unsynced_bytes_; }
  int64_t unsynced_records() const { return unsynced_records_; }
  Target target() const { return {appended_, appended_seq_, unsynced_bytes_, unsynced_records_}; }
  // Where the appended entry `index` begins, or nothing if it has been written.
  std::optional<LogPoint> FindUnwritten(LogIndex index) const;

  // Sets all three ends to `end`. Earlier writes count as durable.
  void Reset(const LogPoint& end);
  // The changes that follow belong to the write `seq`.
  void BeginWrite(uint64_t seq);
  // Moves the appended end past the frame of one entry.
  void Append(const Frame& frame);
  // Moves the appended end to the first entry of a new segment.
  void BeginSegment(const LogPoint& first) { appended_ = first; }
  // Lowers every end that is above `end`, which is where the entry `from` begins.
  void Truncate(LogIndex from, const LogPoint& end);

  void RaiseWritten(const LogPoint& end, uint64_t seq);
  void RaiseDurable(const Target& target);

 private:
  const std::string& dir_;
  LogPoint appended_;
  LogPoint written_;
  LogPoint durable_;
  uint64_t appended_seq_ = 0;
  uint64_t written_seq_ = 0;
  uint64_t durable_seq_ = 0;
  std::deque<LogPoint> unwritten_;  // Where each entry above the written end begins, in order.
  size_t unsynced_bytes_ = 0;
  int64_t unsynced_records_ = 0;
};

}  // namespace garam::storage
