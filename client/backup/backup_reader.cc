#include "client/backup/backup_reader.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "client/backup/batches.h"
#include "client/backup/chunk_format.h"
#include "client/backup/file.h"
#include "client/core/hint.h"
#include "common/crc32c.h"
#include "common/records/restore.h"
#include "common/status.h"

namespace garam::backup {
namespace {

// A file of a backup that is open, or has been downloaded.
class OpenedFile {
 public:
  explicit OpenedFile(File file) : path_(file.path()), file_(std::move(file)) {}
  OpenedFile(std::string path, Bytes bytes) : path_(std::move(path)), bytes_(std::move(bytes)) {}

  const std::string& path() const { return path_; }

  absl::StatusOr<std::string> Read(int64_t position, size_t count) const {
    if (file_) return file_->Read(position, count);
    const auto from = static_cast<size_t>(position);
    if (from + count > bytes_.size()) return DamagedFile(path_, "it is truncated");
    return std::string(bytes_.view().substr(from, count));
  }

 private:
  std::string path_;
  std::optional<File> file_;
  Bytes bytes_;
};

absl::Status DamagedAt(const OpenedFile& file, int64_t position, const absl::Status& problem) {
  return DamagedFile(file.path(),
                     fmt::format("at byte {}, {}", position, std::string(problem.message())));
}

absl::Status CheckNotTruncated(const std::string& path, int64_t bytes, const DataFile& listed) {
  if (bytes >= listed.bytes) return absl::OkStatus();
  return DamagedFile(path, fmt::format("it has {} bytes instead of {}", bytes, listed.bytes));
}

absl::StatusOr<OpenedFile> OpenDataFile(const Location& location, const Manifest& manifest,
                                        size_t index) {
  if (location.store != nullptr) {
    const std::string key = DataObjectName(manifest, index);
    ASSIGN_OR_RETURN(Bytes bytes, ReadObject(*location.store, key, manifest.files[index].bytes));
    return OpenedFile(location.name + "/" + key, std::move(bytes));
  }
  ASSIGN_OR_RETURN(File file, File::Open(location.name + "/" + DataFileName(index), O_RDONLY));
  ASSIGN_OR_RETURN(const int64_t bytes, file.Size());
  RETURN_IF_ERROR(CheckNotTruncated(file.path(), bytes, manifest.files[index]));
  return OpenedFile(std::move(file));
}

absl::Status CheckObjectSizes(const Location& location, const Manifest& manifest) {
  ASSIGN_OR_RETURN(const auto objects, ListObjects(*location.store, ""));
  for (size_t index = 0; index < manifest.files.size(); ++index) {
    const std::string key = DataObjectName(manifest, index);
    const std::string path = location.name + "/" + key;
    const auto found = std::ranges::lower_bound(objects, key, {}, &storage::ObjectInfo::key);
    if (found == objects.end() || found->key != key) return DamagedFile(path, "it is missing");
    RETURN_IF_ERROR(CheckNotTruncated(path, found->size, manifest.files[index]));
  }
  return absl::OkStatus();
}

absl::StatusOr<Bytes> ReadManifestBytes(const Location& location) {
  if (location.store != nullptr) {
    ASSIGN_OR_RETURN(const auto size, SizeOfObject(*location.store, kManifestName));
    if (size) return ReadObject(*location.store, kManifestName, *size);
    return client::ErrorWithHint(fmt::format("{} has no {}", location.name, kManifestName),
                                 "Name a prefix that `garam backup` wrote.");
  }
  const absl::StatusOr<File> file = File::Open(location.name + "/" + kManifestName, O_RDONLY);
  if (!file.ok()) {
    return client::WithHint(file.status(),
                            "Name a readable directory that `garam backup` wrote. To restore a "
                            "tiered cluster, name its store's directory followed by the brokers' "
                            "rsm.config.key.prefix.");
  }
  ASSIGN_OR_RETURN(const int64_t size, file->Size());
  ASSIGN_OR_RETURN(std::string bytes, file->Read(0, static_cast<size_t>(size)));
  return Bytes::Take(std::move(bytes));
}

// Calls `visit` with each chunk header of a file and its position. Then checks the file's CRC.
absl::Status ForEachHeader(const OpenedFile& file, const DataFile& listed, const Manifest& manifest,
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

absl::StatusOr<Manifest> ReadManifest(const Location& location) {
  ASSIGN_OR_RETURN(const Bytes bytes, ReadManifestBytes(location));
  const std::string path = location.name + "/" + kManifestName;
  absl::StatusOr<Manifest> manifest = DecodeManifest(bytes.view());
  if (manifest.ok()) return manifest;
  const std::string problem(manifest.status().message());
  if (!absl::IsUnimplemented(manifest.status())) return DamagedFile(path, problem);
  return client::ErrorWithHint(fmt::format("cannot read {}: {}", path, problem),
                               "Use a newer release of garam.");
}

absl::Status CheckFileSizes(const Location& location, const Manifest& manifest) {
  if (location.store != nullptr) return CheckObjectSizes(location, manifest);
  for (size_t index = 0; index < manifest.files.size(); ++index) {
    RETURN_IF_ERROR(OpenDataFile(location, manifest, index).status());
  }
  return absl::OkStatus();
}

absl::Status ReadChunks(const Location& location, const Manifest& manifest,
                        const ChunkSelection& selection, ChunkSink sink) {
  Positions reached = BeginningsOf(manifest.topics);
  for (size_t index = 0; index < manifest.files.size(); ++index) {
    ASSIGN_OR_RETURN(const OpenedFile file, OpenDataFile(location, manifest, index));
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
      return DamagedFile(location.name + "/" + kManifestName,
                         fmt::format("it lists offsets of {}-{} that no data file has",
                                     manifest.topics[topic].name, i));
    }
  }
  return absl::OkStatus();
}

}  // namespace garam::backup
