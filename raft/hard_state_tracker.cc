#include "raft/hard_state_tracker.h"

#include <cstddef>
#include <utility>

#include "common/check.h"
#include "common/mutation.h"

namespace garam::raft {
namespace {

// The disk may hang, and Raft tolerates the loss of messages.
constexpr size_t kHeldMessagesMax = 32;

}  // namespace

void HardStateTracker::Set(HardState state) {
  // The term never decreases, and a replica votes once per term.
  GARAM_CHECK(
      state.term > current_.term || (state.term == current_.term && current_.voted_for == kNoNode),
      "term {} with a vote for {} would become term {} with a vote for {}", current_.term.value(),
      current_.voted_for.value(), state.term.value(), state.voted_for.value());
  current_ = state;
  if (Mutated(Mutation::kVoteNotStored)) return;
  ++version_;
  has_write_ = true;
}

void HardStateTracker::Hold(Outgoing outgoing) {
  if (held_.size() == kHeldMessagesMax) held_.pop_front();
  held_.push_back({version_, std::move(outgoing)});
}

HardState HardStateTracker::TakeWrite(uint64_t seq) {
  has_write_ = false;
  writes_.push_back({seq, version_});
  return current_;
}

void HardStateTracker::OnDurable(uint64_t seq, std::vector<Outgoing>& released) {
  while (!writes_.empty() && writes_.front().seq <= seq) {
    durable_version_ = writes_.front().version;
    writes_.pop_front();
  }
  while (!held_.empty() && held_.front().version <= durable_version_) {
    released.push_back(std::move(held_.front().outgoing));
    held_.pop_front();
  }
}

}  // namespace garam::raft
