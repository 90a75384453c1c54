#include "cli/shared/whole_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "absl/cleanup/cleanup.h"
#include "client/core/hint.h"

namespace garam::cli {
namespace {

absl::Status WholeFileError(const std::string& path) {
  const int error = errno;
  return client::ErrorWithHint(fmt::format("cannot write {}: {}", path, std::strerror(error)),
                               error == EEXIST
                                   ? "Choose another name, or remove the file first."
                                   : "Check the directory's name, permissions and free space.");
}

bool WriteAndSync(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
  }
  return fsync(descriptor) == 0;
}

void SyncDirectoryOf(const std::string& path) {
  const std::filesystem::path parent = std::filesystem::path(path).parent_path() / ".";
  const int descriptor = open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return;
  fsync(descriptor);  // Some file systems cannot sync a directory.
  close(descriptor);
}

enum class IfFileExists { kFail, kReplace };

absl::Status WriteWholeFile(const std::string& path, std::string_view bytes, FileReaders readers,
                            IfFileExists if_exists) {
  std::string temporary = path + ".XXXXXX";
  const int descriptor = mkostemp(temporary.data(), O_CLOEXEC);  // Its mode is 0600.
  if (descriptor < 0) return WholeFileError(path);
  const absl::Cleanup discard = [&] {
    close(descriptor);
    unlink(temporary.c_str());
  };
  mode_t mode = readers == FileReaders::kOwner ? 0600 : 0644;
  struct stat old{};
  if (if_exists == IfFileExists::kReplace && stat(path.c_str(), &old) == 0) {
    // The group's permissions must not pass to another group.
    const bool has_owners = fchown(descriptor, old.st_uid, old.st_gid) == 0;
    mode = old.st_mode & (has_owners ? 0777 : 0707);
  }
  if (fchmod(descriptor, mode) != 0 || !WriteAndSync(descriptor, bytes)) {
    return WholeFileError(path);
  }
  bool is_linked = false;
  if (if_exists == IfFileExists::kFail) {
    is_linked = link(temporary.c_str(), path.c_str()) == 0;
    // After another error the name is free, but the file system may have no hard links.
    if (!is_linked && errno == EEXIST) return WholeFileError(path);
  }
  if (!is_linked && std::rename(temporary.c_str(), path.c_str()) != 0) return WholeFileError(path);
  SyncDirectoryOf(path);
  return absl::OkStatus();
}

}  // namespace

absl::Status CreateWholeFile(const std::string& path, std::string_view bytes, FileReaders readers) {
  return WriteWholeFile(path, bytes, readers, IfFileExists::kFail);
}

absl::Status ReplaceWholeFile(const std::string& path, std::string_view bytes,
                              FileReaders readers) {
  return WriteWholeFile(path, bytes, readers, IfFileExists::kReplace);
}

}  // namespace garam::cli
