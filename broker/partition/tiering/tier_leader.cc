#include "broker/partition/tiering/tier_leader.h"

#include <algorithm>

#include "broker/partition/tiering/tier_decisions.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/image/tiered_topics.h"
#include "storage/remote/store_identity.h"

namespace garam {
namespace {

// While the partition is active, its leader looks for sealed segments this often.
constexpr Duration kTierPollInterval = Millis(200);

}  // namespace

TierLeader::TierLeader(const TierContext& context, const ProducerKeeper& producers,
                       PartitionWriter& writer)
    : context_(context),
      producers_(producers),
      writer_(writer),
      task_(context, context.stats->delete_errors, [this] { Step(); }),
      size_bytes_(context.stats->size_bytes),
      poll_(context.executor(), [this] { StepAll(context_.now()); }) {}

void TierLeader::OnProgress() {
  if (state_ != context_.state()) return FollowState();
  if (poll_.set()) return;
  poll_.ArmNoLaterThan(context_.now() + kTierPollInterval);
  // A disk may have become low while the partition was idle.
  if (uploader_) uploader_->ObserveBacklog();
}

void TierLeader::FollowState() {
  const storage::TierStatePtr before = std::exchange(state_, context_.state());
  if (before == nullptr || before->mode != mode() || before->generation != state_->generation) {
    uploader_.reset();
    cleaner_.reset();
    oldest_.clear();
    listed_start_.reset();
    if (mode() != Mode::kOff)
      cleaner_.emplace(context_, writer_, [this] { StepAll(context_.now()); });
    if (mode() == Mode::kOn) uploader_.emplace(context_, producers_, writer_, *cleaner_);
  } else if (state_->end < before->end) {
    listed_start_.reset();  // The local segments are uploaded again.
  }
  StepAll(context_.now());
}

void TierLeader::StepAll(MonoTime when) {
  task_.StepAt(when);
  if (cleaner_) cleaner_->StepAt(when);
  if (uploader_) {
    uploader_->StepAt(when);
    uploader_->ObserveBacklog();
    if (uploader_->backlog().is_waiting()) poll_.ArmNoLaterThan(context_.now() + kTierPollInterval);
  }
  size_bytes_.Set(mode() == Mode::kOn ? RemoteBytes(*state_, oldest_) : 0);
}

// The commit of a proposed state causes the next step.
void TierLeader::Step() {
  if (writer_.HasUncommittedStart()) return;
  const bool is_enabled = context_.partition.config->remote_storage;
  if (mode() == Mode::kOn) {
    // The disabling and the retention take turns, because either can keep failing.
    const bool is_turn = !std::exchange(has_tried_disabling_, false) || !is_retention_due_;
    if (!is_enabled && is_turn) return ConfirmDisabling();
    const bool is_outdated = listed_start_ != state_->start && state_->start < state_->end;
    if (is_outdated || is_retention_due_) return ListOldest();
  } else if (is_enabled && (mode() == Mode::kOff || cleaner_->has_swept())) {
    return Enable();
  } else if (mode() == Mode::kDeleting && cleaner_->is_done()) {
    storage::TierState off = *state_;
    off.mode = Mode::kOff;
    task_.End(writer_.ProposeTier(std::move(off)), "finish disabling tiered storage");
    return;
  }
  task_.OnIdle();
}

// Without a store, the state is still proposed, so that the cleaner reports the cause.
void TierLeader::Enable() {
  const uint64_t store_id = context_.remote->env().image()->remote_store_id();
  if (store_id == 0) return task_.StepAt(context_.now() + kTierPollInterval);
  task_.End(
      writer_.ProposeTier(EnabledState(
          state_.get(), store_id, context_.partition.replica.core().term(), writer_.LatestStart())),
      "enable tiered storage");
}

// A broker can lead with a configuration from before tiering was enabled.
void TierLeader::ConfirmDisabling() {
  has_tried_disabling_ = true;
  task_.Begin();
  context_.remote->env().catch_up(
      context_.partition.shard.id(), lifetime_.Guard([this](const absl::Status& caught_up) {
        task_.End(caught_up.ok() ? Disable() : caught_up, "disable tiered storage");
      }));
}

absl::Status TierLeader::Disable() {
  const std::shared_ptr<const TopicImage> topic =
      context_.remote->env().image()->FindTopic(context_.partition.identity.topic_id);
  storage::TierState state = *writer_.LatestTier();
  if (topic == nullptr || IsTiered(topic->configs) || state.mode != Mode::kOn) {
    return absl::OkStatus();
  }
  // A recovery of the metadata can lose the change that enabled tiering.
  if (state.has_remote_only() && !DeletesOnDisable(topic->configs)) {
    return storage::StoreError(
        "some records are only in the object store; set remote.storage.enable=true to keep them, "
        "or remote.log.delete.on.disable=true to delete them");
  }
  LogInfo("{}: disabling tiered storage; the log starts at offset {}",
          context_.partition.identity.name(), state.local_start.value());
  state.AdvanceStart(state.local_start);
  state.mode = Mode::kDeleting;
  return writer_.ProposeTier(std::move(state));
}

std::vector<storage::SegmentInfo> TierLeader::RemoteOnly(
    std::span<const storage::RemoteSegment> listed) const {
  return RemoteOnlySegments(*state_, listed, context_.log().Segments());
}

// Without a listing, the retention can delete the remote segments only together.
void TierLeader::ApplyRetention() {
  if (mode() != Mode::kOn) return writer_.ApplyRetention({});
  // Objects that the listing lacked may have been uploaded or put back since.
  const storage::RemoteSegment* const successor = storage::FindSuccessor(oldest_, state_->start);
  if (CoveredUntil(oldest_, state_->start) < (successor ? successor->base : state_->end)) {
    listed_start_.reset();
  }
  const bool knows_oldest = listed_start_ == state_->start;
  const std::vector<storage::SegmentInfo> remote =
      RemoteOnly(knows_oldest ? oldest_ : std::span<storage::RemoteSegment>());
  writer_.ApplyRetention(remote);
  // If the first segment has expired, the next listing shows how many follow it.
  is_retention_due_ = state_->has_remote_only() && (!knows_oldest || writer_.HasUncommittedStart());
  uploader_->RollIfDue();
  StepAll(context_.now());
}

absl::StatusOr<TierLeader::Listing> TierLeader::List(const storage::PartitionObjects& objects,
                                                     const storage::TierState& state, size_t keys,
                                                     const MetadataImage& image) {
  ASSIGN_OR_RETURN(auto segments, objects.ListSegments(state, state.start, keys));
  if (!state.has_remote_only() || storage::FindSegment(segments, state.start) != nullptr) {
    return Listing{std::move(segments)};
  }
  absl::Status cause = storage::CheckIdentity(objects.store(), image.remote_store_id(),
                                              image.remote_store_claimant());
  cause.Update(objects.Missing(state, state.start, segments));
  return Listing{std::move(segments), std::move(cause)};
}

void TierLeader::ListOldest() {
  task_.Begin();
  const size_t keys = std::exchange(is_retention_due_, false) ? context_.settings().page_keys : 0;
  context_.Run(
      RemoteStorage::Lane::kRead, lifetime_,
      [state = state_, keys,
       image = context_.remote->env().image()](const storage::PartitionObjects& objects) {
        return List(objects, *state, std::max<size_t>(keys, 2), *image);
      },
      [this, state = state_, keys](const absl::StatusOr<Listing>& listing) {
        // The age of missing records is unknown, so they can stop the retention.
        const bool is_current = listing.ok() && state->start == state_->start;
        task_.End(is_current ? listing->gap_error : listing.status(), "list remote segments");
        if (!listing.ok() || mode() != Mode::kOn || state->generation != state_->generation) return;
        OnOldestListed(*state, *listing);
        if (keys == 0) return;
        const std::vector<storage::RemoteSegment>& listed = listing->segments;
        writer_.ApplyRetention(RemoteOnly(listed));
        // The next page may have expired too.
        is_retention_due_ = !listed.empty() && writer_.LatestStart() > state->start &&
                            listed.back().end < state_->local_start;
      });
}

// While the oldest object is missing, each step lists again. So does the step after a first upload.
void TierLeader::OnOldestListed(const storage::TierState& state, const Listing& listing) {
  const Offset start = state.start;
  listed_start_ = listing.gap_error.ok() && start < state.end ? std::optional(start) : std::nullopt;
  const std::vector<storage::RemoteSegment>& listed = listing.segments;
  const storage::RemoteSegment* const successor = storage::FindSuccessor(listed, start);
  const bool has_start = storage::FindSegment(listed, start) != nullptr;
  oldest_.clear();
  for (const storage::RemoteSegment& segment : listed) {
    oldest_.push_back(segment);
    if (!has_start || &segment == successor) break;
  }
  if (!listing.gap_error.ok()) OnObjectMissing();
  StepAll(context_.now());
}

}  // namespace garam
