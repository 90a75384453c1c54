// A FileSystem whose files share a bounded number of descriptors. A File stays usable for as long
// as its owner keeps it, but the descriptors of the least recently used files are closed, and
// opened again on their next use.
//
// - A file with unsynced writes is synced before its descriptor is closed, because the kernel may
//   not report a failed write-back to a later descriptor. If that sync fails, so does every later
//   Sync.
// - Files follow renames, including renames of their directories.
// - A file that was removed or replaced is usable while its descriptor stays open. After that its
//   calls fail with a transient error (IsPassing): it never reads another file of the same name.
//
// Threads:   any. A call to a file without a descriptor blocks, perhaps for the sync of another
//            file, unless File says that it never does. Files that are in use are not closed, so
//            the bound may be exceeded by one descriptor for each thread.
// Ownership: `files` outlives this and every File opened here. A File may outlive the cache. Names
//            of open files must be changed only through the cache.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "storage/files/file_system.h"

namespace garam::storage {

class DescriptorCache final : public FileSystem {
 public:
  // `descriptors_max` is called, on any thread, whenever a descriptor is needed. If the limit
  // falls, the cache shrinks by one descriptor for each one that it opens.
  DescriptorCache(FileSystem& files, std::function<size_t()> descriptors_max);

  absl::StatusOr<std::unique_ptr<File>> Open(const std::string& path, Mode mode) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  absl::Status MakeDirectory(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override;
  absl::StatusOr<Space> SpaceOf(const std::string& path) override;

 private:
  class Table;
  class CachedFile;

  FileSystem& files_;
  const std::shared_ptr<Table> table_;  // Shared with the files.
};

}  // namespace garam::storage
