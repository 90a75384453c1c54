// Plans the restore of a tiered cluster from its object store, and finds what the store lacks
// (docs/backup.md#restore-from-tiered-storage). It never writes to the store.
//
// Threads: one.
// Errors:  those of client/backup/location.h. A missing or truncated object is part of the result.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/location.h"
#include "client/backup/restore.h"
#include "client/backup/tiered/segment_chain.h"

namespace garam::backup {

// Offsets that the cluster had and that a restore lacks.
struct MissingOffsets {
  // kAbandoned: the objects exist, but the partition had lost their records or started again.
  enum class Cause { kNotTiered, kNotUploaded, kMissing, kAbandoned };

  Cause cause = Cause::kMissing;
  std::string topic{};  // Its name in the source.
  int32_t partition = 0;
  OffsetRange offsets{};
};

struct StoredCluster {
  // The selected topics of its manifest have the offsets that can be restored.
  RestoreSource source{};
  int64_t snapshot_ms = 0;      // When the snapshot was last current; 0 if there is none.
  bool has_stale_ends = false;  // The logs may have been longer than `missing` shows.
  std::vector<MissingOffsets> missing{};
  // A sentence for each missing or damaged object, which names it.
  std::vector<std::string> faults{};
  // A sentence for each group offset that is lowered because its records were lost.
  std::vector<std::string> lowered_offsets{};
  // The IDs of the topics that have records in the store, and are neither in the snapshot nor among
  // the renamed ones.
  std::vector<std::string> unknown_topics{};
};

// Reads the newest intact snapshot of the cluster with this prefix. Only `with_records` does it
// plan the selected topics. A topic that the snapshot lacks has its ID as its name.
absl::StatusOr<StoredCluster> OpenStoredCluster(const Location& location, const std::string& prefix,
                                                const RestoreOptions& options, bool with_records);

}  // namespace garam::backup
