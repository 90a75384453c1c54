// An open file or directory of a backup.
//
// Threads: one at a time.
// Errors:  each names the path, and has a hint (client/core/hint.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"

namespace garam::backup {

// The error of a system call that failed to `verb` the file at `path`.
absl::Status FileError(int error_number, std::string_view verb, const std::string& path);

// The error for a file of a backup whose contents are invalid.
absl::Status DamagedFile(const std::string& path, std::string_view problem);

class File {
 public:
  // `flags` are those of open(2). A symbolic link is followed only with O_DIRECTORY.
  static absl::StatusOr<File> Open(std::string path, int flags);
  File(File&& other) noexcept
      : descriptor_(std::exchange(other.descriptor_, -1)), path_(std::move(other.path_)) {}
  File& operator=(File&&) = delete;
  ~File();

  const std::string& path() const { return path_; }

  absl::StatusOr<int64_t> Size() const;
  // Fails if the file ends before `count` bytes.
  absl::StatusOr<std::string> Read(int64_t position, size_t count) const;
  absl::Status Write(int64_t position, std::string_view bytes);
  // Starts to write a range to the disk without waiting, which shortens the next Sync.
  void StartWriteBack(int64_t position, int64_t count);
  absl::Status Sync();
  absl::Status Truncate(int64_t size);
  // Takes an exclusive lock until the file is closed. Returns false if another process has it.
  absl::StatusOr<bool> TryLock();

 private:
  File(int descriptor, std::string path) : descriptor_(descriptor), path_(std::move(path)) {}

  int descriptor_;
  std::string path_;
};

}  // namespace garam::backup
