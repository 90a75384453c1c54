// Decides whether a node can stop without making a partition or the cluster metadata unwritable
// (docs/design/safe-stops.md#the-decision). The caller adds the metadata, and then each partition.
//
// Threads: one at a time. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/peers/peers.h"
#include "common/ids.h"
#include "common/types/stop_verdict.h"
#include "coordinator/metadata/controller/quorum_watch.h"
#include "coordinator/metadata/controller/replica_view.h"
#include "coordinator/metadata/image/formation_types.h"
#include "coordinator/metadata/image/topic_image.h"

namespace garam {

class StopDecision {
 public:
  enum class NodeState {
    kAvailable,
    kDown,      // Or it has not responded.
    kStopping,  // Or it has claimed the next stop.
    kHung,
    kJustStarted,  // A leader's ISR may still describe its previous process.
  };
  struct Node {
    NodeState state = NodeState::kDown;
    Incarnation incarnation{};  // Of the running process.
    bool is_controller = false;
    bool has_full_disk = false;  // An idle replica stays in the ISR until its next append fails.
    std::vector<NodeId> unreached{};  // The running nodes with which it has no contact.
  };
  // What the replicas of one partition report about themselves.
  struct Reports {
    bool has_failed = false;  // The stopping node cannot open or write its replica.
    LeaderlessReports leaderless{};
  };

  // A node that `nodes` lacks is down.
  StopDecision(NodeId stopping, std::map<NodeId, Node> nodes)
      : stopping_(stopping), nodes_(std::move(nodes)) {}

  // `voters` are those of the image, and `quorum` has those of the controller's Raft group.
  void AddMetadata(const std::vector<FormationVoter>& voters, const QuorumState& quorum);
  // `state` must be current. It has no leader if no running node leads the partition, and
  // isr_version 0 if the leader's ISR is not known. Adds nothing unless the node takes part.
  void AddPartition(const std::string& topic, int32_t index, const PartitionImage& partition,
                    size_t min_isr, const LeaderState& state, const Reports& reports);

  const StopVerdict& verdict() const { return verdict_; }

 private:
  struct Group {
    const PartitionImage& members;
    size_t min_isr;
    const std::vector<NodeId>& isr;
  };

  bool TakesPart(const Group& group) const;
  bool CanEverTolerateStop(const PartitionImage& members, size_t min_isr) const;
  bool IsOfflineForGood(const PartitionImage& partition, const LeaderlessReports& reports) const;
  std::string WhyBlocked(const Group& group) const;
  std::string WhyOthersAreUnavailable(const PartitionImage& partition) const;
  std::string WhyTooFew(const Group& group, const std::vector<ReplicaImage>& voters,
                        bool has_witness) const;
  const char* WhyNotCounted(const PartitionImage& members, const ReplicaImage& member,
                            bool is_behind) const;
  bool IgnoresFullDisks(const PartitionImage& members) const;
  bool ReachesRemainingMembers(const PartitionImage& members, const Node& node) const;
  const Node& NodeOf(NodeId node) const;
  std::string Describe(NodeId node, const char* condition) const;

  const NodeId stopping_;
  const std::map<NodeId, Node> nodes_;
  const Node unknown_node_{};
  StopVerdict verdict_;
};

}  // namespace garam
