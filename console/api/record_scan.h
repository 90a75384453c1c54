// Reads a range of a partition forward or backward, one window of offsets at a time.
//
// Kafka's protocol only reads forward. A backward scan therefore guesses how many offsets fit into
// a window, and corrects the guess from what it reads.
//
// Threads: one.
// Errors:  those of browse::ReadRange. An error leaves the scan where it was.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "absl/status/statusor.h"
#include "client/browse/filter.h"
#include "client/browse/reader.h"
#include "console/api/record_renderer.h"

namespace garam::console {

// What the scans of one request share.
struct ScanContext {
  client::Client& client;
  RecordRenderer& renderer;
  const browse::Topic& topic;
  bool is_backward = false;
  client::Time deadline;             // A window ends early after this working time.
  browse::Filter* filter = nullptr;  // Null selects every record.
  browse::Parts parts{};

  int64_t bytes_read = 0;
  int64_t unexamined_records = 0;  // Match::kUnknown, and dead letters without their value.
  int64_t undecoded_records = 0;   // Those in which the filter saw bytes that could not be decoded.
};

class PartitionScan {
 public:
  explicit PartitionScan(const browse::Range& range) : unread_(range) {}

  // Reads one window, and keeps at most `count` (> 0) of its records. Requires NeedsWindow().
  // Returns whether the scan has advanced. If not, the window was too large, and the next one has
  // at most half its offsets. A window of one offset is never too large.
  absl::StatusOr<bool> ReadWindow(ScanContext& context, size_t count);

  int32_t partition() const { return unread_.partition; }
  bool NeedsWindow() const { return found_.empty() && unread_.from < unread_.to; }
  bool has_record() const { return !found_.empty(); }
  // These two require has_record().
  int64_t next_timestamp_ms() const { return found_.front().timestamp_ms; }
  boost::json::object TakeRecord();
  // The offsets that have been neither taken nor passed over.
  browse::Range Rest(bool is_backward) const;

 private:
  struct Found {
    int64_t offset;
    int64_t timestamp_ms;
    boost::json::object json;
  };

  absl::Status ReadForward(ScanContext& context, size_t count);
  absl::StatusOr<bool> TryBackward(ScanContext& context, size_t count);

  browse::Range unread_;
  std::deque<Found> found_;  // In the direction of the scan.
  int64_t span_ = 0;         // The offsets that the next window should have.
};

}  // namespace garam::console
