// Consecutive verified batches in a segment file, which a socket can send from the page cache
// without a copy. If the log deletes or compacts the segment, its file is not freed while a range
// refers to it. The files of a deleted partition are.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "storage/format/frame.h"
#include "storage/log/frame_scanner.h"
#include "storage/log/segment.h"

namespace garam::storage {

struct SegmentRange {
  std::shared_ptr<SegmentFile> file;
  SegmentPoint begin;
  SegmentPoint end;
  // The File::CacheVersion from before the bytes were verified.
  std::optional<uint64_t> cache_version{};

  size_t size() const { return static_cast<size_t>(end.position - begin.position); }

  // Whether `count` bytes after the first `skipped` of the range are cached and unchanged.
  bool IsStillVerified(File& open, size_t skipped, size_t count) const;
  // As File::TrySend. It also returns nothing unless those bytes are still verified, and sends the
  // last byte of the range only in a call of its own.
  absl::StatusOr<std::optional<size_t>> TrySend(int socket, size_t skipped, size_t count) const;
  // Reads and verifies the whole range. IsDamaged if the file has other bytes now.
  absl::StatusOr<Bytes> Load(IoMode mode = IoMode::kWait) const;
};

}  // namespace garam::storage
