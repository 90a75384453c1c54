// Which replicas are in sync, as the leader of a group judges it. It does not elect; it gates
// acks=all and is shown to clients.
//
// A replica is caught up at a moment when its match had reached the leader's end as of the time the
// data was sent (Kafka's meaning). It leaves the ISR when its last such moment is `lag_max` ago,
// and at once when its node is suspect or down or it says that it cannot append; it returns when
// its match has reached the commit. The leader's own pause counts against nobody.
//
// A match of 0 means that the leader does not know the replica's log. So a new leader awaits its
// followers: each joins the ISR when it has shown that it has the log as of the election. A member
// whose match is reset (a new connection or process) must show its former match again promptly.
//
// Threads: its owner's. Time: passed in, never going back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"

namespace garam::raft {

class IsrTracker {
 public:
  // How long a healthy replica may take to show what it has after an election or a reset.
  static constexpr Duration kPromptly = Millis(1000);

  // `own_pause`: a Tick that comes later than this was our own pause.
  IsrTracker(NodeId self, Duration lag_max, Duration own_pause);

  // A new leadership with these replicas (self among them), whose log ends at `last`: with its
  // no-op, if it has one. Followers are awaited, unless their node is not up or they cannot append.
  // The version goes on rising.
  void Start(const std::vector<NodeId>& replicas, LogIndex last, MonoTime now,
             bool has_noop = true);
  // That entry is committed: from now on lag is judged.
  void Confirm(MonoTime now);
  void SetReplicas(const std::vector<NodeId>& replicas, MonoTime now);

  // The leader appended: its log ends at `last`.
  void OnLeaderEnd(LogIndex last, MonoTime now);
  void OnCommit(LogIndex commit, MonoTime now);
  // An answer of `node` (or the leader's own write): its match at the stage that counts. A lower
  // value than before is believed: the replica started anew.
  void OnMatch(NodeId node, LogIndex match, MonoTime now);
  void SetReachable(NodeId node, bool reachable, MonoTime now);
  void SetCanAppend(NodeId node, bool can_append, MonoTime now);
  // The replicas that count as unable to append because of their disks. Returns whether they
  // changed.
  bool SetDegraded(std::vector<NodeId> nodes, MonoTime now);
  bool has_degraded() const { return !degraded_.empty(); }
  // Whether nothing is committed without it (Core::InReplicationSet): others cannot be elected.
  void SetCounts(NodeId node, bool counts, MonoTime now);
  void Tick(MonoTime now);
  std::optional<MonoTime> NextDeadline() const;

  // Ascending.
  std::vector<NodeId> Members() const;
  bool Contains(NodeId node) const;
  // Whether `node` is not a member yet, and has not shown since the election that it lags.
  bool Awaits(NodeId node) const;
  // The members and the awaited replicas: the size that the ISR is expected to have.
  size_t expected_size() const;
  // Whether the members are worth announcing: the leadership is confirmed, and the awaited replicas
  // have responded or have had kPromptly to do so.
  bool settled() const { return confirmed_ && !settle_by_; }
  bool CanAppend(NodeId node) const;
  std::optional<MonoTime> UnreachableSince(NodeId node) const;
  // Rises at each change of the members.
  uint64_t version() const { return version_; }
  // The members whose match has reached `index`.
  size_t CountHaving(LogIndex index) const;

 private:
  struct Replica {
    bool in_sync = false;
    bool awaited = false;
    LogIndex match;
    MonoTime caught_up_at;
    // When its match reaches `goal`, it counts as caught up at `goal_at`.
    LogIndex goal;
    MonoTime goal_at;
    LogIndex match_before_reset;  // 0 unless its match is 0 and was higher.
  };

  bool Eligible(NodeId node) const;
  bool CaughtUp(const Replica& replica) const { return replica.match >= last_; }
  bool MayExpire(NodeId node, const Replica& replica) const;
  void Reconsider(NodeId node, Replica& replica, MonoTime now);
  void Remove(Replica& replica);
  void SettleIfNobodyIsAwaited();
  void CheckInvariants() const;

  NodeId self_;
  Duration lag_max_;
  Duration own_pause_;
  std::map<NodeId, Replica> replicas_;
  std::map<NodeId, MonoTime> unreachable_since_;
  std::map<NodeId, bool> cannot_append_;
  std::set<NodeId> not_counted_;
  std::vector<NodeId> degraded_;
  LogIndex last_;
  LogIndex commit_;
  LogIndex inherited_;  // The end of the log before this leadership's no-op.
  bool confirmed_ = false;
  std::optional<MonoTime> settle_by_;
  uint64_t version_ = 0;
};

}  // namespace garam::raft
