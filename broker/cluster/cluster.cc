#include "broker/cluster/cluster.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/logging.h"
#include "common/shared_instant.h"
#include "common/status.h"
#include "coordinator/metadata/controller/recovery.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

constexpr Duration kMembersReportTimeout = Millis(2000);
constexpr Duration kMembersReportBackoff = Millis(500);
constexpr Duration kPeriodicChecksInterval = Millis(1000);

bool UsesAclsOrUsers(const SecuritySettings& security) {
  return security.authorizer.enabled || !security.initial_users.empty() ||
         std::ranges::any_of(security.listeners, [](const auto& listener) {
           return UsesSasl(listener.second.protocol);
         });
}

}  // namespace

Cluster::Cluster(const BrokerConfig& config, Env env)
    : config_(config),
      env_(std::move(env)),
      start_id_(env_.random.Next() | 1),
      router_({env_.shards, env_.shard_of, [this] { return image(); }}),
      degradation_({config_, env_.clock, env_.data_directory.path(), env_.disk_probe,
                    env_.event_log, std::bind_front(&Cluster::OnDegraded, this),
                    [this] { return leaders_.LacksSpace(config_.node_id); }}),
      tiering_({config_.node_id, env_.files, env_.pool, env_.clock, env_.data_directory.path(),
                env_.has_tiering_failures, env_.has_tiering_backlog}),
      nodes_(NodeOptions()),
      leader_tracker_({env_.executor, env_.clock, config_.node_id, leaders_, nodes_,
                       [this] { return image(); }, env_.event_log}),
      formation_(FormationOptions()),
      controller_(ControllerOptions()),
      initial_users_({env_.clock, config_.security.initial_users, [this] { return image(); },
                      std::bind_front(&Cluster::Call, this),
                      [this] { registration_.MaybeBecomeReady(); }}),
      registration_({env_.clock, RegistrationOf(config_, identity().incarnation), formation_,
                     controller_, nodes_, [this] { return image(); }, env_.on_ready, env_.on_fatal,
                     [this] { initial_users_.Offer(); }, [this] { return SecurityIsLoaded(); }}),
      metadata_(MetadataOptions()),
      survivor_watch_({nodes_, leaders_, metadata_, [this] { return replica_view(); },
                       std::bind_front(&Cluster::OnFenced, this)}) {}

NodeManager::Options Cluster::NodeOptions() {
  return {
      .executor = env_.executor,
      .clock = env_.clock,
      .leaders = leaders_,
      .self = InitialIdentity(config_, env_.data_directory.identity(), start_id_),
      .timing = timing(),
      .on_event =
          [this](NodeId node, NodeEvent event) {
            if (event == NodeEvent::kDown) env_.on_down(node);
            if (event == NodeEvent::kRestarted) processes_.OnRestarted(node, env_.clock.Mono());
            router_.BroadcastNodeEvent(node, event);
          },
      .on_started = [this](NodeId node, MonoTime at) { router_.BroadcastNodeStart(node, at); },
      .deliver = std::bind_front(&MessageRouter::Deliver, &router_),
      .on_not_leading = std::bind_front(&Cluster::OnNotLeading, this),
      .on_failed_list = env_.on_failed_list,
      .on_rejected =
          [this](const std::string& reason) {
            // A ready broker keeps running if a foreign node takes over a peer's address.
            if (registration_.ready()) return;
            env_.on_fatal(MakeError(Errc::kInconsistentClusterId, reason));
          },
      .on_controller_call = std::bind_front(&MetadataHost::HandleControllerRequest, &metadata_),
      .on_formation_asked = [this] { return formation_.status(); },
      .on_formation_offered = std::bind_front(&ClusterFormation::OnOffer, &formation_),
      .on_copy_asked =
          [this](const CopyRequest& request, CopyDone done) {
            if (request.group == kMetadataGroup) {
              return metadata_.Copy(request, std::move(done));
            }
            env_.on_copy_request(request, std::move(done));
          },
      .on_unclean_elections_requested =
          std::bind_front(&MessageRouter::RequestUncleanElections, &router_),
      .on_metrics_request = env_.on_metrics_request,
      .on_transactions_asked = env_.on_transaction_calls,
      .on_share_message = env_.on_share_message,
      .check_not_fenced =
          [this](const NodeIdentity& peer) {
            return CheckNotFenced(*image(), peer.node, peer.incarnation);
          },
      .on_fenced = std::bind_front(&Cluster::OnFenced, this),
      .on_announced = std::bind_front(&ClusterFormation::OnAnnounced, &formation_),
      .is_misconfigured = [this] { return formation_.IsMisconfigured(); },
      .event_log = env_.event_log,
      .condition = [this] { return degradation_.Beat(nodes_.peers()); },
      .has_slow_writes =
          [this] { return env_.shards[0]->background_budget().HasSlowWrites(env_.clock.Mono()); },
      .tiering =
          [this] {
            const bool is_used = image()->remote_store_id() != 0 && !config_.controller_only;
            return is_used ? tiering_.Beat() : TieringCondition();
          },
      .on_heartbeat = std::bind_front(&Cluster::OnHeartbeat, this),
      .stop_phase = [this] { return processes_.own_phase(); }};
}

