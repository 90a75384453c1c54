// The cluster's metadata (group 0) after some committed command: brokers, topics, partitions and
// their Raft groups. Partition leaders and ISR are not in it.
//
// An image never changes: applying a command makes a new one that shares all but O(log n) of the
// old. Applying is deterministic: equal images and equal commands give equal images everywhere.
//
// Threads:   any; images are shared by shared_ptr.
// Ownership: pointers and references into an image live as long as the image does.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "coordinator/metadata/image/acl_set.h"
#include "coordinator/metadata/image/formation_types.h"
#include "coordinator/metadata/image/persistent_map.h"
#include "coordinator/metadata/image/scram_user_image.h"
#include "coordinator/metadata/image/topic_image.h"
#include "coordinator/metadata/image/topic_index.h"
#include "security/sasl/mechanism.h"

namespace garam::metadata {
class Command;  // proto/metadata.proto
class Acls;
class AddPartitions;
class AlterTopic;
class ChangeReplicas;
class CreateTopic;
class FenceBrokers;
class FormCluster;
class RecoverPartition;
class RegisterBroker;
class ReplaceVoter;
class SetBrokerConfigs;
class SetClientQuotas;
class SetFeatureLevels;
class SetResourceConfigs;
class SetScramUser;
class SetWitnesses;
}  // namespace garam::metadata

namespace garam {

// The range of metadata command formats that this build understands.
inline constexpr uint32_t kMetadataFormatMin = 1;
inline constexpr uint32_t kMetadataFormatMax = 1;

// Where a broker's Kafka listener can be reached by clients.
struct BrokerEndpoint {
  std::string listener{};
  std::string host{};
  uint16_t port = 0;
  friend bool operator==(const BrokerEndpoint&, const BrokerEndpoint&) = default;
};

struct BrokerImage {
  NodeId node{};
  Incarnation incarnation{};
  std::vector<BrokerEndpoint> endpoints{};  // Empty only with `controller_only`.
  std::optional<std::string> rack{};
  std::string control_address{};  // host:port of the gRPC plane.
  uint16_t stream_port = 0;
  uint32_t format_min = kMetadataFormatMin;
  uint32_t format_max = kMetadataFormatMax;
  bool controller_only = false;

  // Where a client that came in by `listener` finds this broker: the endpoint of that name, or the
  // first one.
  const BrokerEndpoint& EndpointFor(std::string_view listener) const;

  friend bool operator==(const BrokerImage&, const BrokerImage&) = default;
};

// A node with one particular data directory.
using NodeIncarnation = std::pair<NodeId, Incarnation>;

// What has configs besides topics and brokers. The numbers are on disk.
enum class ConfiguredKind : int32_t { kGroup = 1, kClientMetrics = 2 };

using ConfigMap = std::map<std::string, std::string>;

// Whom a quota is for: a name by type ("user", "client-id", "ip"); no name: whoever has none of its
// own.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;
using QuotaValues = std::map<std::string, double>;
using QuotaTable = std::map<QuotaEntity, QuotaValues>;

using NodeImages = std::map<NodeId, std::shared_ptr<const BrokerImage>>;

using TopicIdSet = PersistentMap<TopicId, std::monostate>;

class MetadataImage {
 public:
  // What one committed command did.
  struct Applied {
    std::shared_ptr<const MetadataImage> image{};  // Never null; has the command's index.
    // Why the command changed nothing; the same on every broker.
    absl::Status outcome{};
    // Created, deleted, altered, or with replicas elsewhere.
    std::vector<TopicId> changed_topics{};
    bool brokers_changed = false;
    bool broker_configs_changed = false;
    bool client_quotas_changed = false;
    bool security_changed = false;  // The ACLs or the SCRAM users.
  };

  // Before the first command.
  static std::shared_ptr<const MetadataImage> Empty();

  // Applies a committed command. Fails only when the command cannot be understood: of a newer
  // format (kUnsupportedVersion) or damaged; then this broker must not go on.
  absl::StatusOr<Applied> Apply(LogIndex index, const metadata::Command& command) const;
  // The same from the command's bytes in the log.
  absl::StatusOr<Applied> ApplyBytes(LogIndex index, std::string_view command) const;
  // This image as of `index`, for entries of the log that are not commands.
  std::shared_ptr<const MetadataImage> At(LogIndex index) const;

