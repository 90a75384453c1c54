// A core's term and vote, whether they are durable yet, and the messages that wait until they are.
//
// Threads: its core's.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "common/types/hard_state.h"
#include "raft/ready.h"

namespace garam::raft {

class HardStateTracker {
 public:
  explicit HardStateTracker(HardState durable) : current_(durable) {}

  const HardState& current() const { return current_; }
  bool is_durable() const { return durable_version_ >= version_; }

  // `state` has a higher term, or the first vote of the current one.
  void Set(HardState state);
  // Keeps `outgoing` until the current state is durable. Drops the oldest message if too many wait.
  void Hold(Outgoing outgoing);

  bool has_write() const { return has_write_; }
  // The state to store with the Ready `seq`.
  HardState TakeWrite(uint64_t seq);
  // The Readys up to `seq` are stored. Appends the messages that may now be sent to `released`.
  void OnDurable(uint64_t seq, std::vector<Outgoing>& released);

 private:
  struct Write {
    uint64_t seq;
    uint64_t version;
  };
  struct Held {
    uint64_t version;
    Outgoing outgoing;
  };

  HardState current_;
  uint64_t version_ = 0;  // Raised at each change.
  uint64_t durable_version_ = 0;
  bool has_write_ = false;
  std::deque<Write> writes_;  // Not durable yet.
  std::deque<Held> held_;
};

}  // namespace garam::raft
