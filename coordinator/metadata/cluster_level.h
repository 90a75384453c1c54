// The cluster's level: what may be stored or said because every broker understands it.
//
// A broker's registration says which levels it understands. A level is in force once group 0 has a
// command of that level, which is made only while all registered brokers understand it. From then
// on it stays in force, and older brokers are refused. So a cluster can go back to the older build
// until something of the new one has been used.
//
//   level  what it brought
//   1      the first release
//   2      more settings of topics (coordinator/metadata/config_level.h)
//   3      witnesses (coordinator/metadata/witnesses.h)
//   4      transactions: __transaction_state, and what they write to partitions; streams groups
//   5      dedicated controllers
//
// To add something that the last release would not understand, or would lose:
//
//   In group 0's commands: a new command, or a new field, which brokers that do not know it would
//   drop from their images. In the planner:
//     RETURN_IF_ERROR(RequireLevel(image, 2, "compression levels"));
//     metadata::Command command = NewCommand(2);  // Puts level 2 in force.
//
//   In partitions' logs and in rows: a new kind of entry, another format.
//     if (ClusterLevelOf(*image) >= 2) { /* the new one */ } else { /* the one that all know */ }
//   and kClusterLevelWanted becomes 2, so that the controller puts it in force by itself.
//
//   In messages between two brokers none of this is needed: these are in the version of the
//   protocol that the two have agreed on (broker/peers/wire/peer_check.h), and new fields of
//   protocol buffers may simply be absent.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "coordinator/metadata/metadata_image.h"

namespace garam {

// The highest level that this build understands; kMetadataFormatMin is the lowest.
inline constexpr uint32_t kClusterLevelMax = 5;

// An older leader would take no markers, and its readers would see what was aborted.
inline constexpr uint32_t kTransactionsLevel = 4;

// An older broker would take a dedicated controller for a damaged registration.
inline constexpr uint32_t kControllersLevel = 5;

// What the controller puts in force as soon as every broker understands it. There is no way back to
// an older build after that, so it is raised only for what is used without anybody's asking.
inline constexpr uint32_t kClusterLevelWanted = 1;

// Where the image keeps the level, among those of features; clients neither see nor set it.
inline constexpr std::string_view kClusterLevelFeature = "garam.level";

// The level in force.
uint32_t ClusterLevelOf(const MetadataImage& image);

// Ok when every registered broker understands `level`. Else kUnsupportedVersion: `what` needs newer
// brokers, and which one is not.
absl::Status RequireLevel(const MetadataImage& image, uint32_t level, std::string_view what);

// Ok when the broker may belong to a cluster where `level` is in force; kUnsupportedVersion, with
// what to do.
absl::Status CheckUnderstands(const BrokerImage& broker, uint32_t level);

// The command that puts `wanted` in force; empty when it is, or while a broker does not understand
// it.
std::string PlanLevel(const MetadataImage& image, uint32_t wanted);

}  // namespace garam
