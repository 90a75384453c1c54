// This broker's membership in its cluster, and the entry point of broker/cluster/. It owns and
// connects these parts:
//
//   ClusterFormation    finds or forms the cluster, and holds this node's identity
//   MetadataHost        opens and runs the local replica of the metadata group (Raft group 0)
//   BrokerRegistration  registers this broker with the controller, and decides when it is ready
//   InitialUsers        has the controller create the SCRAM users of this broker's configuration
//   ControllerClient    sends requests to the current controller
//   NodeManager         exchanges handshakes and heartbeats with the other nodes
//   DegradationWatch    finds the nodes whose disk or network makes them unfit to lead
//   MessageRouter       passes their Raft messages and liveness events to the shards
//   LeaderTracker       announces, counts and logs changes of partition leaders and ISRs
//   StopChecks          finds out whether a node can stop, and StopWait waits until this one can
//   CatchUpWatch        finds out when this node's replicas have caught up after its start
//
// Lifecycle: construct, then Start. Env::on_ready is called once the broker is registered. To shut
// down, call BeginStop, Disconnect and Close, in that order.
//
// Threads:   executor 0, including Env's callbacks, except where marked "any thread".
// Ownership: the objects that Env refers to outlive it.
// Errors:    an error that must end the process goes to Env::on_fatal.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/directory/data_folder.h"
#include "broker/cluster/formation/broker_registration.h"
#include "broker/cluster/formation/cluster_formation.h"
#include "broker/cluster/formation/initial_users.h"
#include "broker/cluster/leader_tracker.h"
#include "broker/cluster/metadata/controller_client.h"
#include "broker/cluster/metadata/metadata_host.h"
#include "broker/cluster/nodes/degradation_watch.h"
#include "broker/cluster/nodes/leader_table.h"
#include "broker/cluster/nodes/message_router.h"
#include "broker/cluster/nodes/node_manager.h"
#include "broker/cluster/nodes/tiering_watch.h"
#include "broker/cluster/stop/catch_up_watch.h"
#include "broker/cluster/stop/stop_checks.h"
#include "broker/cluster/stop/stop_wait.h"
#include "broker/cluster/survivor_watch.h"
#include "broker/config/broker_config.h"
#include "broker/replica/shard.h"
#include "common/lifetime.h"
#include "common/types/directory_state.h"
#include "coordinator/metadata/controller/request_parts.h"
#include "storage/files/file_system.h"
#include "storage/kv/kv_store.h"

namespace garam {

class Cluster {
 public:
  struct Env {
    Executor& executor;  // Executor 0.
    BlockingPool& pool;
    const Clock& clock;
    Random& random;
    storage::FileSystem& files;
    storage::KvStore& kv;
    DataFolder& data_directory;
    const std::vector<std::unique_ptr<Shard>>& shards;  // Filled before Start.
    std::function<size_t(const GroupPlace&)> shard_of;  // Any thread.

    // Reports the partition directories whose deletion has begun. Called before on_opened.
    std::function<void(std::vector<std::string> directories)> on_unfinished_deletions;
    // Reports the metadata that this broker stored last. on_applied reports each later change.
    std::function<void(std::shared_ptr<const MetadataImage>)> on_opened;
    std::function<void(const MetadataImage::Applied&)> on_applied;
    std::function<void(NodeId)> on_down;  // Also for a node that has become degraded.
    // The node has sent the list of its replicas that cannot append; see leaders().FailedOf.
    std::function<void(NodeId)> on_failed_list;
    // A peer requests a part of a partition's log.
    std::function<void(const CopyRequest&, CopyDone)> on_copy_request;
    // A peer requests this broker's part of the cluster-wide metrics.
    std::function<void(MetricsRequest, MetricsDone)> on_metrics_request;
    // A peer sends transaction markers or verification requests for partitions on this broker.
    std::function<void(std::vector<TransactionCall>, TransactionsDone)> on_transaction_calls;
    // As PeerEvents::OnShareMessage.
    std::function<void(NodeId from, size_t shard, ShareMessage)> on_share_message;
    std::function<void()> on_ready;  // Called once.
    // Any thread, possibly more than once.
    std::function<void(absl::Status)> on_fatal;
    DiscoveryService* discovery_service = nullptr;
    EventLog* event_log = nullptr;
    storage::DiskProbe* disk_probe = nullptr;
    std::function<bool()> has_tiering_failures;
    std::function<bool()> has_tiering_backlog;
  };

  Cluster(const BrokerConfig& config, Env env);

  // The receiver of all events from the gRPC and TCP transports.
  PeerEvents& events() { return nodes_; }

  void Start(PeerControl& control, PeerStreams& streams);
  // See Broker::RequestUncleanElections.
  void RequestUncleanElections(const std::vector<RaftGroupId>& groups);
  // See CatchUpWatch::Start, StopChecks::Check and StopWait::Begin.
  void WatchCatchUp() { catch_up_.Start(); }
  void CheckStop(NodeId node, StopChecks::Done done) { stop_checks_.Check(node, std::move(done)); }
  void AwaitSafeStop(Task done) { stop_wait_.Begin(std::move(done)); }
  // Stops reacting to metadata changes. Call it before leaderships are handed over.
  void BeginStop();
  // Stops all communication with other brokers. Pending controller calls fail with kShuttingDown.
  void Disconnect();
  // Closes the metadata log.
  void Close(Task done);

