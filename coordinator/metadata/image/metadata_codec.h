// Between the parts of a metadata image and their protocol buffers.
//
// Threads: any. Decoding fails with kCorruptRecord on what no encoder writes.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/uuid.h"
#include "coordinator/metadata/image/formation_types.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "proto/metadata.pb.h"

namespace garam {

metadata::Voter ToProto(const FormationVoter& voter);
FormationVoter FromProto(const metadata::Voter& voter);

metadata::RegisterBroker ToProto(const BrokerImage& broker);
absl::StatusOr<BrokerImage> FromProto(const metadata::RegisterBroker& broker);

metadata::UnregisterBroker ToProto(const NodeIncarnation& broker);
NodeIncarnation FromProto(const metadata::UnregisterBroker& broker);
metadata::Recovery ToProto(const PartitionRecovery& recovery);
PartitionRecovery FromProto(const metadata::Recovery& recovery);
metadata::Replica ToProto(const ReplicaImage& replica);
ReplicaImage FromProto(const metadata::Replica& replica);

using ReplicaList = google::protobuf::RepeatedPtrField<metadata::Replica>;
ReplicaList ToProto(const std::vector<ReplicaImage>& replicas);
std::vector<ReplicaImage> FromProto(const ReplicaList& replicas);

using PartitionList = google::protobuf::RepeatedPtrField<metadata::Partition>;
PartitionList ToProto(const std::vector<PartitionImage>& partitions);
std::vector<PartitionImage> FromProto(const PartitionList& partitions);

using ConfigRows = google::protobuf::RepeatedPtrField<metadata::Config>;
ConfigRows ToProto(const std::map<std::string, std::string>& configs);
std::map<std::string, std::string> FromProto(const ConfigRows& configs);

metadata::SetClientQuotas ToProto(const QuotaEntity& entity, const QuotaValues& values);
QuotaEntity EntityFromProto(const metadata::SetClientQuotas& quotas);
QuotaValues ValuesFromProto(const metadata::SetClientQuotas& quotas);

metadata::SetResourceConfigs ToProto(ConfiguredKind kind, const std::string& name,
                                     const ConfigMap& configs);

metadata::CreateTopic ToProto(const TopicImage& topic);
absl::StatusOr<TopicImage> FromProto(const metadata::CreateTopic& topic);

absl::StatusOr<TopicId> TopicIdFromProto(const std::string& raw);

// A command of the level that what it will hold needs, which must have been asked for: see
// RequireLevel in coordinator/metadata/image/cluster_level.h.
metadata::Command NewCommand(uint32_t level = kMetadataFormatMin);

// The kCorruptRecord error for a command or snapshot that no encoder writes.
absl::Status DamagedMetadata(std::string_view what);

// Fails unless this build supports commands and snapshots of this cluster level.
absl::Status CheckMetadataLevel(uint32_t level);

}  // namespace garam