  // A versioned blob, and the image it holds. Decoding fails on damage and on a newer format.
  std::string EncodeSnapshot() const;
  static absl::StatusOr<std::shared_ptr<const MetadataImage>> DecodeSnapshot(std::string_view blob);

  LogIndex applied_index() const { return applied_index_; }
  // Empty until the cluster's first command.
  const std::string& cluster_id() const { return cluster_id_; }
  // Who is to vote in group 0: as formed, less those that have been unregistered or dead for
  // long, and as many others as it takes for three, or five from five candidates on. Every other
  // node learns.
  const std::vector<FormationVoter>& voters() const { return voters_; }
  // Of the command that last changed who belongs to group 0.
  LogIndex members_index() const { return members_index_; }
  // The group id that the next partition gets; group ids are never used again.
  RaftGroupId next_group() const { return topics_.next_group(); }
  // The producer id that is given out next; none is ever given out twice.
  int64_t next_producer_id() const { return next_producer_id_; }

  // The registered nodes are the brokers and the dedicated controllers.
  const NodeImages& nodes() const { return nodes_; }
  const NodeImages& brokers() const { return brokers_; }
  const NodeImages& controllers() const { return controllers_; }
  // The nodes that may become voters.
  const NodeImages& candidates() const { return controllers_.empty() ? brokers_ : controllers_; }
  // Null when there is none.
  const BrokerImage* FindNode(NodeId node) const;
  const BrokerImage* FindBroker(NodeId node) const;
  // Whether the replica's broker is registered with the data directory that has the replica.
  bool HasDirectoryOf(const ReplicaImage& replica) const;
  // The data directories that an operator has declared lost. They may never join again.
  const std::set<NodeIncarnation>& fenced() const { return fenced_; }
  // The brokers, with the founders that have yet to register.
  size_t ExpectedBrokers() const;
  // Where default.replication.factor is not set.
  int32_t DefaultReplicationFactor() const;

  // What is set for a broker while it runs, by the broker's key; kNoNode: for every broker.
  const std::map<std::string, std::string>& BrokerConfigs(NodeId node) const;

  // What is set of the configs of a group, or of a subscription to the metrics of clients; and the
  // names of those that have any set, in order.
  const ConfigMap& ConfigsOf(ConfiguredKind kind, std::string_view name) const;
  std::vector<std::string> NamesOf(ConfiguredKind kind) const;

  // Never null; nobody in it has no quota at all.
  const std::shared_ptr<const QuotaTable>& client_quotas() const { return client_quotas_; }
  // Levels that have been set; coordinator/metadata/controller/features.h says what holds for the
  // others.
  const std::map<std::string, int16_t>& feature_levels() const { return feature_levels_; }

  const AclSet& acls() const { return acls_; }
  // The index of the command that last changed the ACLs, or 0.
  LogIndex acls_index() const { return acls_index_; }
  // Includes the initial users that have been deleted.
  const PersistentMap<std::string, std::shared_ptr<const ScramUserImage>>& scram_users() const {
    return scram_users_;
  }
  std::optional<sasl::ScramCredential> FindScramCredential(sasl::Mechanism mechanism,
                                                           std::string_view user) const;

  // The first part of the keys of this cluster's objects; 0 until a topic is tiered.
  uint64_t remote_store_id() const { return remote_store_id_; }
  // The broker whose identity object is in the cluster's object store; kNoNode until one has stored
  // it.
  NodeId remote_store_claimant() const { return remote_store_claimant_; }
  // The deleted topics that were tiered at any time, until their objects are gone.
  const TopicIdSet& deleted_tiered_topics() const { return deleted_tiered_topics_; }

  size_t topic_count() const { return topics_.topic_count(); }
  size_t partition_count() const { return topics_.partition_count(); }
  // Null when there is none.
  std::shared_ptr<const TopicImage> FindTopic(std::string_view name) const {
    return topics_.Find(name);
  }
  std::shared_ptr<const TopicImage> FindTopic(const TopicId& id) const { return topics_.Find(id); }
  const GroupPlace* FindGroup(RaftGroupId group) const { return topics_.FindGroup(group); }
  // Whether the group's topic has been deleted. False for a group that this image is too old for.
  bool IsDeleted(RaftGroupId group) const { return topics_.IsDeleted(group); }
  // A topic whose name equals `name` when every '.' is read as '_'; null when there is none.
  std::shared_ptr<const TopicImage> FindColliding(std::string_view name) const {
    return topics_.FindColliding(name);
  }
  // In the order of the names.
  void ForEachTopic(
      absl::FunctionRef<void(const std::shared_ptr<const TopicImage>& topic)> visit) const {
    topics_.ForEach(visit);
  }

