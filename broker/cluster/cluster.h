// This broker's place in its cluster: the metadata (Raft group 0) and the controller, the other
// brokers, and who leads what. The door of broker/cluster/.
//
// Life: construct, Start, then Env::on_ready once the broker is registered; at the end BeginStop,
// Disconnect and Close.
//
// Threads:   executor 0, where Env's functions are called too, but for what says "any thread".
// Ownership: what Env refers to outlives it.
// Errors:    what the process cannot go on with goes to Env::on_fatal.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "broker/cluster/change_log.h"
#include "broker/cluster/controller_answers.h"
#include "broker/cluster/controller_client.h"
#include "broker/cluster/data_folder.h"
#include "broker/cluster/formation_driver.h"
#include "broker/cluster/leader_history.h"
#include "broker/cluster/leader_table.h"
#include "broker/cluster/metadata_group.h"
#include "broker/cluster/node_finder.h"
#include "broker/cluster/node_manager.h"
#include "broker/cluster/snapshot_keeper.h"
#include "broker/config/broker_config.h"
#include "broker/replica/shard.h"
#include "common/alarm.h"
#include "coordinator/metadata/request_parts.h"
#include "storage/file_system.h"
#include "storage/kv_store.h"

namespace garam {

class Cluster {
 public:
  struct Env {
    Executor& executor;  // 0
    BlockingPool& pool;
    const Clock& clock;
    Random& random;
    storage::FileSystem& files;
    storage::KvStore& kv;
    DataFolder& folder;
    const std::vector<std::unique_ptr<Shard>>& shards;  // From Start on.
    std::function<size_t(const GroupPlace&)> shard_of;  // Any thread.

    // The folders of partitions whose deletion has begun; before on_opened.
    std::function<void(std::vector<std::string> folders)> on_given_up;
    // The metadata as this broker had it last, and then each change.
    std::function<void(std::shared_ptr<const MetadataImage>)> on_opened;
    std::function<void(const MetadataImage::Applied&)> on_applied;
    std::function<void(NodeId)> on_down;
    // Which of the node's replicas cannot append was learnt anew: leaders().FailedOf.
    std::function<void(NodeId)> on_failed_list;
    // A peer lacks a part of a partition's log.
    std::function<void(const CopyRequest&, CopyDone)> on_copy_asked;
    // A peer asks for its monitors.
    std::function<void(MetricsRequest, MetricsDone)> on_metrics_request;
    // A peer asks for what transactions need of partitions here.
    std::function<void(std::vector<TransactionCall>, TransactionsDone)> on_transactions_asked;
    std::function<void()> on_ready;  // Once.
    // Any thread, perhaps more than once.
    std::function<void(absl::Status)> on_fatal;
    MeetingPoint* meeting_point = nullptr;
  };

  Cluster(const BrokerConfig& config, Env env);

  // What the planes are to call.
  PeerEvents& events() { return *nodes_; }

  void Start(PeerControl& control, PeerStreams& streams);
  // As Broker::RequestUncleanElections.
  void RequestUncleanElections(const std::vector<RaftGroupId>& groups);
  // Leaderships are being handed over: changes are followed no more.
  void BeginStop() { stopping_ = true; }
  // Speaks with no other broker any more. Calls under way end with kShuttingDown.
  void Disconnect();
  // Closes the metadata's log.
  void Close(Task done);

  // The controller does it, wherever it is; see ControllerClient and RequestParts.
  void Call(ControllerRequest request, MonoTime deadline, ControllerClient::Done done);
  // Whether the metadata has been as new as the controller's since this process started.
  bool caught_up_once() const { return caught_up_once_; }
  // The members of `group` are what `wish` wanted: tells the controller until it has heard.
  void TellMembers(RaftGroupId group, LogIndex wish);

  // --- Any thread ---

