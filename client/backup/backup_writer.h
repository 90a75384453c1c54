// Adds chunks to a backup directory. The directory is a valid backup at every moment: it holds what
// the last Commit listed in the manifest.
//
// Threads: one.
// Errors:  those of client/backup/file.h. After an error, only destroy the writer.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "client/backup/file.h"
#include "client/backup/manifest.h"

namespace garam::backup {

class BackupWriter {
 public:
  static constexpr int64_t kFileBytes = 256 << 20;

  // Creates or continues the backup of a cluster, and locks the directory. Fails if the directory
  // is locked, holds the backup of another cluster, or holds other files and no backup. A data
  // file ends once it has `file_bytes`.
  static absl::StatusOr<std::unique_ptr<BackupWriter>> Open(const std::string& directory,
                                                            const std::string& cluster_id,
                                                            int64_t file_bytes = kFileBytes);
  // Removes the bytes that were not committed, so that a full disk has space again.
  ~BackupWriter();

  // The manifest that the next Commit writes. The caller may add topics and partitions.
  Manifest& manifest() { return manifest_; }

  // `chunk.topic` is an index into the manifest, and the chunk must continue its partition.
  // `leader_epoch` is that of the source's batch before chunk.to.
  absl::Status Append(const Chunk& chunk, int32_t leader_epoch);

  // Makes the appended chunks and the manifest durable.
  absl::Status Commit();

 private:
  BackupWriter(std::string directory, File lock, Manifest manifest, int64_t file_bytes);
  absl::Status RemoveUncommitted();

  const std::string directory_;
  const File lock_;
  const int64_t file_bytes_;
  Manifest manifest_;
  std::optional<File> file_;  // The last data file, if this writer has begun it and it is not full.
  // The data files that a manifest on the disk may list, and the size of the last one.
  size_t committed_files_;
  int64_t committed_bytes_;
};

}  // namespace garam::backup
