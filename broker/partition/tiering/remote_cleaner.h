// Publishes a leader's committed log start offset in the object store, and then deletes the objects
// below it. While tiering is being disabled, it deletes all objects of the partition.
//
// Threads:   the partition's shard.
// Ownership: it exists for one term, one generation and one mode of the state.
// Errors:    a failure is logged, counted and retried.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/partition_writer.h"
#include "broker/partition/tiering/tier_context.h"

namespace garam {

class RemoteCleaner {
 public:
  // `on_progress` runs when one of the accessors may have changed.
  RemoteCleaner(const TierContext& context, PartitionWriter& writer,
                std::function<void()> on_progress);

  // Looks for work no later than `when`.
  void StepAt(MonoTime when) { task_.StepAt(when); }
  // Checks the store and reads the start markers again, because either may explain a failure.
  void SurveyAgain();

  // Whether the store is that of the cluster, and has accepted a write in this term.
  bool is_store_checked() const { return has_right_store_ && published_.has_value(); }
  // Whether the expired objects were deleted once, and again after any late write has arrived.
  bool has_swept() const { return swept_below_.has_value(); }
  bool is_done() const { return has_swept() && !sweep_; }

 private:
  struct Garbage {
    std::string name;
    int64_t bytes = 0;
  };
  struct Sweep {
    Offset below;
    MonoTime delete_at;
    bool is_repeat = false;
    std::optional<std::deque<Garbage>> found{};  // Unset until the next page is listed.
  };

  bool IsDisabling() const;
  void Step();
  void CheckStore();
  void Survey();
  absl::Status OnSurveyed(const std::vector<storage::StartMarker>& markers);
  void Publish();
  void PlanSweep();
  void ListGarbage();
  void OnGarbageListed(std::deque<Garbage> found);
  void DeleteGarbage();
  void MeasureLag();

  const TierContext& context_;
  PartitionWriter& writer_;
  const std::function<void()> on_progress_;
  TierTask task_;
  bool has_right_store_ = false;
  bool is_surveyed_ = false;
  MonoTime survey_again_at_{};
  std::optional<Offset> published_;
  std::optional<Offset> swept_below_;
  std::optional<Sweep> sweep_;
  GaugePart lag_bytes_;
  GaugePart lag_segments_;
  Lifetime lifetime_;
};

}  // namespace garam