  NodeIdentity identity() const;
  raft::Timing timing() const;
  std::shared_ptr<const MetadataImage> image() const;
  // See Broker's functions of these names.
  std::set<NodeId> live_brokers() const { return WithoutControllers(nodes_->serving()); }
  std::set<NodeId> listed_brokers() const { return WithoutControllers(nodes_->listed()); }
  std::string Problem() const;  // Broker::cluster_problem.
  NodeId controller() const { return StateOf(kMetadataGroup).leader; }
  // Who leads the group, if its leader is there.
  LeaderState StateOf(RaftGroupId group) const;
  LeaderTable& leaders() { return leaders_; }
  // The group is here no more.
  void Forget(RaftGroupId group);
  void CollectMetrics(MetricSink& sink);
  // What a replica here has learnt of its group's leadership.
  void Announce(const LeaderState& state);
  // Of group 0; null until it is open here. Use it on executor 0.
  const Replica* metadata_replica() const;

 private:
  static constexpr Duration kControllerCallTimeout = Millis(2000);
  static constexpr char kMetadataTopic[] = "__cluster_metadata";  // Kafka's name for group 0.

  NodeManager::Options NodeOptions();
  ControllerDefaults Defaults() const;
  std::set<NodeId> WithoutControllers(std::set<NodeId> nodes) const;

  // cluster_leaders.cc
  void LogChanges(const GroupPlace& place, const LeaderHistory::Changes& changes);  // Any thread.
  void LogChange(const GroupPlace& place, std::string change);                      // Any thread.
  void WriteChanges();
  void LogOutages();

  // cluster_joining.cc
  FormationDriver::Options FormationOptions();
  Formation MakeFormation() const;
  NodeFinder::Options FinderOptions();
  void SetPeers(const std::vector<ListedNode>& nodes, AddressSource source);
  void OnAdopted(const FormationProposal& proposal, bool founder);
  BrokerImage OwnImage() const;
  bool Registered() const;
  void Register();
  void MaybeReady();
  bool HasOnlyRunAlone() const;
  void CheckLoneStart();

  void OpenMetadata(const FormationProposal& proposal, const raft::Configuration& founders);
  storage::LogOptions MetadataLogOptions() const;
  void JoinMetadata(Shard& shard, const std::shared_ptr<MetadataGroup>& group,
                    std::unique_ptr<storage::Log> log, const HardState& hard_state, LogIndex commit,
                    const raft::Configuration& founders);
  std::shared_ptr<MetadataGroup> MetadataHere() const;  // Null before there is one.
  void OnApplied(const MetadataImage::Applied& applied);
  void WatchBrokers();
  std::set<NodeId> FitForReplicas() const;
  void OnCopyAsked(const CopyRequest& request, CopyDone done);
  void OnControllerCall(std::string request, ControllerAnswers::Done done);
  void CallNextPart(std::unique_ptr<RequestParts> parts, MonoTime deadline,
                    ControllerClient::Done done);

  void SetPeersFromImage(const MetadataImage& image);
  void ForgetStrangers(const MetadataImage& image);
  void OnNodeEvent(NodeId node, NodeEvent event);
  size_t ShardOfGroup(RaftGroupId group) const;
  void Deliver(NodeId from, size_t shard, std::vector<GroupMessage> messages);
  void OnUncleanElectionsRequested(const std::vector<RaftGroupId>& groups);
  void OnNotLeading(NodeId node, const std::vector<LeaderState>& states);

  const BrokerConfig& config_;
  const Env env_;
  const NodeId self_;
  const StartId start_id_;
  SnapshotKeeper snapshots_;
  LeaderTable leaders_;
  LeaderHistory history_;
  ChangeLog changes_;
  Alarm write_changes_{env_.executor, [this] { WriteChanges(); }};
  std::unique_ptr<NodeManager> nodes_;
  std::unique_ptr<FormationDriver> formation_;
  std::unique_ptr<NodeFinder> finder_;
  std::unique_ptr<ControllerClient> controller_;

  mutable std::mutex mutex_;
  std::string cluster_id_;                   // Guarded by mutex_.
  bool founded_alone_ = false;               // Guarded by mutex_.
  std::shared_ptr<MetadataGroup> metadata_;  // Guarded by mutex_.

  // Executor 0.
  bool ready_ = false;
  bool stopping_ = false;
  bool caught_up_once_ = false;
  bool has_majority_ = true;  // As logged last.
  bool registering_ = false;
  enum class LoneCheck { kNotBegun, kRunning, kPassed } lone_check_ = LoneCheck::kNotBegun;
  bool was_registered_ = false;  // As the image had it last.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace garam
