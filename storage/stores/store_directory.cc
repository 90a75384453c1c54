#include "storage/stores/store_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "storage/stores/basic_store.h"

namespace garam::storage {
namespace {

// A file is written here, and then renamed to its key.
constexpr char kUploadsDirectory[] = ".uploads/";
constexpr mode_t kStoreDirectoryMode = 0770;
// A file that has not grown for this long belongs to a process that has ended.
constexpr std::chrono::seconds kAbandonedAfter = std::chrono::hours(1);
constexpr Duration kUploadSweepInterval = std::chrono::minutes(10);
// One sync of a whole segment would stall the other writers of the disk.
constexpr size_t kUnsyncedBytesMax = 8 << 20;

// Empty for a name in the root.
std::string ParentOfKey(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

// A concurrent Delete may have removed the directory.
absl::Status SyncIfPresent(int root, const std::string& path) {
  const OpenedPath directory(root, path, O_RDONLY | O_DIRECTORY);
  if (!directory.is_open()) return IsPathMissing() ? absl::OkStatus() : LastSystemError();
  return fsync(directory.descriptor()) == 0 ? absl::OkStatus() : LastSystemError();
}

absl::Status PublishUpload(int root, const std::string& path, const std::string& key) {
  // A concurrent Delete can remove a directory between its creation and the rename.
  constexpr int kRenamesMax = 100;
  for (int renames = 1; renameat(root, path.c_str(), root, key.c_str()) != 0; ++renames) {
    if (errno != ENOENT || renames == kRenamesMax) return LastSystemError();
    for (size_t end = key.find('/'); end != std::string::npos; end = key.find('/', end + 1)) {
      const std::string directory = key.substr(0, end);
      if (mkdirat(root, directory.c_str(), kStoreDirectoryMode) == 0) continue;
      if (errno != EEXIST && errno != ENOENT) return LastSystemError();
    }
  }
  // Another process may have created any of the directories, and not yet synced its parent.
  for (std::string directory = key; !directory.empty();) {
    directory = ParentOfKey(directory);
    RETURN_IF_ERROR(SyncIfPresent(root, directory));
  }
  return absl::OkStatus();
}

}  // namespace

// After a publication, the path no longer exists.
UnfinishedUpload::~UnfinishedUpload() { unlinkat(root_.descriptor(), path_.c_str(), 0); }

absl::Status UnfinishedUpload::Append(std::string_view bytes) {
  unsynced_bytes_ += bytes.size();
  while (!bytes.empty()) {
    const ssize_t count = write(file_.descriptor(), bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR) return LastSystemError();
    if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
  }
  if (unsynced_bytes_ < kUnsyncedBytesMax) return absl::OkStatus();
  unsynced_bytes_ = 0;
  return fdatasync(file_.descriptor()) == 0 ? absl::OkStatus() : LastSystemError();
}

absl::Status UnfinishedUpload::Publish(const std::string& key) {
  if (fsync(file_.descriptor()) != 0) return LastSystemError();
  // The page cache is more useful for the local logs.
  posix_fadvise(file_.descriptor(), 0, 0, POSIX_FADV_DONTNEED);
  return PublishUpload(root_.descriptor(), path_, key);
}

absl::StatusOr<OpenedPath> StoreDirectory::OpenRoot() {
  OpenedPath root(AT_FDCWD, root_, O_RDONLY | O_DIRECTORY);
  if (!root.is_open() && IsPathMissing()) {
    return StoreError("the store's directory does not exist; create it, or mount its volume");
  }
  struct stat facts{};
  if (!root.is_open() || fstat(root.descriptor(), &facts) != 0) return LastSystemError();
  const std::pair identity(facts.st_dev, facts.st_ino);
  {
    const MutexLock lock(mutex_);
    if (!root_identity_) root_identity_ = identity;
    if (root_identity_ == identity) return root;
  }
  // A volume that has been mounted again can have another device number.
  bool is_empty = true;
  RETURN_IF_ERROR(VisitDirectory(root.descriptor(), "",
                                 [&](std::string_view, bool) { return is_empty = false; }));
  if (is_empty) {
    return StoreError("the store's directory has been replaced by an empty one; mount its volume");
  }
  const MutexLock lock(mutex_);
  root_identity_ = identity;
  return root;
}

absl::Status StoreDirectory::SweepUploadsIfDue(int root) {
  {
    const MonoTime now = SystemClock().Mono();
    const MutexLock lock(mutex_);
    if (now < sweep_at_) return absl::OkStatus();
    sweep_at_ = now + kUploadSweepInterval;
  }
  const int64_t oldest = SystemClock().WallMs() / 1000 - kAbandonedAfter.count();
  return VisitDirectory(root, kUploadsDirectory, [&](std::string_view name, bool) {
    const std::string path = fmt::format("{}{}", kUploadsDirectory, name);
    struct stat facts{};
    // Another process may sweep at the same time, so a failure is no error.
    if (fstatat(root, path.c_str(), &facts, 0) == 0 && facts.st_mtime < oldest) {
      unlinkat(root, path.c_str(), 0);
    }
    return true;
  });
}

absl::StatusOr<std::shared_ptr<UnfinishedUpload>> StoreDirectory::BeginUpload(
    const std::string& name) {
  ASSIGN_OR_RETURN(OpenedPath root, OpenRoot());
  RETURN_IF_ERROR(SweepUploadsIfDue(root.descriptor()));
  if (mkdirat(root.descriptor(), kUploadsDirectory, kStoreDirectoryMode) != 0 && errno != EEXIST) {
    return LastSystemError();
  }
  const std::string path = kUploadsDirectory + name;
  OpenedPath file(root.descriptor(), path, O_WRONLY | O_CREAT | O_EXCL);
  if (!file.is_open()) return LastSystemError();
  return std::make_shared<UnfinishedUpload>(std::move(root), path, std::move(file));
}

absl::StatusOr<Bytes> StoreDirectory::Read(const std::string& key, int64_t position, size_t size) {
  ASSIGN_OR_RETURN(const OpenedPath root, OpenRoot());
  const OpenedPath file(root.descriptor(), key, O_RDONLY | O_NONBLOCK);
  if (!file.is_open() && IsPathMissing()) return NoSuchObject("the object does not exist");
  struct stat facts{};
  if (!file.is_open() || fstat(file.descriptor(), &facts) != 0) return LastSystemError();
  if (!S_ISREG(facts.st_mode)) return NoSuchObject("the object does not exist");
  if (facts.st_size - position < static_cast<int64_t>(size)) return ObjectEndsEarly();
  MutableBuffer buffer(size);
  for (size_t filled = 0; filled < size;) {
    const ssize_t count = pread(file.descriptor(), buffer.data() + filled, size - filled,
                                position + static_cast<int64_t>(filled));
    if (count == 0) return ObjectEndsEarly();
    if (count < 0 && errno != EINTR) return LastSystemError();
    if (count > 0) filled += static_cast<size_t>(count);
  }
  return buffer.View(0, size);
}

absl::StatusOr<ObjectPage> StoreDirectory::ListKeys(const std::string& prefix,
                                                    const std::string& after, size_t keys_max) {
  ASSIGN_OR_RETURN(const OpenedPath root, OpenRoot());
  return ListFiles(root.descriptor(), prefix, after, keys_max);
}

absl::Status StoreDirectory::Remove(const std::string& key) {
  ASSIGN_OR_RETURN(const OpenedPath root, OpenRoot());
  RETURN_IF_ERROR(SweepUploadsIfDue(root.descriptor()));
  if (unlinkat(root.descriptor(), key.c_str(), 0) != 0 && !IsPathMissing() && errno != EISDIR) {
    return LastSystemError();
  }
  std::string directory = ParentOfKey(key);
  while (!directory.empty() &&
         (unlinkat(root.descriptor(), directory.c_str(), AT_REMOVEDIR) == 0 || errno == ENOENT)) {
    directory = ParentOfKey(directory);
  }
  return SyncIfPresent(root.descriptor(), directory);
}

}  // namespace garam::storage
