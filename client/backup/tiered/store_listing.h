// Lists what tiered clusters have in an object store.
//
// Threads: any. The calls block.
// Errors:  those of client/backup/location.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/uuid.h"
#include "storage/remote/object_keys.h"
#include "storage/remote/object_store.h"

namespace garam::backup {

// The prefixes of the clusters in the store, each with its slash. If the store is itself the prefix
// of a cluster, the only result is the empty string.
absl::StatusOr<std::vector<std::string>> FindStoredClusters(storage::ObjectStore& store);

struct ListedPartition {
  std::vector<storage::RemoteSegment> segments{};
  std::map<storage::RemoteSegment, int64_t> wrong_sizes{};  // The keys are in `segments`.
  std::optional<storage::StartMarker> marker{};             // The greatest.
  int64_t marker_bytes = 0;
};
using ListedTopic = std::map<storage::PartitionDirectory, ListedPartition>;

// It ignores the keys that are neither segments nor start markers.
absl::StatusOr<std::map<Uuid, ListedTopic>> ListStoredTopics(storage::ObjectStore& store,
                                                             const std::string& cluster_prefix);

}  // namespace garam::backup
