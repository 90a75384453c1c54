// The system calls of the directory store. Paths are relative to an open directory.
//
// Threads: any. They block.
// Errors:  StoreError, with the system's text.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "storage/remote/object_store.h"

namespace garam::storage {

// Owns the result of openat. If that has failed, errno has the reason.
class OpenedPath {
 public:
  OpenedPath(int directory, const std::string& path, int flags);
  OpenedPath(OpenedPath&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~OpenedPath();

  bool is_open() const { return descriptor_ >= 0; }
  int descriptor() const { return descriptor_; }

 private:
  int descriptor_;
};

// These read errno.
absl::Status LastSystemError();
bool IsPathMissing();

// Passes each name except `.` and `..`, until `visit` returns false. A missing directory is empty.
absl::Status VisitDirectory(
    int root, const std::string& path,
    const std::function<bool(std::string_view name, bool is_directory)>& visit);

// As ObjectStore::List, for the regular files below `root`. It omits names that begin with a dot.
// It reads a directory once for each page, and holds only about a page of its names.
absl::StatusOr<ObjectPage> ListFiles(int root, const std::string& prefix, const std::string& after,
                                     size_t keys_max);

}  // namespace garam::storage
