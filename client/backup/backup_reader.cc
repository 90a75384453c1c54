#include "client/backup/backup_reader.h"

#include <fcntl.h>
#include <fmt/format.h>

#include "client/backup/batches.h"
#include "client/backup/chunk_format.h"
#include "client/backup/file.h"
#include "client/core/hint.h"
#include "common/crc32c.h"
#include "common/records/restore.h"
#include "common/status.h"

namespace garam::backup {
namespace {

absl::Status DamagedAt(const File& file, int64_t position, const absl::Status& problem) {
  return DamagedFile(file.path(),
                     fmt::format("at byte {}, {}", position, std::string(problem.message())));
}

absl::StatusOr<File> OpenDataFile(const std::string& directory, const Manifest& manifest,
                                  size_t index) {
  ASSIGN_OR_RETURN(File file, File::Open(directory + "/" + DataFileName(index), O_RDONLY));
  ASSIGN_OR_RETURN(const int64_t bytes, file.Size());
  if (bytes >= manifest.files[index].bytes) return file;
  return DamagedFile(file.path(), fmt::format("it has {} bytes instead of {}", bytes,
                                              manifest.files[index].bytes));
}

// Calls `visit` with each chunk header of a file and its position. Then checks the file's CRC.
absl::Status ForEachHeader(const File& file, const DataFile& listed, const Manifest& manifest,
                           absl::FunctionRef<absl::Status(ChunkHeader&, int64_t position)> visit) {
  uint32_t crc = 0;
  for (int64_t position = 0; position < listed.bytes;) {
    ASSIGN_OR_RETURN(const std::string bytes, file.Read(position, kChunkHeaderBytes));
    crc = Crc32c(bytes, crc);
    absl::StatusOr<ChunkHeader> header = DecodeChunkHeader(bytes, manifest.topics);
    if (!header.ok()) return DamagedAt(file, position, header.status());
    const int64_t next = position + int64_t{kChunkHeaderBytes} + header->batches_bytes;
    if (next > listed.bytes) return DamagedFile(file.path(), "a chunk extends past its end");
    RETURN_IF_ERROR(visit(*header, position));
    position = next;
  }
  return crc == listed.crc ? absl::OkStatus() : DamagedFile(file.path(), "its checksum is wrong");
}

}  // namespace

absl::StatusOr<Manifest> ReadManifest(const std::string& directory) {
  const absl::StatusOr<File> file = File::Open(directory + "/" + kManifestName, O_RDONLY);
  if (!file.ok()) {
    return client::WithHint(file.status(), "Name a readable directory that `garam backup` wrote.");
  }
  ASSIGN_OR_RETURN(const int64_t size, file->Size());
  ASSIGN_OR_RETURN(const std::string bytes, file->Read(0, static_cast<size_t>(size)));
  absl::StatusOr<Manifest> manifest = DecodeManifest(bytes);
  if (manifest.ok()) return manifest;
  const std::string problem(manifest.status().message());
  if (!absl::IsUnimplemented(manifest.status())) return DamagedFile(file->path(), problem);
  return client::ErrorWithHint(fmt::format("cannot read {}: {}", file->path(), problem),
                               "Use a newer release of garam.");
}

absl::Status CheckFileSizes(const std::string& directory, const Manifest& manifest) {
  for (size_t index = 0; index < manifest.files.size(); ++index) {
    RETURN_IF_ERROR(OpenDataFile(directory, manifest, index).status());
  }
  return absl::OkStatus();
}

absl::Status ReadChunks(const std::string& directory, const Manifest& manifest,
                        const ChunkSelection& selection, ChunkSink sink) {
  Positions reached = BeginningsOf(manifest.topics);
  for (size_t index = 0; index < manifest.files.size(); ++index) {
    ASSIGN_OR_RETURN(const File file, OpenDataFile(directory, manifest, index));
    const auto check_order = [&](const ChunkHeader& header, int64_t position) {
      const Chunk& chunk = header.chunk;
      Position& last = reached[chunk.topic][static_cast<size_t>(chunk.partition)];
      if (std::exchange(last.offset, chunk.to) == chunk.from) return absl::OkStatus();
      return DamagedAt(file, position, absl::DataLossError("a chunk is out of order"));
    };
    const auto deliver = [&](ChunkHeader& header, int64_t position) -> absl::Status {
      Chunk& chunk = header.chunk;
      if (!selection.is_wanted(chunk)) return absl::OkStatus();
      ASSIGN_OR_RETURN(chunk.batches,
                       file.Read(position + int64_t{kChunkHeaderBytes}, header.batches_bytes));
      absl::Status status = CheckChunk(chunk, header.batches_crc);
      if (status.ok() && selection.checks_records) status = ForEachBatch(chunk, CheckRestoredBatch);
      return status.ok() ? sink(chunk) : DamagedAt(file, position, status);
    };
    // The first pass verifies the headers, so the second never trusts a damaged one.
    RETURN_IF_ERROR(ForEachHeader(file, manifest.files[index], manifest, check_order));
    RETURN_IF_ERROR(ForEachHeader(file, manifest.files[index], manifest, deliver));
  }
  for (size_t topic = 0; topic < reached.size(); ++topic) {
    for (size_t i = 0; i < reached[topic].size(); ++i) {
      if (reached[topic][i].offset == manifest.topics[topic].partitions[i].end.offset) continue;
      return DamagedFile(directory + "/" + kManifestName,
                         fmt::format("it lists offsets of {}-{} that no data file has",
                                     manifest.topics[topic].name, i));
    }
  }
  return absl::OkStatus();
}

}  // namespace garam::backup
