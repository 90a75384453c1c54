#include "client/backup/backup_writer.h"

#include <fmt/format.h>

#include "client/backup/backup_reader.h"
#include "client/backup/bucket_writer.h"
#include "client/backup/chunk_format.h"
#include "client/backup/directory_writer.h"
#include "client/core/hint.h"
#include "common/crc32c.h"
#include "common/status.h"

namespace garam::backup {

absl::StatusOr<std::unique_ptr<BackupWriter>> BackupWriter::Open(
    const Location& location, const std::string& cluster_id, std::optional<int64_t> file_bytes) {
  if (location.store != nullptr) {
    return BucketWriter::Open(location, cluster_id, file_bytes.value_or(kObjectBytes));
  }
  return DirectoryWriter::Open(location.name, cluster_id, file_bytes.value_or(kFileBytes));
}

absl::Status BackupWriter::NotABackup(const Location& location, const std::string& other_file) {
  return client::ErrorWithHint(
      fmt::format("{} is not a backup: it contains '{}' but no {}", location.name, other_file,
                  kManifestName),
      fmt::format("Name a new or empty {0}, or the {0} of an earlier backup.",
                  location.store == nullptr ? "directory" : "prefix"));
}

absl::Status BackupWriter::CheckContinues(const Location& location, const Manifest& manifest,
                                          const std::string& cluster_id) {
  if (manifest.cluster_id == cluster_id) return CheckFileSizes(location, manifest);
  return client::ErrorWithHint(fmt::format("{} is a backup of cluster {}, but this is cluster {}",
                                           location.name, manifest.cluster_id, cluster_id),
                               fmt::format("Use a separate {} for each cluster.",
                                           location.store == nullptr ? "directory" : "prefix"));
}

absl::Status BackupWriter::Append(const Chunk& chunk, int32_t leader_epoch) {
  const std::string header = EncodeChunkHeader(chunk);
  RETURN_IF_ERROR(Write(header, chunk.batches));
  DataFile& listed = manifest_.files.back();
  listed.bytes += std::ssize(header) + std::ssize(chunk.batches);
  listed.crc = Crc32c(header, listed.crc);

  Partition& partition =
      manifest_.topics[chunk.topic].partitions[static_cast<size_t>(chunk.partition)];
  if (chunk.is_deleted && partition.records == 0) partition.start_offset = chunk.to;
  partition.end = {chunk.to, leader_epoch};
  partition.is_end_deleted = chunk.is_deleted;
  partition.records += chunk.records;
  return listed.bytes < file_bytes_ ? absl::OkStatus() : EndFile();
}

}  // namespace garam::backup
