// Adds chunks to a backup. The backup is valid at every moment: it holds what the last Commit
// listed in the manifest.
//
// Threads: one.
// Errors:  those of client/backup/file.h and location.h. After an error, only destroy the writer.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "client/backup/location.h"
#include "client/backup/manifest.h"

namespace garam::backup {

class BackupWriter {
 public:
  static constexpr int64_t kFileBytes = 256 << 20;
  // A data file in an object store is written and read whole, in memory.
  static constexpr int64_t kObjectBytes = 32 << 20;

  // Creates or continues the backup of a cluster. Fails if the location holds the backup of another
  // cluster, or other files and no backup. A data file ends once it has `file_bytes`.
  //
  // It locks a directory, and fails if that is locked. An object store has no lock: there, Commit
  // fails if another writer has committed.
  static absl::StatusOr<std::unique_ptr<BackupWriter>> Open(
      const Location& location, const std::string& cluster_id,
      std::optional<int64_t> file_bytes = std::nullopt);
  virtual ~BackupWriter() = default;

  // The manifest that the next Commit writes. The caller may add topics and partitions.
  Manifest& manifest() { return manifest_; }

  // `chunk.topic` is an index into the manifest, and the chunk must continue its partition.
  // `leader_epoch` is that of the source's batch before chunk.to.
  absl::Status Append(const Chunk& chunk, int32_t leader_epoch);

  // Makes the appended chunks and the manifest durable.
  virtual absl::Status Commit() = 0;
  // Lets ReadChunks find every chunk that manifest() lists.
  virtual absl::Status MakeReadable() = 0;
  // An interrupted backup loses the chunks since its last commit, so commit this often.
  virtual std::chrono::seconds commit_interval() const = 0;

 protected:
  BackupWriter(Manifest manifest, int64_t file_bytes)
      : file_bytes_(file_bytes), manifest_(std::move(manifest)) {}

  // The errors for a location that Open must not use.
  static absl::Status NotABackup(const Location& location, const std::string& other_file);
  static absl::Status CheckContinues(const Location& location, const Manifest& manifest,
                                     const std::string& cluster_id);

 private:
  // Writes a chunk after the listed bytes of the manifest's last data file. If no file is open, it
  // first adds one to the manifest.
  virtual absl::Status Write(std::string_view header, std::string_view batches) = 0;
  // Commits, and closes the data file.
  virtual absl::Status EndFile() = 0;

  const int64_t file_bytes_;
  Manifest manifest_;
};

}  // namespace garam::backup
