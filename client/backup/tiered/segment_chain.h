// Chooses the objects that form one history of a partition
// (docs/design/backup.md#restoring-from-tiered-storage).
//
// Threads: any. Pure, except for the caller's function.
// Errors:  those of that function.
#pragma once

#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "storage/format/frame.h"
#include "storage/remote/object_keys.h"

namespace garam::backup {

struct SegmentEdges {
  storage::SegmentHeader header;
  storage::SegmentFooter footer;
};
// Returns nothing for a damaged object.
using ReadEdges =
    absl::FunctionRef<absl::StatusOr<std::optional<SegmentEdges>>(const storage::RemoteSegment&)>;

// The offsets [from, to).
struct OffsetRange {
  int64_t from = 0;
  int64_t to = 0;

  friend bool operator==(const OffsetRange&, const OffsetRange&) = default;
};

struct SegmentChain {
  // In the order of their base offsets. Compacted ones can overlap.
  std::vector<storage::RemoteSegment> segments;
  std::vector<OffsetRange> missing;  // In ascending order, and all below the last segment.
};

// Begins with the segment of the marker's generation that has the highest epoch and end, and goes
// back to the marker's start offset. It reads edges only where the epoch changes.
absl::StatusOr<SegmentChain> ChainSegments(std::vector<storage::RemoteSegment> listed,
                                           const storage::StartMarker& marker,
                                           ReadEdges read_edges);

}  // namespace garam::backup