void Cluster::OnHeartbeat(NodeId from, const Heartbeat& heartbeat) {
  degradation_.OnHeartbeat(from, heartbeat);
  processes_.OnHeartbeat(from, heartbeat, env_.clock.Mono());
  tiering_.OnHeartbeat(from, heartbeat.tiering);
  if (!heartbeat.has_slow_writes) return;
  env_.shards[0]->background_budget().OnPeerHasSlowWrites(from, env_.clock.Mono());
}

ClusterFormation::Options Cluster::FormationOptions() {
  return {.executor = env_.executor,
          .pool = env_.pool,
          .clock = env_.clock,
          .random = env_.random,
          .config = config_,
          .data_directory = env_.data_directory,
          .nodes = nodes_,
          .discovery_service = env_.discovery_service,
          .self = nodes_.self(),
          .metadata_caught_up = [this] { return caught_up_once(); },
          .has_applied_log = [this] { return HasAppliedMetadataLog(); },
          .image = [this] { return image(); },
          .available = [this] { return available_nodes(); },
          .on_formed = std::bind_front(&MetadataHost::Open, &metadata_),
          .on_leaving = [this] { BeginStop(); },
          .on_fatal = env_.on_fatal};
}

MetadataHost::Options Cluster::MetadataOptions() {
  return {.executor = env_.executor,
          .pool = env_.pool,
          .clock = env_.clock,
          .files = env_.files,
          .kv = env_.kv,
          .config = config_,
          .shards = env_.shards,
          .nodes = nodes_,
          .data_directory = env_.data_directory.path(),
          .self = registration_.self(),
          .timing = timing(),
          .on_unfinished_deletions = env_.on_unfinished_deletions,
          .on_opened = env_.on_opened,
          .on_joined = [this] { registration_.Register(); },
          .on_applied = std::bind_front(&Cluster::OnApplied, this),
          .on_leader = [this](Term term,
                              NodeId leader) { Announce({kMetadataGroup, term, leader, 0, {}}); },
          .on_fatal = env_.on_fatal,
          .replicas = [this] { return replica_view(); },
          .disk_hangs = [this] { return degradation_.DiskHangs(); },
          .wanting_unclean_election =
              [this] { return leaders_.leaderless().WantingUncleanElection(available_nodes()); }};
}

ControllerClient::Options Cluster::ControllerOptions() {
  return {.executor = env_.executor,
          .clock = env_.clock,
          .self = config_.node_id,
          .controller = [this] { return survivor_watch_.MayBeLeftOut() ? kNoNode : controller(); },
          .applied = [this] { return image()->applied_index(); },
          .handle_here = std::bind_front(&MetadataHost::HandleControllerRequest, &metadata_)};
}

StopEnv Cluster::StopParts() {
  const auto state_of = [this](RaftGroupId group) { return StateOf(group); };
  return {env_.executor, env_.clock,    config_,   nodes_,      processes_, leaders_,
          degradation_,  registration_, metadata_, controller_, state_of};
}

void Cluster::Start(PeerControl& control, PeerStreams& streams) {
  controller_.Start(control);
  stop_checks_.Start(control);
  nodes_.Start(control, streams);
  formation_.Start(control);
  RunPeriodicChecks();
}

void Cluster::BeginStop() {
  stopping_ = true;
  stop_wait_.End();
  catch_up_.Stop();
  registration_.BeginStop();
  metadata_.BeginStop();
}

void Cluster::Disconnect() {
  BeginStop();
  lifetime_.End();
  leader_tracker_.FlushLog();
  stop_checks_.Stop();
  formation_.Stop();
  nodes_.Stop();
  controller_.Stop();
}

void Cluster::Close(Task done) { metadata_.Close(std::move(done)); }

void Cluster::OnApplied(const MetadataImage::Applied& applied) {
  if (stopping_) return;
  env_.on_applied(applied);
  if (applied.brokers_changed) metadata_.UpdatePeers(*applied.image);
  registration_.WarnIfUnregistered(*applied.image);
  controller_.OnApplied();
  registration_.MaybeBecomeReady();
}

void Cluster::OnNotLeading(NodeId node, const std::vector<LeaderState>& states) {
  const std::shared_ptr<const MetadataImage> current = image();
  for (const LeaderState& state : states) {
    // A replica of a deleted topic that is still open on this broker needs no new leader.
    if (current->IsDeleted(state.group)) {
      leaders_.Forget(state.group);
    } else {
      router_.ReportLeaderLost(node, state.group, state.term);
    }
  }
}

