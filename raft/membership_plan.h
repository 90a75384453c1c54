// The way from the members that a group has to those that somebody wants, one configuration at a
// time (Raft thesis 4.1 to 4.3): newcomers learn first; once all have caught up, one joint step
// takes in all of them and lets all leavers go; then out of the joint.
//
// Level-triggered: asked again after each step, by whichever leader there is then, and for whatever
// is wanted by then. Learners that are to stay learners come and go in one step: they count in no
// quorum.
//
// Threads: any; pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "common/ids.h"
#include "raft/configuration.h"

namespace garam::raft {

// A replica that a move takes away from its node.
struct OutgoingMember {
  NodeId node = kNoNode;
  Incarnation member;
  Incarnation directory;

  friend bool operator==(const OutgoingMember&, const OutgoingMember&) = default;
};

// Who is to belong to a group. Of two wishes the later one has the larger version.
struct WantedMembers {
  uint64_t version = 0;
  std::vector<Member> voters;      // And witnesses; empty: nothing is wanted.
  std::vector<Member> learners{};  // For good; none of the voters.
  std::optional<Member> witness{};
  // The group has restarted from one replica. Each other one becomes a voter as soon as it has
  // caught up, because some may never return.
  bool recovering = false;
  std::vector<OutgoingMember> outgoing{};

  friend bool operator==(const WantedMembers&, const WantedMembers&) = default;
};

// What the leader should propose next: nothing while `current` (the latest in its log) is not
// committed or follows a later wish, while newcomers are still catching up, and when all is as
// wanted. If the voter that the replication set excludes is lost, the first step removes it and the
// witness.
std::optional<Configuration> NextConfiguration(const Configuration& current, bool committed,
                                               const WantedMembers& wanted,
                                               const std::function<bool(NodeId)>& caught_up);

// The state of the other nodes, as the leader sees it.
struct NodeView {
  std::function<bool(NodeId)> is_available;  // It is up and does not hang.
  // Whether a handshake has shown that the node runs with the seat's data directory.
  std::function<bool(const WitnessSeat&)> has_seat;
  std::set<NodeId> lost{};  // The voters and witnesses whose state is gone.
  // With two voters: the witness has stored the exclusion, and all elections are clean.
  bool witness_refuses_excluded = false;
};

// While a witness counts in place of an excluded replica, it must acknowledge each new
// configuration. If it cannot, the group keeps working with `current` but would stall with `next`.
// Returns `next` if it can commit, or else a step without a lost witness, or else nothing.
std::optional<Configuration> StepThatCanCommit(const Configuration& current, Configuration next,
                                               const WantedMembers& wanted, const NodeView& view);

// The nodes that `current` still counts as voters or witnesses, although they have lost that state.
std::set<NodeId> LostVoters(const Configuration& current, const WantedMembers& wanted);

// The outgoing replicas that cast their nodes' votes.
std::vector<OutgoingMember> OutgoingVoters(const Configuration& current,
                                           const WantedMembers& wanted);

// Whether the members are those that are wanted, whatever wish they were made for.
bool HasMembers(const Configuration& current, const WantedMembers& wanted);

// The same, and made for this wish: then nobody will take it for anything else before a later one.
bool IsAsWanted(const Configuration& current, const WantedMembers& wanted);

}  // namespace garam::raft
