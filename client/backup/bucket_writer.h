// The BackupWriter of an object store (docs/design/backup.md#in-an-object-store). It collects a
// data file in memory, and each commit ends that file. It deletes nothing.
//
// Threads and errors are those of BackupWriter.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "client/backup/backup_writer.h"

namespace garam::backup {

class BucketWriter final : public BackupWriter {
 public:
  static absl::StatusOr<std::unique_ptr<BackupWriter>> Open(const Location& location,
                                                            const std::string& cluster_id,
                                                            int64_t file_bytes);

  absl::Status Commit() override;
  absl::Status MakeReadable() override { return file_.empty() ? absl::OkStatus() : Commit(); }
  std::chrono::seconds commit_interval() const override { return std::chrono::seconds(30); }

 private:
  BucketWriter(Location location, Manifest manifest, int64_t file_bytes)
      : BackupWriter(std::move(manifest), file_bytes), location_(std::move(location)) {}

  absl::Status Write(std::string_view header, std::string_view batches) override;
  absl::Status EndFile() override { return Commit(); }
  absl::Status CheckNoOtherWriter();

  const Location location_;
  std::string file_;  // The manifest's last data file, until it is stored.
  // The beginning of the manifest that this writer has last read or written, with its checksum.
  std::string manifest_head_;
};

}  // namespace garam::backup
