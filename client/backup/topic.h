// The values that pass from a source (a cluster or a backup) to a sink (a backup or a Garam
// cluster). See docs/design/backup.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/uuid.h"
#include "security/acl.h"

namespace garam::backup {

using Configs = std::map<std::string, std::string>;

// How far a partition has been copied.
struct Position {
  int64_t offset = 0;  // The first offset that has not been copied.
  // The epoch of the source's batch before `offset`, or -1 if it is unknown.
  int32_t leader_epoch = -1;

  friend bool operator==(const Position&, const Position&) = default;
};
// By the index of the topic, and then by partition.
using Positions = std::vector<std::vector<Position>>;

struct GroupOffset {
  int64_t offset = 0;
  std::string metadata{};
  int32_t leader_epoch = 0;  // In a snapshot: the commit's, or 0 if it has none.

  friend bool operator==(const GroupOffset&, const GroupOffset&) = default;
};

struct Partition {
  int64_t start_offset = 0;
  Position end{};
  int64_t records = 0;                            // Known only in a backup.
  std::map<std::string, GroupOffset> groups{};    // By group id.
  std::map<std::string, int64_t> share_starts{};  // The start offsets of share groups.
  bool is_end_deleted = false;  // In a backup: the source had deleted all offsets before `end`.
  int64_t uploaded_end = 0;     // In a snapshot: the object store had the offsets below it.
  uint64_t group_in_keys = 0;   // In a snapshot: see storage::GroupInKeys.

  friend bool operator==(const Partition&, const Partition&) = default;
};

struct Topic {
  std::string name;
  Uuid id{};
  // The number of times that a backup had to start this topic id again.
  int32_t generation = 0;
  int32_t replicas = 1;
  Configs configs{};    // The topic's own configuration.
  Configs inherited{};  // The broker defaults that decide which records the topic keeps.
  std::vector<Partition> partitions{};
  int64_t saved_ms = 0;  // The start of the last backup of it that finished; 0 if none did.
  // The Deny ACLs that covered these records, and that the source has removed since.
  std::vector<Acl> removed_denials{};
  // The share groups that read the topic, with their own configurations. They include groups that
  // have no start offset yet.
  std::map<std::string, Configs> share_groups{};
  // Until a run finishes: the time since which it may have missed tombstones. Otherwise 0.
  int64_t started_ms = 0;
  bool is_stale = false;  // A run with --allow-stale has saved it, and no other has finished since.
  // The topic is compacted, and its last finished run has ruled out missed tombstones. Releases
  // without that check drop this field when they write the manifest.
  bool are_keys_checked = false;
  // In a restore from tiered storage: identifies the offsets whose objects are missing, if any are.
  uint32_t missing_checksum = 0;
  // In a snapshot: no partition that is added later has a lower `group_in_keys`.
  uint64_t next_group_in_keys = 0;

  friend bool operator==(const Topic&, const Topic&) = default;
};

// The committed records of one partition in the offsets [from, to).
struct Chunk {
  size_t topic = 0;  // The index of the topic.
  int32_t partition = 0;
  int64_t from = 0;
  int64_t to = 0;
  int64_t records = 0;
  // Whole batches in ascending order, without producer ids. They need not cover every offset.
  std::string batches{};
  bool is_deleted = false;    // The source had deleted these offsets before they were copied.
  bool is_compacted = false;  // The source's log lacks some of these offsets. It is not stored.
};

// Receives the chunks of each partition in order. It may modify the chunk.
using ChunkSink = absl::FunctionRef<absl::Status(Chunk& chunk)>;
// Gets a chunk without its batches.
using ChunkFilter = absl::FunctionRef<bool(const Chunk&)>;

// The partitions' ends.
inline Positions EndsOf(const std::vector<Topic>& topics) {
  Positions ends;
  for (const Topic& topic : topics) {
    std::vector<Position>& of_topic = ends.emplace_back();
    for (const Partition& partition : topic.partitions) of_topic.push_back(partition.end);
  }
  return ends;
}

// Offset 0 for every partition.
inline Positions BeginningsOf(const std::vector<Topic>& topics) {
  Positions positions;
  for (const Topic& topic : topics) positions.emplace_back(topic.partitions.size());
  return positions;
}

}  // namespace garam::backup
