// Who leads what, and with which ISR, as this broker has heard it: from its own replicas, from
// pushes, and from full exchanges when a heartbeat's digest says that a push was lost.
//
// Newer wins: states are ordered by (term, isr_version). A leader that is not alive is still on
// record here; whoever shows it to a client decides by the list of live brokers.
//
// Somebody may be in a newer term than the leader and never get the group there: who was taken out
// of the group, for example. So a term without a leader takes the leader off the record, and holds
// off what older terms say, until a leader says in a full exchange that it leads after all.
//
// Threads: any; one mutex, held for a few instructions. Not on the data path.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/container/btree_map.h"
#include "broker/cluster/nodes/leaderless_table.h"
#include "broker/peers/peers.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "raft/digest.h"

namespace garam {

// Why a replica cannot append. Peers do not send the cause, so theirs are kOther.
enum class AppendFailure { kNone, kNoSpace, kOther };

class LeaderTable {
 public:
  // Takes `state` if it is newer than what is on record; says whether it was. A state without a
  // leader (kNoNode) of a newer term clears the record's leader; its term and its ISR stay.
  bool Merge(const LeaderState& state);

  // `node` leads `group` in `term`, or an earlier one, no longer; who does is not known. Says
  // whether the record changed.
  bool Resign(NodeId node, RaftGroupId group, Term term);

  // `node` says that it leads exactly `state.led` and that `state.failed` are its replicas that
  // cannot append. Groups on record as led by it, but neither in the list nor in an omitted range,
  // lose their leader. Returns the groups whose record changed.
  std::vector<RaftGroupId> Replace(NodeId node, const FullState& state);

  // This broker's own replicas that cannot append.
  void SetFailed(NodeId node, RaftGroupId group, AppendFailure failure);
  std::set<RaftGroupId> FailedOf(NodeId node) const;
  bool HasFailed(NodeId node, RaftGroupId group) const;
  // Whether a replica of `node` has failed with kNoSpace.
  bool LacksSpace(NodeId node) const;

  void Forget(RaftGroupId group);

  LeaderState Get(RaftGroupId group) const;
  // The two halves of a full exchange about `node`: the request, and the response to it.
  RangeHashes RangesOf(NodeId node) const;
  FullState FullStateOf(NodeId node, const RangeHashes& known) const;
  // The range that has `group`, as RangeHashes and FullState::omitted name it.
  static RaftGroupId RangeOf(RaftGroupId group);
  // At most `count` states, in the order of their groups from `first` on.
  std::vector<LeaderState> StatesFrom(RaftGroupId first, size_t count) const;

  // The digests that a heartbeat of `node` should carry if this table is right about it.
  HeartbeatDigests DigestsOf(NodeId node) const;

  // Replace and DigestsOf include it.
  LeaderlessTable& leaderless() { return leaderless_; }
  const LeaderlessTable& leaderless() const { return leaderless_; }

 private:
  struct NodeRecord {
    raft::Digest led;
    std::map<RaftGroupId, raft::Digest> ranges;  // The parts of `led`. None is empty.
    raft::Digest failed_digest;
    std::map<RaftGroupId, AppendFailure> failed;  // Without kNone.
  };

  struct Record {
    LeaderState state;
    Term vacant;  // No leader of it, or of one below it, is known; 0: there is one.
  };

  // `exchanged`: the leader itself has been asked.
  bool MergeLocked(const LeaderState& state, bool exchanged) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The groups that `node` leads, apart from those in the `omitted` ranges.
  std::vector<LeaderState> LedBy(NodeId node, const std::set<RaftGroupId>& omitted) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Who leads is not known any more; nor is it in a digest.
  void TakeLeaderOff(LeaderState& known) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Adds the record to its leader's digest, or takes it out.
  void Account(const LeaderState& state, bool add) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  LeaderlessTable leaderless_;
  mutable Mutex mutex_;
  absl::btree_map<RaftGroupId, Record> records_ ABSL_GUARDED_BY(mutex_);
  std::map<NodeId, NodeRecord> nodes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