void Cluster::OnDegraded(NodeId node, raft::Degradation degradation) {
  if (degradation != raft::Degradation::kNone) env_.on_down(node);
  router_.BroadcastDegradation(node, degradation);
}

// The open files belong to the history that the cluster has abandoned, so the process must end.
void Cluster::OnFenced(const std::string& reason) {
  if (std::exchange(fenced_, true)) return;
  env_.pool.Submit([&directory = env_.data_directory, on_fatal = env_.on_fatal, reason] {
    const absl::StatusOr<std::string> aside = directory.MarkFenced();
    on_fatal(MakeError(
        Errc::kBrokerIdNotRegistered,
        aside.ok()
            ? absl::StrCat(reason, ". Start it again: it will move its files to ", *aside,
                           " and join as a new broker")
            : absl::StrCat(reason,
                           ". Give it a new data directory to join again, and keep the old one (",
                           aside.status().message(), ")")));
  });
}

bool Cluster::HasAppliedMetadataLog() const {
  const Replica* const replica = metadata_.replica();
  if (replica == nullptr) return false;
  const raft::Core& core = replica->core();
  // The other voters may have committed entries that this one lacks.
  if (core.configuration().IsVoter(core.self()) && core.HasQuorumWithout({core.self()}))
    return false;
  return image()->applied_index() >= core.last_index();
}

void Cluster::LogEmptiedVoters(const std::set<NodeId>& with_new_disk) {
  const Replica* const replica = metadata_.replica();
  if (with_new_disk.empty() || replica == nullptr || replica->core().has_live_leader() ||
      replica->core().HasQuorumWithout(with_new_disk)) {
    return emptied_voters_.clear();
  }
  if (std::exchange(emptied_voters_, with_new_disk) == with_new_disk) return;
  LogError(
      "no controller can be elected, because a majority of the metadata voters have new data "
      "directories: start them with their old ones, or run `garam cluster recover --lost {}`",
      JoinNodes(with_new_disk));
}

// The stored metadata may lack changes from the time that this broker was down. It must do without
// them only if there is no controller, in order to serve reads and the request that recovers.
bool Cluster::SecurityIsLoaded() const {
  if (!UsesAclsOrUsers(config_.security)) return true;
  if (registration_.caught_up_once()) return initial_users_.offered();
  return registration_.has_timed_out() && metadata_.HasNewestKnownSecurity();
}

void Cluster::RunPeriodicChecks() {
  metadata_.WatchBrokers();
  if (registration_.caught_up_once()) initial_users_.Offer();
  survivor_watch_.Check(env_.shards[0]->control());
  const std::set<NodeId> with_new_disk = metadata_.NodesWithNewDisk();
  if (!with_new_disk.empty()) router_.BroadcastNewDisks(with_new_disk);
  if (registration_.ready()) {
    LogEmptiedVoters(with_new_disk);
    leader_tracker_.LogOutages();
    leader_tracker_.LogReadOnly(available_nodes());
  }
  env_.executor.PostAt(SharedInstant(env_.clock.Mono(), kPeriodicChecksInterval),
                       lifetime_.Guard([this] {
                         if (!stopping_) RunPeriodicChecks();
                       }));
}

void Cluster::RequestUncleanElections(const std::vector<RaftGroupId>& groups) {
  for (const NodeId node : nodes_.live()) {
    if (node != config_.node_id) env_.shards[0]->control().RequestUncleanElections(node, groups);
  }
  router_.RequestUncleanElections(groups);
}

void Cluster::Call(ControllerRequest request, MonoTime deadline, ControllerClient::Done done) {
  // An older controller could only reply that it does not know these requests.
  if (std::holds_alternative<CreateAcls>(request) ||
      std::holds_alternative<AlterScramUsers>(request)) {
    const absl::Status supported = RequireSecurityLevel(*image());
    if (!supported.ok()) return std::move(done)(supported);
  }
  CallNextPart(std::make_unique<RequestParts>(std::move(request)), deadline, std::move(done));
}

void Cluster::CallNextPart(std::unique_ptr<RequestParts> parts, MonoTime deadline,
                           ControllerClient::Done done) {
  const ControllerRequest part = parts->Next();
  auto on_reply = [this, parts = std::move(parts), deadline,
                   done = std::move(done)](absl::StatusOr<ControllerResult> reply) mutable {
    if (auto whole = parts->Add(std::move(reply))) return std::move(done)(*std::move(whole));
    // A controller on this broker may reply before Call returns. Posting moves the next part to a
    // later iteration of the event loop.
    env_.executor.Post(
        [this, parts = std::move(parts), deadline, done = std::move(done)]() mutable {
          CallNextPart(std::move(parts), deadline, std::move(done));
        });
  };
  controller_.Call(part, deadline, std::move(on_reply));
}

