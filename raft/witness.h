// The witness of a Raft group: a voter on an additional broker that stores no records. It lets an
// even number of replicas survive the loss of half of them. The algorithm is Extended Raft (Joshua
// Zhu, https://github.com/joshuazh-x/extended-raft-paper); see docs/design/witness.md.
//
// While all replicas are available, the witness receives no messages. When one becomes unavailable,
// the leader appends a configuration that excludes it from the replication set, and sends that set
// to the witness once. After the witness has stored the set, the leader counts the witness as
// having acknowledged every further entry.
//
// This is safe because the witness then refuses its vote to any candidate that may lack those
// entries (see MayLead). An excluded replica cannot be elected until it has caught up, except in an
// unclean election.
//
// Threads: one at a time. No I/O, clock or randomness.
#pragma once

#include <optional>

#include "common/ids.h"
#include "common/types/hard_state.h"
#include "raft/messages.h"

namespace garam::raft {

class Witness {
 public:
  // `self` is the incarnation of this broker's data directory. The witness ignores messages for an
  // earlier incarnation, because it does not know that incarnation's votes.
  Witness(Incarnation self, WitnessState state) : self_(self), state_(std::move(state)) {}

  // Returns the response to `from`, if any. If state() has changed, the caller must store it
  // durably before it sends the response.
  std::optional<Message> Step(NodeId from, const Message& message);

  const WitnessState& state() const { return state_; }

 private:
  Message Vote(NodeId from, const WitnessVoteRequest& request);
  Message Update(const WitnessUpdate& update);
  bool MayLead(const WitnessVoteRequest& request) const;

  Incarnation self_;
  WitnessState state_;
};

}  // namespace garam::raft
