#include "storage/log/segment_range.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam::storage {

bool SegmentRange::IsStillVerified(File& open, size_t skipped, size_t count) const {
  // In this order, because another thread changes the version before it reads a missing page.
  const int64_t from = begin.position + static_cast<int64_t>(skipped);
  return cache_version && !file->is_damaged() && open.IsCached(from, count) &&
         open.ChangedFrom(*cache_version) >= from + static_cast<int64_t>(count);
}

absl::StatusOr<std::optional<size_t>> SegmentRange::TrySend(int socket, size_t skipped,
                                                            size_t count) const {
  // The kernel reads a page that is evicted during the call from the disk. That changes the cache
  // version, so the check before the last byte keeps the client from getting a complete response.
  if (skipped + count == size() && count > 1) --count;
  const std::shared_ptr<File> open = file->GetIfOpen();
  if (open == nullptr || !IsStillVerified(*open, skipped, count)) return std::optional<size_t>();
  return open->TrySend(socket, begin.position + static_cast<int64_t>(skipped), count);
}

absl::StatusOr<Bytes> SegmentRange::Load(IoMode mode) const {
  if (mode == IoMode::kNoWait && !file->IsOpen()) return WouldBlock();
  ASSIGN_OR_RETURN(const std::shared_ptr<File> open, file->Get());
  MutableBuffer buffer(size());
  ASSIGN_OR_RETURN(const size_t count, ReadAt(*open, mode, begin.position, buffer.data(), size()));
  if (count < size()) return absl::NotFoundError(absl::StrCat(file->path(), " was deleted"));
  std::string_view rest(buffer.data(), count);
  SegmentPoint at = begin;
  Frame frame;
  while (PeekFrame(rest, /*last=*/true, &frame) == FrameFound::kFrame && frame.batch &&
         frame.size <= rest.size() && FrameChecksOut(frame)) {
    at = at.After(frame);
    rest.remove_prefix(frame.size);
  }
  // The point's checksum covers the offsets and epochs, which a batch's CRC does not.
  if (at.position == end.position && at.checksum == end.checksum) return buffer.View(0, count);
  file->MarkDamaged();
  return MakeError(Errc::kCorruptRecord, absl::StrCat(file->path(), " is damaged between bytes ",
                                                      begin.position, " and ", end.position));
}

}  // namespace garam::storage
