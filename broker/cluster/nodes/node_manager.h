// This broker's relations with the others: handshakes, heartbeats, and who is alive. Its
// LeaderExchange tells them what this broker leads, and learns what they lead.
//
// Threads:   executor 0 only, but for OnStreamMessages (any shard's) and what says "any thread".
// Ownership: what Options refers to outlives it. Stop it before the planes that call it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/nodes/contact_gaps.h"
#include "broker/cluster/nodes/leader_exchange.h"
#include "broker/cluster/nodes/leader_table.h"
#include "broker/cluster/nodes/node_id_claims.h"
#include "broker/cluster/nodes/node_listing.h"
#include "broker/cluster/nodes/peer_pings.h"
#include "broker/peers/peer_addresses.h"
#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/lifetime.h"
#include "common/metrics/metrics.h"
#include "raft/liveness.h"

namespace garam {

class EventLog;

enum class NodeEvent { kUp, kSuspect, kDown, kRestarted, kReset };

class NodeManager final : public PeerEvents {
 public:
  struct Options {
    Executor& executor;
    const Clock& clock;
    LeaderTable& leaders;
    NodeIdentity self;
    raft::Timing timing;
    // Fans an event out to every shard and to whoever keeps a picture of the cluster.
    std::function<void(NodeId, NodeEvent)> on_event;
    // The process of `node` runs since `at`: after it is up, if it says so.
    std::function<void(NodeId node, MonoTime at)> on_started;
    // Raft messages for the groups' own shards; `shard` is where they arrived.
    std::function<void(NodeId from, size_t shard, std::vector<GroupMessage>)> deliver;
    // `node` says that it leads none of these groups, which we believed it did.
    std::function<void(NodeId node, const std::vector<LeaderState>&)> on_not_leading;
    // The list of `node`'s replicas that cannot append was learnt anew.
    std::function<void(NodeId node)> on_failed_list;
    // Most peers do not take us: another cluster, or a newer format. One of them alone may be the
    // one that is wrong. One line for a person.
    std::function<void(const std::string& reason)> on_rejected;
    std::function<void(std::string request,
                       absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done)>
        on_controller_call;
    std::function<FormationStatus()> on_formation_asked;
    std::function<void(FormationProposal, absl::AnyInvocable<void(absl::Status) &&>)>
        on_formation_offered;
    std::function<void(CopyRequest, CopyDone)> on_copy_asked;
    std::function<void(std::vector<RaftGroupId>)> on_unclean_elections_requested;
    std::function<void(MetricsRequest, MetricsDone)> on_metrics_request;
    std::function<void(std::vector<TransactionCall>, TransactionsDone)> on_transactions_asked;
    std::function<void(NodeId from, size_t shard, ShareMessage)> on_share_message;
    // An error if the peer was declared lost. Any thread.
    std::function<absl::Status(const NodeIdentity& peer)> check_not_fenced =
        [](const NodeIdentity&) { return absl::OkStatus(); };
    // A peer has rejected this node, because this node was declared lost.
    std::function<void(const std::string& reason)> on_fenced = [](const std::string&) {};
    std::function<void(const Announcement&)> on_announced = [](const Announcement&) {};
    // Whether a rejection by a node of another cluster counts for `on_rejected`.
    std::function<bool()> is_misconfigured = [] { return true; };
    EventLog* event_log = nullptr;
    // Called once for each round of heartbeats, which carry the result.
    std::function<std::optional<NodeCondition>()> condition = [] { return std::nullopt; };
    std::function<bool()> has_slow_writes = [] { return false; };
    std::function<TieringCondition()> tiering = [] { return TieringCondition(); };
    std::function<void(NodeId from, const Heartbeat&)> on_heartbeat = [](NodeId, const Heartbeat&) {
    };
    std::function<StopPhase()> stop_phase = [] { return StopPhase::kRunning; };
  };

  explicit NodeManager(Options options);
  ~NodeManager() override;

  // Begins heartbeats over these planes, which outlive Stop.
  void Start(PeerControl& control, PeerStreams& streams);
  void Stop();

  // Where `source` has a node, which becomes a peer if it is none; after Start.
  void SetPeer(NodeId node, const HostPort& address, AddressSource source);
  // The node is nobody's peer any more: it counts as down, and is not dialled. Also for one that
  // never was a peer.
  void RemovePeer(NodeId node);
  std::set<NodeId> peers() const;
  // Call it once this node belongs to a cluster.
  void SetCluster(std::string cluster_id, uint64_t formation_id);
  // Makes peers of the other nodes that are sending heartbeats. Returns whether there were any.
  bool AddCallers();
  const NodeIdentity& self() const { return options_.self; }

  // Tells every live peer of changes in what this broker leads; leaves at the end of the turn.
  void Push(LeaderState state) { exchange_.Push(std::move(state)); }

  // Asks every peer whether it is there and what it leads. Peers beat for, and tell, only those
  // that they know: who is not registered yet has to ask. Executor 0.
  void AskAround();

  // Brokers alive in this broker's view, itself included. Any thread.
  std::set<NodeId> live() const;
  // Those that clients can be sent to. Who says that it is elsewhere than the metadata has it
  // serves nobody before it has registered there. Any thread.
  std::set<NodeId> serving() const;
  // Whose data folder the process has that the peer's address reached last; 0: nobody has been
  // reached since the peer was last down, or restarted. Any thread.
  Incarnation IncarnationOf(NodeId node) const;

  // Those, and the nodes that were until a moment ago. librdkafka gives up a broker that is not
  // listed any more. It forgets the broker's partitions for up to a second; and a transactional
  // producer waits, perhaps for minutes, for the group coordinator that it was. Any thread.
  std::set<NodeId> listed() const;

