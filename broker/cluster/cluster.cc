#include "broker/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/metadata_snapshot.h"
#include "broker/config/config_listeners.h"
#include "broker/config/dynamic_config.h"
#include "broker/replica/initial_state.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/cluster_level.h"
#include "storage/file_reaper.h"
#include "storage/hard_state_store.h"
#include "storage/log_identity.h"

namespace garam {
namespace {

constexpr Duration kTellAgain = Millis(500);
// Group 0 grows by size only.
constexpr int64_t kMetadataSegmentMs = int64_t{1} << 60;
constexpr Duration kWatchBrokersEvery = Millis(1000);

// Whether `request` registers a new data directory under a node.id whose last process has neither
// responded since nor been found down. That process counts as live for a while after it has ended.
bool AwaitsPredecessor(NodeManager& nodes, const std::string& request) {
  const absl::StatusOr<ControllerRequest> decoded = DecodeControllerRequest(request);
  const auto* const registration = decoded.ok() ? std::get_if<RegisterBroker>(&*decoded) : nullptr;
  if (registration == nullptr) return false;
  const BrokerImage& broker = registration->broker;
  return ErrcOf(nodes.Admit({broker.node, broker.incarnation})) == Errc::kTimedOut;
}

}  // namespace

Cluster::Cluster(const BrokerConfig& config, Env env)
    : config_(config),
      env_(std::move(env)),
      self_(config.node_id),
      start_id_(env_.random.Next() | 1),
      snapshots_(env_.kv, env_.pool, env_.executor, env_.clock),
      history_(self_) {
  const StoredIdentity& stored = env_.folder.identity();
  if (stored.proposal) cluster_id_ = stored.proposal->cluster_id;
  nodes_ = std::make_unique<NodeManager>(NodeOptions());
  formation_ = std::make_unique<FormationDriver>(FormationOptions(), MakeFormation());
  finder_ = std::make_unique<NodeFinder>(FinderOptions());
  ControllerClient::Options client{env_.executor,
                                   env_.clock,
                                   self_,
                                   [this] { return controller(); },
                                   [this] { return image()->applied_index(); },
                                   [this](std::string request, ControllerAnswers::Done done) {
                                     OnControllerCall(std::move(request), std::move(done));
                                   }};
  controller_ = std::make_unique<ControllerClient>(std::move(client));
}

void Cluster::Start(PeerControl& control, PeerStreams& streams) {
  controller_->Start(control);
  nodes_->Start(control, streams);
  // A node that began alone may share its cluster id with voters that belong to another cluster. It
  // connects only to those that its metadata lists.
  const std::optional<FormationProposal>& stored = env_.folder.identity().proposal;
  if (!stored || stored->voters.size() != 1 || stored->voters.front().node != self_) {
    for (const VoterAddress& voter : config_.voters) {
      nodes_->SetPeer(voter.node, voter.address, AddressSource::kConfiguration);
    }
  }
  formation_->Start(control);
  finder_->Start(control);
  WatchBrokers();
}

void Cluster::Disconnect() {
  stopping_ = true;
  alive_.reset();
  WriteChanges();
  finder_->Stop();
  formation_->Stop();
  nodes_->Stop();
  controller_->Stop();
}

void Cluster::Close(Task done) {
  const std::shared_ptr<MetadataGroup> metadata = MetadataHere();
  if (metadata == nullptr) return std::move(done)();
  snapshots_.StopPausing();
  metadata->Stop([metadata, done = std::move(done)]() mutable { std::move(done)(); });
}

NodeIdentity Cluster::identity() const {
  std::lock_guard lock(mutex_);
  NodeIdentity identity{self_, env_.folder.identity().incarnation, start_id_, cluster_id_};
  // A cluster of one listens to nobody.
  if (config_.control_address.port != 0) {
    identity.control_address = config_.control_address.ToString();
  }
  return identity;
}

raft::Timing Cluster::timing() const {
  raft::Timing timing;
  timing.heartbeat = config_.heartbeat;
  timing.suspect_after = config_.suspect;
  timing.election = config_.election;
  return timing;
}

std::shared_ptr<const MetadataImage> Cluster::image() const {
  std::lock_guard lock(mutex_);
  return metadata_ == nullptr ? MetadataImage::Empty() : metadata_->image();
}

std::shared_ptr<MetadataGroup> Cluster::MetadataHere() const {
  std::lock_guard lock(mutex_);
  return metadata_;
}

const Replica* Cluster::metadata_replica() const {
  std::lock_guard lock(mutex_);
  if (metadata_ == nullptr || !metadata_->replica().attached()) return nullptr;
  return &metadata_->replica();
}

std::set<NodeId> Cluster::WithoutControllers(std::set<NodeId> nodes) const {
  const std::shared_ptr<const MetadataImage> now = image();
  for (const auto& [node, controller] : now->controllers()) nodes.erase(node);
  return nodes;
}

// A leader that is most likely dead is none.
LeaderState Cluster::StateOf(RaftGroupId group) const {
  LeaderState known = leaders_.Get(group);
  if (!nodes_->IsThere(known.leader)) known.leader = kNoNode;
  return known;
}

NodeManager::Options Cluster::NodeOptions() {
  return {
      env_.executor,
      env_.clock,
      leaders_,
      identity(),
      timing(),
      [this](NodeId node, NodeEvent event) { OnNodeEvent(node, event); },
      [this](NodeId node, MonoTime at) {
        for (const auto& shard : env_.shards) {
          shard->executor().Post([shard = shard.get(), node, at] { shard->NodeStarted(node, at); });
        }
      },
      [this](NodeId from, size_t shard, std::vector<GroupMessage> messages) {
        Deliver(from, shard, std::move(messages));
      },
      [this](NodeId node, const std::vector<LeaderState>& states) { OnNotLeading(node, states); },
      env_.on_failed_list,
      [this](const std::string& reason) {
        // Once in its cluster a broker does not go because a stranger is at a peer's address.
        if (!ready_) env_.on_fatal(MakeError(Errc::kInconsistentClusterId, reason));
      },
      [this](std::string request, ControllerAnswers::Done done) {
        OnControllerCall(std::move(request), std::move(done));
      },
      [this] { return formation_->Status(); },
      [this](FormationProposal proposal, Formation::OfferDone done) {
        formation_->OnOffer(std::move(proposal), std::move(done));
      },
      [this](CopyRequest request, CopyDone done) { OnCopyAsked(request, std::move(done)); },
      [this](const std::vector<RaftGroupId>& groups) { OnUncleanElectionsRequested(groups); },
      env_.on_metrics_request,
      env_.on_transactions_asked};
}

ControllerDefaults Cluster::Defaults() const {
  ControllerDefaults defaults;
  defaults.num_partitions = config_.num_partitions;
  defaults.replication_factor = config_.default_replication_factor;
  defaults.internal_replication_factor = config_.groups.topic.replication_factor.value_or(
      config_.default_replication_factor.value_or(defaults.internal_replication_factor));
  defaults.delete_topic_enable = config_.delete_topic_enable;
  defaults.take_configs = [this](ConfigMap& configs) {
    return TakeTopicConfigs(*image(), config_, configs);
  };
  defaults.take_broker_configs = [this](NodeId node, ConfigMap& configs) {
    return TakeBrokerConfigs(node, config_, configs);
  };
  defaults.take_resource_configs = [this](ConfiguredKind kind, ConfigMap& configs) {
    return TakeResourceConfigs(kind, config_, configs);
  };
  defaults.list_default = [this](ConfigScope scope, const std::string& key) {
    return ListDefault(config_, scope, key);
  };
  return defaults;
}

// --- The metadata ---

// Opens group 0's log on the pool, and joins the group.
void Cluster::OpenMetadata(const FormationProposal& proposal, const raft::Configuration& founders) {
  Shard& shard = *env_.shards[0];
  storage::LogIdentity identity{kMetadataGroup, kMetadataTopic, 0, TopicId{}};
  env_.pool.Submit([this, &shard, identity, proposal, founders] {
    absl::StatusOr<MetadataSnapshot> loaded = LoadMetadataSnapshot(env_.kv);
    if (!loaded.ok()) {
      env_.on_fatal(loaded.status());
      return;
    }
    MetadataGroup::Options options{
        Defaults(),
        config_.voter_dead_max,
        proposal,
        *loaded,
        [this] { return FitForReplicas(); },
        [this](NodeId node) { return nodes_->IncarnationOf(node); },
        [this](const MetadataImage::Applied& a) { OnApplied(a); },
        [this](Term term, NodeId leader) {
          Announce({kMetadataGroup, term, leader, 0, {}});
        },
        [this] { ForgetStrangers(*image()); },
        [this](auto snapshot) { snapshots_.Save(snapshot); },
        [this](auto snapshot, auto done) { snapshots_.Keep(snapshot, std::move(done)); },
        env_.on_fatal,
        OwnImage(),
        config_.zookeeper.has_value()};
    auto group = std::make_shared<MetadataGroup>(shard, std::move(options));
    std::string folder = env_.folder.path() + "/" + storage::LogFolderName(identity);
    auto log = std::make_shared<absl::StatusOr<std::unique_ptr<storage::Log>>>(storage::Log::Open(
        shard.log_env(), identity, folder, MetadataLogOptions(), group->observer()));
    absl::StatusOr<std::optional<HardState>> stored =
        storage::HardStateStore(env_.kv).Load(kMetadataGroup);
    if (!log->ok() || !stored.ok()) {
      env_.on_fatal(log->ok() ? stored.status() : log->status());
      return;
    }
    if (loaded->image->applied_index() < (**log)->first_index() - 1) {
      return env_.on_fatal(
          MakeError(Errc::kStorage,
                    "the metadata log begins above its snapshot: empty this broker's data "
                    "folder, and it comes back as a new one"));
    }
    std::vector<std::string> given_up =
        storage::GivenUpIn(env_.files, env_.folder.path()).value_or(std::vector<std::string>());
    HardState hard_state = stored->value_or(HardState());
    const LogIndex commit = CommittedBy(*loaded, (**log)->terms(), (**log)->last_index());
    shard.executor().Post([this, &shard, group, log, hard_state, commit, founders,
                           given_up = std::move(given_up)]() mutable {
      env_.on_given_up(std::move(given_up));
      JoinMetadata(shard, group, std::move(**log), hard_state, commit, founders);
    });
  });
}

storage::LogOptions Cluster::MetadataLogOptions() const {
  storage::LogOptions options;
  options.segment_bytes = config_.metadata_segment_bytes;
  options.segment_ms = kMetadataSegmentMs;
  options.rolls_without_records = true;
  return options;
}

void Cluster::JoinMetadata(Shard& shard, const std::shared_ptr<MetadataGroup>& group,
                           std::unique_ptr<storage::Log> log, const HardState& hard_state,
                           LogIndex commit, const raft::Configuration& founders) {
  if (stopping_) return;
  raft::CoreOptions options;
  options.group = kMetadataGroup;
  options.self = self_;
  options.incarnation = env_.folder.identity().incarnation;
  options.preferred = founders.voters.empty() ? kNoNode : founders.voters.front().node;
  options.timing = timing();
  bool first = options.preferred == self_ && log->last_index() == LogIndex(0);
  absl::StatusOr<raft::InitialState> state = InitialStateOf(*log, hard_state, founders, commit);
  if (!state.ok()) return env_.on_fatal(state.status());
  auto core = std::make_unique<raft::Core>(options, *std::move(state), shard.random(), shard.now());
  // Nobody to wait for.
  bool alone = core->configuration().voters.size() == 1 &&
               core->configuration().voters.front().node == self_;
  if (first || alone) core->Campaign(shard.now());
  {
    std::lock_guard lock(mutex_);
    metadata_ = group;
  }
  env_.on_opened(group->image());
  SetPeersFromImage(*group->image());
  group->Attach(std::move(core), std::move(log));
  Register();
}

void Cluster::OnApplied(const MetadataImage::Applied& applied) {
  if (stopping_) return;
  env_.on_applied(applied);
  if (applied.brokers_changed) SetPeersFromImage(*applied.image);
  const bool registered = applied.image->FindNode(self_) != nullptr;
  if (std::exchange(was_registered_, registered) && !registered) {
    LogWarn("this broker has been unregistered: it serves nobody until it is started again");
  }
  controller_->OnApplied();
  MaybeReady();
}

// While this broker is the controller.
void Cluster::WatchBrokers() {
  std::shared_ptr<MetadataGroup> metadata = MetadataHere();
  if (metadata != nullptr) metadata->WatchBrokers();
  LogOutages();
  env_.executor.PostAt(env_.clock.Mono() + kWatchBrokersEvery,
                       [this, weak = std::weak_ptr<bool>(alive_)] {
                         if (!weak.expired() && !stopping_) WatchBrokers();
                       });
}

// A broker that is probably down gets no new replicas, because topics would wait for it. The same
// holds for a broker that has lost its disk and has not registered the new one yet.
std::set<NodeId> Cluster::FitForReplicas() const {
  const std::shared_ptr<const MetadataImage> now = image();
  std::set<NodeId> fit = nodes_->live();
  std::erase_if(fit, [&](NodeId node) {
    const BrokerImage* const registered = now->FindBroker(node);
    const Incarnation running = nodes_->IncarnationOf(node);
    const bool has_new_disk =
        registered != nullptr && running != Incarnation(0) && running != registered->incarnation;
    return has_new_disk || !nodes_->IsThere(node);
  });
  return fit;
}

void Cluster::OnCopyAsked(const CopyRequest& request, CopyDone done) {
  if (request.group != kMetadataGroup) return env_.on_copy_asked(request, std::move(done));
  const std::shared_ptr<MetadataGroup> group = MetadataHere();
  if (group == nullptr || request.piece) {
    return std::move(done)(MakeError(Errc::kNotLeader, "no such piece of the metadata here"));
  }
  std::move(done)(group->GiveCopy());
}

void Cluster::OnControllerCall(std::string request, ControllerAnswers::Done done) {
  std::shared_ptr<MetadataGroup> metadata = MetadataHere();
  if (metadata == nullptr) {
    std::move(done)(EncodeControllerReply(MakeError(Errc::kNoController, "no controller here")));
    return;
  }
  if (AwaitsPredecessor(*nodes_, request)) {
    // The caller tries again after this error.
    return std::move(done)(EncodeControllerReply(
        MakeError(Errc::kNoController, "finding out whether the node.id is still in use")));
  }
  metadata->Handle(std::move(request), std::move(done));
}

void Cluster::Call(ControllerRequest request, MonoTime deadline, ControllerClient::Done done) {
  CallNextPart(std::make_unique<RequestParts>(std::move(request)), deadline, std::move(done));
}

void Cluster::CallNextPart(std::unique_ptr<RequestParts> parts, MonoTime deadline,
                           ControllerClient::Done done) {
  const ControllerRequest part = parts->Next();
  controller_->Call(part, deadline,
                    [this, parts = std::move(parts), deadline,
                     done = std::move(done)](absl::StatusOr<ControllerResult> reply) mutable {
                      if (auto whole = parts->Add(std::move(reply)))
                        return std::move(done)(*std::move(whole));
                      // In another turn: a controller on this broker may reply within the turn of
                      // the call.
                      env_.executor.Post([this, parts = std::move(parts), deadline,
                                          done = std::move(done)]() mutable {
                        CallNextPart(std::move(parts), deadline, std::move(done));
                      });
                    });
}

// Until the controller has heard it, or there is another wish. Of a partition that is not being
// moved it need not hear.
void Cluster::TellMembers(RaftGroupId group, LogIndex wish) {
  const std::shared_ptr<const MetadataImage> now = image();
  const GroupPlace* place = now->FindGroup(group);
  if (stopping_ || place == nullptr) return;
  if (place->image().wish != wish || place->image().target.empty()) return;
  controller_->Call(MembersReached{group, wish}, env_.clock.Mono() + kControllerCallTimeout,
                    [this, weak = std::weak_ptr<bool>(alive_), group,
                     wish](const absl::StatusOr<ControllerResult>& reply) {
                      if (weak.expired() || reply.ok()) return;
                      env_.executor.PostAt(env_.clock.Mono() + kTellAgain,
                                           [this, weak, group, wish] {
                                             if (!weak.expired()) TellMembers(group, wish);
                                           });
                    });
}

// --- The other brokers ---

void Cluster::SetPeersFromImage(const MetadataImage& image) {
  for (const VoterAddress& voter : config_.voters) {
    if (image.FindNode(voter.node) == nullptr) continue;
    nodes_->SetPeer(voter.node, voter.address, AddressSource::kConfiguration);
  }
  for (const auto& [node, broker] : image.nodes()) {
    const absl::StatusOr<HostPort> at = ParseHostPort(broker->control_address);
    if (at.ok()) nodes_->SetPeer(node, *at, AddressSource::kMetadata);
  }
  ForgetStrangers(image);
}

// Who has been unregistered is nobody's peer. Its replicas stay members of their groups: there it
// counts as down.
void Cluster::ForgetStrangers(const MetadataImage& image) {
  if (image.cluster_id().empty() || stopping_) return;
  std::shared_ptr<MetadataGroup> metadata = MetadataHere();
  std::set<NodeId> strangers = nodes_->peers();
  image.ForEachTopic([&strangers](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      for (const ReplicaImage& replica : partition.replicas) strangers.insert(replica.node);
    }
  });
  for (const auto& [node, broker] : image.nodes()) strangers.erase(node);
  // Founders that have not come to register yet.
  for (const FormationVoter& voter : image.voters()) strangers.erase(voter.node);
  strangers.erase(self_);
  for (NodeId node : strangers) {
    if (metadata == nullptr || metadata->LetsGo(node)) nodes_->RemovePeer(node);
  }
}

