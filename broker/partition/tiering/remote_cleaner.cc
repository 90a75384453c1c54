#include "broker/partition/tiering/remote_cleaner.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/partition/tiering/tier_decisions.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "storage/remote/marker_contents.h"

namespace garam {
namespace {

using storage::PartitionObjects;
using storage::StartMarker;

constexpr size_t kGarbagePageKeys = 100;
// Then the uploads of other partitions get the thread.
constexpr size_t kDeletionsPerJob = 10;
constexpr Duration kSurveyInterval = std::chrono::seconds(1);
constexpr Offset kAllOffsets{std::numeric_limits<int64_t>::max()};

// The last epoch, and those that have records from `start` on. They do not change within a term.
TermRows EpochsFrom(Offset start, const TermRows& epochs) {
  std::vector<TermRow> rows;
  for (TermRow row : epochs.rows()) {
    row.first_offset = std::max(row.first_offset, start);
    if (!rows.empty() && rows.back().first_offset == row.first_offset) rows.pop_back();
    rows.push_back(row);
  }
  return TermRows(std::move(rows));
}

}  // namespace

RemoteCleaner::RemoteCleaner(const TierContext& context, PartitionWriter& writer,
                             std::function<void()> on_progress)
    : context_(context),
      writer_(writer),
      on_progress_(std::move(on_progress)),
      task_(context, context.stats->delete_errors, [this] { Step(); }),
      lag_bytes_(context.stats->delete_lag_bytes),
      lag_segments_(context.stats->delete_lag_segments) {}

bool RemoteCleaner::IsDisabling() const {
  return context_.state()->mode == storage::TierState::Mode::kDeleting;
}

void RemoteCleaner::Step() {
  // A recovery of the metadata can lose the change that enabled tiering, and with it the store ID.
  const bool is_unknown = IsDisabling() && context_.remote->env().image()->remote_store_id() == 0;
  if (!has_right_store_ && !is_unknown) return CheckStore();
  if (!IsDisabling()) {
    if (!is_surveyed_) return Survey();
    // The first marker must include a log start offset that the survey has raised.
    if (!published_ && writer_.HasUncommittedStart()) return;
    if (published_ != context_.state()->start) return Publish();
  }
  PlanSweep();
  if (!sweep_) return task_.OnIdle();
  // An ordinary sweep is listed before its delay, so that the metrics show it.
  if ((sweep_->found || sweep_->is_repeat) && context_.now() < sweep_->delete_at) {
    task_.OnIdle();
    return StepAt(sweep_->delete_at);
  }
  sweep_->found ? DeleteGarbage() : ListGarbage();
}

void RemoteCleaner::CheckStore() {
  task_.Begin();
  context_.remote->CheckStore(context_.partition.shard.id(), context_.executor(),
                              lifetime_.Guard([this](const absl::Status& status) {
                                has_right_store_ = task_.End(status, "use the object store");
                                if (is_store_checked()) on_progress_();
                              }));
}

void RemoteCleaner::Survey() {
  task_.Begin();
  context_.Run(
      RemoteStorage::Lane::kRead, lifetime_,
      [](const PartitionObjects& objects) { return objects.ListMarkers(); },
      [this](const absl::StatusOr<std::vector<StartMarker>>& markers) {
        survey_again_at_ = context_.now() + kSurveyInterval;
        is_surveyed_ = task_.End(markers.ok() ? OnSurveyed(*markers) : markers.status(),
                                 "list the start markers");
      });
}

// The readers ask again and again, and the deletions must continue meanwhile.
void RemoteCleaner::SurveyAgain() {
  if (!is_surveyed_ || context_.now() < survey_again_at_) return;
  has_right_store_ = is_surveyed_ = false;
  StepAt(context_.now());
}

// A leader from before an unclean election may delete objects below a log start offset that this
// replica has never received.
absl::Status RemoteCleaner::OnSurveyed(const std::vector<StartMarker>& markers) {
  const Term term = context_.partition.replica.core().term();
  // The store can have lost this leader's marker.
  if (!std::ranges::contains(markers, term, &StartMarker::term)) published_.reset();
  const storage::TierState state = *writer_.LatestTier();
  if (Mutated(Mutation::kStartMarkerIgnored)) return absl::OkStatus();
  const Offset start = std::min(MarkedStart(markers, context_.partition.Epochs(), term),
                                context_.partition.offsets.high_watermark());
  if (start <= state.start) return absl::OkStatus();
  LogWarn("{}: an earlier leader has deleted the remote records below offset {}",
          context_.partition.identity.name(), start.value());
  return writer_.ProposeTier(AfterDeletion(state, context_.log().Segments(), start));
}

void RemoteCleaner::Publish() {
  const StartMarker marker{context_.partition.replica.core().term(), context_.state()->generation,
                           context_.state()->start};
  task_.Begin();
  context_.Run(
      RemoteStorage::Lane::kRead, lifetime_,
      [marker, epochs = context_.LeaderEpochs()](const PartitionObjects& objects) {
        storage::BytesBody body(
            Bytes::Take(storage::EncodeMarkerContents(EpochsFrom(marker.start, epochs))));
        RETURN_IF_ERROR(objects.Put(NameOf(marker), body));
        return objects.CheckExists(NameOf(marker));
      },
      [this, marker](const absl::Status& status) {
        if (!task_.End(status, "write to the object store")) return;
        published_ = marker.start;
        on_progress_();
      });
}

// The delay lets followers learn the log start offset, and running downloads finish.
void RemoteCleaner::PlanSweep() {
  Offset below = IsDisabling() ? kAllOffsets : *published_;
  if (Mutated(Mutation::kDeletesAboveStart) && !IsDisabling()) below = below + 1;
  if ((sweep_ && !sweep_->is_repeat) || swept_below_ >= below) return;
  const Duration delay =
      IsDisabling() ? Duration() : BoundedMillis(context_.partition.config->file_delete_delay_ms);
  sweep_ = {.below = below, .delete_at = context_.now() + delay};
}

// A leader that has been replaced must not delete the objects of its successors.
void RemoteCleaner::ListGarbage() {
  const Term term = context_.partition.replica.core().term();
  const StartMarker kept{term, context_.state()->generation, sweep_->below};
  task_.Begin();
  context_.Run(
      RemoteStorage::Lane::kRead, lifetime_,
      [kept](const PartitionObjects& objects) -> absl::StatusOr<std::deque<Garbage>> {
        std::deque<Garbage> found;
        RETURN_IF_ERROR(objects.ForEachSegment(
            Offset(0), kGarbagePageKeys,
            [&](const storage::RemoteSegment& segment, int64_t size, bool /*is_page_end*/) {
              if (segment.end > kept.start) return false;
              if (!kept.Precedes(segment.generation) && segment.epoch <= kept.term) {
                found.push_back({NameOf(segment), size});
              }
              return found.size() < kGarbagePageKeys;
            }));
        if (!found.empty()) return found;
        ASSIGN_OR_RETURN(const std::vector<StartMarker> markers, objects.ListMarkers());
        for (const StartMarker& marker : markers) {
          // The next survey needs a marker with a higher offset.
          if (marker < kept && marker.start <= kept.start) found.push_back({NameOf(marker), 0});
        }
        return found;
      },
      [this](absl::StatusOr<std::deque<Garbage>> found) {
        if (task_.End(found.status(), "list expired objects")) OnGarbageListed(*std::move(found));
      });
}

void RemoteCleaner::OnGarbageListed(std::deque<Garbage> found) {
  if (!found.empty()) {
    sweep_->found = std::move(found);
    return MeasureLag();
  }
  swept_below_ = sweep_->below;
  if (sweep_->is_repeat) {
    sweep_.reset();
  } else {
    sweep_ = {sweep_->below, context_.now() + context_.settings().late_write_max, true};
  }
  on_progress_();
}

void RemoteCleaner::DeleteGarbage() {
  const std::deque<Garbage>& found = *sweep_->found;
  const auto count = static_cast<ptrdiff_t>(std::min(found.size(), kDeletionsPerJob));
  std::vector<Garbage> some(found.begin(), found.begin() + count);
  context_.stats->delete_requests.Add(static_cast<uint64_t>(
      std::ranges::count_if(some, [](const Garbage& one) { return one.bytes > 0; })));
  task_.Begin();
  context_.Run(
      RemoteStorage::Lane::kWrite, lifetime_,
      [some = std::move(some)](const PartitionObjects& objects) -> absl::Status {
        for (const Garbage& garbage : some) RETURN_IF_ERROR(objects.Delete(garbage.name));
        return absl::OkStatus();
      },
      [this, count](const absl::Status& status) {
        if (!task_.End(status, "delete expired objects")) return;
        sweep_->found->erase(sweep_->found->begin(), sweep_->found->begin() + count);
        MeasureLag();
        if (sweep_->found->empty()) sweep_->found.reset();
      });
}

void RemoteCleaner::MeasureLag() {
  int64_t bytes = 0;
  int64_t count = 0;
  for (const Garbage& garbage : *sweep_->found) {
    bytes += garbage.bytes;
    count += garbage.bytes > 0 ? 1 : 0;
  }
  lag_bytes_.Set(bytes);
  lag_segments_.Set(count);
}

}  // namespace garam
