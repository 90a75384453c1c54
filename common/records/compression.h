// The four codecs of record batches: whole buffers, and what one codec packed given to another.
// common/records/decompressor.h unpacks piece by piece.
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/records/decompressor.h"
#include "common/records/record_batch.h"

namespace garam {

// How a codec packs. Levels are those of Kafka's `compression.*.level`: gzip has -1 (its own
// default) and 1 to 9, lz4 1 to 17 (9, the default, is its fast mode), zstd -131072 to 22. The
// others have none.
struct Packing {
  Compression codec = Compression::kNone;
  int level = 0;

  friend bool operator==(const Packing&, const Packing&) = default;
};
// At Kafka's default level.
Packing DefaultPacking(Compression codec);

// What `packed` holds. Errors as Decompressor::Read's.
absl::StatusOr<std::string> Decompress(Compression codec, std::string_view packed,
                                       size_t bytes_max);

// The same into `out`, whose memory is reused. `out` is unspecified after an error.
absl::Status DecompressInto(Compression codec, std::string_view packed, size_t bytes_max,
                            std::string& out);

// Packs `raw` as Kafka's own producer does: snappy in xerial frames, lz4 in one frame of blocks
// that stand alone.
std::string Compress(Compression codec, std::string_view raw);

// Appends to `out` what `from` has, `plain_bytes` in all, packed anew. kRecordTooLarge as soon as
// `out` has more than `out_bytes_max`; errors of `from`.
absl::Status Repack(Decompressor& from, size_t plain_bytes, const Packing& packing,
                    size_t out_bytes_max, std::string& out);

// Snappy without frames, as librdkafka sends it.
std::string CompressSnappyRaw(std::string_view raw);

}  // namespace garam
