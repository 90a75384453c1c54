// The encoding of a MetadataImage as a snapshot (proto/metadata.proto).
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/status.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "coordinator/metadata/image/security_codec.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

absl::StatusOr<TopicIdSet> TopicIdsFromProto(
    const google::protobuf::RepeatedPtrField<std::string>& raw_ids) {
  TopicIdSet ids;
  for (const std::string& raw : raw_ids) {
    ASSIGN_OR_RETURN(const TopicId id, TopicIdFromProto(raw));
    ids = ids.Set(id, {});
  }
  return ids;
}

}  // namespace

std::string MetadataImage::EncodeSnapshot() const {
  metadata::Snapshot snapshot;
  snapshot.set_format(ClusterLevelOf(*this));
  snapshot.set_applied_index(applied_index_.value());
  snapshot.set_cluster_id(cluster_id_);
  for (const FormationVoter& voter : voters_) *snapshot.add_voters() = ToProto(voter);
  snapshot.set_members_index(static_cast<uint64_t>(members_index_.value()));
  snapshot.set_next_group(next_group().value());
  snapshot.set_next_producer_id(static_cast<uint64_t>(next_producer_id_));
  for (const auto& [node, broker] : nodes_) *snapshot.add_brokers() = ToProto(*broker);
  for (const NodeIncarnation& broker : fenced_) *snapshot.add_fenced() = ToProto(broker);
  for (const auto& [node, configs] : broker_configs_) {
    metadata::SetBrokerConfigs& to = *snapshot.add_broker_configs();
    to.set_node(node.value());
    *to.mutable_configs() = ToProto(configs);
  }
  for (const auto& [entity, values] : *client_quotas_) {
    *snapshot.add_client_quotas() = ToProto(entity, values);
  }
  for (const auto& [name, level] : feature_levels_) {
    metadata::FeatureLevel& to = *snapshot.mutable_feature_levels()->add_features();
    to.set_name(name);
    to.set_level(level);
  }
  for (const auto& [kind, all] : resource_configs_) {
    all.ForEach([&snapshot, kind](const std::string& name, const ConfigMap& configs) {
      *snapshot.add_resource_configs() = ToProto(kind, name, configs);
    });
  }
  acls_.ForEachCandidate(AclFilter(), [&snapshot](const Acl& acl) {
    *snapshot.mutable_acls()->add_acls() = ToProto(acl);
    return true;
  });
  snapshot.set_acls_index(static_cast<uint64_t>(acls_index_.value()));
  scram_users_.ForEach(
      [&snapshot](const std::string& name, const std::shared_ptr<const ScramUserImage>& user) {
        *snapshot.add_scram_users() = ToProto(name, *user);
      });
  snapshot.set_remote_store_id(remote_store_id_);
  if (remote_store_claimant_ != kNoNode) {
    snapshot.mutable_remote_store_claim()->set_node(remote_store_claimant_.value());
  }
  tiered_topics_.ForEach([&snapshot](const TopicId& id, std::monostate) {
    snapshot.add_tiered_topics(std::string(id.raw()));
  });
  deleted_tiered_topics_.ForEach([&snapshot](const TopicId& id, std::monostate) {
    snapshot.add_deleted_tiered_topics(std::string(id.raw()));
  });
  // Protobuf parses concatenated messages as one, so an unchanged topic is not encoded again.
  std::string blob = snapshot.SerializeAsString();
  topics_.AppendEncoded(
      [](const TopicImage& topic) {
        metadata::Snapshot part;
        *part.add_topics() = ToProto(topic);
        return part.SerializeAsString();
      },
      blob);
  return blob;
}

absl::StatusOr<std::shared_ptr<const MetadataImage>> MetadataImage::DecodeSnapshot(
    std::string_view blob) {
  metadata::Snapshot snapshot;
  if (!snapshot.ParseFromArray(blob.data(), static_cast<int>(blob.size()))) {
    return DamagedMetadata("a snapshot cannot be parsed");
  }
  RETURN_IF_ERROR(CheckMetadataLevel(snapshot.format()));
  auto image = std::make_shared<MetadataImage>();
  image->applied_index_ = LogIndex(static_cast<int64_t>(snapshot.applied_index()));
  image->cluster_id_ = snapshot.cluster_id();
  image->members_index_ = LogIndex(static_cast<int64_t>(snapshot.members_index()));
  for (const metadata::Voter& voter : snapshot.voters()) {
    image->voters_.push_back(FromProto(voter));
  }
  for (const metadata::RegisterBroker& from : snapshot.brokers()) {
    ASSIGN_OR_RETURN(BrokerImage broker, FromProto(from));
    image->PutNode(std::move(broker));
  }
  for (const metadata::UnregisterBroker& from : snapshot.fenced()) {
    image->fenced_.insert(FromProto(from));
  }
  for (const metadata::SetBrokerConfigs& from : snapshot.broker_configs()) image->Change(from);
  for (const metadata::SetClientQuotas& from : snapshot.client_quotas()) image->Change(from);
  image->Change(snapshot.feature_levels());
  RETURN_IF_ERROR(CheckMetadataLevel(ClusterLevelOf(*image)));
  for (const metadata::SetResourceConfigs& from : snapshot.resource_configs()) image->Change(from);
  RETURN_IF_ERROR(image->ChangeAcls(snapshot.acls(), &AclSet::Add));
  image->acls_index_ = LogIndex(static_cast<int64_t>(snapshot.acls_index()));
  for (const metadata::SetScramUser& from : snapshot.scram_users()) {
    RETURN_IF_ERROR(image->Change(from));
  }
  for (const metadata::CreateTopic& from : snapshot.topics()) {
    ASSIGN_OR_RETURN(TopicImage topic, FromProto(from));
    if (!image->topics_.IsNew(topic))
      return DamagedMetadata("a snapshot has a duplicate topic or Raft group id");
    image->topics_.Put(std::move(topic));
  }
  if (RaftGroupId(snapshot.next_group()) < image->next_group()) {
    return DamagedMetadata("a snapshot has a Raft group id that was never assigned");
  }
  image->topics_.set_next_group(RaftGroupId(snapshot.next_group()));
  image->remote_store_id_ = snapshot.remote_store_id();
  if (snapshot.has_remote_store_claim()) {
    image->remote_store_claimant_ = NodeId(snapshot.remote_store_claim().node());
  }
  ASSIGN_OR_RETURN(image->tiered_topics_, TopicIdsFromProto(snapshot.tiered_topics()));
  ASSIGN_OR_RETURN(image->deleted_tiered_topics_,
                   TopicIdsFromProto(snapshot.deleted_tiered_topics()));
  image->next_producer_id_ = static_cast<int64_t>(snapshot.next_producer_id());
  return image;
}

}  // namespace garam
