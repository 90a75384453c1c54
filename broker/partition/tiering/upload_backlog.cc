#include "broker/partition/tiering/upload_backlog.h"

#include <algorithm>
#include <vector>

namespace garam {

UploadBacklog::UploadBacklog(const TierContext& context, PartitionWriter& writer)
    : context_(context),
      writer_(writer),
      lag_bytes_(context.stats->copy_lag_bytes),
      lag_segments_(context.stats->copy_lag_segments),
      on_low_disk_(context.stats->backlogs) {}

void UploadBacklog::Observe(Offset stable_end) {
  const std::vector<storage::SegmentInfo> local = context_.log().Segments();
  int64_t bytes = 0;
  int64_t count = 0;
  for (const storage::SegmentInfo& segment : local) {
    if (!context_.is_copying() || !segment.sealed || segment.next_offset <= context_.state()->end)
      continue;
    bytes += segment.size_bytes;
    ++count;
  }
  lag_bytes_.Set(bytes);
  lag_segments_.Set(count);
  disk_ = LowestDiskInIsr();
  const bool waits_on_low_disk = count > 0 && has_low_disk();
  on_low_disk_.Set(waits_on_low_disk ? 1 : 0);
  // The active segments of the other partitions must not take the rest of the space.
  const bool yields = disk_ == DiskLevel::kVeryLow && context_.remote->env().has_backlog();
  writer_.SetPause(waits_on_low_disk || yields ? std::optional(DecidePause(local, stable_end))
                                               : std::nullopt);
}

DiskLevel UploadBacklog::LowestDiskInIsr() const {
  DiskLevel lowest = DiskLevel::kAmple;
  for (const auto& [node, level] : context_.remote->env().disk_levels()) {
    if (node == context_.remote->env().self || context_.leadership.isr().Contains(node)) {
      lowest = std::max(lowest, level);
    }
  }
  return lowest;
}

// A replica with a full disk could not write the entries that commit uploads and free space. On a
// very low disk, transactions that wait for each other time out instead.
UploadPause UploadBacklog::DecidePause(LocalSegments local, Offset stable_end) const {
  const bool is_blocked = NextUploadable(local, *context_.state(), stable_end) == nullptr &&
                          stable_end < context_.partition.offsets.high_watermark();
  if (!is_blocked || disk_ == DiskLevel::kVeryLow) return UploadPause{};
  return UploadPause{.blocked_at = stable_end};
}

}  // namespace garam
