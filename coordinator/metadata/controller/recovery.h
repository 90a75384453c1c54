// The decisions of a recovery from the loss of a majority (docs/design/recovery.md): which brokers
// are fenced, and which surviving replica each Raft group continues from.
//
// Threads: any. Pure, apart from the functions of the ReplicaView.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/controller/replica_view.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// The replicas that remain of one Raft group.
struct Survivors {
  NodeId best = kNoNode;    // Has the most up-to-date log. kNoNode if no replica has a log.
  LeaderlessReplica log{};  // The report of `best`.
  Term term{};              // The highest term that is known of the group.
  std::optional<NodeId> unreported{};  // An available broker whose replica has not reported yet.
  bool some_down = false;              // A replica is on a registered broker that is not available.
  std::optional<NodeId> joining{};     // Such a broker that responds, or replaces a fenced one.
  bool is_lossless = false;            // `best` is the current leader.
};

Survivors FindSurvivors(const MetadataImage& image, const PartitionImage& partition,
                        const ReplicaView& view);

// Names the replica that a recovery waits for.
std::string NotReported(NodeId node, const TopicImage& topic, int32_t partition);

// The running node that has applied most of the metadata log, if that is more than `applied`.
// Otherwise kNoNode. Nodes whose log ends before another node's recovery do not count.
NodeId NodeWithNewerMetadata(LogIndex applied, const ReplicaView& view);

// The command that restarts the partition from `survivors.best`, or with an empty log if that is
// kNoNode. It removes the replicas of fenced brokers, and cancels a reassignment.
absl::StatusOr<std::string> PlanRecoverPartition(const MetadataImage& image,
                                                 const PartitionImage& partition,
                                                 const Survivors& survivors,
                                                 const std::set<NodeId>& available);

// Whether a recovery has added its leader beyond the replication factor. PlanMembersReached removes
// the surplus.
bool HasSurplusReplicas(const PartitionImage& partition);

// The replication factor that the partition gets back after it has lost brokers. A move in progress
// can raise it, but not lower it.
size_t FactorToRestore(const PartitionImage& partition);

// False if the node's replica of the group has failed, or if its disk is full or hangs.
bool CanAppend(const ReplicaView& view, NodeId node, RaftGroupId group);

// The request that declares the brokers `lost`; it has no brokers if all are fenced already.
// kInvalidRequest if one of them responds, or if another node is not available. kLeaderNotReady if
// the replicas of the metadata group have not all reported yet, or if one has newer metadata.
absl::StatusOr<FenceBrokers> PlanFencing(const MetadataImage& image, const std::set<NodeId>& lost,
                                         const ReplicaView& view);

// Empty if `brokers` is.
std::string FenceCommand(const std::vector<NodeIncarnation>& brokers);

// kBrokerIdNotRegistered, with a message for that broker's operator, if it is fenced.
absl::Status CheckNotFenced(const MetadataImage& image, NodeId node, Incarnation incarnation);

// The first term after a recovery of a group that has reached `term`. kInvalidRequest if the terms
// are used up.
absl::StatusOr<Term> TermAfterRecovery(Term term);

}  // namespace garam
