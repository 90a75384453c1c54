// Measures the segments that wait for their upload, and pauses the producers while they wait on a
// low disk (docs/design/tiered-storage.md#low-disks).
//
// Threads:   the partition's shard.
// Ownership: it exists for one term in which this replica leads and tiering is on.
#pragma once

#include <optional>

#include "broker/partition/partition_writer.h"
#include "broker/partition/tiering/tier_context.h"
#include "broker/partition/tiering/tier_decisions.h"

namespace garam {

class UploadBacklog {
 public:
  UploadBacklog(const TierContext& context, PartitionWriter& writer);
  ~UploadBacklog() { writer_.SetPause(std::nullopt); }
  UploadBacklog(const UploadBacklog&) = delete;
  UploadBacklog& operator=(const UploadBacklog&) = delete;

  // Updates the gauges and the pause. No upload can pass `stable_end`.
  void Observe(Offset stable_end);
  // Whether the last observation found a low disk among the in-sync replicas.
  bool has_low_disk() const { return disk_ != DiskLevel::kAmple; }
  // Whether the gauges or the pause can change although the log does not.
  bool is_waiting() const { return lag_segments_.value() > 0 || writer_.is_paused(); }

 private:
  DiskLevel LowestDiskInIsr() const;
  UploadPause DecidePause(LocalSegments local, Offset stable_end) const;

  const TierContext& context_;
  PartitionWriter& writer_;
  DiskLevel disk_ = DiskLevel::kAmple;
  GaugePart lag_bytes_;
  GaugePart lag_segments_;
  GaugePart on_low_disk_;
};

}  // namespace garam