  // The peers that stopped responding without closing their connections, or have never responded,
  // and whose address does not refuse connections. They may be running behind a network partition.
  // Any thread.
  std::set<NodeId> silent() const;
  // See ContactGaps::Since. Any thread.
  std::set<NodeId> OutOfContactSince(MonoTime since) const;

  void CollectMetrics(MetricSink& sink) const;  // Any thread.

  // Whether the node is live and no stream of it has just closed. One that has not been heard of
  // since is most likely dead; the handshake under way will tell. Any thread.
  bool IsThere(NodeId node) const;
  // Whether a live node has stopped being there a moment ago. Any thread.
  bool IsFailingOver() const;
  // False while the leader table may still name a node as the leader that it was before it
  // restarted or reconnected. Any thread.
  bool KnowsLeadersOfLiveNodes() const;
  // See PeerPings::Await. It covers the peers for which IsThere is true.
  void PingPeers(Task done) { pings_.Await(std::move(done)); }

  // PeerEvents
  absl::Status Admit(const NodeIdentity& peer) override;  // Any thread.
  absl::StatusOr<NodeIdentity> OnHandshake(const NodeIdentity& peer) override;
  void OnHeartbeat(NodeId from, StartId start_id, const Heartbeat& heartbeat) override;
  void OnControlStream(NodeId peer, bool open) override;
  void OnEntryStream(NodeId peer, size_t shard, bool open) override;
  void OnRaft(NodeId from, std::vector<GroupMessage> messages) override;
  void OnLeaderStates(NodeId from, std::vector<LeaderState> states) override;
  FullState OnFullStateAsked(const RangeHashes& known) override;
  void OnControllerCall(std::string request,
                        absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done) override;
  FormationStatus OnFormationAsked() override;
  void OnAnnounced(const Announcement& announcement) override {
    options_.on_announced(announcement);
  }
  void OnFormationOffered(FormationProposal proposal,
                          absl::AnyInvocable<void(absl::Status) &&> done) override;
  void OnCopyAsked(CopyRequest request, CopyDone done) override;
  void OnUncleanElectionsRequested(std::vector<RaftGroupId> groups) override {
    options_.on_unclean_elections_requested(std::move(groups));
  }
  void OnMetricsRequest(MetricsRequest question, MetricsDone done) override {
    options_.on_metrics_request(std::move(question), std::move(done));
  }
  void OnTransactionsAsked(std::vector<TransactionCall> calls, TransactionsDone done) override {
    options_.on_transactions_asked(std::move(calls), std::move(done));
  }
  void OnShareMessage(NodeId from, size_t shard, ShareMessage message) override {
    options_.on_share_message(from, shard, std::move(message));
  }
  void OnStreamMessages(NodeId from, size_t shard, std::vector<GroupMessage> messages) override;

 private:
  struct Peer {
    PeerAddresses addresses;
    PeerAddress dialled;      // The address that the control plane uses.
    HostPort streams{};       // The entry streams' address, from the last handshake.
    bool port_known = false;  // Of the process that answers now.
    HostPort stranger{};      // Where somebody else was met last.
    bool control_open = false;
    bool handshaking = false;
    std::optional<StartId> started{};  // Whose start `on_started` has told.
  };

  LeaderExchange::Options ExchangeOptions();
  PeerPings::Options PingOptions();
  void Dial(NodeId node, Peer& peer);
  void Beat();
  void LearnStart(NodeId node, StartId start_id, Duration uptime);
  void TakeLivenessNews();  // Carries out what the liveness machine decided.
  void Tell(const raft::LivenessEvent& event);
  void Probe(NodeId node);
  void OnProbed(NodeId node, const HostPort& where, MonoTime asked_at, HandshakeResult result);
  void OnRejected(NodeId node, const HostPort& where, const HandshakeResult& result);
  void LearnAddress(const NodeIdentity& peer);
  void OnStream(NodeId peer, uint64_t stream, bool open);
  void SetLive(NodeId node, bool live);
  void ConfirmLeaders(NodeId node);
  void SampleContact();
  void CountSilence(NodeId node);
  void SetSilent(NodeId node, bool silent);
  void SetInDoubt(NodeId node, bool in_doubt);
  void SetReached(NodeId node, const NodeIdentity& peer, MonoTime asked_at);
  void ForgetReached(NodeId node);
  bool Questioned(NodeId node) const;

  Options options_;
  const MonoTime started_at_;
  PeerControl* control_ = nullptr;  // Set by Start.
  PeerStreams* streams_ = nullptr;
  raft::Liveness liveness_;
  std::map<NodeId, Peer> peers_;
  std::map<NodeId, MonoTime> callers_;  // The last heartbeats of nodes that were not peers.
  std::set<NodeId> rejected_by_;
  TimerId beat_timer_ = kNoTimer;
  TimerId liveness_timer_ = kNoTimer;
  bool stopped_ = false;
  LeaderExchange exchange_{ExchangeOptions()};
  PeerPings pings_{PingOptions()};
  Lifetime lifetime_;

  mutable std::mutex mutex_;
  std::set<NodeId> live_;                // Guarded by mutex_.
  std::set<NodeId> silent_;              // Guarded by mutex_.
  std::set<NodeId> unconfirmed_;         // Guarded by mutex_. See KnowsLeadersOfLiveNodes.
  ContactGaps gaps_;                     // Guarded by mutex_.
  std::set<NodeId> in_doubt_;            // Guarded by mutex_.
  MonoTime failing_over_until_{};        // Guarded by mutex_.
  NodeIdClaims claims_;                  // Guarded by mutex_.
  NodeListing listing_;                  // Guarded by mutex_.
  std::map<NodeId, uint64_t> silences_;  // Guarded by mutex_. How often each was suspected.
};

}  // namespace garam
