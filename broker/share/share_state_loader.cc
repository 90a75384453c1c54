#include "broker/share/share_state_loader.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/mutation.h"
#include "common/status.h"
#include "raft/limits.h"

namespace garam {
namespace {

// Removes the offsets at and above `end`. Returns whether there were any.
bool CutShareState(Offset end, ShareState& state) {
  if (state.start <= end && (state.ranges.empty() || state.ranges.back().last < end)) return false;
  state.start = std::min(state.start, end);
  std::erase_if(state.ranges, [&](const DeliveryRange& range) { return range.first >= end; });
  if (!state.ranges.empty()) state.ranges.back().last = std::min(state.ranges.back().last, end - 1);
  return true;
}

// Returns the first offset that a recovery after the epoch `since` may have given to another
// record, or the log end offset.
absl::StatusOr<Offset> FindFirstLoss(const Partition& partition, const FoundOffset& log_end,
                                     Term since) {
  ASSIGN_OR_RETURN(const EpochEnd log_start, partition.EndOfEpoch(Term(0), log_end.leader_epoch));
  Offset loss = log_end.offset;
  for (Term epoch = log_end.leader_epoch;
       raft::RecoveredBetween(since, epoch) || raft::LossBetween(since, epoch);) {
    ASSIGN_OR_RETURN(const EpochEnd previous,
                     partition.EndOfEpoch(epoch - 1, log_end.leader_epoch));
    if (previous.end_offset <= log_start.end_offset) return std::min(loss, previous.end_offset);
    if (raft::LossBetween(previous.epoch, epoch)) loss = std::min(loss, previous.end_offset);
    epoch = previous.epoch;
  }
  return loss;
}

// The offset up to which the leader's log equals the log that had `epochs`. It is the end of their
// last common epoch, in the log where that epoch is shorter (KIP-279).
absl::StatusOr<Offset> FindCommonEnd(const Partition& partition, const FoundOffset& log_end,
                                     const std::vector<EpochStart>& epochs) {
  Offset common = log_end.offset;
  if (Mutated(Mutation::kShareCutAtLogEnd)) return common;
  if (epochs.empty()) return common;
  if (std::ranges::max(epochs, {}, &EpochStart::epoch).epoch > log_end.leader_epoch) {
    return MakeError(Errc::kNotLeader, "the group's offsets are those of a newer leader");
  }
  const bool is_unknown = epochs.front().epoch == Term(0);
  if (is_unknown) return FindFirstLoss(partition, log_end, epochs.back().epoch);
  EpochEnd here;
  for (const EpochStart& other : epochs) {
    ASSIGN_OR_RETURN(here, partition.EndOfEpoch(other.epoch, log_end.leader_epoch));
    common = std::min(common, here.end_offset);
    if (here.epoch == other.epoch && !Mutated(Mutation::kShareCutAtEpochStart)) return common;
    common = std::min(common, other.first);
  }
  const Term oldest = epochs.back().epoch;
  if (!raft::LossBetween(here.epoch, oldest) || !raft::LossBetween(oldest, log_end.leader_epoch)) {
    return common;
  }
  // A second loss may have brought back a history that differs from the group's at any offset.
  ASSIGN_OR_RETURN(const EpochEnd start, partition.EndOfEpoch(Term(0), log_end.leader_epoch));
  return std::min(common, start.end_offset);
}

}  // namespace

absl::StatusOr<FoundOffset> FindPartitionEnd(Partition& partition) {
  absl::StatusOr<FoundOffset> end;
  // The search for the latest offset completes before it returns.
  partition.FindSpecial(SpecialOffset::kLatest, Isolation::kReadUncommitted, std::nullopt,
                        [&end](absl::StatusOr<FoundOffset> found) { end = std::move(found); });
  return end;
}

absl::StatusOr<FoundOffset> FindEndAsLeader(Partition& partition,
                                            std::optional<Term> leader_epoch) {
  absl::StatusOr<FoundOffset> end = FindPartitionEnd(partition);
  // A read-only replica cannot know whether another leader delivers the same records.
  if (partition.read_only() || (end.ok() && leader_epoch && end->leader_epoch != *leader_epoch)) {
    return MakeError(Errc::kNotLeader, "this broker no longer leads the partition");
  }
  return end;
}

absl::StatusOr<std::vector<EpochStart>> LastEpochsOf(const Partition& partition,
                                                     Term leader_epoch) {
  std::vector<EpochStart> epochs;
  for (Term epoch = leader_epoch; epoch > Term(0) && epochs.size() < kShareEpochsMax;) {
    ASSIGN_OR_RETURN(const EpochEnd previous, partition.EndOfEpoch(epoch - 1, leader_epoch));
    if (!epochs.empty() && previous.end_offset >= epochs.back().first) break;
    epochs.push_back({epoch, previous.end_offset});
    epoch = previous.epoch;
  }
  return epochs;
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
  absl::StatusOr<ShareState> state = FitToLog(*stored, *end);
  if (!state.ok()) return OnError(state.status());
  if (state->start < Offset(0)) return FindFirstStart(owner, end->offset, std::move(state->epochs));
  const bool changed = *state != *stored;
  done_(Loaded{owner, *std::move(state), changed});
}

absl::StatusOr<ShareState> ShareStateLoader::FitToLog(ShareState state,
                                                      const FoundOffset& end) const {
  ASSIGN_OR_RETURN(const Offset common, FindCommonEnd(*context_.partition, end, state.epochs));
  ASSIGN_OR_RETURN(state.epochs, LastEpochsOf(*context_.partition, end.leader_epoch));
  if (CutShareState(common, state)) {
    LogWarn(
        "{}: the records from offset {} on count as new, because the log may have been truncated "
        "there or the group was reset beyond its end",
        context_.name(), common.value());
  }
  return state;
}

void ShareStateLoader::FindFirstStart(ShareOwner owner, Offset log_end,
                                      std::vector<EpochStart> epochs) {
  auto on_found = lifetime_.Guard([this, owner, log_end, epochs = std::move(epochs)](
                                      const absl::StatusOr<FoundOffset>& found) {
    if (!found.ok()) return OnError(found.status());
    done_(Loaded{owner, {found->offset < Offset(0) ? log_end : found->offset, {}, epochs}, true});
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
