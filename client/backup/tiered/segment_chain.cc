#include "client/backup/tiered/segment_chain.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/status.h"

namespace garam::backup {
namespace {

using storage::RemoteSegment;

// Whether one segment continues another.
enum class SegmentLink { kNo, kPossible, kCertain };

// Two logs are equal up to an entry whose index and term they share.
SegmentLink LinkOfEdges(const SegmentEdges& earlier, const SegmentEdges& later) {
  const storage::SegmentFooter& footer = earlier.footer;
  const storage::SegmentHeader& header = later.header;
  if (footer.last_index >= header.base_index) {
    // Only compaction gives the replicas of one log different segments.
    const bool may_overlap = footer.compacted || later.footer.compacted;
    return may_overlap && footer.last_term >= header.term_before ? SegmentLink::kPossible
                                                                 : SegmentLink::kNo;
  }
  if (footer.next_offset != header.base_offset) return SegmentLink::kNo;
  if (footer.last_term == header.term_before) return SegmentLink::kCertain;
  // A segment without records is not uploaded, and can lie between the two.
  const bool has_room = footer.last_index + 1 < header.base_index;
  return has_room && footer.last_term < header.term_before ? SegmentLink::kPossible
                                                           : SegmentLink::kNo;
}

// `reaching` end at or above the base of `later`, in the order of their ends.
absl::StatusOr<std::optional<RemoteSegment>> FindPredecessor(
    std::span<const RemoteSegment> reaching, const RemoteSegment& later, ReadEdges read_edges) {
  std::optional<RemoteSegment> best;
  // The records of one epoch are from one leader's log, which has a single history.
  const auto same = std::ranges::find(reaching, later.epoch, &RemoteSegment::epoch);
  if (same != reaching.end()) return std::optional(*same);
  if (reaching.empty()) return best;
  ASSIGN_OR_RETURN(const std::optional<SegmentEdges> later_edges, read_edges(later));
  SegmentLink best_link = SegmentLink::kNo;
  for (const RemoteSegment& each : reaching) {
    if (each.epoch > later.epoch) continue;
    ASSIGN_OR_RETURN(const std::optional<SegmentEdges> edges, read_edges(each));
    // A damaged object stays in the chain, so that the restore reports it by its name.
    SegmentLink link = each.end == later.base ? SegmentLink::kPossible : SegmentLink::kNo;
    if (edges && later_edges) link = LinkOfEdges(*edges, *later_edges);
    if (link > best_link || (best && link == best_link && each.epoch > best->epoch)) {
      best = each;
      best_link = link;
    }
  }
  return best;
}

// The latest of the segments that can be in the history before `later`, or of all if it is null.
std::optional<RemoteSegment> FindLatestBelow(const std::vector<RemoteSegment>& segments,
                                             const RemoteSegment* later) {
  std::optional<RemoteSegment> latest;
  for (const RemoteSegment& each : segments) {
    if (later != nullptr && (each.end >= later->base || each.epoch > later->epoch)) continue;
    if (!latest || std::pair(each.epoch, each.end) > std::pair(latest->epoch, latest->end)) {
      latest = each;
    }
  }
  return latest;
}

}  // namespace

absl::StatusOr<SegmentChain> ChainSegments(std::vector<RemoteSegment> listed,
                                           const storage::StartMarker& marker,
                                           ReadEdges read_edges) {
  std::erase_if(listed, [&](const RemoteSegment& each) {
    return each.generation != marker.generation || each.end <= marker.start;
  });
  std::ranges::sort(listed);
  SegmentChain chain;
  for (std::optional<RemoteSegment> next = FindLatestBelow(listed, nullptr); next;) {
    const RemoteSegment later = *next;
    chain.segments.push_back(later);
    if (later.base <= marker.start) break;
    const auto first = std::ranges::lower_bound(listed, later.base, {}, &RemoteSegment::end);
    const auto below = static_cast<size_t>(first - listed.begin());
    const auto is_later = [&](const RemoteSegment& each) { return each.base >= later.base; };
    listed.erase(std::remove_if(first, listed.end(), is_later), listed.end());
    ASSIGN_OR_RETURN(next, FindPredecessor(std::span(listed).subspan(below), later, read_edges));
    if (next) continue;
    next = FindLatestBelow(listed, &later);
    chain.missing.push_back({(next ? next->end : marker.start).value(), later.base.value()});
  }
  std::ranges::reverse(chain.segments);
  std::ranges::reverse(chain.missing);
  return chain;
}

}  // namespace garam::backup
