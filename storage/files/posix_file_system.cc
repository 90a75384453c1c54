#include "storage/files/posix_file_system.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <csignal>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "storage/files/page_cache.h"

namespace garam::storage {
namespace {

// Records and credentials are for the broker's user and group only.
constexpr mode_t kNewFileMode = 0640;
constexpr mode_t kNewDirectoryMode = 0750;

Histogram sync_times;
const MetricFamily kSyncSeconds{
    MetricKind::kHistogram,
    {"garam_log_fsync_duration_seconds", "seconds", "Duration of fsync calls on files",
     "histogram_quantile(0.99, sum by (le) (rate(garam_log_fsync_duration_seconds_bucket[5m])))"}};

// What a signal has interrupted has done nothing, and is called again.
template <class Call>
auto Uninterrupted(Call call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int get() const { return fd_; }

 private:
  int fd_;
};

FileSystem::Space SpaceIn(const struct statvfs& about) {
  const auto block = static_cast<int64_t>(about.f_frsize);
  return {.total_bytes = static_cast<int64_t>(about.f_blocks) * block,
          .usable_bytes = static_cast<int64_t>(about.f_bavail) * block};
}

class PosixFile final : public File {
 public:
  PosixFile(int fd, std::string path, bool is_new)
      : fd_(fd), path_(std::move(path)), cache_(fd, is_new) {}

  absl::StatusOr<size_t> Read(int64_t position, char* to, size_t count) override {
    const CacheVersionTracker::Reading reading(cache_, position, count);
    size_t done = 0;
    while (done < count) {
      const ssize_t n = Uninterrupted([&] {
        return ::pread(fd_.get(), to + done, count - done, position + static_cast<off_t>(done));
      });
      if (n < 0) return Error("read");
      if (n == 0) break;
      done += static_cast<size_t>(n);
    }
    return done;
  }

  absl::StatusOr<std::optional<size_t>> TryRead(int64_t position, char* to, size_t count) override {
    const CacheVersionTracker::Reading reading(cache_, position, count);
    iovec target{to, count};
    const ssize_t n =
        Uninterrupted([&] { return ::preadv2(fd_.get(), &target, 1, position, RWF_NOWAIT); });
    // EOPNOTSUPP: this file system cannot tell, so every read may wait.
    if (n < 0 && (errno == EAGAIN || errno == EOPNOTSUPP)) return std::optional<size_t>();
    if (n < 0) return Error("read");
    // A short count is the end of the file or of what is in memory; only a waiting read can tell.
    if (static_cast<size_t>(n) < count) return std::optional<size_t>();
    return std::optional<size_t>(static_cast<size_t>(n));
  }

  absl::Status Write(int64_t position, std::span<const std::string_view> pieces) override {
    size_t bytes = 0;
    std::vector<iovec> vectors;
    vectors.reserve(pieces.size());
    for (std::string_view piece : pieces) {
      if (!piece.empty()) vectors.push_back({const_cast<char*>(piece.data()), piece.size()});
      bytes += piece.size();
    }
    const CacheVersionTracker::Modifying modifying(cache_, position, bytes);
    size_t first = 0;
    while (first < vectors.size()) {
      int count = static_cast<int>(std::min<size_t>(vectors.size() - first, IOV_MAX));
      const ssize_t n =
          Uninterrupted([&] { return ::pwritev(fd_.get(), &vectors[first], count, position); });
      if (n < 0) return Error("write");
      position += n;
      size_t left = static_cast<size_t>(n);
      while (first < vectors.size() && left >= vectors[first].iov_len) {
        left -= vectors[first++].iov_len;
      }
      if (left > 0) {
        vectors[first].iov_base = static_cast<char*>(vectors[first].iov_base) + left;
        vectors[first].iov_len -= left;
      }
    }
    return absl::OkStatus();
  }

  absl::Status WriteBack(int64_t begin, int64_t end) override {
    constexpr unsigned kAll =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    if (::sync_file_range(fd_.get(), begin, end - begin, kAll) == 0) return absl::OkStatus();
    // A kernel without the call leaves it all to Sync.
    return errno == ENOSYS ? absl::OkStatus() : NotSynced("sync_file_range");
  }