void Cluster::ReportMembersReached(RaftGroupId group, LogIndex version) {
  const std::shared_ptr<const MetadataImage> current = image();
  const GroupPlace* const place = current->FindGroup(group);
  if (stopping_ || place == nullptr) return;
  // The controller needs the report only for the reassignment that is in progress.
  if (place->image().wish != version || place->image().target.empty()) return;
  const auto retry_on_error = [this, group,
                               version](const absl::StatusOr<ControllerResult>& reply) {
    if (reply.ok()) return;
    env_.executor.PostAt(
        env_.clock.Mono() + kMembersReportBackoff,
        lifetime_.Guard([this, group, version] { ReportMembersReached(group, version); }));
  };
  controller_.Call(MembersReached{group, version}, env_.clock.Mono() + kMembersReportTimeout,
                   lifetime_.Guard(retry_on_error));
}

raft::Timing Cluster::timing() const {
  raft::Timing timing;
  timing.heartbeat = config_.heartbeat;
  timing.suspect_after = config_.suspect;
  timing.election = config_.election;
  return timing;
}

// While a partition is read-only, the silent brokers may be its majority. A client that can reach
// them must not forget their addresses.
std::set<NodeId> Cluster::listed_brokers() const {
  std::set<NodeId> listed = nodes_.listed();
  const auto is_read_only = [this](NodeId node) {
    return leaders_.leaderless().ReadOnlyCount(node) > 0;
  };
  if (std::ranges::any_of(nodes_.live(), is_read_only)) listed.merge(nodes_.silent());
  return WithoutControllers(std::move(listed));
}

ReplicaView Cluster::replica_view() const {
  return {
      .available = available_nodes(),
      .leader =
          [this](RaftGroupId group) {
            const LeaderState state = StateOf(group);
            return std::pair(state.leader, state.term);
          },
      .reports = [this](RaftGroupId group) { return leaders_.leaderless().ReportsOf(group); },
      .has_failed = [this](NodeId node,
                           RaftGroupId group) { return leaders_.HasFailed(node, group); },
      .running = nodes_.live(),
      .hung = degradation_.HungNodes(),
      .full = degradation_.FullNodes(),
      .is_settled = nodes_.KnowsLeadersOfLiveNodes() &&
                    (StateOf(kMetadataGroup).leader != kNoNode || survivor_watch_.is_settled())};
}

DirectoryState Cluster::StateOfDirectory(NodeId node, Incarnation incarnation) const {
  if (image()->fenced().contains({node, incarnation})) return DirectoryState::kLost;
  const Incarnation running = nodes_.IncarnationOf(node);
  if (running == Incarnation(0)) return DirectoryState::kUnknown;
  return running == incarnation ? DirectoryState::kInUse : DirectoryState::kLost;
}

std::set<NodeId> Cluster::WithoutControllers(std::set<NodeId> nodes) const {
  const std::shared_ptr<const MetadataImage> current = image();
  for (const auto& [node, controller] : current->controllers()) nodes.erase(node);
  return nodes;
}

std::string Cluster::Problem() const {
  const std::shared_ptr<const MetadataImage> current = image();
  std::vector<std::string> problems = formation_.Problems(*current);
  const std::set<NodeId> live = nodes_.live();
  for (const auto& [node, controller] : current->controllers()) {
    if (live.contains(node)) continue;
    problems.push_back(absl::StrCat("controller ", node.value(), " is down"));
  }
  for (std::string& problem : degradation_.Problems()) problems.push_back(std::move(problem));
  for (std::string& problem : tiering_.Problems(live)) problems.push_back(std::move(problem));
  for (const NodeId node : processes_.WaitingAmong(live)) {
    problems.push_back(absl::StrCat("node ", node.value(), " waits until it can stop: run `garam ",
                                    "cluster can-stop ", node.value(), "`"));
  }
  // The partitions are not named, because the caller may have no right to describe their topics.
  const auto exists = [&current](RaftGroupId group) {
    return current->FindGroup(group) != nullptr;
  };
  for (const NodeId node : live) {
    const auto failed = std::ranges::count_if(leaders_.FailedOf(node), exists);
    if (failed == 0) continue;
    problems.push_back(absl::StrCat("broker ", node.value(), " cannot open or write ", failed,
                                    " of its replicas: read its log"));
  }
  if (const size_t count = CountRestorable(*current, available_nodes()); count > 0) {
    problems.push_back(
        absl::StrCat("partitions whose lost replicas are about to be restored: ", count));
  }
  return absl::StrJoin(problems, "; ");
}

}  // namespace garam
