// The encoding of the chunks in a backup's data files (docs/design/backup.md#format).
//
// Threads: any. Pure.
// Errors:  kDataLoss, or those of client/backup/batches.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/backup/topic.h"

namespace garam::backup {

inline constexpr size_t kChunkHeaderBytes = 40;

struct ChunkHeader {
  Chunk chunk;  // Without its batches.
  uint32_t batches_bytes = 0;
  uint32_t batches_crc = 0;
};

std::string EncodeChunkHeader(const Chunk& chunk);

// `bytes` must have kChunkHeaderBytes. The chunk's partition is one of `topics`.
absl::StatusOr<ChunkHeader> DecodeChunkHeader(std::string_view bytes,
                                              const std::vector<Topic>& topics);

// Checks the batches of `chunk` against `crc` and the chunk's other fields. It does not read the
// records in the batches.
absl::Status CheckChunk(const Chunk& chunk, uint32_t crc);

}  // namespace garam::backup
