#include "storage/files/file_system.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam::storage {

int64_t KeptFreeBytes(int64_t total_bytes) {
  constexpr int64_t kKeptFreeBytesMax = 64 << 20;
  constexpr int64_t kKeptFreePart = 16;
  return std::min(kKeptFreeBytesMax, total_bytes / kKeptFreePart);
}

bool IsNearlyFull(FileSystem& fs, const std::string& path) {
  const absl::StatusOr<FileSystem::Space> space = fs.SpaceOf(path);
  return space.ok() && space->usable_bytes < space->total_bytes / 10;
}

bool IsDiskFull(const absl::Status& status) {
  return status.code() == absl::StatusCode::kResourceExhausted && ErrcOf(status) == Errc::kStorage;
}

bool IsPassing(const absl::Status& status) {
  if (IsDiskFull(status)) return true;
  return status.code() == absl::StatusCode::kUnavailable && ErrcOf(status) == Errc::kStorage;
}

bool IsDamaged(const absl::Status& status) {
  return !status.ok() && ErrcOf(status) == Errc::kCorruptRecord;
}

namespace {

absl::StatusCode CodeOf(int error_number) {
  switch (error_number) {
    case ENOSPC:
    case EDQUOT:
      return absl::StatusCode::kResourceExhausted;
    case EMFILE:
    case ENFILE:
    case ENOMEM:
    case EAGAIN:
      return absl::StatusCode::kUnavailable;
    case ENOENT:
      return absl::StatusCode::kNotFound;
    case EEXIST:
      return absl::StatusCode::kAlreadyExists;
    case EACCES:
    case EPERM:
      return absl::StatusCode::kPermissionDenied;
    default:
      return absl::StatusCode::kDataLoss;
  }
}

absl::Status ErrorAs(absl::StatusCode code, int error_number, std::string_view what) {
  return MakeError(Errc::kStorage, code,
                   absl::StrCat(absl::string_view(what.data(), what.size()), ": ",
                                std::generic_category().message(error_number)));
}

}  // namespace

absl::Status IoError(int error_number, std::string_view what) {
  return ErrorAs(CodeOf(error_number), error_number, what);
}

absl::Status SyncError(int error_number, std::string_view what) {
  return ErrorAs(absl::StatusCode::kDataLoss, error_number, what);
}

absl::StatusOr<std::string> ReadWholeFile(FileSystem& fs, const std::string& path) {
  ASSIGN_OR_RETURN(std::unique_ptr<File> file, fs.Open(path, FileSystem::Mode::kRead));
  ASSIGN_OR_RETURN(int64_t size, file->Size());
  std::string content(static_cast<size_t>(size), '\0');
  ASSIGN_OR_RETURN(size_t count, file->Read(0, content.data(), content.size()));
  content.resize(count);
  return content;
}

absl::Status PrepareReplacement(FileSystem& fs, const std::string& path, std::string_view content) {
  const std::string temporary = path + ".new";
  // One may be left over from a crash.
  if (absl::Status removed = fs.Remove(temporary); !removed.ok() && !absl::IsNotFound(removed)) {
    return removed;
  }
  ASSIGN_OR_RETURN(std::unique_ptr<File> file, fs.Open(temporary, FileSystem::Mode::kCreate));
  RETURN_IF_ERROR(file->Write(0, {&content, 1}));
  return file->Sync();
}

absl::Status CommitReplacement(FileSystem& fs, const std::string& path) {
  RETURN_IF_ERROR(fs.Rename(path + ".new", path));
  return fs.SyncDirectory(path.substr(0, path.rfind('/')));
}

absl::Status ReplaceFile(FileSystem& fs, const std::string& path, std::string_view content) {
  RETURN_IF_ERROR(PrepareReplacement(fs, path, content));
  return CommitReplacement(fs, path);
}

}  // namespace garam::storage
