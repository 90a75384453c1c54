// Cuts a connection's stream into frames, and charges them by what has arrived of them.
//
// What one recv brings lies in a scratch buffer that the whole shard shares; whole frames in it are
// copied once, into one buffer of exactly their size. The frame that goes on beyond it gets a
// buffer of its own, into which the following recv writes directly. That buffer is at most four
// times as large as what has come, whatever the frame's length says. So nothing pins more memory
// than it brought, an idle connection holds next to none, and large requests are hardly copied.
//
// Threads: one shard. No I/O.
#pragma once

#include <cstddef>
#include <deque>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "broker/gateway/incoming_memory.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/memory_budget.h"

namespace garam {

// A request as it came in, without its length. `charge` dies with the request's answer.
struct Frame {
  Bytes bytes;
  MemoryBudget::Charge charge;
  MonoTime whole_at{};  // The connection's to set.
};

// kInvalidRequest unless the length is from 1 to `bytes_max`, which the setting `key` configures.
absl::Status CheckFrameLength(int32_t length, size_t bytes_max, const char* key);

class FrameAssembler {
 public:
  // `whole` is charged with frames that are, `incoming` with the one under way. Both outlive this.
  FrameAssembler(MemoryBudget& whole, IncomingMemory& incoming, size_t frame_bytes_max)
      : whole_(whole), incoming_(incoming), frame_bytes_max_(frame_bytes_max) {}

  // A frame has begun that does not fit into one recv.
  bool under_way() const { return frame_bytes_ > 0; }
  // Where the next bytes of the stream go first; empty when no such frame is under way.
  std::span<char> direct() { return {partial_.data() + filled_, partial_.capacity() - filled_}; }
  // Whether bytes behind direct() may be received in the same call.
  bool takes_more() const { return partial_.capacity() == frame_bytes_; }

  // The next bytes of the stream: `direct_bytes` of them in direct(), then `more`. Appends the
  // frames that are whole now. kInvalidRequest when a length is not acceptable: the stream is lost.
  absl::Status Received(size_t direct_bytes, std::string_view more, std::deque<Frame>& frames);

  // What the frame under way lacks to go on; until Grant nothing more may be received.
  size_t wanted_bytes() const { return wanted_bytes_; }
  // `share` holds wanted_bytes().
  void Grant(IncomingMemory::Share share);
  // The frame under way has more than there is, and others may wait for its end.
  bool beyond() const { return share_.over_limit(); }

 private:
  absl::Status CheckLength(int32_t length) const;
  // A frame gets under way, of which `first` and then `second` have arrived.
  void Begin(std::string_view first, std::string_view second, size_t length);
  // Takes off `more` what belongs to the frame that begins in tail_.
  absl::Status ContinueTail(std::string_view& more, std::deque<Frame>& frames);
  void Finish(std::deque<Frame>& frames);
  // The buffer is full: makes it larger, or notes what that needs.
  void Grow();
  void Enlarge(size_t bytes);

  MemoryBudget& whole_;
  IncomingMemory& incoming_;
  const size_t frame_bytes_max_;
  size_t frame_bytes_ = 0;  // Of the frame under way.
  MutableBuffer partial_;   // What has come of it, and room for more.
  size_t filled_ = 0;
  IncomingMemory::Share share_;  // For partial_.
  size_t wanted_bytes_ = 0;
  std::string tail_;  // The beginning of a frame, a few KiB at most.
};

}  // namespace garam
