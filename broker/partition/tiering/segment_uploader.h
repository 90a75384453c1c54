// Uploads a leader's sealed segments, and deletes the local ones that exceed the local retention.
// It deletes only segments whose upload is committed, and that a new listing of the cluster's store
// shows.
//
// Threads:   the partition's shard.
// Ownership: it exists for one term in which this replica leads and tiering is on.
// Errors:    a failure is logged, counted and retried.
#pragma once

#include <vector>

#include "broker/partition/partition_writer.h"
#include "broker/partition/producer_keeper.h"
#include "broker/partition/tiering/remote_cleaner.h"
#include "broker/partition/tiering/tier_context.h"
#include "broker/partition/tiering/tier_decisions.h"
#include "broker/partition/tiering/upload_backlog.h"

namespace garam {

class SegmentUploader {
 public:
  // No upload begins until `cleaner` has checked the store.
  SegmentUploader(const TierContext& context, const ProducerKeeper& producers,
                  PartitionWriter& writer, RemoteCleaner& cleaner);

  // Looks for work no later than `when`.
  void StepAt(MonoTime when) { task_.StepAt(when); }
  // Rolls the active segment if it is old or exceeds the local retention, so that it is uploaded.
  void RollIfDue();
  void ObserveBacklog() { backlog_.Observe(StableEnd()); }
  const UploadBacklog& backlog() const { return backlog_; }

 private:
  Offset StableEnd() const;
  std::optional<RetentionStep> DecideLocalRetention(LocalSegments local) const;
  const storage::SegmentInfo* FindNextUpload(LocalSegments local) const;
  bool AwaitsRoll(LocalSegments local) const {
    return local.back().base_offset < awaited_sealed_end_;
  }
  void Step();
  bool Upload(const storage::SegmentInfo& segment);
  void OnUploaded(const absl::StatusOr<storage::RemoteSegment>& segment);
  // Without `delete_below`, it checks only the first object that has local records.
  void Verify(std::optional<Offset> delete_below);
  Offset LimitToSealedMarkers(const std::vector<storage::RemoteSegment>& listed,
                              LocalSegments local, Offset limit);
  absl::Status DeleteVerified(const storage::TierState& listed_state,
                              const std::vector<storage::RemoteSegment>& listed, Offset limit);

  const TierContext& context_;
  const ProducerKeeper& producers_;
  PartitionWriter& writer_;
  RemoteCleaner& cleaner_;
  bool has_verified_ = false;  // In this term.
  MonoTime verify_at_{};
  Offset awaited_sealed_end_;  // The next local deletion waits until the sealed segments reach it.
  Offset tried_end_;           // The end of the segment whose upload began last.
  Offset log_end_at_first_try_;
  TierTask task_;
  UploadBacklog backlog_;
  Lifetime lifetime_;
};

}  // namespace garam
