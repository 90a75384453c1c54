// Tracks a partition's leader, ISR and members. While this replica is the leader, it maintains the
// ISR, reconfigures the Raft group towards the target of a reassignment, and announces each change.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the context outlives it. Events may call back into it.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "broker/partition/partition_context.h"
#include "broker/peers/peers.h"
#include "common/alarm.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/types/directory_state.h"
#include "raft/isr.h"
#include "raft/membership_plan.h"

namespace garam {

class Leadership {
 public:
  struct Events {
    // Reports the leader as soon as this replica learns of it. On the leader, also reports each
    // change of the ISR.
    std::function<void(const LeaderState&)> announce;
    // Called on the leader when the Raft group has the target members of the reassignment with this
    // `version`.
    std::function<void(RaftGroupId, LogIndex version)> members;
    // This replica's leadership has ended. It may already be the leader of a newer term.
    std::function<void()> ended;
    // A timer has updated the ISR, so produce requests that depend on the ISR must be checked
    // again.
    std::function<void()> isr_changed;
    std::function<DirectoryState(NodeId, Incarnation)> directory_state;
  };

  Leadership(PartitionContext& context, std::vector<NodeId> replicas, Duration replica_lag_max,
             Events events);

  // Call it once the log is open, before the replica is attached.
  void Open();
  void Close();

  bool leading() const { return term_ != Term(0); }
  // Whether this replica is the leader and has committed an entry of its own term. Until then, its
  // high watermark may be too low and its ISR is not known.
  bool confirmed() const { return confirmed_; }
  // The current term if this replica is the confirmed leader and the partition is open; otherwise
  // 0.
  Term confirmed_term() const { return confirmed_ && context_.open ? term_ : Term(0); }
  const raft::WantedMembers& wanted() const { return wanted_; }
  const raft::IsrTracker& isr() const { return isr_; }
  // min.insync.replicas, lowered to the replication factor as in Kafka.
  size_t MinIsr() const;
  // Whether the ISR has MinIsr() members. Followers that have not yet responded to a new leader
  // count as members.
  bool HasMinIsr() const;
  // Whether at least MinIsr() members of the ISR have stored the log up to `index`.
  bool MinIsrHasStored(LogIndex index) const;
  // Whether `node` is outside the ISR, and its healthy members can commit records for acks=all.
  bool CommitsWithout(NodeId node) const;
  // Whether `node` has been unreachable for at least `replica_lag_max`. Compaction does not wait
  // for such a member.
  bool IsLongUnreachable(NodeId node) const;
  // Whether `node`, unless it is outgoing, has lost the replica that is in the configuration.
  bool HasLostReplica(NodeId node) const;
  // The nodes that still count as voters or witnesses, although they have lost that state.
  std::set<NodeId> LostVoters() const;

  // See ReplicaEvents.
  void OnRole();
  void OnNode(NodeId node, bool reachable);
  // Updates the ISR from the members' match indexes. Only for the leader. Returns true if this call
  // has confirmed the leadership.
  bool OnProgress();
  // Proposes the next configuration on the way to the target members, if one is due.
  void Reconfigure();

  // Sets the target members (no voters: keep the current members) and the preferred leader. Returns
  // false if the witness changed and the preferred leader did not, which is no reason to transfer
  // leadership.
  bool SetWanted(raft::WantedMembers wanted, NodeId preferred);
  // The number of replicas that the metadata assigns. The Raft group can have fewer voters.
  void SetReplicationFactor(size_t replicas) { replication_factor_ = replicas; }
  // Transfers leadership to the preferred replica if it is in the ISR and not degraded. If a new
  // leader still awaits that replica's response, the transfer happens when it joins the ISR.
  void LetPreferredLead();
  // A node that cannot append here leaves the ISR at once.
  void SetCanAppend(NodeId node, bool can_append);
  // Logs a warning, with the remedies, if the witness has refused this replica its vote and no
  // leader has been elected for a while. Call it whenever the replica has made progress.
  void WarnIfLackingRecords();
  // Announces that the partition has no leader. Call it when the local log has failed, so that
  // clients are not sent to this replica.
  void AnnounceNoLeader() const;

 private:
  void End();
  void SyncConfiguration();
  void ArmIsr();
  void TickIsr();
  void SyncReplicationSet();
  std::set<NodeId> LostOutgoingVoters() const;
  std::vector<NodeId> DegradedFollowersToRemove() const;
  bool AwaitsSuccessor();
  raft::NodeView ViewOfNodes(std::set<NodeId> lost) const;
  void AnnounceState();

  PartitionContext& context_;
  const Duration replica_lag_max_;
  const Events events_;
  std::vector<NodeId> replicas_;  // The voters of the current Raft configuration.
  size_t replication_factor_;
  raft::IsrTracker isr_;  // Valid while this replica is the leader.
  Term term_;             // The term in which this replica leads, or 0.
  bool confirmed_ = false;
  Alarm isr_alarm_;
  bool with_witness_ = false;  // At the last check, there was a witness or an excluded replica.
  std::optional<MonoTime> lacking_since_;  // Since when the witness has refused its vote.
  bool lacking_logged_ = false;            // The warning has been logged for this period.

  LeaderState announced_;                  // The last announcement, without its ISR.
  std::optional<MonoTime> successor_due_;  // How long a former leader stays announced.
  Alarm successor_alarm_;

  raft::WantedMembers wanted_;  // Has no voters unless the partition is being reassigned.
  NodeId preferred_ = kNoNode;
  bool preferred_awaited_ = false;  // Transfer leadership when it joins the ISR.
  bool members_reported_ = false;   // events_.members was called for this term and target.
};

}  // namespace garam
