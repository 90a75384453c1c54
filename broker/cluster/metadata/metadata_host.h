// Hosts this broker's replica of the metadata group (Raft group 0). It opens the log and the
// snapshot, runs the MetadataGroup, and keeps NodeManager's peers equal to the nodes in the
// metadata. Its functions may be called before the group is open.
//
// Threads:   executor 0, including the callbacks, except where marked "any thread".
// Ownership: the objects that Options refers to outlive it.
// Errors:    a log or snapshot that cannot be used goes to Options::on_fatal.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/cluster/metadata/controller_answers.h"
#include "broker/cluster/metadata/metadata_group.h"
#include "broker/cluster/metadata/snapshot_keeper.h"
#include "broker/cluster/nodes/node_manager.h"
#include "broker/config/broker_config.h"
#include "broker/replica/shard.h"
#include "common/mutex.h"
#include "storage/files/file_system.h"
#include "storage/kv/kv_store.h"

namespace garam {

class MetadataHost {
 public:
  struct Options {
    Executor& executor;  // Executor 0.
    BlockingPool& pool;
    const Clock& clock;
    storage::FileSystem& files;
    storage::KvStore& kv;
    const BrokerConfig& config;
    const std::vector<std::unique_ptr<Shard>>& shards;  // The group runs on the first.
    NodeManager& nodes;
    std::string data_directory;
    BrokerImage self;
    raft::Timing timing;

    // Open calls these three once, in this order. They report the partition directories whose
    // deletion has begun, the stored metadata, and that the replica has joined its Raft group.
    std::function<void(std::vector<std::string> directories)> on_unfinished_deletions;
    std::function<void(std::shared_ptr<const MetadataImage>)> on_opened;
    std::function<void()> on_joined;
    // See MetadataGroup::Options.
    std::function<void(const MetadataImage::Applied&)> on_applied;
    std::function<void(Term, NodeId)> on_leader;
    std::function<void(absl::Status)> on_fatal;  // Any thread.
    std::function<ReplicaView()> replicas;
    std::function<bool()> disk_hangs;
    std::function<std::vector<RaftGroupId>()> wanting_unclean_election;
  };

  explicit MetadataHost(Options options);

  // Opens the log on the pool, and then joins the group. Call it once. `founders` is empty unless
  // this node is one of them.
  void Open(const FormationProposal& proposal, const raft::Configuration& founders);
  // After this call, a pending Open does not join the group, and no peer is removed.
  void BeginStop() { stopping_ = true; }
  // Stores a snapshot and closes the log.
  void Close(Task done);

  // Makes the nodes of `image` the peers of this broker, and removes the others.
  void UpdatePeers(const MetadataImage& image);
  // See MetadataGroup::CopyFrom. The replica must be open.
  void CopyFrom(NodeId node) const { OpenedGroup()->CopyFrom(node); }
  // See MetadataGroup::WatchBrokers.
  void WatchBrokers() const;
  // See MetadataGroup::Handle.
  void HandleControllerRequest(std::string request, ControllerAnswers::Done done) const;
  // The snapshot, for a member that lacks entries that have been removed from the log.
  void Copy(const CopyRequest& request, CopyDone done) const;
  // See MetadataGroup::HasNewestKnownSecurity.
  bool HasNewestKnownSecurity() const;

  // --- Any thread ---

  // Empty until the group is open.
  std::shared_ptr<const MetadataImage> image() const;
  // Null until the group is open. Use the replica on executor 0.
  const Replica* replica() const;
  // See ReplicaView::available. Only these nodes get new replicas.
  std::set<NodeId> AvailableNodes() const;
  // The live nodes that have lost their disk and have not registered the new one yet.
  std::set<NodeId> NodesWithNewDisk() const;

 private:
  std::shared_ptr<MetadataGroup> OpenedGroup() const;  // Null until the group is open.
  MetadataGroup::Options GroupOptions(const FormationProposal& proposal,
                                      const MetadataSnapshot& snapshot, const SecurityMark& mark);
  ControllerDefaults Defaults() const;
  void Join(Shard& shard, const std::shared_ptr<MetadataGroup>& group,
            std::unique_ptr<storage::Log> log, const HardState& hard_state, LogIndex commit,
            const raft::Configuration& founders);
  void AddPeers(const MetadataImage& image);
  void RemoveUnregisteredPeers(const MetadataImage& image);

  const Options options_;
  SnapshotKeeper snapshots_;
  bool stopping_ = false;

  mutable Mutex mutex_;
  std::shared_ptr<MetadataGroup> group_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
