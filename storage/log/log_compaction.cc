// Log: what compaction asks of it (docs/design/compaction.md).
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/status.h"
#include "storage/log/log.h"

namespace garam::storage {

std::vector<SealedSegment> Log::SealedSegments() const {
  std::vector<SealedSegment> sealed;
  for (const SegmentPtr& segment : segments_) {
    // Above the mark a restart reads every frame, and where the mark is it has places by heart.
    const bool below_mark = mark_.point() && segment->end.index <= mark_.index() &&
                            segment->header.base_index < mark_.point()->segment_base;
    if (!segment->sealed || !below_mark) break;
    sealed.push_back({segment->header, segment->end, segment->last_term, segment->size_bytes(),
                      segment->compacted, segment->file});
  }
  return sealed;
}

LogIndex Log::SealedBefore(LogIndex index) const {
  for (auto segment = segments_.rbegin(); segment != segments_.rend(); ++segment) {
    if ((*segment)->sealed && (*segment)->end.index <= index) return (*segment)->end.index;
  }
  return LogIndex(0);
}

bool Log::AcceptsCompaction() const {
  return !pipeline_.failed() && !pipeline_.closing() && !pipeline_.paused();
}

void Log::SetCleanPoint(const CleanPoint& clean) {
  if (!AcceptsCompaction()) return;
  clean_ = clean;
  rows_.StageClean(clean_, queue_.Rows());
  pipeline_.MaybeStartJob();
}

// The first of the segments that `cleaned` replaces.
absl::StatusOr<size_t> Log::FindReplaced(const CleanedSegment& cleaned) const {
  if (!AcceptsCompaction()) {
    return absl::AbortedError(
        absl::StrCat(context_.dir, ": the log has failed, or is being closed or replaced"));
  }
  const size_t first = SegmentOfIndex(cleaned.header.base_index);
  const std::vector<SealedSegment> sealed = SealedSegments();
  const size_t count = cleaned.replaces.size();
  const bool there =
      first + count <= sealed.size() &&
      std::equal(cleaned.replaces.begin(), cleaned.replaces.end(),
                 sealed.begin() + static_cast<std::ptrdiff_t>(first),
                 [](const auto& file, const SealedSegment& own) { return file == own.file; });
  if (there) return first;
  return absl::AbortedError(
      absl::StrCat(context_.dir, ": the compacted segments have been deleted or replaced"));
}

absl::Status Log::Replace(CleanedSegment cleaned) {
  ASSIGN_OR_RETURN(const size_t first, FindReplaced(cleaned));
  // The compacted segment spans exactly the replaced ones, so all segments stay adjacent.
  const SegmentPoint& replaced_end = segments_[first + cleaned.replaces.size() - 1]->end;
  GARAM_CHECK(cleaned.header == segments_[first]->header &&
                  cleaned.end.index == replaced_end.index &&
                  cleaned.end.offset == replaced_end.offset,
              "{}: offsets [{}, {}) would replace [{}, {})", context_.dir,
              cleaned.header.base_offset.value(), cleaned.end.offset.value(),
              segments_[first]->header.base_offset.value(), replaced_end.offset.value());
  auto segment = std::make_shared<Segment>();
  segment->file = std::make_shared<SegmentFile>(context_.env.fs, cleaned.replaces.front()->path(),
                                                std::move(cleaned.file));
  segment->header = cleaned.header;
  segment->end = cleaned.end;
  segment->rolled = segment->sealed = segment->compacted = true;
  segment->last_term = cleaned.last_term;
  segment->modified_ms = segments_[first + cleaned.replaces.size() - 1]->modified_ms;
  segment->index = std::move(cleaned.index);
  // The row is synced, and the mark with it: a restart must not look for its places in there.
  rows_.StageClean(clean_, queue_.Rows());
  queue_.Replace(segment->file, std::move(cleaned.path), cleaned.replaces.front());
  const auto begin = segments_.begin() + static_cast<std::ptrdiff_t>(first);
  const auto end = begin + static_cast<std::ptrdiff_t>(cleaned.replaces.size());
  for (auto old = begin; old != end; ++old) {
    std::erase_if(cursors_, [base = (*old)->header.base_index](const LogPoint& cursor) {
      return cursor.segment_base == base;
    });
    std::erase(loaded_, (*old)->header.base_index);
    if (old == begin) continue;
    queue_.Remove((*old)->file);
    rows_.StageDropSealed((*old)->header.base_index, queue_.Rows());
  }
  queue_.SaveIndex(*segment);
  loaded_.push_back(segment->header.base_index);
  compacted_before_ = std::max(compacted_before_, segment->end.index);
  *begin = std::move(segment);
  segments_.erase(begin + 1, end);
  TrimIndexes();
  ++truncations_;
  pipeline_.MaybeStartJob();
  return absl::OkStatus();
}

}  // namespace garam::storage
