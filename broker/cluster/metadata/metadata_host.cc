#include "broker/cluster/metadata/metadata_host.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "broker/cluster/metadata/metadata_snapshot.h"
#include "broker/config/config_listeners.h"
#include "broker/config/dynamic_config.h"
#include "broker/replica/initial_state.h"
#include "common/status.h"
#include "storage/files/file_reaper.h"
#include "storage/log/hard_state_store.h"
#include "storage/log/log_identity.h"

namespace garam {
namespace {

storage::LogOptions MetadataLogOptions(const BrokerConfig& config) {
  storage::LogOptions options;
  options.segment_bytes = config.metadata_segment_bytes;
  options.segment_ms = int64_t{1} << 60;  // The metadata log rolls by size only.
  options.rolls_without_records = true;
  return options;
}

// Whether `request` registers a new data directory under a node.id whose last process has neither
// responded since nor been found down. That process counts as live for a while after it has ended.
bool AwaitsPredecessor(NodeManager& nodes, const std::string& request) {
  const absl::StatusOr<ControllerRequest> decoded = DecodeControllerRequest(request);
  const auto* const registration = decoded.ok() ? std::get_if<RegisterBroker>(&*decoded) : nullptr;
  if (registration == nullptr) return false;
  const BrokerImage& broker = registration->broker;
  return ErrcOf(nodes.Admit({broker.node, broker.incarnation})) == Errc::kTimedOut;
}

// The snapshot and the mark each name a committed entry, which the log may have.
LogIndex StoredCommitOf(const storage::Log& log, const MetadataSnapshot& snapshot,
                        const SecurityMark& mark) {
  const bool reaches_further = mark.index > snapshot.image->applied_index() &&
                               mark.index <= log.last_index() &&
                               log.terms().TermAt(mark.index) == mark.term;
  return reaches_further ? mark.index : CommittedBy(snapshot, log.terms(), log.last_index());
}

}  // namespace

MetadataHost::MetadataHost(Options options)
    : options_(std::move(options)),
      snapshots_(options_.kv, options_.pool, options_.executor, options_.clock) {}

void MetadataHost::Open(const FormationProposal& proposal, const raft::Configuration& founders) {
  Shard& shard = *options_.shards[0];
  storage::LogIdentity identity{kMetadataGroup, MetadataGroup::kTopicName, 0, TopicId{}};
  options_.pool.Submit([this, &shard, identity, proposal, founders] {
    const absl::StatusOr<MetadataSnapshot> loaded = LoadMetadataSnapshot(options_.kv);
    if (!loaded.ok()) return options_.on_fatal(loaded.status());
    const absl::StatusOr<SecurityMark> mark = LoadSecurityMark(options_.kv);
    if (!mark.ok()) return options_.on_fatal(mark.status());
    auto group = std::make_shared<MetadataGroup>(shard, GroupOptions(proposal, *loaded, *mark));
    const std::string directory = options_.data_directory + "/" + storage::LogFolderName(identity);
    auto log = std::make_shared<absl::StatusOr<std::unique_ptr<storage::Log>>>(
        storage::Log::Open(shard.log_env(), identity, directory,
                           MetadataLogOptions(options_.config), group->observer()));
    const absl::StatusOr<std::optional<HardState>> stored =
        storage::HardStateStore(options_.kv).Load(kMetadataGroup);
    if (!log->ok()) return options_.on_fatal(log->status());
    if (!stored.ok()) return options_.on_fatal(stored.status());
    if (loaded->image->applied_index() < (**log)->first_index() - 1) {
      return options_.on_fatal(MakeError(
          Errc::kStorage,
          "entries are missing between the metadata snapshot and the metadata log. With a "
          "new data directory, this broker rejoins as a new broker. Keep the old one: it "
          "may have the only copy of some records"));
    }
    std::vector<std::string> deletions = storage::GivenUpIn(options_.files, options_.data_directory)
                                             .value_or(std::vector<std::string>());
    const HardState hard_state = stored->value_or(HardState());
    const LogIndex commit = StoredCommitOf(***log, *loaded, *mark);
    shard.executor().Post([this, &shard, group, log, hard_state, commit, founders,
                           deletions = std::move(deletions)]() mutable {
      options_.on_unfinished_deletions(std::move(deletions));
      Join(shard, group, std::move(**log), hard_state, commit, founders);
    });
  });
}

MetadataGroup::Options MetadataHost::GroupOptions(const FormationProposal& proposal,
                                                  const MetadataSnapshot& snapshot,
                                                  const SecurityMark& mark) {
  const auto keep_mark = [this](SecurityMark next, SnapshotKeeper::Done done) {
    options_.pool.Submit(
        [&kv = options_.kv, &home = options_.executor, next, done = std::move(done)]() mutable {
          home.Post([saved = SaveSecurityMark(kv, next), done = std::move(done)]() mutable {
            std::move(done)(saved);
          });
        });
  };
  return {Defaults(),
          options_.config.voter_dead_max,
          proposal,
          snapshot,
          [this] { return AvailableNodes(); },
          [this](NodeId node) { return options_.nodes.IncarnationOf(node); },
          options_.on_applied,
          options_.on_leader,
          [this] { RemoveUnregisteredPeers(*image()); },
          [this](const auto& next) { snapshots_.Save(next); },
          [this](const auto& next, auto done) { snapshots_.Keep(next, std::move(done)); },
          options_.on_fatal,
          options_.self,
          options_.config.zookeeper.has_value(),
          options_.replicas,
          options_.disk_hangs,
          options_.wanting_unclean_election,
          mark,
          keep_mark};
}

ControllerDefaults MetadataHost::Defaults() const {
  const BrokerConfig& config = options_.config;
  ControllerDefaults defaults;
  defaults.num_partitions = config.num_partitions;
  defaults.replication_factor = config.default_replication_factor;
  defaults.internal_replication_factor = config.groups.topic.replication_factor.value_or(
      config.default_replication_factor.value_or(defaults.internal_replication_factor));
  defaults.delete_topic_enable = config.delete_topic_enable;
  defaults.take_configs = [this](ConfigMap& configs) {
    return TakeTopicConfigs(*image(), options_.config, configs);
  };
  defaults.take_broker_configs = [this](NodeId node, ConfigMap& configs) {
    return TakeBrokerConfigs(node, options_.config, configs);
  };
  defaults.take_resource_configs = [this](ConfiguredKind kind, ConfigMap& configs) {
    return TakeResourceConfigs(kind, *image(), options_.config, configs);
  };
  defaults.list_default = [this](ConfigScope scope, const std::string& key) {
    return ListDefault(options_.config, scope, key);
  };
  return defaults;
}

void MetadataHost::Join(Shard& shard, const std::shared_ptr<MetadataGroup>& group,
                        std::unique_ptr<storage::Log> log, const HardState& hard_state,
                        LogIndex commit, const raft::Configuration& founders) {
  if (stopping_) return;
  const NodeId self = options_.self.node;
  raft::CoreOptions core_options;
  core_options.group = kMetadataGroup;
  core_options.self = self;
  core_options.incarnation = options_.self.incarnation;
  core_options.preferred = founders.voters.empty() ? kNoNode : founders.voters.front().node;
  core_options.timing = options_.timing;
  const bool first_founder = core_options.preferred == self && log->last_index() == LogIndex(0);
  absl::StatusOr<raft::InitialState> state = InitialStateOf(*log, hard_state, founders, commit);
  if (!state.ok()) return options_.on_fatal(state.status());
  // A configuration carries out a committed command. Applying the log up to that command makes
  // every member known, even if no controller is elected.
  const LogIndex members(static_cast<int64_t>(state->configurations.back().configuration.version));
  if (members <= state->last_index) state->commit = std::max(state->commit, members);
  auto core =
      std::make_unique<raft::Core>(core_options, *std::move(state), shard.random(), shard.now());
  const bool only_voter =
      core->configuration().voters.size() == 1 && core->configuration().voters.front().node == self;
  // In both cases there is no other leader to wait for.
  if (first_founder || only_voter) core->Campaign(shard.now());
  {
    MutexLock lock(mutex_);
    group_ = group;
  }
  options_.on_opened(group->image());
  AddPeers(*group->image());
  group->Attach(std::move(core), std::move(log));
  RemoveUnregisteredPeers(*group->image());
  options_.on_joined();
}

void MetadataHost::Close(Task done) {
  const std::shared_ptr<MetadataGroup> group = OpenedGroup();
  if (group == nullptr) return std::move(done)();
  snapshots_.StopPausing();
  group->Stop([group, done = std::move(done)]() mutable { std::move(done)(); });
}

std::shared_ptr<const MetadataImage> MetadataHost::image() const {
  MutexLock lock(mutex_);
  return group_ == nullptr ? MetadataImage::Empty() : group_->image();
}

std::shared_ptr<MetadataGroup> MetadataHost::OpenedGroup() const {
  MutexLock lock(mutex_);
  return group_;
}

const Replica* MetadataHost::replica() const {
  MutexLock lock(mutex_);
  if (group_ == nullptr || !group_->replica().attached()) return nullptr;
  return &group_->replica();
}

void MetadataHost::WatchBrokers() const {
  const std::shared_ptr<MetadataGroup> group = OpenedGroup();
  if (group != nullptr) group->WatchBrokers();
}

std::set<NodeId> MetadataHost::AvailableNodes() const {
  std::set<NodeId> available = options_.nodes.live();
  for (const NodeId node : NodesWithNewDisk()) available.erase(node);
  std::erase_if(available, [this](NodeId node) { return !options_.nodes.IsThere(node); });
  return available;
}

std::set<NodeId> MetadataHost::NodesWithNewDisk() const {
  const std::shared_ptr<const MetadataImage> current = image();
  std::set<NodeId> nodes;
  for (const auto& [node, registered] : current->nodes()) {
    const Incarnation running = options_.nodes.IncarnationOf(node);
    if (running != Incarnation(0) && running != registered->incarnation) nodes.insert(node);
  }
  return nodes;
}

void MetadataHost::Copy(const CopyRequest& request, CopyDone done) const {
  const std::shared_ptr<MetadataGroup> group = OpenedGroup();
  if (group == nullptr || request.piece) {
    return std::move(done)(
        MakeError(Errc::kNotLeader, "this broker cannot serve that part of the metadata log"));
  }
  group->GiveCopy(std::move(done));
}

bool MetadataHost::HasNewestKnownSecurity() const {
  const std::shared_ptr<MetadataGroup> group = OpenedGroup();
  return group != nullptr && group->HasNewestKnownSecurity();
}

void MetadataHost::HandleControllerRequest(std::string request,
                                           ControllerAnswers::Done done) const {
  const std::shared_ptr<MetadataGroup> group = OpenedGroup();
  if (group == nullptr) {
    return std::move(done)(
        EncodeControllerReply(MakeError(Errc::kNoController, "this broker is not the controller")));
  }
  if (AwaitsPredecessor(options_.nodes, request)) {
    // The caller retries after this error.
    return std::move(done)(EncodeControllerReply(
        MakeError(Errc::kNoController, "checking whether the node.id is still in use")));
  }
  group->Handle(std::move(request), std::move(done));
}

void MetadataHost::UpdatePeers(const MetadataImage& image) {
  AddPeers(image);
  RemoveUnregisteredPeers(image);
}

void MetadataHost::AddPeers(const MetadataImage& image) {
  for (const VoterAddress& voter : options_.config.voters) {
    if (image.FindNode(voter.node) == nullptr) continue;
    options_.nodes.SetPeer(voter.node, voter.address, AddressSource::kConfiguration);
  }
  for (const auto& [node, broker] : image.nodes()) {
    const absl::StatusOr<HostPort> address = ParseHostPort(broker->control_address);
    if (address.ok()) options_.nodes.SetPeer(node, *address, AddressSource::kMetadata);
  }
}

// The replicas of an unregistered broker remain members of their Raft groups. Removing the peer
// makes those groups treat it as down.
void MetadataHost::RemoveUnregisteredPeers(const MetadataImage& image) {
  if (image.cluster_id().empty() || stopping_) return;
  const std::shared_ptr<MetadataGroup> group = OpenedGroup();
  std::set<NodeId> unregistered = options_.nodes.peers();
  image.ForEachTopic([&unregistered](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      for (const ReplicaImage& member : partition.replicas) unregistered.insert(member.node);
    }
  });
  for (const auto& [node, broker] : image.nodes()) unregistered.erase(node);
  // A founder remains a peer before it has registered.
  for (const FormationVoter& voter : image.voters()) unregistered.erase(voter.node);
  unregistered.erase(options_.self.node);
  for (const NodeId node : unregistered) {
    if (group == nullptr || group->LetsGo(node)) options_.nodes.RemovePeer(node);
  }
}

}  // namespace garam
