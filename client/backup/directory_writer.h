// The BackupWriter of a directory.
//
// Threads and errors are those of BackupWriter.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "client/backup/backup_writer.h"
#include "client/backup/file.h"

namespace garam::backup {

class DirectoryWriter final : public BackupWriter {
 public:
  static absl::StatusOr<std::unique_ptr<BackupWriter>> Open(const std::string& directory,
                                                            const std::string& cluster_id,
                                                            int64_t file_bytes);
  // Removes the bytes that were not committed, so that a full disk has space again.
  ~DirectoryWriter() override;

  absl::Status Commit() override;
  absl::Status MakeReadable() override { return absl::OkStatus(); }
  std::chrono::seconds commit_interval() const override { return std::chrono::seconds(1); }

 private:
  DirectoryWriter(std::string directory, File lock, Manifest manifest, int64_t file_bytes);
  static absl::StatusOr<bool> HasManifest(const std::string& directory);
  absl::Status Write(std::string_view header, std::string_view batches) override;
  absl::Status EndFile() override;
  absl::Status RemoveUncommitted();
  void NoteCommitted();

  const std::string directory_;
  const File lock_;
  std::optional<File> file_;  // The last data file, if this writer has begun it and it is not full.
  // The data files that a manifest on the disk may list, and the size of the last one.
  size_t committed_files_ = 0;
  int64_t committed_bytes_ = 0;
};

}  // namespace garam::backup
