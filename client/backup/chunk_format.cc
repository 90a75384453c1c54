#include "client/backup/chunk_format.h"

#include "common/crc32c.h"
#include "common/endian.h"
#include "common/records/restore.h"
#include "common/status.h"

namespace garam::backup {
namespace {

// A chunk comes from one fetch response, which the client limits to 100 MiB.
constexpr uint32_t kChunkBytesMax = 256 << 20;

}  // namespace

std::string EncodeChunkHeader(const Chunk& chunk) {
  std::string header(kChunkHeaderBytes, '\0');
  char* const at = header.data();
  StoreBigEndian<uint32_t>(at, static_cast<uint32_t>(chunk.topic));
  StoreBigEndian<int32_t>(at + 4, chunk.partition);
  StoreBigEndian<int64_t>(at + 8, chunk.from);
  StoreBigEndian<int64_t>(at + 16, chunk.to);
  StoreBigEndian<int64_t>(at + 24, chunk.records);
  StoreBigEndian<uint32_t>(at + 32, static_cast<uint32_t>(chunk.batches.size()));
  StoreBigEndian<uint32_t>(at + 36, Crc32c(chunk.batches));
  return header;
}

absl::StatusOr<ChunkHeader> DecodeChunkHeader(std::string_view bytes,
                                              const std::vector<Topic>& topics) {
  const char* const at = bytes.data();
  ChunkHeader header{.chunk = {.topic = LoadBigEndian<uint32_t>(at),
                               .partition = LoadBigEndian<int32_t>(at + 4),
                               .from = LoadBigEndian<int64_t>(at + 8),
                               .to = LoadBigEndian<int64_t>(at + 16),
                               .records = LoadBigEndian<int64_t>(at + 24)},
                     .batches_bytes = LoadBigEndian<uint32_t>(at + 32),
                     .batches_crc = LoadBigEndian<uint32_t>(at + 36)};
  Chunk& chunk = header.chunk;
  if (chunk.topic >= topics.size() || chunk.partition < 0 ||
      chunk.partition >= std::ssize(topics[chunk.topic].partitions)) {
    return absl::DataLossError("a chunk belongs to no partition of the manifest");
  }
  const Partition& partition = topics[chunk.topic].partitions[static_cast<size_t>(chunk.partition)];
  if (chunk.from < 0 || chunk.to <= chunk.from || chunk.to > partition.end.offset ||
      chunk.records < 0 || chunk.records > chunk.to - chunk.from ||
      header.batches_bytes > kChunkBytesMax) {
    return absl::DataLossError("a chunk header is invalid");
  }
  chunk.is_deleted = chunk.to <= partition.start_offset;
  return header;
}

absl::Status CheckChunk(const Chunk& chunk, uint32_t crc) {
  if (Crc32c(chunk.batches) != crc) return absl::DataLossError("the checksum of a chunk is wrong");
  Offset next(chunk.from);
  int64_t records = 0;
  for (std::string_view rest = chunk.batches; !rest.empty();) {
    ASSIGN_OR_RETURN(const RecordBatchView batch, FirstBatchOf(rest));
    if (batch.base_offset() < next || batch.next_offset() > Offset(chunk.to)) {
      return absl::DataLossError("a batch is outside the offsets of its chunk");
    }
    next = batch.next_offset();
    records += batch.record_count();
    rest.remove_prefix(batch.size_bytes());
  }
  return records == chunk.records ? absl::OkStatus()
                                  : absl::DataLossError("the record count of a chunk is wrong");
}

}  // namespace garam::backup
