#include "client/backup/file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "client/core/hint.h"

namespace garam::backup {

absl::Status FileError(int error_number, std::string_view verb, const std::string& path) {
  const bool is_full = error_number == ENOSPC || error_number == EDQUOT;
  return client::ErrorWithHint(
      fmt::format("cannot {} {}: {}", verb, path, std::strerror(error_number)),
      is_full ? "Free some space and run the command again. What was saved before is still valid."
              : "Check the directory's name, its permissions and its disk.");
}

absl::Status DamagedFile(const std::string& path, std::string_view problem) {
  return client::ErrorWithHint(
      fmt::format("{} is damaged: {}", path, problem),
      "Replace the file from a copy of this backup, or make a new backup in another directory.");
}

absl::StatusOr<File> File::Open(std::string path, int flags) {
  // With O_NONBLOCK, opening a named pipe does not wait for its other end.
  flags |= O_CLOEXEC | O_NONBLOCK | ((flags & O_DIRECTORY) != 0 ? 0 : O_NOFOLLOW);
  const int descriptor = open(path.c_str(), flags, 0660);  // The directory may be public.
  if (descriptor < 0) return FileError(errno, "open", path);
  return File(descriptor, std::move(path));
}

File::~File() {
  if (descriptor_ >= 0) close(descriptor_);
}

absl::StatusOr<int64_t> File::Size() const {
  struct stat facts{};
  if (fstat(descriptor_, &facts) != 0) return FileError(errno, "read", path_);
  return facts.st_size;
}

absl::StatusOr<std::string> File::Read(int64_t position, size_t count) const {
  std::string bytes(count, '\0');
  for (size_t done = 0; done < count;) {
    const ssize_t got =
        pread(descriptor_, bytes.data() + done, count - done, position + static_cast<off_t>(done));
    if (got == 0) return DamagedFile(path_, "it is truncated");
    if (got < 0 && errno != EINTR) return FileError(errno, "read", path_);
    if (got > 0) done += static_cast<size_t>(got);
  }
  return bytes;
}

absl::Status File::Write(int64_t position, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = pwrite(descriptor_, bytes.data(), bytes.size(), position);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return FileError(errno, "write", path_);
    bytes.remove_prefix(static_cast<size_t>(written));
    position += written;
  }
  return absl::OkStatus();
}

void File::StartWriteBack(int64_t position, int64_t count) {
  // Sync reports any error.
  sync_file_range(descriptor_, position, count, SYNC_FILE_RANGE_WRITE);
}

absl::Status File::Sync() {
  return fsync(descriptor_) == 0 ? absl::OkStatus() : FileError(errno, "write", path_);
}

absl::Status File::Truncate(int64_t size) {
  return ftruncate(descriptor_, size) == 0 ? absl::OkStatus() : FileError(errno, "truncate", path_);
}

absl::StatusOr<bool> File::TryLock() {
  if (flock(descriptor_, LOCK_EX | LOCK_NB) == 0) return true;
  if (errno == EWOULDBLOCK) return false;
  return FileError(errno, "lock", path_);
}

}  // namespace garam::backup