  // Totals that each command keeps up to date, so that planning need not visit every partition.
  // Unregistered brokers are included; a broker that never had anything may be missing.
  const std::map<NodeId, AssignedCounts>& assigned() const { return topics_.assigned(); }
  AssignedCounts AssignedTo(NodeId node) const { return topics_.AssignedTo(node); }
  // The partitions with an even number of replicas and no witness.
  const TopicIndex::Groups& without_witness() const { return topics_.without_witness(); }
  // The partitions whose `replicas_wanted` is set.
  const TopicIndex::Groups& short_of_replicas() const { return topics_.short_of_replicas(); }

 private:
  absl::Status Form(const metadata::FormCluster& command);
  absl::Status Register(const metadata::RegisterBroker& command, Applied& applied);
  void Replace(NodeId node, Incarnation incarnation, Applied& applied);
  void PutNode(BrokerImage node);
  void EraseNode(NodeId node);
  void FillVoters();
  absl::Status Unregister(NodeId node, Incarnation incarnation);
  absl::Status Replace(const metadata::ReplaceVoter& command);
  absl::Status Create(const metadata::CreateTopic& command);
  absl::Status Delete(const std::string& raw_id, Applied& applied);
  absl::Status ForgetTiered(const std::string& raw_id);
  absl::Status ClaimStore(NodeId node);
  absl::Status CheckNew(const std::vector<PartitionImage>& partitions) const;
  absl::Status Change(const metadata::AlterTopic& command, Applied& applied);
  absl::Status Change(const metadata::AddPartitions& command, Applied& applied);
  void Change(const metadata::SetBrokerConfigs& command);
  void Change(const metadata::SetClientQuotas& command);
  void Change(const metadata::SetFeatureLevels& command);
  void Change(const metadata::SetResourceConfigs& command);
  void Change(const metadata::SetWitnesses& command, Applied& applied);
  // Says which topic it was.
  absl::StatusOr<TopicId> Change(const metadata::ChangeReplicas& command);
  // metadata_image_recovery.cc
  void Change(const metadata::FenceBrokers& command, Applied& applied);
  absl::Status Change(const metadata::RecoverPartition& command, Applied& applied);
  // tiered_topics.cc
  void NoteIfTiered(const TopicImage& topic);
  // metadata_image_security.cc
  absl::Status ChangeAcls(const metadata::Acls& command, bool (AclSet::*change)(const Acl&));
  absl::Status Change(const metadata::SetScramUser& command);
  absl::Status ChangeSecurity(const metadata::Command& command);

  absl::Status Change(const metadata::Command& command, Applied& applied);

  LogIndex applied_index_;
  std::string cluster_id_;
  std::vector<FormationVoter> voters_;
  LogIndex members_index_;
  int64_t next_producer_id_ = 0;
  NodeImages nodes_;
  NodeImages brokers_;
  NodeImages controllers_;
  std::set<NodeIncarnation> fenced_;
  std::map<NodeId, std::map<std::string, std::string>> broker_configs_;  // None of them is empty.
  // None of them is empty.
  std::map<ConfiguredKind, PersistentMap<std::string, ConfigMap>> resource_configs_;
  std::shared_ptr<const QuotaTable> client_quotas_ = std::make_shared<const QuotaTable>();
  std::map<std::string, int16_t> feature_levels_;
  AclSet acls_;
  LogIndex acls_index_;
  PersistentMap<std::string, std::shared_ptr<const ScramUserImage>> scram_users_;
  uint64_t remote_store_id_ = 0;
  NodeId remote_store_claimant_ = kNoNode;
  TopicIdSet tiered_topics_;  // The existing topics that were tiered at any time.
  TopicIdSet deleted_tiered_topics_;
  TopicIndex topics_;
};

}  // namespace garam