  void StartWriteBack(int64_t position, int64_t count) override {
    ::sync_file_range(fd_.get(), position, count, SYNC_FILE_RANGE_WRITE);
  }

  absl::Status Sync() override {
    const auto begun = std::chrono::steady_clock::now();
    const int synced = ::fdatasync(fd_.get());
    sync_times.Observe(std::chrono::steady_clock::now() - begun);
    return synced == 0 ? absl::OkStatus() : NotSynced("fdatasync");
  }

  absl::Status Allocate(int64_t position, int64_t count) override {
    struct statvfs about{};
    if (::fstatvfs(fd_.get(), &about) != 0) return Error("statvfs");
    const FileSystem::Space space = SpaceIn(about);
    if (space.usable_bytes - count < KeptFreeBytes(space.total_bytes)) {
      errno = ENOSPC;
      return Error("allocate");
    }
    const CacheVersionTracker::Modifying modifying(cache_);
    const int allocated =
        Uninterrupted([&] { return ::fallocate(fd_.get(), FALLOC_FL_KEEP_SIZE, position, count); });
    if (allocated == 0) return absl::OkStatus();
    // A file system without the call grows the file at each write instead: slower, not wrong.
    return errno == EOPNOTSUPP ? absl::OkStatus() : Error("fallocate");
  }

  absl::Status Truncate(int64_t size) override {
    const CacheVersionTracker::Modifying modifying(cache_);
    const int truncated = Uninterrupted([&] { return ::ftruncate(fd_.get(), size); });
    return truncated == 0 ? absl::OkStatus() : Error("truncate");
  }

  absl::StatusOr<int64_t> Size() override {
    struct stat about{};
    if (::fstat(fd_.get(), &about) != 0) return Error("stat");
    return about.st_size;
  }

  absl::StatusOr<int64_t> ModifiedMs() override {
    struct stat about{};
    if (::fstat(fd_.get(), &about) != 0) return Error("stat");
    return int64_t{about.st_mtim.tv_sec} * 1000 + about.st_mtim.tv_nsec / 1'000'000;
  }

  // The kernel refuses a write lease while another descriptor is open. It signals the holder of a
  // lease when the file is opened, so the signal is one that is ignored by default.
  References OtherReferences() override {
    struct stat about{};
    if (::fstat(fd_.get(), &about) != 0 || about.st_nlink > 0 ||
        ::fcntl(fd_.get(), F_SETSIG, SIGURG) != 0) {
      return References::kLinkOrUnknown;
    }
    if (::fcntl(fd_.get(), F_SETLEASE, F_WRLCK) != 0) {
      return errno == EAGAIN ? References::kDescriptor : References::kLinkOrUnknown;
    }
    ::fcntl(fd_.get(), F_SETLEASE, F_UNLCK);
    return References::kNone;
  }

  // POSIX_FADV_WILLNEED would not wait, and its small pages cost twice the CPU time.
  void Prefetch(int64_t position, size_t count) override {
    const Descriptor discarded(::open("/dev/null", O_WRONLY | O_CLOEXEC));
    if (discarded.get() < 0) return;
    const CacheVersionTracker::Reading reading(cache_, position, count);
    off_t at = position;
    Uninterrupted([&] { return ::sendfile(discarded.get(), fd_.get(), &at, count); });
  }

  bool IsCached(int64_t position, size_t count) override {
    return cache_.IsCached(position, count);
  }

  std::optional<uint64_t> CacheVersion() override { return cache_.Current(); }
  int64_t ChangedFrom(uint64_t version) override { return cache_.ChangedFrom(version); }

  absl::StatusOr<std::optional<size_t>> TrySend(int socket, int64_t position,
                                                size_t count) override {
    // The caller has checked these pages, but the kernel may read ahead.
    const CacheVersionTracker::Reading reading(cache_, position, /*count=*/0);
    off_t at = position;
    const ssize_t n = Uninterrupted([&] { return ::sendfile(socket, fd_.get(), &at, count); });
    if (n > 0) return std::optional(static_cast<size_t>(n));
    if (n < 0 && errno == EAGAIN) return std::optional(size_t{0});
    // The file has become shorter, or its file system does not support the call.
    if (n == 0 || errno == EINVAL || errno == ENOSYS) return std::optional<size_t>();
    return Error("send");
  }

