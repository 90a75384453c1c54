// Log: gives its segments to members that are far behind, and is replaced by such a copy.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/mutation.h"
#include "common/status.h"
#include "storage/log/log.h"
#include "storage/log/segment_check.h"

namespace garam::storage {

Manifest Log::MakeManifest() const {
  Manifest manifest;
  manifest.next = segments_.front()->header;
  for (const SegmentPtr& segment : segments_) {
    if (!segment->sealed) break;
    manifest.segments.push_back({segment->header, FooterOf(*segment), segment->size_bytes()});
    manifest.next = {context_.identity.group, segment->end.index, segment->end.offset,
                     segment->last_term};
  }
  manifest.start_offset = std::min(start_offset_, manifest.next.base_offset);
  if (tier_ != nullptr && !Mutated(Mutation::kTierNotCopied)) {
    // DeleteRecords may have passed the sealed segments. The follower gets that entry later.
    manifest.tier = *tier_;
    manifest.tier->LimitOffsets(manifest.next.base_offset);
    manifest.tier->epochs.TruncateFrom(manifest.next.base_index);
  }
  manifest.terms = *terms_;
  manifest.terms.TruncateFrom(manifest.next.base_index);
  manifest.configuration = ConfigurationAt(manifest.last_index());
  return manifest;
}

std::optional<ConfigurationRow> Log::ConfigurationAt(LogIndex index) const {
  std::optional<ConfigurationRow> found;
  for (const ConfigurationRow& row : configurations_) {
    if (row.index > std::max(index, LastSealedIndex())) break;
    found = {std::min(row.index, index), row.payload};
  }
  return found;
}

// The last entry of the sealed segments, or the one before the first that is held.
LogIndex Log::LastSealedIndex() const {
  LogIndex last = first_index() - 1;
  for (const SegmentPtr& segment : segments_) {
    if (!segment->sealed) break;
    last = segment->end.index - 1;
  }
  return last;
}

void Log::ReadSegment(LogIndex base, int64_t position, size_t bytes_max, BytesDone done) {
  const Segment& segment = *segments_[SegmentOfIndex(base)];
  const int64_t left = segment.size_bytes() - position;
  if (segment.header.base_index != base || !segment.sealed || position < 0 || left <= 0) {
    return std::move(done)(
        absl::NotFoundError(absl::StrCat("no sealed segment begins at entry ", base.value())));
  }
  const size_t count = std::min(bytes_max, static_cast<size_t>(left));
  pending_.SubmitBulk(
      [file = segment.file, position, count] { return ReadPiece(*file, position, count); },
      std::move(done));
}

void Log::VerifySegment(LogIndex base) {
  const Segment& segment = *segments_[SegmentOfIndex(base)];
  if (segment.header.base_index != base || !segment.sealed) return;
  if (damage_told_ || !pipeline_.HasWrittenAllFooters()) return;
  const ManifestSegment expected{segment.header, FooterOf(segment), segment.size_bytes()};
  pending_.SubmitBulk(
      [segment_file = segment.file, expected, terms = terms_]() -> absl::Status {
        ASSIGN_OR_RETURN(const std::shared_ptr<File> file, segment_file->Get());
        return CheckSegment(*file, expected, *terms);
      },
      [this, cuts = truncations_](absl::Status&& checked) {
        // Only damage matters here. The copy itself fails with any other error.
        if (cuts == truncations_) ReadFailed(checked).IgnoreError();
      });
}

absl::StatusOr<Bytes> Log::ReadPiece(SegmentFile& segment, int64_t position, size_t count) {
  ASSIGN_OR_RETURN(std::shared_ptr<File> file, segment.Get());
  std::string bytes(count, '\0');
  ASSIGN_OR_RETURN(const size_t got, ReadAt(*file, IoMode::kWait, position, bytes.data(), count));
  bytes.resize(got);
  return Bytes::Take(std::move(bytes));
}

void Log::Install(std::unique_ptr<SegmentInstall> install, InstallDone done) {
  installer_.Install(std::move(install), std::move(done));
}

void Log::TakeInstalled(RecoveredLog found) {
  ++truncations_;  // Reads that are under way begin anew.
  cursors_.clear();
  loaded_.clear();
  Adopt(std::move(found));
  committed_ = last_index();
}

}  // namespace garam::storage
