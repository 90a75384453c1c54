#include "coordinator/metadata/image/metadata_image.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/status.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "coordinator/metadata/image/topic_name.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

// A move may leave the partition with an odd number of replicas, or with one on the witness's
// broker.
void DropUselessWitness(PartitionImage& partition) {
  if (!partition.witness) return;
  const std::vector<ReplicaImage>& replicas = partition.destination();
  const bool taken = std::any_of(
      replicas.begin(), replicas.end(),
      [&](const ReplicaImage& replica) { return replica.node == partition.witness->node; });
  if (taken || replicas.size() % 2 == 1) partition.witness.reset();
}

absl::Status CheckPartitions(const std::vector<PartitionImage>& partitions,
                             RaftGroupId next_group) {
  if (partitions.empty()) {
    return MakeError(Errc::kInvalidPartitions, "a topic needs at least one partition");
  }
  for (const PartitionImage& partition : partitions) {
    if (partition.group < next_group) {
      return MakeError(Errc::kInvalidRequest,
                       absl::StrCat("Raft group id ", partition.group.value(),
                                    " is already in use; retry the request"));
    }
    next_group = partition.group + 1;
    if (!AreReplicas(partition.replicas)) {
      return MakeError(
          Errc::kInvalidReplicaAssignment,
          "a partition needs at least one replica, and each must be on a different broker");
    }
  }
  return absl::OkStatus();
}

}  // namespace

const BrokerEndpoint& BrokerImage::EndpointFor(std::string_view listener) const {
  for (const BrokerEndpoint& endpoint : endpoints) {
    if (endpoint.listener == listener) return endpoint;
  }
  return endpoints.front();
}

std::shared_ptr<const MetadataImage> MetadataImage::Empty() {
  static const auto empty = std::make_shared<const MetadataImage>();
  return empty;
}

absl::StatusOr<MetadataImage::Applied> MetadataImage::Apply(
    LogIndex index, const metadata::Command& command) const {
  RETURN_IF_ERROR(CheckMetadataLevel(command.format()));
  auto next = std::make_shared<MetadataImage>(*this);
  next->applied_index_ = index;
  if (command.format() > ClusterLevelOf(*this)) {
    next->feature_levels_[std::string(kClusterLevelFeature)] =
        static_cast<int16_t>(command.format());
  }
  Applied applied;
  applied.outcome = next->Change(command, applied);
  if (ErrcOf(applied.outcome) == Errc::kCorruptRecord && !applied.outcome.ok()) {
    return applied.outcome;
  }
  // SetFeatureLevels can name the feature that stores the level.
  RETURN_IF_ERROR(CheckMetadataLevel(ClusterLevelOf(*next)));
  applied.image = std::move(next);
  return applied;
}

absl::StatusOr<MetadataImage::Applied> MetadataImage::ApplyBytes(LogIndex index,
                                                                 std::string_view bytes) const {
  metadata::Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return DamagedMetadata("a command cannot be parsed");
  }
  return Apply(index, command);
}

std::shared_ptr<const MetadataImage> MetadataImage::At(LogIndex index) const {
  auto next = std::make_shared<MetadataImage>(*this);
  next->applied_index_ = index;
  return next;
}

