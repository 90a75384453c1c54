// Derives the members of a partition's Raft group from the cluster metadata.
//
// Threads: any. Pure.
#pragma once

#include "common/ids.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "raft/membership_plan.h"
#include "raft/types.h"

namespace garam {

// The replica's identity in its Raft group.
Incarnation MemberIdOf(const ReplicaImage& replica);
// The members that the leader is to reconfigure the group to.
raft::WantedMembers WantedBy(const PartitionImage& partition);
// The configuration of a replica whose log has none.
raft::Configuration FoundersFor(const PartitionImage& partition, const ReplicaImage& here,
                                bool damaged);
// Makes the replica the only voter if it is the partition's only replica and has lost its votes.
void TakeOwnPlace(const PartitionImage& partition, const ReplicaImage& here, NodeId self,
                  raft::InitialState& state);

// Whether a recovery has made `here`, which then keeps the log of its broker's previous replica.
bool InheritsLog(const PartitionImage& partition, const ReplicaImage& here);
// Whether the partition restarts from `here`, and the other replicas have yet to join it.
bool LeadsRecovery(const PartitionImage& partition, const ReplicaImage& here);
// Makes such a replica the only voter, unless its log shows that it has already become one.
void StartRecovery(const PartitionImage& partition, const ReplicaImage& here,
                   raft::InitialState& state);

}  // namespace garam
