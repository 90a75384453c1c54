// Uploads a sealed segment. Two leaders that upload it store the same object, except that the name
// has the uploader's log end if a transaction is open at the end of the segment.
//
// Threads: any. It blocks.
// Errors:  IsDamaged if the local file is damaged; otherwise those of FileSystem and ObjectStore.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "common/types/term_rows.h"
#include "common/types/transaction.h"
#include "storage/log/log_types.h"
#include "storage/remote/partition_objects.h"

namespace garam::storage {

struct SegmentUpload {
  SealedSegment segment;  // It has at least one batch.
  int64_t modified_ms = 0;
  TermRows terms;
  std::vector<AbortedTransaction> aborted;  // See Trailer.
  Offset log_end{};  // It is above the markers of the segment's transactions.
  int64_t generation = 0;
  int64_t position = 0;  // See RemoteSegment.
  // A block ends with the batch that reaches this size.
  size_t block_bytes = 0;
};

// Verifies every frame, stores the object, and reads its trailer back.
absl::StatusOr<RemoteSegment> UploadSegment(const PartitionObjects& objects, SegmentUpload upload);

}  // namespace garam::storage