// Each of the methods below checks everything before it changes anything.
absl::Status MetadataImage::Change(const metadata::Command& command, Applied& applied) {
  switch (command.command_case()) {
    case metadata::Command::kFormCluster:
      return Form(command.form_cluster());
    case metadata::Command::kRegisterBroker:
      RETURN_IF_ERROR(Register(command.register_broker(), applied));
      applied.brokers_changed = true;
      return absl::OkStatus();
    case metadata::Command::kUnregisterBroker: {
      const auto [node, incarnation] = FromProto(command.unregister_broker());
      RETURN_IF_ERROR(Unregister(node, incarnation));
      applied.brokers_changed = true;
      return absl::OkStatus();
    }
    case metadata::Command::kAllocateProducerIds:
      next_producer_id_ += command.allocate_producer_ids().count();
      return absl::OkStatus();
    case metadata::Command::kCreateTopic:
      RETURN_IF_ERROR(Create(command.create_topic()));
      applied.changed_topics.push_back(TopicId::FromRaw(command.create_topic().id()));
      return absl::OkStatus();
    case metadata::Command::kDeleteTopic:
      return Delete(command.delete_topic().id(), applied);
    case metadata::Command::kChangeReplicas: {
      ASSIGN_OR_RETURN(const TopicId id, Change(command.change_replicas()));
      applied.changed_topics.push_back(id);
      return absl::OkStatus();
    }
    case metadata::Command::kReplaceVoter:
      return Replace(command.replace_voter());
    case metadata::Command::kAlterTopic:
      return Change(command.alter_topic(), applied);
    case metadata::Command::kAddPartitions:
      return Change(command.add_partitions(), applied);
    case metadata::Command::kSetBrokerConfigs:
      Change(command.set_broker_configs());
      applied.broker_configs_changed = true;
      return absl::OkStatus();
    case metadata::Command::kSetClientQuotas:
      Change(command.set_client_quotas());
      applied.client_quotas_changed = true;
      return absl::OkStatus();
    case metadata::Command::kSetFeatureLevels:
      Change(command.set_feature_levels());
      return absl::OkStatus();
    case metadata::Command::kSetResourceConfigs:
      Change(command.set_resource_configs());
      return absl::OkStatus();
    case metadata::Command::kSetWitnesses:
      Change(command.set_witnesses(), applied);
      return absl::OkStatus();
    case metadata::Command::kFenceBrokers:
      Change(command.fence_brokers(), applied);
      return absl::OkStatus();
    case metadata::Command::kRecoverPartition:
      return Change(command.recover_partition(), applied);
    case metadata::Command::kCreateAcls:
    case metadata::Command::kDeleteAcls:
    case metadata::Command::kSetScramUser:
      applied.security_changed = true;
      return ChangeSecurity(command);
    case metadata::Command::kForgetTieredTopic:
      return ForgetTiered(command.forget_tiered_topic().id());
    case metadata::Command::kClaimRemoteStore:
      return ClaimStore(NodeId(command.claim_remote_store().node()));
    case metadata::Command::COMMAND_NOT_SET:
      break;
  }
  return DamagedMetadata("a command of an unknown kind");
}

absl::Status MetadataImage::Form(const metadata::FormCluster& command) {
  if (command.cluster_id().empty() || command.voters().empty()) {
    return DamagedMetadata("a cluster without an id or voters");
  }
  if (!cluster_id_.empty()) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("cluster ", cluster_id_, " is already formed"));
  }
  cluster_id_ = command.cluster_id();
  for (const metadata::Voter& voter : command.voters()) voters_.push_back(FromProto(voter));
  members_index_ = applied_index_;
  return absl::OkStatus();
}

// The controller has made sure that nobody else is there under this number.
absl::Status MetadataImage::Register(const metadata::RegisterBroker& command, Applied& applied) {
  ASSIGN_OR_RETURN(BrokerImage broker, FromProto(command));
  const BrokerImage* known = FindNode(broker.node);
  const NodeId node = broker.node;
  if (known == nullptr || known->incarnation != broker.incarnation) {
    members_index_ = applied_index_;
    Replace(node, broker.incarnation, applied);
    for (FormationVoter& voter : voters_) {
      if (voter.node == node) voter.incarnation = broker.incarnation;
    }
  }
  for (FormationVoter& voter : voters_) {
    if (voter.node == node) voter.control_address = broker.control_address;
  }
  PutNode(std::move(broker));
  FillVoters();
  return absl::OkStatus();
}

void MetadataImage::PutNode(BrokerImage node) {
  const auto put = std::make_shared<const BrokerImage>(std::move(node));
  EraseNode(put->node);
  nodes_[put->node] = put;
  (put->controller_only ? controllers_ : brokers_)[put->node] = put;
}

void MetadataImage::EraseNode(NodeId node) {
  for (NodeImages* const some : {&nodes_, &brokers_, &controllers_}) some->erase(node);
}

