// Opens and removes what the disk has of a partition's replica: its log, and its rows in the
// key-value store.
//
// Threads: the functions that take a LogEnv block, so they run on the pool.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "broker/config/topic_config.h"
#include "broker/replica/commit_points.h"
#include "common/ids.h"
#include "common/types/hard_state.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "storage/log/log.h"

namespace garam {

// What is to be opened, and as what.
struct ReplicaOpening {
  storage::LogIdentity identity;
  std::string folder;
  std::shared_ptr<const TopicConfig> config;
  PartitionImage image;
  ReplicaImage here;
  uint32_t life = 0;  // How many replicas of the group this process has closed for damage.
};

// What the disk has of a partition.
struct ReplicaFiles {
  std::unique_ptr<storage::Log> log;
  HardState hard_state;
  std::optional<std::string> unflushed_boot;  // Another one than now: in doubt.
  std::optional<CommitPoint> committed;
  bool left = false;  // This replica has been given up; no log.
};

enum class LeaveReason {
  kDeleted,    // The topic is.
  kMoved,      // The group goes on, and this node's promises in it with it.
  kDamaged,    // The same, and another replica takes this one's place here.
  kRecovered,  // Another replica takes this one's place here, and keeps its log.
  kStranded,   // As kMoved, but the new replicas may be lost, so the files are set aside.
};

std::string ReplicaDirectory(const std::string& data_dir, const storage::LogIdentity& identity);

absl::StatusOr<ReplicaFiles> OpenReplicaFiles(const storage::LogEnv& env,
                                              const ReplicaOpening& opening,
                                              storage::LogObserver& observer);

// The replica must be closed. Renames its directory, for a FileReaper to delete. Logs a failure.
absl::Status RemoveReplicaFiles(const storage::LogEnv& env, const storage::LogIdentity& identity,
                                const std::string& folder, LogIndex since, LeaveReason why);

}  // namespace garam
