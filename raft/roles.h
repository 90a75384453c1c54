// The state that a Core has only in one role. A transition replaces all of it, so a role never sees
// the state of an earlier one, and a reference to it is invalid after the transition.
//
// Threads: its core's.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "common/check.h"
#include "common/clock.h"
#include "common/ids.h"
#include "raft/configuration.h"
#include "raft/progress.h"

namespace garam::raft {

struct Follower {
  NodeId leader = kNoNode;  // kNoNode: unknown.
};

// One round of votes or pre-votes. Each round is a new Candidate.
struct Candidate {
  // The same round among the witnesses (raft/witness.h).
  struct Witnesses {
    std::set<NodeId> asked_with;  // The votes that theirs would add to; empty: not asked yet.
    bool unclean = false;         // They were asked for an unclean vote.
    WitnessVotes votes;
  };

  bool pre = false;
  bool last_resort = false;  // Replicas in doubt vote too, and every voter must agree.
  bool is_repeat = false;    // The second vote of an unclean election.
  std::set<NodeId> votes;
  std::set<NodeId> refusals;
  std::set<NodeId> doubtful;  // The voters that refused a pre-vote only for being in doubt.
  Witnesses witnesses;
};

// The payload bytes of a leader's entries that wait for a quorum.
class UncommittedBytes {
 public:
  size_t total() const { return total_; }

  // The entries since the last call end at `last`.
  void Add(LogIndex last, size_t bytes) {
    if (bytes == 0) return;
    total_ += bytes;
    proposals_.emplace_back(last, bytes);
  }
  void OnCommit(LogIndex commit) {
    while (!proposals_.empty() && proposals_.front().first <= commit) {
      total_ -= proposals_.front().second;
      proposals_.pop_front();
    }
  }

 private:
  size_t total_ = 0;
  std::deque<std::pair<LogIndex, size_t>> proposals_;
};

struct Leader {
  struct Transfer {
    NodeId target = kNoNode;
    MonoTime until;
    bool timeout_now_sent = false;
  };
  // The delivery of the latest configuration to the witnesses. A new configuration resets it.
  struct Witnesses {
    std::set<NodeId> told;                  // These have stored its replication set.
    std::optional<MonoTime> tell_again_at;  // No update is sent before then.
  };

  std::map<NodeId, Progress> progress;  // Has every member but the leader.
  LogIndex term_start;  // The index of the no-op; without one, the end of the inherited log.
  bool elected_uncleanly = false;
  UncommittedBytes uncommitted;
  MonoTime commit_moved_at;
  std::optional<MonoTime> quorum_lost_at;  // It steps down then, unless a quorum is back.
  std::optional<MonoTime> resign_at;       // A degraded leader next looks for a successor then.
  std::optional<Transfer> transfer;
  Witnesses witnesses;
};

using RoleState = std::variant<Follower, Candidate, Leader>;

// A function of its own, so that the message does not keep GetRole from being inlined.
[[noreturn, gnu::cold, gnu::noinline]] inline void AbortInWrongRole(const RoleState& role,
                                                                    RaftGroupId group) {
  internal::CheckFailed(__FILE__, __LINE__, "the expected role",
                        fmt::format("Raft group {} has role {}", group.value(), role.index()));
}

// Like std::get, but aborts with the ID of `group` if `role` is another one.
template <class State>
State& GetRole(RoleState& role, RaftGroupId group) {
  if (!std::holds_alternative<State>(role)) AbortInWrongRole(role, group);
  return *std::get_if<State>(&role);
}

template <class State>
const State& GetRole(const RoleState& role, RaftGroupId group) {
  if (!std::holds_alternative<State>(role)) AbortInWrongRole(role, group);
  return *std::get_if<State>(&role);
}

}  // namespace garam::raft