// A node that comes with another data folder is a new replica of all that it had: it learns, and
// then takes the place of the old one.
void MetadataImage::Replace(NodeId node, Incarnation incarnation, Applied& applied) {
  auto is_old = [&](const ReplicaImage& replica) {
    return replica.node == node && replica.incarnation != incarnation;
  };
  std::vector<TopicImage> changed;
  ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    TopicImage copy = *topic;
    bool differs = false;
    for (PartitionImage& partition : copy.partitions) {
      std::vector<ReplicaImage> target = partition.destination();
      std::erase_if(partition.leaving, is_old);
      if (partition.witness && is_old(*partition.witness)) {
        partition.witness->incarnation = incarnation;
        partition.wish = applied_index_;
        differs = true;
      }
      if (std::none_of(target.begin(), target.end(), is_old)) continue;
      for (ReplicaImage& replica : target) {
        if (is_old(replica)) replica = {node, incarnation, applied_index_};
      }
      if (partition.founders.empty()) partition.founders = partition.replicas;
      partition.target = std::move(target);
      partition.wish = applied_index_;
      differs = true;
    }
    if (differs) changed.push_back(std::move(copy));
  });
  for (TopicImage& topic : changed) {
    applied.changed_topics.push_back(topic.id);
    topics_.Put(std::move(topic));
  }
}

void MetadataImage::FillVoters() {
  const size_t wanted = candidates().size() >= 5 ? 5 : candidates().size() >= 3 ? 3 : 1;
  for (const auto& [node, broker] : candidates()) {
    if (voters_.size() >= wanted) return;
    const bool votes = std::any_of(voters_.begin(), voters_.end(),
                                   [node](const auto& voter) { return voter.node == node; });
    if (votes) continue;
    voters_.push_back({node, broker->incarnation, broker->control_address});
    members_index_ = applied_index_;
  }
}

absl::Status MetadataImage::Unregister(NodeId node, Incarnation incarnation) {
  const BrokerImage* known = FindNode(node);
  if (known == nullptr || known->incarnation != incarnation) {
    return MakeError(Errc::kBrokerIdNotRegistered,
                     absl::StrCat("broker ", node.value(), " is not registered"));
  }
  EraseNode(node);
  std::erase_if(voters_, [node](const FormationVoter& voter) { return voter.node == node; });
  members_index_ = applied_index_;
  FillVoters();
  return absl::OkStatus();
}

absl::Status MetadataImage::Replace(const metadata::ReplaceVoter& command) {
  const BrokerImage* successor = FindNode(NodeId(command.successor()));
  if (successor == nullptr ||
      successor->incarnation != Incarnation(command.successor_incarnation())) {
    return MakeError(Errc::kBrokerIdNotRegistered,
                     absl::StrCat("broker ", command.successor(), " is not registered"));
  }
  const auto find = [this](NodeId node) {
    return std::find_if(voters_.begin(), voters_.end(),
                        [node](const FormationVoter& voter) { return voter.node == node; });
  };
  const auto voter = find(NodeId(command.node()));
  if (voter == voters_.end() || voter->incarnation != Incarnation(command.incarnation()) ||
      find(successor->node) != voters_.end()) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("cannot replace metadata voter ", command.node(),
                                  ": the voters have changed"));
  }
  *voter = {successor->node, successor->incarnation, successor->control_address};
  members_index_ = applied_index_;
  return absl::OkStatus();
}

absl::Status MetadataImage::Create(const metadata::CreateTopic& command) {
  ASSIGN_OR_RETURN(TopicImage topic, FromProto(command));
  RETURN_IF_ERROR(CheckTopicName(topic.name));
  if (FindColliding(topic.name) != nullptr || FindTopic(topic.id) != nullptr) {
    return MakeError(Errc::kTopicExists, absl::StrCat("Topic '", topic.name, "' already exists."));
  }
  RETURN_IF_ERROR(CheckNew(topic.partitions));
  NoteIfTiered(topic);
  topics_.Put(std::move(topic));
  return absl::OkStatus();
}

absl::Status MetadataImage::CheckNew(const std::vector<PartitionImage>& partitions) const {
  RETURN_IF_ERROR(CheckPartitions(partitions, next_group()));
  for (const PartitionImage& partition : partitions) {
    for (const ReplicaImage& replica : partition.replicas) {
      if (HasDirectoryOf(replica)) continue;
      return MakeError(Errc::kBrokerIdNotRegistered,
                       absl::StrCat("broker ", replica.node.value(), " is not registered"));
    }
  }
  return absl::OkStatus();
}

