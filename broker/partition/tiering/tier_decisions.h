// The decisions of a tiered partition's leader: what to upload, what to delete locally, and how
// the state changes.
//
// Threads: any; pure. `local` is the log's segments in order, with the active one last.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "broker/config/topic_config.h"
#include "broker/partition/retention.h"
#include "common/types/term_rows.h"
#include "storage/format/tier_state.h"
#include "storage/log/segment_info.h"
#include "storage/remote/object_keys.h"

namespace garam {

using LocalSegments = std::span<const storage::SegmentInfo>;

// local.retention.ms and local.retention.bytes, where -2 means the total retention.
RetentionLimits LocalRetentionOf(const TopicConfig& config);

// The first state of a generation. `previous` may be null.
storage::TierState EnabledState(const storage::TierState* previous, uint64_t store_id, Term term,
                                Offset start);

// The first segment that is not uploaded, if it is sealed and ends at or below `stable_end`, so
// that the outcome of each of its transactions is known. Otherwise null.
const storage::SegmentInfo* NextUploadable(LocalSegments local, const storage::TierState& state,
                                           Offset stable_end);

// That segment, if remote.copy.lag.ms or remote.copy.lag.bytes has passed. Otherwise null.
const storage::SegmentInfo* NextUpload(LocalSegments local, const storage::TierState& state,
                                       Offset stable_end, const TopicConfig& config,
                                       int64_t now_ms);

// The state with `segment` uploaded. `terms` are those of the leader's log. Nothing if the segment
// no longer continues the state.
std::optional<storage::TierState> AfterUpload(storage::TierState state,
                                              const storage::RemoteSegment& segment,
                                              const TermRows& terms);

// The end of the offsets from `from` on that `listed` covers without a gap.
Offset CoveredUntil(const std::vector<storage::RemoteSegment>& listed, Offset from);

// The state with the local log starting at the last segment boundary at or below `limit`, and at
// or below the uploaded end.
storage::TierState AfterLocalDeletion(storage::TierState state, LocalSegments local, Offset limit);

// The state in which all local segments must be uploaded again.
storage::TierState WithoutLocalUploads(storage::TierState state, LocalSegments local);

// The segments that are only remote, for DecideRetention. `listed` has the first of them, or none.
// One element stands for each run of unlisted segments, so it is deleted only if all of them may
// be. Its time is the latest of all remote segments, because timestamps can be in any order. Its
// bytes count for the element before it, because only the next object shows where that one ends.
std::vector<storage::SegmentInfo> RemoteOnlySegments(const storage::TierState& state,
                                                     std::span<const storage::RemoteSegment> listed,
                                                     LocalSegments local);

// The size of the uploaded segments. `listed` has the first of them; without any, the result is 0.
int64_t RemoteBytes(const storage::TierState& state,
                    std::span<const storage::RemoteSegment> listed);

// The offset below which the leaders before `term` may delete this log's objects, as their markers
// show. A leader spares the records of later epochs.
Offset MarkedStart(std::span<const storage::StartMarker> markers, const TermRows& epochs,
                   Term term);

}  // namespace garam
