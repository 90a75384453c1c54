// Any bytes as the files of a backup. A manifest that decodes must survive encoding. A chunk that
// passes its checks must be cut and filled with gaps into consecutive, valid batches.
//
// The input is the second line of a manifest, followed by a chunk. The fuzzer corrects the
// checksums, which would otherwise reject nearly every input.
#include <algorithm>
#include <cstdint>
#include <string>

#include "client/backup/batches.h"
#include "client/backup/chunk_format.h"
#include "client/backup/manifest.h"
#include "common/records/restore.h"
#include "common/status.h"
#include "tests/fuzz/require.h"

namespace garam::fuzz {
namespace {

// A longer chunk needs too many gap batches for a fast run.
constexpr int64_t kOffsetsMax = 100 * kBatchOffsetsMax;

void CorrectCrcs(std::string& batches) {
  for (size_t at = 0; batches.size() - at >= RecordBatchView::kHeaderBytes;) {
    const RecordBatchView batch(batches.data() + at);
    const size_t size = batch.size_bytes();
    if (size < RecordBatchView::kHeaderBytes || size > batches.size() - at) return;
    std::string sealed(batch.bytes());
    SealBatch(sealed);
    batches.replace(at, size, sealed);
    at += size;
  }
}

void RequireConsecutive(const backup::Chunk& chunk) {
  Require(backup::CheckChunk(chunk, Crc32c(chunk.batches)).ok(), "a rewritten chunk is invalid");
  Offset next(chunk.from);
  const auto check = [&](std::string_view bytes) -> absl::Status {
    ASSIGN_OR_RETURN(const RecordBatchView batch, FirstBatchOf(bytes));
    Require(batch.base_offset() == next, "the batches are not consecutive");
    next = batch.next_offset();
    return absl::OkStatus();
  };
  Require(backup::ForEachBatchAndGap(chunk, check).ok(), "a batch is invalid");
  Require(next == Offset(chunk.to), "the batches do not reach the end of the chunk");
}

void ReadChunk(std::string_view bytes, const backup::Manifest& manifest) {
  if (bytes.size() < backup::kChunkHeaderBytes) return;
  const auto header = backup::DecodeChunkHeader(bytes, manifest.topics);
  if (!header.ok() || header->chunk.to - header->chunk.from > kOffsetsMax) return;
  backup::Chunk chunk = header->chunk;
  chunk.batches = bytes.substr(backup::kChunkHeaderBytes);
  CorrectCrcs(chunk.batches);

  backup::Position position{chunk.from};
  const auto fetched = backup::CommittedChunk(chunk.batches, {{1, chunk.from}}, chunk.to, position);
  if (fetched.ok()) RequireConsecutive(*fetched);

  if (!backup::CheckChunk(chunk, Crc32c(chunk.batches)).ok()) return;
  const int64_t from = std::min(chunk.from + 1, chunk.to - 1);
  if (backup::CutChunk(chunk, from, manifest.topics[chunk.topic].saved_ms).ok()) {
    RequireConsecutive(chunk);
  }
}

}  // namespace
}  // namespace garam::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace backup = garam::backup;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  backup::DecodeManifest(input).IgnoreError();  // Any result is valid; only a crash is a failure.
  const size_t line_bytes = input.find('\n') + 1;
  const auto manifest = backup::DecodeManifest(backup::SealManifest(input.substr(0, line_bytes)));
  if (!manifest.ok()) return 0;
  const auto again = backup::DecodeManifest(backup::EncodeManifest(*manifest));
  garam::fuzz::Require(again.ok() && *again == *manifest, "encoding has changed the manifest");
  garam::fuzz::ReadChunk(input.substr(line_bytes), *manifest);
  return 0;
}
