// Compares the objects in the bucket with the committed tier states, whenever one of them changes,
// and says when tiered storage has finished its work.
//
// Threads:   the world's.
// Ownership: what Env refers to must outlive it.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/remote/object_keys.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/sim_store.h"

namespace garam::sim {

struct TierEnv {
  World& world;
  const Options& options;
  Oracle& oracle;
  Workload& workload;
  const std::vector<std::unique_ptr<SimNode>>& nodes;
};

class TierCheck {
 public:
  TierCheck(const TierEnv& env, SimBucket& bucket);

  // Call it after each turn of `node`, before the oracle sees its replicas.
  void FollowMetadata(const SimNode& node);
  // Call it after the oracle has seen `replica`.
  void Check(const SimNode& node, const Replica& replica);
  // The work that a healed cluster has yet to do, or "".
  std::string Waiting();

  size_t uploads() const { return uploads_; }

 private:
  struct Tiered {
    TopicId topic;
    std::string prefix;
    storage::TierStatePtr checked{};
  };
  using Segments = std::vector<storage::RemoteSegment>;

  // The group of a key, unless its topic is deleted.
  std::optional<RaftGroupId> GroupOf(const std::string& key) const;
  bool IsOfLog(RaftGroupId group, const storage::RemoteSegment& segment);
  Segments SegmentsIn(const std::string& prefix) const;
  void OnStored(const std::string& key, const std::string& bytes);
  void OnDeleted(const std::string& key);
  void CheckNotRebuilt(const SimNode& node, const Replica& replica);
  void CheckCovered(RaftGroupId group, Offset end);
  std::string WaitingIn(const TopicImage& topic, int32_t index);
  std::string WaitingOnReplicas(const DataPartition& leader);
  std::string WaitingForMarker(const DataPartition& leader);
  std::string WaitingInStore(const DataPartition& leader);

  const TierEnv env_;
  const SimBucket& bucket_;
  std::shared_ptr<const MetadataImage> newest_;
  std::map<RaftGroupId, Tiered> groups_;
  std::map<std::pair<NodeId, RaftGroupId>, uint64_t> intact_in_life_;
  size_t uploads_ = 0;
};

}  // namespace garam::sim
