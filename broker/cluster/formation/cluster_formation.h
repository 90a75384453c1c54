// Finds the cluster that this node belongs to, or forms a new one with the other founders
// (docs/design/membership.md#formation). It holds the node's identity, which includes the cluster
// id once that is known. It also handles nodes that belong to another cluster.
//
// Threads:   executor 0, except where marked "any thread".
// Ownership: the objects that Options refers to outlive it.
// Errors:    a conflict that must keep this node from starting goes to Options::on_fatal.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/cluster/directory/data_folder.h"
#include "broker/cluster/formation/cluster_announcer.h"
#include "broker/cluster/formation/cluster_conflicts.h"
#include "broker/cluster/formation/formation_driver.h"
#include "broker/cluster/formation/node_finder.h"
#include "broker/cluster/nodes/node_manager.h"
#include "broker/config/broker_config.h"
#include "common/mutex.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "raft/configuration.h"

namespace garam {

// The identity with which this process starts. Its cluster id is empty if none is stored.
NodeIdentity InitialIdentity(const BrokerConfig& config, const StoredIdentity& stored,
                             StartId start_id);

class ClusterFormation {
 public:
  struct Options {
    Executor& executor;
    BlockingPool& pool;
    const Clock& clock;
    Random& random;
    const BrokerConfig& config;
    DataFolder& data_directory;
    NodeManager& nodes;
    DiscoveryService* discovery_service;  // Null without ZooKeeper.
    NodeIdentity self;                    // From InitialIdentity.
    // Once this returns true, peer addresses come from the metadata and not from ZooKeeper.
    std::function<bool()> metadata_caught_up;
    std::function<bool()> has_applied_log;  // Whether `image` covers the local metadata log.
    std::function<std::shared_ptr<const MetadataImage>()> image;
    std::function<std::set<NodeId>()> available;  // See MetadataHost::AvailableNodes.
    // The cluster is known. `founders` is empty unless this node is one of them; any other node
    // learns the members of the metadata group from its leader.
    std::function<void(const FormationProposal&, const raft::Configuration& founders)> on_formed;
    // This node gives up its cluster, and must open no partition. A RestartRequest follows.
    std::function<void()> on_leaving;
    std::function<void(absl::Status)> on_fatal;
  };

  explicit ClusterFormation(Options options);

  // Call it after NodeManager::Start.
  void Start(PeerControl& control);
  void Stop();

  // These serve the formation requests of other nodes.
  FormationStatus status() const;
  void OnAnnounced(const Announcement& announcement);
  void OnOffer(FormationProposal proposal, Formation::OfferDone done);

  // For a node that has only run alone: fails if its configuration places it in another cluster.
  // `done` may run before this returns, and does not run after Stop.
  void CheckLoneStart(const std::function<void(absl::Status)>& done);

  // --- Any thread ---

  NodeIdentity identity() const;
  // Whether this node formed its cluster alone and is the only node in `image`.
  bool HasOnlyRunAlone(const MetadataImage& image) const;
  // Whether the configuration leads to a cluster that has nothing to do with this node's.
  bool IsMisconfigured() const;
  // Describes each mismatch between the configured cluster and the actual one, for operators.
  std::vector<std::string> Problems(const MetadataImage& image) const;

 private:
  FormationDriver::Options DriverOptions();
  Formation MakeFormation() const;
  NodeFinder::Options FinderOptions();
  void SetPeers(const std::vector<ListedNode>& nodes, AddressSource source);
  void OnAdopted(const FormationProposal& proposal, bool founder);
  ClusterUse Use() const;
  bool MayReturn(NodeId node) const;
  void Meet(const FormationStatus& other);
  void LeaveFor(const FormationStatus& other);

  const Options options_;
  FormationDriver driver_;
  NodeFinder finder_;
  ClusterAnnouncer announcer_;
  ClusterConflicts conflicts_;
  PeerControl* control_ = nullptr;  // Set between Start and Stop.
  bool leaving_ = false;

  mutable Mutex mutex_;
  NodeIdentity identity_ ABSL_GUARDED_BY(mutex_);
  bool founded_alone_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace garam
