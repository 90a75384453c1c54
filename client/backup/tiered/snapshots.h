// The snapshots of a tiered cluster in its object store: manifests without records
// (docs/design/backup.md#snapshots-of-a-tiered-cluster).
//
// Threads:   one. All calls block.
// Ownership: the store outlives it.
// Errors:    those of client/backup/location.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/manifest.h"
#include "storage/remote/object_store.h"

namespace garam::backup {

// It follows the cluster's prefix. No topic ID has this form.
inline constexpr char kSnapshotPrefix[] = "cluster/";

struct SnapshotInfo {
  // One more than that of the newest snapshot before the cluster was read, so that neither a wrong
  // clock nor a slow writer puts an older state last.
  int64_t sequence = 0;
  int64_t taken_ms = 0;
  int64_t current_ms = 0;  // The last time at which the cluster was found in this state.
  int64_t bytes = 0;
};

struct SnapshotListing {
  std::vector<SnapshotInfo> snapshots;  // The newest is last.
  std::vector<std::string> outdated;    // The keys that DeleteOutdated deletes.
};

class Snapshots {
 public:
  // A listing keeps this many, in addition to the one that is added afterwards.
  static constexpr size_t kKept = 4;

  Snapshots(storage::ObjectStore& store, const std::string& cluster_prefix)
      : store_(store), prefix_(cluster_prefix + kSnapshotPrefix) {}

  absl::StatusOr<SnapshotListing> List() const;
  // kDataLoss, with the object's name, if it is damaged.
  absl::StatusOr<Manifest> Read(const SnapshotInfo& snapshot) const;

  // Stores `manifest`, or only `time_ms` if the newest snapshot equals it. `listing` and `time_ms`
  // must be from before the cluster was read.
  absl::Status Add(const SnapshotListing& listing, const Manifest& manifest, int64_t time_ms) const;
  absl::Status DeleteOutdated(const SnapshotListing& listing) const;

 private:
  storage::ObjectStore& store_;
  const std::string prefix_;
};

}  // namespace garam::backup
