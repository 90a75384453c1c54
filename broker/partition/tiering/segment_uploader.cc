#include "broker/partition/tiering/segment_uploader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "storage/log/segment_upload.h"
#include "storage/remote/store_identity.h"

namespace garam {
namespace {

// While segments wait for their upload, one listing verifies all uploads of this interval.
constexpr Duration kVerifyInterval = std::chrono::seconds(1);

}  // namespace

using storage::RemoteSegment;
using storage::SegmentInfo;
using storage::TierState;

SegmentUploader::SegmentUploader(const TierContext& context, const ProducerKeeper& producers,
                                 PartitionWriter& writer, RemoteCleaner& cleaner)
    : context_(context),
      producers_(producers),
      writer_(writer),
      cleaner_(cleaner),
      task_(context, context.stats->copy_errors, [this] { Step(); }),
      backlog_(context, writer) {}

Offset SegmentUploader::StableEnd() const {
  return producers_.EndFor(
      Mutated(Mutation::kUploadsUnstable) ? Isolation::kReadUncommitted : Isolation::kReadCommitted,
      context_.partition.offsets.high_watermark());
}

std::optional<RetentionStep> SegmentUploader::DecideLocalRetention(LocalSegments local) const {
  return DecideRetention(local, context_.state()->local_start, StableEnd(),
                         LocalRetentionOf(*context_.partition.config),
                         context_.partition.shard.clock().WallMs());
}

void SegmentUploader::RollIfDue() {
  if (!context_.is_copying()) return;
  const std::vector<SegmentInfo> local = context_.log().Segments();
  const std::optional<RetentionStep> step = DecideLocalRetention(local);
  const Millis age(context_.partition.shard.clock().WallMs() - local.back().created_ms);
  if ((step && step->roll) || age >= context_.settings().roll_after || AwaitsRoll(local)) {
    writer_.RollActiveSegment();
  }
}

// A low disk overrides the copy lag.
const SegmentInfo* SegmentUploader::FindNextUpload(LocalSegments local) const {
  if (backlog_.has_low_disk()) return NextUploadable(local, *context_.state(), StableEnd());
  return NextUpload(local, *context_.state(), StableEnd(), *context_.partition.config,
                    context_.partition.shard.clock().WallMs());
}

// The commit of a proposed state causes the next step.
void SegmentUploader::Step() {
  if (!context_.is_copying()) return task_.OnIdle();
  if (!cleaner_.is_store_checked() || writer_.HasUncommittedStart()) return;
  const TierState& state = *context_.state();
  // A recovery can lose a disabling that has deleted objects. It deletes the oldest first.
  has_verified_ |= state.end <= state.local_start;
  if (!has_verified_) return Verify(std::nullopt);
  const std::vector<SegmentInfo> local = context_.log().Segments();
  const SegmentInfo* const next = FindNextUpload(local);
  if (next != nullptr && context_.now() < verify_at_ && Upload(*next)) return;
  if (const std::optional<RetentionStep> step = DecideLocalRetention(local)) {
    const Offset limit = AfterLocalDeletion(state, local, step->start).local_start;
    if (limit > state.local_start && !AwaitsRoll(local)) return Verify(limit);
    if (AwaitsRoll(local) && backlog_.has_low_disk()) writer_.RollActiveSegment();
  }
  if (next == nullptr || !Upload(*next)) task_.OnIdle();
}

// Returns false if the segment is not durable on this replica yet.
bool SegmentUploader::Upload(const SegmentInfo& segment) {
  const std::vector<storage::SealedSegment> sealed = context_.log().SealedSegments();
  const auto found = std::ranges::find(sealed, segment.base_index,
                                       [](const auto& one) { return one.header.base_index; });
  if (found == sealed.end()) return false;
  // A retry must store the same object.
  if (std::exchange(tried_end_, segment.next_offset) != segment.next_offset) {
    log_end_at_first_try_ = context_.log().next_offset();
  }
  storage::SegmentUpload upload{*found,
                                segment.modified_ms,
                                context_.log().terms(),
                                {},
                                log_end_at_first_try_,
                                context_.state()->generation,
                                context_.state()->end_position,
                                context_.settings().block_bytes};
  task_.Begin();
  context_.stats->copy_requests.Add();
  context_.Run(
      RemoteStorage::Lane::kWrite, lifetime_,
      [upload = std::move(upload), transactions = producers_.transactions(),
       has_failed = task_.has_failed()](
          const storage::PartitionObjects& objects) mutable -> absl::StatusOr<RemoteSegment> {
        // During an outage, the retries must not read whole segments.
        if (has_failed) RETURN_IF_ERROR(objects.ListMarkers().status());
        upload.aborted =
            transactions.AbortedIn(upload.segment.header.base_offset, upload.segment.end.offset);
        return storage::UploadSegment(objects, std::move(upload));
      },
      [this, end = segment.next_offset](const absl::StatusOr<RemoteSegment>& uploaded) {
        // The file of a segment that retention has deleted meanwhile is not damaged.
        if (end <= context_.log().local_start_offset()) {
          task_.End(absl::OkStatus(), "");
        } else {
          OnUploaded(uploaded);
        }
      });
  return true;
}

void SegmentUploader::OnUploaded(const absl::StatusOr<RemoteSegment>& segment) {
  absl::Status status = context_.partition.replica.log().ReadFailed(segment.status());
  if (segment.ok()) {
    context_.stats->copy_bytes.Add(static_cast<uint64_t>(segment->segment_bytes));
    std::optional<TierState> next =
        AfterUpload(*writer_.LatestTier(), *segment, context_.log().terms());
    if (next) {
      status = writer_.ProposeTier(*std::move(next));
    } else if (segment->base > writer_.LatestTier()->end) {
      status = storage::StoreError("the segments before it are neither local nor uploaded");
    }
  }
  task_.End(status, "upload a segment");
}

// The state's epochs can end before an unclean election, and then admit objects of the lost
// history.
void SegmentUploader::Verify(std::optional<Offset> delete_below) {
  task_.Begin();
  const storage::TierStatePtr state = context_.state();
  const size_t keys = delete_below ? context_.settings().page_keys : 2;
  context_.Run(
      RemoteStorage::Lane::kWrite, lifetime_,
      [state, epochs = context_.LeaderEpochs(), keys, image = context_.remote->env().image()](
          const storage::PartitionObjects& objects) -> absl::StatusOr<std::vector<RemoteSegment>> {
        // A volume or a bucket can be replaced during a term.
        RETURN_IF_ERROR(storage::CheckIdentity(objects.store(), image->remote_store_id(),
                                               image->remote_store_claimant()));
        return objects.ListSegments(*state, state->local_start, keys, &epochs);
      },
      [this, state, delete_below](const absl::StatusOr<std::vector<RemoteSegment>>& listed) {
        const Offset limit = delete_below.value_or(state->local_start);
        if (!listed.ok()) cleaner_.SurveyAgain();
        const absl::Status status =
            listed.ok() ? DeleteVerified(*state, *listed, limit) : listed.status();
        if (!task_.End(status, "verify the uploaded segments")) return;
        has_verified_ = true;
        if (delete_below) verify_at_ = context_.now() + kVerifyInterval;
      });
}

// A new replica copies the sealed segments. If a recovery continued from that copy, an object that
// depends on later offsets would not belong to the log, and nothing could upload it again.
Offset SegmentUploader::LimitToSealedMarkers(const std::vector<RemoteSegment>& listed,
                                             LocalSegments local, Offset limit) {
  for (const RemoteSegment& segment : listed) {
    if (segment.base >= limit || segment.history_end() <= local.back().base_offset) continue;
    awaited_sealed_end_ = segment.history_end();
    return segment.base;
  }
  return limit;
}

absl::Status SegmentUploader::DeleteVerified(const TierState& listed_state,
                                             const std::vector<RemoteSegment>& listed,
                                             Offset limit) {
  const TierState state = *writer_.LatestTier();
  if (state.mode != TierState::Mode::kOn || state.local_start != listed_state.local_start) {
    return absl::OkStatus();
  }
  const std::vector<SegmentInfo> local = context_.log().Segments();
  const Offset listed_end = Mutated(Mutation::kLocalDeletionUnverified)
                                ? state.end
                                : CoveredUntil(listed, state.local_start);
  if (listed_end == state.local_start) {
    RETURN_IF_ERROR(writer_.ProposeTier(WithoutLocalUploads(state, local)));
    return storage::StoreError(absl::StrCat("the object with offset ", listed_end.value(),
                                            " is missing or truncated, and is uploaded again"));
  }
  limit = LimitToSealedMarkers(listed, local, limit);
  if (limit <= state.local_start) return absl::OkStatus();
  const Offset covered = std::min(limit, listed_end);
  TierState next = AfterLocalDeletion(state, local, covered);
  if (next.local_start == state.local_start) {
    // A compacted segment of this replica can span several objects.
    next.local_start = covered;
    next.remote_time_ms = AfterLocalDeletion(state, local, limit).remote_time_ms;
  }
  LogInfo("{}: deleting the local segments below offset {}, which are in the object store",
          context_.partition.identity.name(), next.local_start.value());
  return writer_.ProposeTier(std::move(next));
}

}  // namespace garam