void Cluster::OnNodeEvent(NodeId node, NodeEvent event) {
  if (event == NodeEvent::kDown) env_.on_down(node);
  for (const auto& shard : env_.shards) {
    shard->executor().Post([shard = shard.get(), node, event] {
      switch (event) {
        case NodeEvent::kUp:
          return shard->NodeUp(node);
        case NodeEvent::kSuspect:
          return shard->NodeSuspect(node);
        case NodeEvent::kDown:
          return shard->NodeDown(node);
        case NodeEvent::kRestarted:
          return shard->NodeRestarted(node);
        case NodeEvent::kReset:
          return shard->PeerReset(node);
      }
    });
  }
}

size_t Cluster::ShardOfGroup(RaftGroupId group) const {
  if (group == kMetadataGroup || env_.shards.size() == 1) return 0;
  std::shared_ptr<const MetadataImage> now = image();
  const GroupPlace* place = now->FindGroup(group);
  // A group that this broker has not heard of yet is asked for again.
  if (place == nullptr) return 0;
  return env_.shard_of(*place);
}

void Cluster::Deliver(NodeId from, size_t shard, std::vector<GroupMessage> messages) {
  if (env_.shards.size() == 1) {
    env_.shards[0]->Deliver(from, std::move(messages));
    return;
  }
  std::vector<std::vector<GroupMessage>> by_shard(env_.shards.size());
  for (GroupMessage& message : messages) {
    by_shard[ShardOfGroup(message.group)].push_back(std::move(message));
  }
  for (size_t to = 0; to < by_shard.size(); ++to) {
    if (by_shard[to].empty()) continue;
    Shard* target = env_.shards[to].get();
    if (to == shard) {
      target->Deliver(from, std::move(by_shard[to]));
      continue;
    }
    target->executor().Post([target, from, mine = std::move(by_shard[to])]() mutable {
      target->Deliver(from, std::move(mine));
    });
  }
}

