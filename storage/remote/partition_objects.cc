#include "storage/remote/partition_objects.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/mutation.h"
#include "common/status.h"

namespace garam::storage {

// Two logs that have the same leader epoch at an offset are equal up to that offset.
bool IsOfHistory(const RemoteSegment& segment, const TermRows& epochs) {
  return Mutated(Mutation::kRemoteEpochIgnored) ||
         segment.epoch == epochs.TermOfOffset(segment.history_end() - 1);
}

bool BelongsTo(const RemoteSegment& segment, const TierState& state) {
  return segment.generation == state.generation && segment.end <= state.end &&
         IsOfHistory(segment, state.epochs);
}

// Segments overlap if they were compacted, because each replica merges them differently.
const RemoteSegment* FindSegment(std::span<const RemoteSegment> segments, Offset offset) {
  const auto found =
      std::find_if(std::ranges::upper_bound(segments, offset, {}, &RemoteSegment::end),
                   segments.end(), [offset](const auto& one) { return one.base <= offset; });
  return found == segments.end() ? nullptr : &*found;
}

const RemoteSegment* FindSuccessor(std::span<const RemoteSegment> segments, Offset offset) {
  const RemoteSegment* const first = FindSegment(segments, offset);
  if (first == nullptr) return nullptr;
  const auto found =
      std::ranges::find_if(segments, [first](const auto& one) { return one.base >= first->end; });
  return found == segments.end() ? nullptr : &*found;
}

absl::Status PartitionObjects::ForEachSegment(Offset offset, size_t page_keys, Visit visit) const {
  std::string after = prefix_ + NameAfter(offset);
  for (;; page_keys = ObjectStore::kPageKeysMax) {
    ASSIGN_OR_RETURN(const ObjectPage page, store_.List(prefix_, after, page_keys));
    for (const ObjectInfo& object : page.objects) {
      const std::optional<RemoteSegment> segment =
          ParseSegmentName(std::string_view(object.key).substr(prefix_.size()));
      if (segment && !visit(*segment, object.size, &object == &page.objects.back())) {
        return absl::OkStatus();
      }
    }
    if (!page.has_more) return absl::OkStatus();
    after = page.objects.back().key;
  }
}

absl::StatusOr<std::vector<RemoteSegment>> PartitionObjects::ListSegments(
    const TierState& state, Offset offset, size_t page_keys, const TermRows* later_epochs) const {
  std::vector<RemoteSegment> segments;
  RETURN_IF_ERROR(ForEachSegment(
      offset, page_keys, [&](const RemoteSegment& segment, int64_t size, bool is_page_end) {
        if (size == segment.object_bytes() && BelongsTo(segment, state) &&
            (later_epochs == nullptr || IsOfHistory(segment, *later_epochs))) {
          segments.push_back(segment);
        }
        if (segment.end > state.end) return false;
        // An overlapping segment on the next page may have the offset.
        return !is_page_end || (FindSuccessor(segments, offset) == nullptr &&
                                segments.size() < ObjectStore::kPageKeysMax);
      }));
  return segments;
}

absl::StatusOr<std::vector<StartMarker>> PartitionObjects::ListMarkers() const {
  std::vector<StartMarker> markers;
  ObjectPage page;
  do {
    const std::string after = page.objects.empty() ? "" : page.objects.back().key;
    ASSIGN_OR_RETURN(page,
                     store_.List(prefix_ + kStartMarkerPrefix, after, ObjectStore::kPageKeysMax));
    for (const ObjectInfo& object : page.objects) {
      const auto marker = ParseMarkerName(std::string_view(object.key).substr(prefix_.size()));
      if (marker) markers.push_back(*marker);
    }
  } while (page.has_more);
  return markers;
}

absl::StatusOr<Trailer> PartitionObjects::GetTrailer(const RemoteSegment& segment) const {
  ASSIGN_OR_RETURN(const Bytes bytes,
                   store_.GetUnpaced(prefix_ + NameOf(segment), segment.segment_bytes,
                                     static_cast<size_t>(segment.trailer_bytes)));
  std::optional<Trailer> trailer = DecodeTrailer(segment, bytes.view());
  if (!trailer) return Damaged(segment, segment.segment_bytes);
  return *std::move(trailer);
}

absl::StatusOr<Block> PartitionObjects::GetBlock(const RemoteSegment& segment,
                                                 const Trailer& trailer,
                                                 const BlockInfo& block) const {
  ASSIGN_OR_RETURN(Bytes bytes, store_.Get(prefix_ + NameOf(segment), block.position, block.size));
  std::optional<Block> verified = Block::Verify(block, trailer, std::move(bytes));
  if (!verified) return Damaged(segment, block.position);
  return *std::move(verified);
}

absl::Status PartitionObjects::Missing(const TierState& state, Offset offset,
                                       std::span<const RemoteSegment> listed) const {
  const Offset next = std::min(listed.empty() ? state.end : listed.front().base, state.local_start);
  return NoSuchObject(
      fmt::format("the object with offset {} is missing or truncated in {}; the next available "
                  "offset is {}",
                  offset.value(), location(), next.value()));
}

absl::Status PartitionObjects::Damaged(const RemoteSegment& segment, int64_t position) const {
  return StoreError(fmt::format("the object {}{} is damaged at or after byte {}", location(),
                                NameOf(segment), position));
}

}  // namespace garam::storage