absl::Status MetadataImage::Change(const metadata::AlterTopic& command, Applied& applied) {
  ASSIGN_OR_RETURN(const TopicId id, TopicIdFromProto(command.id()));
  const std::shared_ptr<const TopicImage> known = FindTopic(id);
  if (known == nullptr) {
    return MakeError(Errc::kUnknownTopicId, "This server does not host this topic ID.");
  }
  TopicImage topic = *known;
  topic.configs = FromProto(command.configs());
  NoteIfTiered(topic);
  topics_.Put(std::move(topic));
  applied.changed_topics.push_back(id);
  return absl::OkStatus();
}

absl::Status MetadataImage::Change(const metadata::AddPartitions& command, Applied& applied) {
  ASSIGN_OR_RETURN(const TopicId id, TopicIdFromProto(command.id()));
  const std::shared_ptr<const TopicImage> known = FindTopic(id);
  if (known == nullptr) {
    return MakeError(Errc::kUnknownTopicId, "This server does not host this topic ID.");
  }
  const std::vector<PartitionImage> added = FromProto(command.partitions());
  RETURN_IF_ERROR(CheckNew(added));
  TopicImage topic = *known;
  topic.partitions.insert(topic.partitions.end(), added.begin(), added.end());
  topics_.Put(std::move(topic));
  applied.changed_topics.push_back(id);
  return absl::OkStatus();
}

void MetadataImage::Change(const metadata::SetBrokerConfigs& command) {
  std::map<std::string, std::string> configs = FromProto(command.configs());
  if (configs.empty()) {
    broker_configs_.erase(NodeId(command.node()));
  } else {
    broker_configs_[NodeId(command.node())] = std::move(configs);
  }
}

void MetadataImage::Change(const metadata::SetClientQuotas& command) {
  auto quotas = std::make_shared<QuotaTable>(*client_quotas_);
  QuotaValues values = ValuesFromProto(command);
  if (values.empty()) {
    quotas->erase(EntityFromProto(command));
  } else {
    (*quotas)[EntityFromProto(command)] = std::move(values);
  }
  client_quotas_ = std::move(quotas);
}

void MetadataImage::Change(const metadata::SetFeatureLevels& command) {
  for (const metadata::FeatureLevel& feature : command.features()) {
    feature_levels_[feature.name()] = static_cast<int16_t>(feature.level());
  }
}

void MetadataImage::Change(const metadata::SetResourceConfigs& command) {
  auto& configs = resource_configs_[static_cast<ConfiguredKind>(command.kind())];
  ConfigMap set = FromProto(command.configs());
  configs =
      set.empty() ? configs.Erase(command.name()) : configs.Set(command.name(), std::move(set));
}

absl::Status MetadataImage::Delete(const std::string& raw_id, Applied& applied) {
  ASSIGN_OR_RETURN(const TopicId id, TopicIdFromProto(raw_id));
  const std::shared_ptr<const TopicImage> topic = FindTopic(id);
  if (topic == nullptr) {
    return MakeError(Errc::kUnknownTopicId, "This server does not host this topic ID.");
  }
  topics_.Erase(*topic);
  applied.changed_topics.push_back(id);
  if (tiered_topics_.Find(id) != nullptr) {
    tiered_topics_ = tiered_topics_.Erase(id);
    deleted_tiered_topics_ = deleted_tiered_topics_.Set(id, {});
  }
  return absl::OkStatus();
}

absl::Status MetadataImage::ForgetTiered(const std::string& raw_id) {
  ASSIGN_OR_RETURN(const TopicId id, TopicIdFromProto(raw_id));
  deleted_tiered_topics_ = deleted_tiered_topics_.Erase(id);
  return absl::OkStatus();
}

