// The cluster level: the version of the stored formats that every broker must support.
//
// A broker's registration states the range of levels that it supports. A level takes effect once
// the metadata log has a command of that level, and the controller writes such a command only while
// all registered brokers support it. The level never decreases, and brokers that do not support it
// are rejected. So a cluster can roll back to an older release until it uses a newer feature.
//
//   level  what it added
//   1      the first release
//   2      more topic configuration keys (coordinator/metadata/image/config_level.h)
//   3      witnesses (coordinator/metadata/controller/witnesses.h)
//   4      transactions (__transaction_state and their writes to partitions); streams groups
//   5      dedicated controllers
//   6      recovery (coordinator/metadata/controller/recovery.h); restored topics
//   7      ACLs and SCRAM users
//   8      share groups (their records in __consumer_offsets, and their settings)
//   9      updates of share states; dead letters with generated keys or without their values;
//          the retry backoff of share groups
//   10     tiered storage (storage/format/tier_state.h)
//
// To add something that the previous release would not understand, or would lose:
//
//   In the metadata log: a new command, or a new field, which older brokers would drop from their
//   images. In the planner, write:
//     RETURN_IF_ERROR(RequireLevel(image, 2, "compression levels"));
//     metadata::Command command = NewCommand(2);  // Raises the cluster level to 2.
//
//   In partition logs and RocksDB: a new kind of entry, or a new format. Write:
//     if (ClusterLevelOf(*image) >= 2) { /* the new format */ } else { /* the old format */ }
//   and set kClusterLevelWanted to 2, so that the controller raises the level automatically.
//
//   Messages between two brokers need no level. They use the protocol version that the two have
//   negotiated (broker/peers/wire/peer_check.h), and new protobuf fields may be absent.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// The highest level that this build supports; kMetadataFormatMin is the lowest.
inline constexpr uint32_t kClusterLevelMax = 10;

// An older leader would reject transaction markers, and its consumers would see aborted records.
inline constexpr uint32_t kTransactionsLevel = 4;

// An older broker would treat the registration of a dedicated controller as corrupt.
inline constexpr uint32_t kControllersLevel = 5;

// An older broker would treat the commands of a recovery as corrupt.
inline constexpr uint32_t kRecoveryLevel = 6;

// An older leader would let producers write to a topic that is being restored.
inline constexpr uint32_t kRestoreLevel = 6;

// An older broker would treat the commands for ACLs and SCRAM users as corrupt.
inline constexpr uint32_t kSecurityLevel = 7;

// An older coordinator would not know the records of a share group, and would give its id to
// another group.
inline constexpr uint32_t kShareGroupsLevel = 8;

// An older coordinator would ignore the updates of a share state, and lose their acknowledgements.
// An older redrive would take the generated key or empty value of a dead letter for the record's.
inline constexpr uint32_t kShareUpdatesLevel = 9;

// An older leader would ignore a group's retry backoff, and deliver its records again at once.
inline constexpr uint32_t kRetryBackoffLevel = 9;

// An older replica would reject the log entries of a tiered partition.
inline constexpr uint32_t kTieringLevel = 10;

// The controller raises the cluster to this level as soon as every broker supports it. That rules
// out a rollback, so increase it only for formats that brokers use without a user's request.
inline constexpr uint32_t kClusterLevelWanted = 1;

// The image stores the level as the level of this feature. Clients can neither see nor set it.
inline constexpr std::string_view kClusterLevelFeature = "garam.level";

// Another hidden feature: kClusterLevelMax of the release that formed the cluster, from 9 on.
inline constexpr std::string_view kFormedLevelFeature = "garam.formed.level";

// kClusterLevelWanted, or kShareUpdatesLevel once a cluster that was formed with it has share
// groups.
uint32_t WantedLevelOf(const MetadataImage& image);

// The current cluster level.
uint32_t ClusterLevelOf(const MetadataImage& image);

// OK if every registered broker supports `level`. Otherwise kUnsupportedVersion, with a message
// that names the feature (`what`) and a broker that is too old.
absl::Status RequireLevel(const MetadataImage& image, uint32_t level, std::string_view what);
// RequireLevel for kSecurityLevel.
absl::Status RequireSecurityLevel(const MetadataImage& image);

// OK if the broker may join a cluster at `level`. Otherwise kUnsupportedVersion, with advice.
absl::Status CheckSupportsLevel(const BrokerImage& broker, uint32_t level);

// Returns the command that raises the cluster level to `wanted`. It is empty if the cluster has
// that level already, or if a broker does not support it.
std::string PlanLevel(const MetadataImage& image, uint32_t wanted);

}  // namespace garam
