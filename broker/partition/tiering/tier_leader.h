// The work of a tiered partition's leader. It turns tiering on and off as the topic's configuration
// says, applies the total retention, and runs the uploader and the cleaner.
//
// Threads:   the partition's shard.
// Ownership: Tiering has one for each term in which this replica is the confirmed leader.
// Errors:    a failure is logged, counted and retried.
#pragma once

#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/partition/tiering/remote_cleaner.h"
#include "broker/partition/tiering/segment_uploader.h"
#include "broker/partition/tiering/tier_context.h"

namespace garam {

class TierLeader {
 public:
  TierLeader(const TierContext& context, const ProducerKeeper& producers, PartitionWriter& writer);

  // The log, the state or the configuration may have changed.
  void OnProgress();
  // Called at each retention check, instead of PartitionWriter::ApplyRetention.
  void ApplyRetention();
  // The store lacks the object of an offset.
  void OnObjectMissing() {
    if (mode() == Mode::kOn) cleaner_->SurveyAgain();
  }

 private:
  using Mode = storage::TierState::Mode;
  struct Listing {
    std::vector<storage::RemoteSegment> segments;
    absl::Status gap_error{};  // Set if the store lacks the oldest of the remote-only records.
  };

  static absl::StatusOr<Listing> List(const storage::PartitionObjects& objects,
                                      const storage::TierState& state, size_t keys,
                                      const MetadataImage& image);

  Mode mode() const { return state_ == nullptr ? Mode::kOff : state_->mode; }
  void FollowState();
  void Step();
  void StepAll(MonoTime when);
  void Enable();
  void ConfirmDisabling();
  absl::Status Disable();
  void ListOldest();
  void OnOldestListed(const storage::TierState& state, const Listing& listing);
  std::vector<storage::SegmentInfo> RemoteOnly(
      std::span<const storage::RemoteSegment> listed) const;

  const TierContext& context_;
  const ProducerKeeper& producers_;
  PartitionWriter& writer_;
  storage::TierStatePtr state_;  // The committed state that the following members belong to.
  std::optional<RemoteCleaner> cleaner_;
  std::optional<SegmentUploader> uploader_;
  // The first remote segment and those up to its successor. They spare most retention checks a
  // listing.
  std::vector<storage::RemoteSegment> oldest_;
  std::optional<Offset> listed_start_;  // The log start offset for which `oldest_` was listed.
  bool is_retention_due_ = false;
  bool has_tried_disabling_ = false;
  TierTask task_;
  GaugePart size_bytes_;
  Alarm poll_;
  Lifetime lifetime_;
};

}  // namespace garam
