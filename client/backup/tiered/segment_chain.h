// Chooses the objects that have a partition's records
// (docs/design/backup.md#restoring-from-tiered-storage).
//
// Threads: any; a pure function.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/remote/object_keys.h"

namespace garam::backup {

// The offsets [from, to).
struct OffsetRange {
  int64_t from = 0;
  int64_t to = 0;

  friend bool operator==(const OffsetRange&, const OffsetRange&) = default;
};

struct SegmentChain {
  // In the order of their end offsets. Compacted ones can overlap.
  std::vector<storage::RemoteSegment> segments;
  std::vector<OffsetRange> missing;  // In ascending order, and all below the last segment.
};

// Begins at `start`. If several segments have an offset, it takes the one with the highest epoch.
SegmentChain ChainSegments(std::vector<storage::RemoteSegment> listed, Offset start);

}  // namespace garam::backup
