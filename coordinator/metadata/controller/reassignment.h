// Where the replicas of a partition are to be: what the controller makes of a request to move them,
// and of a leader's word that they are there. Pure.
//
// Threads: any. Errors: Errc in Status, with the messages that Kafka's users know.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// One partition that somebody wants moved; without `replicas`, a move that is to be undone, or
// nothing to be moved at all but the leadership, to the first replica.
struct MoveSpec {
  std::string topic{};
  int32_t partition = 0;
  std::optional<std::vector<NodeId>> replicas{};
  bool leadership_only = false;
  bool keeps_factor = false;  // The move fails if it would change the replication factor.
  friend bool operator==(const MoveSpec&, const MoveSpec&) = default;
};

// kInvalidReplicationFactor if `spec` would change a replication factor that it must keep
// (KIP-860). A move in progress counts as finished.
absl::Status CheckFactorKept(const MetadataImage& image, const MoveSpec& spec);

// The command for group 0's log; empty when all is so already. kUnknownTopic,
// kInvalidReplicaAssignment, kInvalidReplicationFactor, kNoReassignment.
// While a replication factor is being restored, a move to another factor ends the restoration, and
// any other move fails if it takes a replica off one of the `live` brokers.
absl::StatusOr<std::string> PlanMove(const MetadataImage& image, const MoveSpec& spec,
                                     const std::set<NodeId>& live);

// The leader of `group` says that what `wish` wanted is so. The command that ends the move; empty
// when another one has been made since, or none is under way. If a recovery has left surplus
// replicas, the command also starts the move that removes them. It prefers to keep those on the
// `working` brokers.
std::string PlanMembersReached(const MetadataImage& image, RaftGroupId group, LogIndex wish,
                               const std::set<NodeId>& working);

// The command that moves the partition to `wanted`, and sets its `replicas_wanted` if that is
// given.
std::string Redirect(const PartitionImage& partition, const std::vector<ReplicaImage>& wanted,
                     std::optional<uint32_t> replicas_wanted = std::nullopt);

}  // namespace garam
