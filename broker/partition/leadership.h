// Who leads a partition, who is in sync, and who belongs to it. While this replica leads, it judges
// the ISR, moves the group to the members that the cluster wants, and announces each change.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the context outlives it. Events may call back into it.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "broker/partition/partition_context.h"
#include "broker/peers/peers.h"
#include "common/alarm.h"
#include "common/clock.h"
#include "common/ids.h"
#include "raft/isr.h"
#include "raft/membership_plan.h"

namespace garam {

class Leadership {
 public:
  struct Events {
    // Who leads, as soon as this replica hears of it; while it leads, also each change of the ISR.
    std::function<void(const LeaderState&)> announce;
    // This replica leads, and the group has the members that the reassignment `wish` asked for.
    std::function<void(RaftGroupId, LogIndex wish)> members;
    // This replica leads no more, or only in a newer term.
    std::function<void()> ended;
    // Time took a replica out of the ISR: answer what depends on it.
    std::function<void()> isr_changed;
  };

  Leadership(PartitionContext& context, std::vector<NodeId> replicas, Duration replica_lag_max,
             Events events);

  // The log is open. Called before the replica is attached.
  void Open();
  void Close();

  bool leading() const { return term_ != Term(0); }
  // Leads, and an entry of its own term has committed: its high watermark and ISR are true.
  bool confirmed() const { return confirmed_; }
  // The term of the confirmed leadership; 0 if there is none here.
  Term confirmed_term() const { return confirmed_ && context_.open ? term_ : Term(0); }
  const raft::IsrTracker& isr() const { return isr_; }
  // Whether the ISR has min.insync.replicas members, or will if the replicas that a new leader
  // awaits are in sync.
  bool HasMinimum() const;
  // Whether so many members have everything up to `index`.
  bool MinimumHas(LogIndex index) const;
  // Whether a member has been unreachable for so long that nobody waits for it.
  bool IsLongAway(NodeId node) const;

  // As ReplicaEvents says.
  void OnRole();
  void OnNode(NodeId node, bool reachable);
  // Tells the ISR how far the members are. True: this leadership has just been confirmed.
  bool OnProgress();
  // Proposes the next step towards the wanted members, if it is time for one.
  void Reconfigure();

  // Who is to belong to the group (no voters: whoever does), and who is to lead it. False: only the
  // witness is another, which is no reason for another leader.
  bool SetWanted(raft::WantedMembers wanted, NodeId preferred);
  // Hands the leadership to the preferred replica if that one is in sync, or turns out to be.
  void LetPreferredLead();
  // A node that cannot append here leaves the ISR at once.
  void SetCanAppend(NodeId node, bool can_append);
  // Logs that the witness lets this replica not lead, and what would help. Call it whenever the
  // replica has made progress.
  void SayLacking();
  // The log here failed: this replica must not be taken for the leader.
  void AnnounceNobody() const;

 private:
  void End();
  void FollowConfiguration();
  void ArmIsr();
  void TickIsr();
  bool IsGone(NodeId node) const;
  void FollowReplicationSet();
  bool AwaitsSuccessor();
  void AnnounceState();

  PartitionContext& context_;
  const Duration replica_lag_max_;
  const Events events_;
  std::vector<NodeId> replicas_;  // Voters, as the core has them.
  raft::IsrTracker isr_;          // While this replica leads.
  Term term_;                     // In which it leads; 0: it does not.
  bool confirmed_ = false;
  Alarm isr_alarm_;
  bool with_witness_ = false;              // As the configuration was when it was looked at last.
  std::optional<MonoTime> lacking_since_;  // The witness lets this replica not lead.
  bool said_lacking_ = false;              // Since then.

  LeaderState announced_;                  // The last announcement, without its ISR.
  std::optional<MonoTime> successor_due_;  // The announced leader leads no more.
  Alarm successor_alarm_;

  raft::WantedMembers wanted_;  // Without voters unless the group is being moved.
  NodeId preferred_ = kNoNode;
  bool preferred_awaited_ = false;  // It is to lead once it has joined the ISR.
  bool members_told_ = false;       // Of this leadership and these wanted members.
};

}  // namespace garam
