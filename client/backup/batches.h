// Selects and rewrites the record batches that are copied. A batch is decompressed only if it must
// be cut in two.
//
// Threads: any. Pure.
// Errors:  kCorruptRecord or kInvalidRecord for a damaged batch.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/backup/topic.h"
#include "client/core/abort_filter.h"
#include "common/records/record_batch.h"

namespace garam::backup {

using client::AbortedStart;

// Makes a chunk of the records of a read_committed fetch at `position`, up to the offset `end`, and
// advances `position`. It drops aborted batches and an incomplete last batch, and replaces markers
// with placeholders. The batches that remain belong to no producer or transaction. The caller sets
// the topic and the partition.
absl::StatusOr<Chunk> CommittedChunk(std::string_view fetched, std::vector<AbortedStart> aborted,
                                     int64_t end, Position& position);

// Removes the offsets below `from`, which must be less than chunk.to. With `until_ms`, also ends
// the chunk at its first record with a later timestamp. Returns whether it found such a record.
absl::StatusOr<bool> CutChunk(Chunk& chunk, int64_t from, std::optional<int64_t> until_ms);

// Calls `visit` for each batch of a chunk from CommittedChunk, CutChunk or CheckChunk.
absl::Status ForEachBatch(const Chunk& chunk,
                          absl::FunctionRef<absl::Status(const RecordBatchView&)> visit);

// Whether the chunk has a batch whose records all have a timestamp before `time_ms`.
bool HasBatchBefore(const Chunk& chunk, int64_t time_ms);

// Calls `visit` with batches that cover every offset of the chunk: its own, and empty ones between.
absl::Status ForEachBatchAndGap(const Chunk& chunk,
                                absl::FunctionRef<absl::Status(std::string_view batch)> visit);

}  // namespace garam::backup
