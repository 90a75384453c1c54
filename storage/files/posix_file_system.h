// The FileSystem of a real machine.
//
// Threads: any. No state of its own, but for how long the process's syncs have taken.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/metrics/metrics.h"
#include "storage/files/file_system.h"

namespace garam::storage {

class PosixFileSystem final : public FileSystem {
 public:
  absl::StatusOr<std::unique_ptr<File>> Open(const std::string& path, Mode mode) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  absl::Status MakeDirectory(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override;
  absl::StatusOr<Space> SpaceOf(const std::string& path) override;
};

void CollectDiskMetrics(MetricSink& sink);

}  // namespace garam::storage