void Cluster::RequestUncleanElections(const std::vector<RaftGroupId>& groups) {
  for (NodeId node : nodes_->live()) {
    if (node != self_) env_.shards[0]->control().RequestUncleanElections(node, groups);
  }
  OnUncleanElectionsRequested(groups);
}

void Cluster::OnUncleanElectionsRequested(const std::vector<RaftGroupId>& groups) {
  for (const RaftGroupId group : groups) {
    if (group == kMetadataGroup) continue;
    Shard* shard = env_.shards[ShardOfGroup(group)].get();
    shard->executor().Post([shard, group] {
      if (Replica* replica = shard->Find(group)) replica->RequestUncleanElection();
    });
  }
}

void Cluster::OnNotLeading(NodeId node, const std::vector<LeaderState>& states) {
  const std::shared_ptr<const MetadataImage> now = image();
  for (const LeaderState& state : states) {
    // A replica of a deleted topic that is still open here needs no new leader.
    if (now->IsDeleted(state.group)) {
      leaders_.Forget(state.group);
      continue;
    }
    Shard* shard = env_.shards[ShardOfGroup(state.group)].get();
    shard->executor().Post([shard, node, group = state.group, term = state.term] {
      shard->LeaderLost(node, group, term);
    });
  }
}

}  // namespace garam