  // Sends the request to the current controller; see ControllerClient and RequestParts.
  void Call(ControllerRequest request, MonoTime deadline, ControllerClient::Done done);
  // Whether the local metadata has caught up with the controller's since this process started.
  bool caught_up_once() const { return registration_.caught_up_once(); }
  // Reports to the controller that `group` has the members of the reassignment with this version
  // (PartitionImage::wish). Retries until the controller acknowledges or the reassignment changes.
  void ReportMembersReached(RaftGroupId group, LogIndex version);

  // --- Any thread ---

  NodeIdentity identity() const { return formation_.identity(); }
  StartId start_id() const { return start_id_; }
  raft::Timing timing() const;
  std::shared_ptr<const MetadataImage> image() const { return metadata_.image(); }
  // See Broker's functions with these names.
  std::set<NodeId> live_brokers() const { return WithoutControllers(nodes_.serving()); }
  std::set<NodeId> listed_brokers() const;
  bool is_starting() const { return !caught_up_once() && !registration_.has_timed_out(); }
  bool is_catching_up() const {
    return is_starting() || (!caught_up_once() && controller() != kNoNode);
  }
  bool is_failing_over() const { return nodes_.IsFailingOver(); }
  void PingPeers(Task done) { nodes_.PingPeers(std::move(done)); }  // Executor 0.
  bool may_be_cut_off() const { return !nodes_.silent().empty(); }
  std::set<NodeId> OutOfContactSince(MonoTime since) const {
    return nodes_.OutOfContactSince(since);
  }
  ReplicaView replica_view() const;
  std::set<NodeId> available_nodes() const { return metadata_.AvailableNodes(); }
  DirectoryState StateOfDirectory(NodeId node, Incarnation incarnation) const;
  std::string Problem() const;  // See Broker::cluster_problem.
  std::string CatchUpProblem() const { return catch_up_.Problem(); }
  const DegradationWatch& degradation() const { return degradation_; }
  TieringWatch& tiering() { return tiering_; }
  NodeId controller() const { return StateOf(kMetadataGroup).leader; }
  LeaderTable& leaders() { return leaders_; }
  const LeaderTable& leaders() const { return leaders_; }
  // See LeaderTracker's functions with these names.
  LeaderState StateOf(RaftGroupId group) const { return leader_tracker_.StateOf(group); }
  void Announce(const LeaderState& state) { leader_tracker_.Announce(state); }
  void ReportLeaderless(RaftGroupId group, const std::optional<LeaderlessReplica>& report) {
    leader_tracker_.ReportLeaderless(group, report);
  }
  void Forget(RaftGroupId group) { leader_tracker_.Forget(group); }
  void CollectMetrics(MetricSink& sink) {
    leader_tracker_.CollectMetrics(sink);
    stop_wait_.CollectMetrics(sink);
  }
  // The local replica of the metadata group, or null until it is open. Use it on executor 0.
  const Replica* metadata_replica() const { return metadata_.replica(); }

 private:
  void OnHeartbeat(NodeId from, const Heartbeat& heartbeat);
  NodeManager::Options NodeOptions();
  ClusterFormation::Options FormationOptions();
  MetadataHost::Options MetadataOptions();
  ControllerClient::Options ControllerOptions();
  StopEnv StopParts();

  void OnApplied(const MetadataImage::Applied& applied);
  void OnNotLeading(NodeId node, const std::vector<LeaderState>& states);
  void OnDegraded(NodeId node, raft::Degradation degradation);
  void OnFenced(const std::string& reason);
  bool SecurityIsLoaded() const;
  void RunPeriodicChecks();
  bool HasAppliedMetadataLog() const;
  void LogEmptiedVoters(const std::set<NodeId>& with_new_disk);
  void CallNextPart(std::unique_ptr<RequestParts> parts, MonoTime deadline,
                    ControllerClient::Done done);
  std::set<NodeId> WithoutControllers(std::set<NodeId> nodes) const;

  const BrokerConfig& config_;
  const Env env_;
  const StartId start_id_;
  LeaderTable leaders_;
  NodeProcesses processes_{config_.node_id, config_.suspect, env_.clock.Mono()};
  MessageRouter router_;
  DegradationWatch degradation_;
  TieringWatch tiering_;
  NodeManager nodes_;
  LeaderTracker leader_tracker_;
  ClusterFormation formation_;
  ControllerClient controller_;
  InitialUsers initial_users_;
  BrokerRegistration registration_;
  MetadataHost metadata_;
  SurvivorWatch survivor_watch_;
  StopChecks stop_checks_{StopParts()};
  StopWait stop_wait_{StopParts(), stop_checks_};
  CatchUpWatch catch_up_{StopParts()};

  bool stopping_ = false;
  bool fenced_ = false;
  std::set<NodeId> emptied_voters_;  // As last logged.
  Lifetime lifetime_;
};

}  // namespace garam
