// The responses that one connection has not sent yet, in order. A response consists of bytes in
// memory and of segment ranges, which go from the page cache to the socket without a copy.
//
// A range was verified when it was read. If it has left the page cache since, or if the client
// takes it slowly, the caller must load it, which verifies it again.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/asio/byte_stream.h"
#include "broker/gateway/request_counts.h"
#include "broker/partition/partition.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/memory_budget.h"

namespace garam {

// An encoded response. Each empty piece stands for the next of `ranges`.
struct ResponseFrame {
  std::vector<Bytes> pieces;
  std::vector<std::shared_ptr<const storage::SegmentRange>> ranges{};

  size_t size() const;
};

class ResponseQueue {
 public:
  // A range that is older must be loaded.
  static constexpr Duration kRangeAgeMax = Millis(1000);

  enum class Stop {
    kEmpty,
    kSocketFull,
    kLimit,     // It has sent `bytes_max`.
    kMustLoad,  // Load first_range(), and pass the result to ReplaceFirstRange.
  };

  explicit ResponseQueue(RequestCounts& counts) : counts_(counts) {}

  bool empty() const { return pieces_.empty(); }
  bool has_ranges() const { return ranges_ > 0; }
  size_t bytes() const { return bytes_; }
  // Since the construction.
  uint64_t sent_bytes() const { return sent_bytes_; }

  // Holds `charge` until the whole frame is sent. The frame must not be empty.
  void Push(ResponseFrame frame, MemoryBudget::Charge charge, int16_t api_key, MonoTime ready_at);
  // Never waits. Returns the stream's errors.
  absl::StatusOr<Stop> Send(ByteStream& stream, size_t bytes_max, const Clock& clock);
  void Clear();

  // These need has_ranges().
  std::shared_ptr<const storage::SegmentRange> first_range();
  void ReplaceFirstRange(Bytes loaded);

 private:
  struct Piece {
    Bytes bytes;  // Empty if there is a range.
    std::shared_ptr<const storage::SegmentRange> range;
    size_t size;
    MonoTime ready_at;
    // Only the last piece of a response has these.
    MemoryBudget::Charge charge{};
    int16_t api_key = -1;
  };

  Piece& FirstRangePiece();
  absl::StatusOr<size_t> SendBytes(ByteStream& stream, size_t bytes_max);
  void DropSent(size_t bytes, MonoTime now);

  RequestCounts& counts_;
  std::deque<Piece> pieces_;
  size_t sent_of_first_ = 0;
  size_t ranges_ = 0;
  size_t bytes_ = 0;
  uint64_t sent_bytes_ = 0;
};

}  // namespace garam
