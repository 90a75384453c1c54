#include "broker/partition/tiering/tier_decisions.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/mutation.h"
#include "common/saturated.h"
#include "storage/remote/partition_objects.h"

namespace garam {
namespace {

using storage::RemoteSegment;
using storage::SegmentInfo;
using storage::TierState;

int64_t RetentionTimeOf(const SegmentInfo& segment) {
  return segment.max_timestamp_ms >= 0 ? segment.max_timestamp_ms : segment.modified_ms;
}

bool HasRecordsIn(const SegmentInfo& segment, Offset from, Offset end) {
  return std::max(segment.base_offset, from) < std::min(segment.next_offset, end);
}

// The bytes of the local segments that are uploaded.
int64_t UploadedLocalBytes(const TierState& state, LocalSegments local) {
  int64_t bytes = 0;
  for (const SegmentInfo& segment : local) {
    if (HasRecordsIn(segment, state.local_start, state.end)) bytes += segment.size_bytes;
  }
  return bytes;
}

// An upper bound of the bytes below `offset`, or nothing if `listed` ends too early. Compacted
// segments differ between replicas, and an object may remain from an upload that was not committed.
// Its end position is then not the log's. Every upload begins at a committed position, however.
std::optional<int64_t> PositionOf(Offset offset, std::span<const RemoteSegment> listed) {
  int64_t position = 0;
  for (const RemoteSegment& segment : listed) {
    position =
        std::max(position, segment.end <= offset ? segment.end_position() : segment.position);
    if (segment.base >= offset) return position;
  }
  return std::nullopt;
}

}  // namespace

RetentionLimits LocalRetentionOf(const TopicConfig& config) {
  constexpr int64_t kAsTotal = -2;
  return {config.local_retention_ms == kAsTotal ? config.retention_ms : config.local_retention_ms,
          config.local_retention_bytes == kAsTotal ? config.retention_bytes
                                                   : config.local_retention_bytes};
}

TierState EnabledState(const TierState* previous, uint64_t store_id, Term term, Offset start) {
  TierState state{.mode = TierState::Mode::kOn,
                  .store_id = store_id,
                  .generation = storage::FirstGenerationOf(term)};
  if (previous != nullptr) state.generation = std::max(state.generation, previous->generation + 1);
  if (Mutated(Mutation::kGenerationReused)) state.generation = 0;
  state.AdvanceStart(start);
  return state;
}

const SegmentInfo* NextUploadable(LocalSegments local, const TierState& state, Offset stable_end) {
  const auto next = std::ranges::upper_bound(local, state.end, {}, &SegmentInfo::next_offset);
  return next == local.end() || !next->sealed || next->next_offset > stable_end ? nullptr : &*next;
}

const SegmentInfo* NextUpload(LocalSegments local, const TierState& state, Offset stable_end,
                              const TopicConfig& config, int64_t now_ms) {
  const SegmentInfo* const next = NextUploadable(local, state, stable_end);
  if (next == nullptr) return nullptr;
  const RetentionLimits retention = LocalRetentionOf(config);
  const int64_t lag_ms = config.remote_copy_lag_ms < 0 ? retention.ms : config.remote_copy_lag_ms;
  const int64_t lag_bytes =
      config.remote_copy_lag_bytes < 0 ? retention.bytes : config.remote_copy_lag_bytes;
  int64_t later_bytes = 0;
  for (const SegmentInfo& later : std::span(next + 1, std::to_address(local.end())))
    later_bytes += later.size_bytes;
  const int64_t age_ms = std::max<int64_t>(0, SaturatedSum(now_ms, -RetentionTimeOf(*next)));
  const bool is_due = (lag_ms >= 0 && age_ms >= lag_ms) ||
                      (lag_bytes >= 0 && later_bytes >= lag_bytes) || (lag_ms < 0 && lag_bytes < 0);
  return is_due ? next : nullptr;
}

std::optional<TierState> AfterUpload(TierState state, const RemoteSegment& segment,
                                     const TermRows& terms) {
  if (state.mode != TierState::Mode::kOn || state.generation != segment.generation ||
      state.end_position != segment.position || segment.base > state.end ||
      segment.end <= state.end) {
    return std::nullopt;
  }
  const std::vector<TermRow>& rows = terms.rows();
  for (size_t i = 0; i < rows.size() && rows[i].first_offset < segment.history_end(); ++i) {
    const Offset begin = std::max(rows[i].first_offset, state.end);
    const bool has_records = i + 1 == rows.size() || rows[i + 1].first_offset > begin;
    const bool is_new =
        state.epochs.rows().empty() || state.epochs.rows().back().term < rows[i].term;
    if (has_records && is_new) state.epochs.Append(rows[i].term, rows[i].first_index, begin);
  }
  state.end = segment.end;
  state.end_position = segment.end_position();
  return state;
}

Offset CoveredUntil(const std::vector<RemoteSegment>& listed, Offset from) {
  while (const RemoteSegment* segment = storage::FindSegment(listed, from)) {
    from = segment->end;
  }
  return from;
}

TierState AfterLocalDeletion(TierState state, LocalSegments local, Offset limit) {
  for (const SegmentInfo& segment : local) {
    if (!segment.sealed || segment.next_offset > std::min(limit, state.end)) break;
    if (segment.next_offset <= state.local_start) continue;
    state.local_start = segment.next_offset;
    state.remote_time_ms = std::max(state.remote_time_ms, RetentionTimeOf(segment));
  }
  return state;
}

TierState WithoutLocalUploads(TierState state, LocalSegments local) {
  state.end_position = std::max<int64_t>(0, state.end_position - UploadedLocalBytes(state, local));
  state.end = state.local_start;
  return state;
}

std::vector<SegmentInfo> RemoteOnlySegments(const TierState& state,
                                            std::span<const RemoteSegment> listed,
                                            LocalSegments local) {
  const int64_t local_position = state.end_position - UploadedLocalBytes(state, local);
  std::vector<SegmentInfo> segments;
  Offset next = state.start;
  // The size of the first element does not affect whether it is deleted.
  int64_t position = 0;
  const auto add = [&](Offset end, int64_t end_position, int64_t time_ms) {
    // After an unclean election, an object can have these records and a different size.
    end_position = std::max(position, std::min(end_position, local_position));
    SegmentInfo& segment = segments.emplace_back();
    segment.base_offset = std::exchange(next, end);
    segment.next_offset = end;
    segment.size_bytes = end_position - std::exchange(position, end_position);
    segment.modified_ms = time_ms;
    segment.sealed = true;
  };
  // The local log can start within a segment. That segment counts only as a local one.
  const auto first =
      std::ranges::upper_bound(local, state.local_start, {}, &SegmentInfo::next_offset);
  const Offset only_remote_end =
      first == local.end() ? state.local_start : std::min(state.local_start, first->base_offset);
  for (auto rest = listed; !rest.empty(); rest = rest.subspan(1)) {
    const RemoteSegment& segment = rest.front();
    if (segment.end > only_remote_end) break;
    if (segment.end <= next) continue;
    if (segment.base > next) {
      // A later object can overlap this one and have the earlier offsets.
      if (storage::FindSegment(listed, next) != nullptr) continue;
      add(segment.base, segment.position, state.remote_time_ms);
    }
    add(segment.end, PositionOf(segment.end, rest).value_or(local_position), segment.time_ms);
  }
  if (next < only_remote_end) add(only_remote_end, local_position, state.remote_time_ms);
  return segments;
}

int64_t RemoteBytes(const TierState& state, std::span<const RemoteSegment> listed) {
  if (state.start >= state.end || listed.empty()) return 0;
  int64_t position = listed.front().position;
  for (const RemoteSegment& segment : listed) {
    if (segment.base <= state.start) position = std::max(position, segment.position);
  }
  return std::max<int64_t>(0, state.end_position - position);
}

Offset MarkedStart(std::span<const storage::StartMarker> markers, const TermRows& epochs,
                   Term term) {
  Offset start;
  for (const storage::StartMarker& marker : markers) {
    if (marker.term >= term) continue;
    const auto later = std::ranges::upper_bound(epochs.rows(), marker.term, {}, &TermRow::term);
    start =
        std::max(start, later == epochs.rows().end() ? marker.start
                                                     : std::min(marker.start, later->first_offset));
  }
  return start;
}

}  // namespace garam
