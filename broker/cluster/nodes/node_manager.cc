#include "broker/cluster/nodes/node_manager.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/config/config_listeners.h"
#include "broker/events/event_log.h"
#include "broker/peers/same_cluster.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/shared_instant.h"
#include "common/status.h"

namespace garam {
namespace {

// The elections after the loss of a broker normally take a tenth of this.
constexpr Duration kFailoverMax = Millis(250);

// How the streams of a pair are numbered for the liveness machine.
constexpr uint64_t kControlStreamId = 0;
constexpr uint64_t kFirstEntryStreamId = 1;

const MetricFamily kSilences{MetricKind::kCounter,
                             {"garam_peer_silences_total", "silences",
                              "Times that this broker received no heartbeat from a peer for "
                              "garam.suspect.ms, by the peer's node.id",
                              "sum by (peer) (increase(garam_peer_silences_total[5m])) > 0"}};

void RecordLiveness(const raft::LivenessEvent& event, bool was_live, EventLog& log) {
  using Kind = raft::LivenessEvent::Kind;
  const int32_t node = event.node.value();
  if (event.kind == Kind::kRestarted) {
    log.Add({EventKind::kBrokerUp, "restarted", node});
  } else if (event.kind == Kind::kUp) {
    if (!was_live) log.Add({EventKind::kBrokerUp, "connected", node});
  } else if (was_live) {
    log.Add({EventKind::kBrokerDown, event.kind == Kind::kDown ? "disconnected" : "silent", node});
  }
}

}  // namespace

NodeManager::NodeManager(Options options)
    : options_(std::move(options)),
      started_at_(options_.clock.Mono()),
      liveness_(options_.timing),
      live_{options_.self.node},
      gaps_(options_.timing.heartbeat) {}

NodeManager::~NodeManager() = default;

void NodeManager::Start(PeerControl& control, PeerStreams& streams) {
  control_ = &control;
  streams_ = &streams;
  exchange_.Start(control);
  Beat();
  TakeLivenessNews();
}

void NodeManager::Stop() {
  stopped_ = true;
  options_.executor.Cancel(std::exchange(beat_timer_, kNoTimer));
  options_.executor.Cancel(std::exchange(liveness_timer_, kNoTimer));
  exchange_.Stop();
  pings_.Stop();
  lifetime_.End();
}

LeaderExchange::Options NodeManager::ExchangeOptions() {
  const auto add_controller = [this](const PeerAddress& controller) {
    if (peers_.contains(controller.node)) return;
    SetPeer(controller.node, {controller.host, controller.control_port}, AddressSource::kMetadata);
  };
  return {.executor = options_.executor,
          .leaders = options_.leaders,
          .on_controller = add_controller,
          .on_confirmed = std::bind_front(&NodeManager::ConfirmLeaders, this),
          .on_not_leading = options_.on_not_leading,
          .on_failed_list = options_.on_failed_list};
}

PeerPings::Options NodeManager::PingOptions() {
  const auto present = [this] {
    std::set<NodeId> nodes = peers();
    std::erase_if(nodes, [this](NodeId node) { return !IsThere(node); });
    return nodes;
  };
  // Every release serves this call from memory, on the pair's connection.
  const auto ping = [this](NodeId node, Task responded) {
    control_->FetchFormation(node, [responded = std::move(responded)](
                                       const absl::StatusOr<FormationStatus>& status) mutable {
      if (status.ok()) std::move(responded)();
    });
  };
  return {options_.executor, options_.clock, present, ping};
}

void NodeManager::SetPeer(NodeId node, const HostPort& address, AddressSource source) {
  if (node == options_.self.node || stopped_) return;
  if (source == AddressSource::kMetadata) {
    std::lock_guard lock(mutex_);
    listing_.SetRegistered(node, address);
    // Who has not been heard of yet may have gone just before this process came.
    if (!live_.contains(node)) listing_.OnLeft(node, started_at_);
  }
  auto [found, added] = peers_.try_emplace(node);
  found->second.addresses.Set(source, address);
  Dial(node, found->second);
  if (!added) return;
  exchange_.AddPeer(node);
  // Nothing is known of it yet: until it is heard of, it counts for nothing.
  SetSilent(node, true);
  options_.on_event(node, NodeEvent::kSuspect);
  liveness_.Add(node, options_.clock.Mono());
  TakeLivenessNews();
}

void NodeManager::SetCluster(std::string cluster_id, uint64_t formation_id) {
  options_.self.cluster_id = std::move(cluster_id);
  options_.self.formation_id = formation_id;
  // Entry streams were refused until now. Setting their address again ends their backoff.
  for (const auto& [node, peer] : peers_) {
    if (peer.streams.port == 0) continue;
    streams_->SetPeer({node, peer.streams.host, peer.dialled.control_port, peer.streams.port});
  }
}

// Has the control plane look for the peer where it is most likely to be.
void NodeManager::Dial(NodeId node, Peer& peer) {
  const HostPort& address = peer.addresses.current();
  if (peer.dialled.host == address.host && peer.dialled.control_port == address.port) return;
  peer.dialled = {node, address.host, address.port, 0};
  control_->SetPeer(peer.dialled);
}

void NodeManager::RemovePeer(NodeId node) {
  if (peers_.erase(node) > 0) {
    LogInfo("node {} is no longer a peer", node.value());
    control_->RemovePeer(node);
    streams_->RemovePeer(node);
    liveness_.Remove(node);
    exchange_.RemovePeer(node);
    rejected_by_.erase(node);
    SetLive(node, false);
    SetSilent(node, false);
    SetInDoubt(node, false);
    ForgetReached(node);
    TakeLivenessNews();
  }
  options_.on_event(node, NodeEvent::kDown);
}

bool NodeManager::AddCallers() {
  const size_t before = peers_.size();
  for (const auto& [node, at] : std::exchange(callers_, {})) {
    if (peers_.contains(node) || options_.clock.Mono() - at > NodeListing::kStaysListed) continue;
    std::unique_lock lock(mutex_);
    const HostPort address = listing_.AnnouncedBy(node);
    lock.unlock();
    if (address.port != 0) SetPeer(node, address, AddressSource::kPeer);
  }
  return peers_.size() > before;
}

std::set<NodeId> NodeManager::peers() const {
  std::set<NodeId> nodes;
  for (const auto& [node, peer] : peers_) nodes.insert(node);
  return nodes;
}

std::set<NodeId> NodeManager::live() const {
  std::lock_guard lock(mutex_);
  return live_;
}

std::set<NodeId> NodeManager::serving() const {
  std::lock_guard lock(mutex_);
  return listing_.Serving(live_);
}

std::set<NodeId> NodeManager::listed() const {
  const MonoTime now = options_.clock.Mono();
  std::lock_guard lock(mutex_);
  return listing_.Listed(live_, now);
}

std::set<NodeId> NodeManager::silent() const {
  std::lock_guard lock(mutex_);
  return silent_;
}

std::set<NodeId> NodeManager::OutOfContactSince(MonoTime since) const {
  std::lock_guard lock(mutex_);
  return gaps_.Since(since);
}

void NodeManager::SampleContact() {
  const MonoTime now = options_.clock.Mono();
  std::lock_guard lock(mutex_);
  for (const auto& [node, peer] : peers_) gaps_.Sample(node, silent_.contains(node), now);
}

void NodeManager::SetSilent(NodeId node, bool silent) {
  std::lock_guard lock(mutex_);
  if (silent) {
    silent_.insert(node);
  } else {
    silent_.erase(node);
  }
}

void NodeManager::CountSilence(NodeId node) {
  std::lock_guard lock(mutex_);
  ++silences_[node];
}

void NodeManager::CollectMetrics(MetricSink& sink) const {
  std::lock_guard lock(mutex_);
  for (const auto& [node, count] : silences_) {
    sink.Add(kSilences, {{"peer", std::to_string(node.value())}}, count);
  }
}

Incarnation NodeManager::IncarnationOf(NodeId node) const {
  std::lock_guard lock(mutex_);
  return claims_.HolderOf(node);
}

void NodeManager::SetReached(NodeId node, const NodeIdentity& peer, MonoTime asked_at) {
  std::lock_guard lock(mutex_);
  listing_.SetAnnounced(node, peer.control_address);
  claims_.OnReached(node, peer.incarnation, asked_at);
}

// The next handshake shows the node's stream port and incarnation again.
void NodeManager::ForgetReached(NodeId node) {
  if (const auto peer = peers_.find(node); peer != peers_.end()) peer->second.port_known = false;
  std::lock_guard lock(mutex_);
  claims_.Forget(node);
}

// Two processes call themselves `node`, and the one that it was before has yet to answer.
bool NodeManager::Questioned(NodeId node) const {
  std::lock_guard lock(mutex_);
  return claims_.NeedsHandshake(node);
}

absl::Status NodeManager::Admit(const NodeIdentity& peer) {
  if (!Mutated(Mutation::kFencedAdmitted)) RETURN_IF_ERROR(options_.check_not_fenced(peer));
  std::lock_guard lock(mutex_);
  RETURN_IF_ERROR(claims_.Admit(peer.node, peer.incarnation, options_.clock.Mono()));
  listing_.SetAnnounced(peer.node, peer.control_address);
  return absl::OkStatus();
}

bool NodeManager::IsThere(NodeId node) const {
  std::lock_guard lock(mutex_);
  return live_.contains(node) && !in_doubt_.contains(node);
}

void NodeManager::SetInDoubt(NodeId node, bool in_doubt) {
  std::lock_guard lock(mutex_);
  if (!in_doubt) {
    in_doubt_.erase(node);
  } else if (in_doubt_.insert(node).second && live_.contains(node)) {
    failing_over_until_ = options_.clock.Mono() + kFailoverMax;
  }
}

bool NodeManager::IsFailingOver() const {
  std::lock_guard lock(mutex_);
  return options_.clock.Mono() < failing_over_until_;
}

void NodeManager::SetLive(NodeId node, bool live) {
  std::lock_guard lock(mutex_);
  if (live) {
    live_.insert(node);
    silent_.erase(node);
    unconfirmed_.insert(node);
    listing_.OnLive(node);
  } else if (live_.erase(node) > 0) {
    listing_.OnLeft(node, options_.clock.Mono());
  }
}

bool NodeManager::KnowsLeadersOfLiveNodes() const {
  std::lock_guard lock(mutex_);
  return std::ranges::find_first_of(unconfirmed_, live_) == unconfirmed_.end();
}

void NodeManager::ConfirmLeaders(NodeId node) {
  std::lock_guard lock(mutex_);
  unconfirmed_.erase(node);
}

void NodeManager::Beat() {
  if (stopped_) return;
  SampleContact();
  Heartbeat heartbeat{.digests = options_.leaders.DigestsOf(options_.self.node),
                      .uptime = options_.clock.Mono() - started_at_,
                      .condition = options_.condition(),
                      .has_slow_writes = options_.has_slow_writes(),
                      .stop_phase = options_.stop_phase(),
                      .tiering = options_.tiering()};
  for (const auto& [node, peer] : peers_) {
    heartbeat.unheard = liveness_.Beat(node);
    control_->SendHeartbeat(node, heartbeat);
    // It reached us first, or is another process by now: its stream port is to be asked for.
    const bool lacks_port = !peer.port_known && liveness_.StateOf(node) == raft::NodeState::kUp;
    // Only handshakes move on to the next address. Liveness asks for none while any stream is open,
    // but an entry stream may be open while the control stream tries a wrong address.
    const bool is_searched = !peer.control_open && peer.addresses.HasAlternatives();
    if (lacks_port || is_searched || Questioned(node)) Probe(node);
  }
  TakeLivenessNews();
  const Duration period = options_.timing.heartbeat;
  beat_timer_ = options_.executor.PostAt(RoundDown(options_.clock.Mono() + period, period),
                                         lifetime_.Guard([this] { Beat(); }));
}

void NodeManager::TakeLivenessNews() {
  for (const raft::LivenessEvent& event : liveness_.TakeEvents()) Tell(event);
  for (NodeId node : liveness_.TakeProbes()) Probe(node);
  for (NodeId node : liveness_.TakeRedials()) {
    if (Mutated(Mutation::kNoRedial)) continue;
    LogWarn("node {} is not receiving this node's heartbeats; reconnecting", node.value());
    control_->Redial(node);
  }
  options_.executor.Cancel(std::exchange(liveness_timer_, kNoTimer));
  std::optional<MonoTime> next = liveness_.NextDeadline();
  if (!next || stopped_) return;
  liveness_timer_ = options_.executor.PostAt(*next, lifetime_.Guard([this] {
    liveness_timer_ = kNoTimer;
    liveness_.Tick(options_.clock.Mono());
    TakeLivenessNews();
  }));
}

void NodeManager::Tell(const raft::LivenessEvent& event) {
  if (options_.event_log != nullptr) {
    RecordLiveness(event, live().contains(event.node), *options_.event_log);
  }
  switch (event.kind) {
    case raft::LivenessEvent::Kind::kUp:
      LogInfo("node {} is up", event.node.value());
      SetLive(event.node, true);
      options_.on_event(event.node, NodeEvent::kUp);
      if (!peers_[event.node].port_known) Probe(event.node);
      exchange_.FetchFullState(event.node);
      break;
    case raft::LivenessEvent::Kind::kSuspect:
      LogWarn("node {} {}", event.node.value(),
              liveness_.IsOneWay(event.node)
                  ? "is unreachable from this node, although its own heartbeats arrive"
                  : "has stopped sending heartbeats");
      CountSilence(event.node);
      SetSilent(event.node, true);
      SetLive(event.node, false);
      options_.on_event(event.node, NodeEvent::kSuspect);
      break;
    case raft::LivenessEvent::Kind::kDown:
      LogWarn("node {} is down", event.node.value());
      SetLive(event.node, false);
      ForgetReached(event.node);
      options_.on_event(event.node, NodeEvent::kDown);
      break;
    case raft::LivenessEvent::Kind::kRestarted:
      LogInfo("node {} has restarted", event.node.value());
      options_.on_event(event.node, NodeEvent::kRestarted);
      exchange_.OnRestarted(event.node);
      SetLive(event.node, true);
      ForgetReached(event.node);
      Probe(event.node);
      exchange_.FetchFullState(event.node);
      break;
  }
}

void NodeManager::Probe(NodeId node) {
  auto found = peers_.find(node);
  if (found == peers_.end() || found->second.handshaking || stopped_) return;
  found->second.handshaking = true;
  const MonoTime asked_at = options_.clock.Mono();
  const HostPort where = found->second.addresses.current();
  control_->Handshake(node, options_.timing.handshake_wait,
                      lifetime_.Guard([this, node, where, asked_at](HandshakeResult result) {
                        OnProbed(node, where, asked_at, std::move(result));
                      }));
}

void NodeManager::OnProbed(NodeId node, const HostPort& where, MonoTime asked_at,
                           HandshakeResult result) {
  auto found = peers_.find(node);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.handshaking = false;
  MonoTime now = options_.clock.Mono();
  peer.addresses.OnHandshake(where, result.outcome);
  Dial(node, peer);
  switch (result.outcome) {
    case HandshakeOutcome::kDone:
      SetInDoubt(node, false);
      rejected_by_.erase(node);
      SetReached(node, result.peer, asked_at);
      if (result.stream_port != 0) {
        peer.port_known = true;
        const HostPort streams{result.ip_address, result.stream_port};
        if (std::exchange(peer.streams, streams) != streams) {
          streams_->SetPeer({node, streams.host, where.port, streams.port});
        }
      }
      liveness_.HandshakeDone(node, result.peer.start_id, asked_at, now);
      break;
    case HandshakeOutcome::kRefused:
      SetSilent(node, false);
      liveness_.HandshakeRefused(node, now);
      break;
    case HandshakeOutcome::kTimedOut:
      liveness_.HandshakeTimedOut(node, now);
      break;
    case HandshakeOutcome::kRejected:
      result.fenced ? options_.on_fenced(result.reason) : OnRejected(node, where, result);
      liveness_.HandshakeTimedOut(node, now);
      break;
  }
  TakeLivenessNews();
}

void NodeManager::OnRejected(NodeId node, const HostPort& where, const HandshakeResult& result) {
  const std::string& reason = result.reason;
  Peer& peer = peers_.at(node);
  if (!peer.addresses.IsCertain(where)) {
    if (std::exchange(peer.stranger, where) == where) return;
    LogInfo("node {} is no longer at {}: {}", node.value(), where.ToString(), reason);
    return;
  }
  // The peer may have formed the cluster again, and this node may have the only copy of its data.
  if (result.other_cluster && !options_.is_misconfigured()) return SetSilent(node, false);
  LogWarn("node {} rejected this node's handshake: {}", node.value(), reason);
  rejected_by_.insert(node);
  if (2 * rejected_by_.size() > peers_.size()) options_.on_rejected(reason);
}

void NodeManager::AskAround() {
  for (const auto& [node, peer] : peers_) {
    Probe(node);
    exchange_.FetchFullState(node);
  }
}

absl::StatusOr<NodeIdentity> NodeManager::OnHandshake(const NodeIdentity& peer) {
  const NodeIdentity& self = options_.self;
  RETURN_IF_ERROR(CheckSameCluster(self, peer));
  RETURN_IF_ERROR(Admit(peer));
  if (peers_.contains(peer.node)) {
    LearnAddress(peer);
    // It reached us, so it is there; whether we reach it, our own handshake will say.
    liveness_.HandshakeReceived(peer.node, peer.start_id, options_.clock.Mono());
    TakeLivenessNews();
  }
  return self;
}

void NodeManager::LearnAddress(const NodeIdentity& peer) {
  const absl::StatusOr<HostPort> told = ParseHostPort(peer.control_address);
  if (told.ok() && told->port != 0) SetPeer(peer.node, *told, AddressSource::kPeer);
}

void NodeManager::OnHeartbeat(NodeId from, StartId start_id, const Heartbeat& heartbeat) {
  if (!peers_.contains(from)) {
    callers_[from] = options_.clock.Mono();
    return;
  }
  liveness_.HeartbeatReceived(from, start_id, heartbeat.unheard, options_.clock.Mono());
  SetInDoubt(from, false);
  TakeLivenessNews();
  LearnStart(from, start_id, heartbeat.uptime);
  if (liveness_.StartIdOf(from) == start_id) options_.on_heartbeat(from, heartbeat);
  exchange_.CompareDigests(from, heartbeat.digests);
}

void NodeManager::LearnStart(NodeId node, StartId start_id, Duration uptime) {
  Peer& peer = peers_.at(node);
  if (uptime <= Duration::zero() || peer.started == start_id) return;
  if (liveness_.StartIdOf(node) != start_id) return;  // The last words of another process.
  peer.started = start_id;
  options_.on_started(node, options_.clock.Mono() - uptime);
}

void NodeManager::OnControlStream(NodeId peer, bool open) {
  const auto found = peers_.find(peer);
  if (found == peers_.end()) return;
  found->second.control_open = open;
  OnStream(peer, kControlStreamId, open);
}

void NodeManager::OnEntryStream(NodeId peer, size_t shard, bool open) {
  if (!peers_.contains(peer)) return;
  OnStream(peer, kFirstEntryStreamId + shard, open);
  // What was on its way is lost: whoever sends to this peer probes anew.
  options_.on_event(peer, NodeEvent::kReset);
}

void NodeManager::OnStream(NodeId peer, uint64_t stream, bool open) {
  MonoTime now = options_.clock.Mono();
  if (open) {
    liveness_.StreamOpened(peer, stream, now);
  } else {
    // Clients of a dead leader ask within a millisecond: an answer that still names it sends them
    // there again, "no leader" makes them ask once more.
    SetInDoubt(peer, true);
    liveness_.StreamClosed(peer, stream, now);
  }
  TakeLivenessNews();
}

void NodeManager::OnRaft(NodeId from, std::vector<GroupMessage> messages) {
  options_.deliver(from, 0, std::move(messages));
}

void NodeManager::OnStreamMessages(NodeId from, size_t shard, std::vector<GroupMessage> messages) {
  options_.deliver(from, shard, std::move(messages));
}

void NodeManager::OnLeaderStates(NodeId from, std::vector<LeaderState> states) {
  exchange_.OnPushed(from, states);
}

FullState NodeManager::OnFullStateAsked(const RangeHashes& known) {
  FullState state = options_.leaders.FullStateOf(options_.self.node, known);
  state.stop_phase = options_.stop_phase();
  auto controller = peers_.find(options_.leaders.Get(kMetadataGroup).leader);
  if (controller != peers_.end()) state.controller = controller->second.dialled;
  return state;
}

void NodeManager::OnControllerCall(std::string request,
                                   absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done) {
  options_.on_controller_call(std::move(request), std::move(done));
}

FormationStatus NodeManager::OnFormationAsked() { return options_.on_formation_asked(); }

void NodeManager::OnFormationOffered(FormationProposal proposal,
                                     absl::AnyInvocable<void(absl::Status) &&> done) {
  options_.on_formation_offered(std::move(proposal), std::move(done));
}

void NodeManager::OnCopyAsked(CopyRequest request, CopyDone done) {
  options_.on_copy_asked(std::move(request), std::move(done));
}

}  // namespace garam
