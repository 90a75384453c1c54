#include "broker/share/share_state_loader.h"

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace garam {

ShareState ClampToLogEnd(ShareState state, Offset log_end) {
  state.start = std::min(state.start, log_end);
  std::erase_if(state.ranges, [&](const DeliveryRange& range) { return range.first >= log_end; });
  if (!state.ranges.empty()) {
    state.ranges.back().last = std::min(state.ranges.back().last, log_end - 1);
  }
  return state;
}

absl::StatusOr<FoundOffset> FindEndAsLeader(Partition& partition,
                                            std::optional<Term> leader_epoch) {
  absl::StatusOr<FoundOffset> end;
  // The search for the latest offset completes before it returns.
  partition.FindSpecial(SpecialOffset::kLatest, Isolation::kReadUncommitted, std::nullopt,
                        [&end](absl::StatusOr<FoundOffset> found) { end = std::move(found); });
  // A read-only replica cannot know whether another leader delivers the same records.
  if (partition.read_only() || (end.ok() && leader_epoch && end->leader_epoch != *leader_epoch)) {
    return MakeError(Errc::kNotLeader, "this broker no longer leads the partition");
  }
  return end;
}

ShareStateLoader::ShareStateLoader(const ShareContext& context, Done done)
    : context_(context),
      done_(std::move(done)),
      delay_(Millis(200)),
      retry_(context.executor(), [this] { Start(); }) {}

void ShareStateLoader::Start() {
  const absl::StatusOr<FoundOffset> end = FindEndAsLeader(*context_.partition, std::nullopt);
  if (!end.ok()) return OnError(end.status());
  const ShareOwner owner{end->leader_epoch, context_.resources.NextId()};
  context_.backend().Load(context_.key, owner, context_.shard,
                          lifetime_.Guard([this, owner](absl::StatusOr<ShareState> stored) {
                            OnLoaded(owner, std::move(stored));
                          }));
}

void ShareStateLoader::Stop() {
  lifetime_.End();
  retry_.Cancel();
}

void ShareStateLoader::OnLoaded(ShareOwner owner, absl::StatusOr<ShareState> stored) {
  if (!stored.ok()) {
    const Errc errc = ErrcOf(stored.status());
    if (errc == Errc::kGroupNotFound) return done_(stored.status());
    if (errc != Errc::kFencedStateEpoch) return RetryLater();
    return done_(MakeError(Errc::kNotLeader, "a newer leader has loaded the share partition"));
  }
  const absl::StatusOr<FoundOffset> end = FindEndAsLeader(*context_.partition, owner.leader_epoch);
  if (!end.ok()) return OnError(end.status());
  if (stored->start < Offset(0)) return FindFirstStart(owner, end->offset);
  ShareState state = ClampToLogEnd(*stored, end->offset);
  const bool changed = state != *stored;
  done_(Loaded{owner, std::move(state), changed});
}

void ShareStateLoader::FindFirstStart(ShareOwner owner, Offset log_end) {
  auto on_found = lifetime_.Guard([this, owner, log_end](const absl::StatusOr<FoundOffset>& found) {
    if (!found.ok()) return OnError(found.status());
    done_(Loaded{owner, {found->offset < Offset(0) ? log_end : found->offset}, true});
  });
  const ShareOffsetReset reset = context_.settings()->offset_reset;
  switch (reset.kind) {
    case ShareOffsetReset::Kind::kLatest:
      return on_found(FoundOffset{log_end});
    case ShareOffsetReset::Kind::kEarliest:
      return context_.partition->FindSpecial(SpecialOffset::kEarliest, Isolation::kReadUncommitted,
                                             owner.leader_epoch, std::move(on_found));
    case ShareOffsetReset::Kind::kByDuration:
      return context_.partition->FindByTimestamp(
          std::max<int64_t>(0, context_.resources.env.clock.WallMs() - reset.duration_ms),
          Isolation::kReadUncommitted, owner.leader_epoch, std::move(on_found));
  }
}

// For an error of the partition.
void ShareStateLoader::OnError(const absl::Status& status) {
  if (ErrcOf(status) == Errc::kLeaderNotReady) return RetryLater();
  done_(status);
}

void ShareStateLoader::RetryLater() {
  retry_.ArmNoLaterThan(context_.now() + delay_.Next(context_.now()));
}

}  // namespace garam