absl::StatusOr<TopicId> MetadataImage::Change(const metadata::ChangeReplicas& command) {
  const GroupPlace* place = FindGroup(RaftGroupId(command.group()));
  if (place == nullptr) {
    return MakeError(Errc::kUnknownTopic, "the partition to be reassigned has been deleted");
  }
  TopicImage topic = *place->topic;
  PartitionImage& partition = topic.partitions[static_cast<size_t>(place->partition)];
  if (partition.founders.empty()) partition.founders = partition.replicas;
  auto known = [before = partition, this](std::vector<ReplicaImage> replicas) {
    for (ReplicaImage& replica : replicas) {
      const ReplicaImage* was = before.Find(replica.node, replica.incarnation);
      replica.since = was == nullptr ? applied_index_ : was->since;
    }
    return replicas;
  };
  partition.replicas = known(FromProto(command.replicas()));
  partition.target = known(FromProto(command.target()));
  partition.leaving = known(FromProto(command.leaving()));
  partition.wish = applied_index_;
  if (!AreReplicas(partition.replicas) ||
      (!partition.target.empty() && !AreReplicas(partition.target))) {
    return MakeError(
        Errc::kInvalidReplicaAssignment,
        "a partition needs at least one replica, and each must be on a different broker");
  }
  DropUselessWitness(partition);
  if (command.has_replicas_wanted()) partition.replicas_wanted = command.replicas_wanted();
  if (partition.target.empty()) {
    if (partition.recovery) partition.recovery->leader = kNoNode;
    if (partition.replicas.size() >= partition.replicas_wanted) partition.replicas_wanted = 0;
  }
  const TopicId id = topic.id;
  topics_.Put(std::move(topic));
  return id;
}

void MetadataImage::Change(const metadata::SetWitnesses& command, Applied& applied) {
  std::map<TopicId, TopicImage> changed;
  for (const metadata::PartitionWitness& set : command.witnesses()) {
    const GroupPlace* place = FindGroup(RaftGroupId(set.group()));
    if (place == nullptr) continue;
    TopicImage& topic = changed.try_emplace(place->topic->id, *place->topic).first->second;
    PartitionImage& partition = topic.partitions[static_cast<size_t>(place->partition)];
    partition.witness = FromProto(set.witness());
    partition.wish = applied_index_;
    DropUselessWitness(partition);
  }
  for (auto& [id, topic] : changed) {
    applied.changed_topics.push_back(id);
    topics_.Put(std::move(topic));
  }
}

const BrokerImage* MetadataImage::FindNode(NodeId node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? nullptr : found->second.get();
}

size_t MetadataImage::ExpectedBrokers() const {
  return controllers_.empty() ? std::max(brokers_.size(), voters_.size()) : brokers_.size();
}

// A topic that is created in the first moments of a cluster must not stay with one replica.
int32_t MetadataImage::DefaultReplicationFactor() const {
  return static_cast<int32_t>(std::clamp<size_t>(ExpectedBrokers(), 1, 3));
}

const BrokerImage* MetadataImage::FindBroker(NodeId node) const {
  const auto found = brokers_.find(node);
  return found == brokers_.end() ? nullptr : found->second.get();
}

bool MetadataImage::HasDirectoryOf(const ReplicaImage& replica) const {
  const BrokerImage* const broker = FindBroker(replica.node);
  return broker != nullptr && broker->incarnation == replica.incarnation;
}

const std::map<std::string, std::string>& MetadataImage::BrokerConfigs(NodeId node) const {
  static const std::map<std::string, std::string> none;
  const auto found = broker_configs_.find(node);
  return found == broker_configs_.end() ? none : found->second;
}

const ConfigMap& MetadataImage::ConfigsOf(ConfiguredKind kind, std::string_view name) const {
  static const ConfigMap none;
  const auto configs = resource_configs_.find(kind);
  if (configs == resource_configs_.end()) return none;
  const ConfigMap* found = configs->second.Find(name);
  return found == nullptr ? none : *found;
}

std::vector<std::string> MetadataImage::NamesOf(ConfiguredKind kind) const {
  std::vector<std::string> names;
  const auto configs = resource_configs_.find(kind);
  if (configs == resource_configs_.end()) return names;
  configs->second.ForEach(
      [&](const std::string& name, const ConfigMap&) { names.push_back(name); });
  return names;
}

}  // namespace garam