 private:
  absl::Status Error(const char* call) const {
    int error_number = errno;
    return IoError(error_number, absl::StrCat(call, " ", path_));
  }
  absl::Status NotSynced(const char* call) const {
    int error_number = errno;
    return SyncError(error_number, absl::StrCat(call, " ", path_));
  }

  const Descriptor fd_;
  const std::string path_;
  CacheVersionTracker cache_;
};

class PosixLock final : public FileLock {
 public:
  explicit PosixLock(int fd) : fd_(fd) {}

 private:
  const Descriptor fd_;  // flock ends with the descriptor.
};

absl::Status PathError(const char* call, const std::string& path) {
  int error_number = errno;
  return IoError(error_number, absl::StrCat(call, " ", path));
}

}  // namespace

absl::StatusOr<std::unique_ptr<File>> PosixFileSystem::Open(const std::string& path, Mode mode) {
  int flags = O_CLOEXEC | (mode == Mode::kRead ? O_RDONLY : O_RDWR);
  if (mode == Mode::kCreate) flags |= O_CREAT | O_EXCL;
  const int fd = Uninterrupted([&] { return ::open(path.c_str(), flags, kNewFileMode); });
  if (fd < 0) return PathError("open", path);
  return std::make_unique<PosixFile>(fd, path, mode == Mode::kCreate);
}

absl::Status PosixFileSystem::Rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  return PathError("rename", from);
}

absl::Status PosixFileSystem::Remove(const std::string& path) {
  return ::unlink(path.c_str()) == 0 ? absl::OkStatus() : PathError("remove", path);
}

absl::Status PosixFileSystem::RemoveTree(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? IoError(error.value(), absl::StrCat("remove ", path)) : absl::OkStatus();
}

absl::Status PosixFileSystem::MakeDirectory(const std::string& path) {
  if (::mkdir(path.c_str(), kNewDirectoryMode) == 0 || errno == EEXIST) return absl::OkStatus();
  return PathError("mkdir", path);
}

absl::Status PosixFileSystem::SyncDirectory(const std::string& path) {
  const Descriptor fd(
      Uninterrupted([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
  if (fd.get() < 0) return PathError("open", path);
  if (::fsync(fd.get()) == 0) return absl::OkStatus();
  int error_number = errno;
  return SyncError(error_number, absl::StrCat("fsync ", path));
}

absl::StatusOr<std::vector<std::string>> PosixFileSystem::List(const std::string& path) {
  std::error_code error;
  std::vector<std::string> names;
  std::filesystem::directory_iterator entry(path, error);
  const std::filesystem::directory_iterator end;
  for (; !error && entry != end; entry.increment(error)) {
    names.push_back(entry->path().filename().string());
  }
  if (error) return IoError(error.value(), absl::StrCat("list ", path));
  std::sort(names.begin(), names.end());
  return names;
}

absl::StatusOr<std::unique_ptr<FileLock>> PosixFileSystem::Lock(const std::string& path) {
  const int fd = Uninterrupted(
      [&] { return ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, kNewFileMode); });
  if (fd < 0) return PathError("open", path);
  auto lock = std::make_unique<PosixLock>(fd);
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return lock;
  if (errno != EWOULDBLOCK) return PathError("lock", path);
  return MakeError(Errc::kStorage, absl::StatusCode::kAlreadyExists,
                   absl::StrCat(path, " is locked: another process uses this data directory"));
}

absl::StatusOr<FileSystem::Space> PosixFileSystem::SpaceOf(const std::string& path) {
  struct statvfs about{};
  if (::statvfs(path.c_str(), &about) != 0) return PathError("statvfs", path);
  return SpaceIn(about);
}

void CollectDiskMetrics(MetricSink& sink) { sink.Add(kSyncSeconds, {}, sync_times); }

}  // namespace garam::storage
