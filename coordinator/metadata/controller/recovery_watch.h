// The part of a recovery that the controller carries out by itself (docs/design/recovery.md). It
// derives its work from the metadata, so a new controller continues where the last one stopped.
//
// Threads: one at a time. Pure, apart from the functions of the ReplicaView.
#pragma once

#include <cstddef>
#include <deque>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/random.h"
#include "coordinator/metadata/controller/replica_view.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// The partitions to which RecoveryWatch::RestoreReplicas is about to add replicas.
size_t CountRestorable(const MetadataImage& image, const std::set<NodeId>& available);
// Whether RecoveryWatch::RestoreReplicas could still add a replica on the running `node`.
bool MayGetRestoredReplica(const MetadataImage& image, NodeId node);

class RecoveryWatch {
 public:
  // Each function returns at most this many commands, which bounds its time on the event loop.
  static constexpr size_t kCommandsMax = 100;

  // A partition that must wait adds neither a command nor an error.
  struct Plan {
    std::vector<std::string> commands{};
    // Why a partition cannot be recovered, for the log. Every call tries that partition again, but
    // only the first failure is reported.
    absl::Status error{};
  };

  // Cancels the replacement of the replicas whose broker has registered another data directory and
  // then theirs again. The broker runs the replica that it has, so the new one would never join.
  std::vector<std::string> KeepReturned(const MetadataImage& image);
  // Removes the replicas of fenced brokers. A partition that has a leader moves to its remaining
  // replicas; any other restarts from its best one.
  Plan RemoveFenced(const MetadataImage& image, const ReplicaView& view);
  // Restarts those of `groups` that have no leader from their best live replica.
  Plan ElectUncleanly(const MetadataImage& image, const std::vector<RaftGroupId>& groups,
                      const ReplicaView& view);
  // Adds replicas on available brokers to the partitions that lost some.
  std::vector<std::string> RestoreReplicas(const MetadataImage& image,
                                           const std::set<NodeId>& available, Random& random);

  // Call it when this broker is not the controller.
  void Reset() { *this = RecoveryWatch(); }

 private:
  void Add(const GroupPlace& place, absl::StatusOr<std::string> command, Plan& plan);

  std::set<RaftGroupId> failed_;         // The partitions whose last planning has failed.
  size_t fenced_count_ = 0;              // When `with_fenced_` was filled.
  std::deque<RaftGroupId> with_fenced_;  // The partitions that may still have a fenced replica.
  LogIndex returned_for_;  // The image's members_index when KeepReturned last found nothing.
  // The applied index and the available brokers when RestoreReplicas last ran.
  std::pair<LogIndex, std::set<NodeId>> restored_for_;
};

}  // namespace garam
