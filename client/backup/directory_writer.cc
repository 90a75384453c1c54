#include "client/backup/directory_writer.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "client/backup/backup_reader.h"
#include "client/core/hint.h"
#include "common/status.h"

namespace garam::backup {
namespace {

constexpr char kLockName[] = "lock";
constexpr char kNewManifestName[] = "manifest.new";
constexpr int64_t kWriteBackBytes = 4 << 20;

absl::Status SyncDirectory(const std::string& path) {
  ASSIGN_OR_RETURN(File directory, File::Open(path, O_RDONLY | O_DIRECTORY));
  return directory.Sync();
}

// Only the owner can enter a new directory, because it will hold all records of the cluster.
absl::Status CreateDirectory(const std::string& path) {
  if (mkdir(path.c_str(), 0700) == 0) return SyncDirectory(path + "/..");
  return errno == EEXIST ? absl::OkStatus() : FileError(errno, "create", path);
}

// Earlier releases made these files readable by all users.
void RestrictDataFiles(const std::string& directory, const Manifest& manifest) {
  namespace fs = std::filesystem;
  for (size_t i = 0; i < manifest.files.size(); ++i) {
    const std::string path = directory + "/" + DataFileName(i);
    std::error_code ignored;  // The file system may have no modes, or the file another owner.
    const fs::file_status file = fs::symlink_status(path, ignored);
    const fs::perms restricted = file.permissions() & ~fs::perms::others_all;
    if (fs::is_regular_file(file) && restricted != file.permissions()) {
      fs::permissions(path, restricted, ignored);
    }
  }
}

}  // namespace

// Fails if the directory has no manifest but has files that a backup could overwrite or mix with.
absl::StatusOr<bool> DirectoryWriter::HasManifest(const std::string& directory) {
  std::error_code error;
  std::string other;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name == kManifestName) return true;
    if (name != kLockName && name != kNewManifestName && name != "lost+found") other = name;
  }
  if (error) return FileError(error.value(), "list", directory);
  if (other.empty()) return false;
  return NotABackup(directory, other);
}

absl::StatusOr<std::unique_ptr<BackupWriter>> DirectoryWriter::Open(const std::string& directory,
                                                                    const std::string& cluster_id,
                                                                    int64_t file_bytes) {
  RETURN_IF_ERROR(CreateDirectory(directory));
  // This check comes before the lock file is created, and is repeated under the lock.
  RETURN_IF_ERROR(HasManifest(directory).status());
  ASSIGN_OR_RETURN(File lock, File::Open(directory + "/" + kLockName, O_WRONLY | O_CREAT));
  ASSIGN_OR_RETURN(const bool is_locked, lock.TryLock());
  if (!is_locked) {
    return client::ErrorWithHint(fmt::format("another backup is writing to {}", directory),
                                 "Wait until it has finished.");
  }
  ASSIGN_OR_RETURN(const bool has_manifest, HasManifest(directory));
  Manifest manifest{cluster_id};
  if (has_manifest) {
    ASSIGN_OR_RETURN(manifest, ReadManifest(directory));
  }
  RETURN_IF_ERROR(CheckContinues(directory, manifest, cluster_id));
  RestrictDataFiles(directory, manifest);
  std::unique_ptr<DirectoryWriter> writer(
      new DirectoryWriter(directory, std::move(lock), std::move(manifest), file_bytes));
  RETURN_IF_ERROR(has_manifest ? writer->RemoveUncommitted() : writer->Commit());
  return std::unique_ptr<BackupWriter>(std::move(writer));
}

DirectoryWriter::DirectoryWriter(std::string directory, File lock, Manifest manifest,
                                 int64_t file_bytes)
    : BackupWriter(std::move(manifest), file_bytes),
      directory_(std::move(directory)),
      lock_(std::move(lock)) {
  NoteCommitted();
}

void DirectoryWriter::NoteCommitted() {
  committed_files_ = manifest().files.size();
  committed_bytes_ = manifest().files.empty() ? 0 : manifest().files.back().bytes;
}

// Uncommitted bytes are harmless, and the next run tries again to remove them.
DirectoryWriter::~DirectoryWriter() { RemoveUncommitted().IgnoreError(); }

// A full data file is committed at once, so at most one file is not listed in the manifest.
absl::Status DirectoryWriter::RemoveUncommitted() {
  for (const std::string& name : {DataFileName(committed_files_), std::string(kNewManifestName)}) {
    const std::string path = directory_ + "/" + name;
    if (unlink(path.c_str()) != 0 && errno != ENOENT) return FileError(errno, "remove", path);
  }
  if (committed_files_ == 0) return absl::OkStatus();
  const std::string path = directory_ + "/" + DataFileName(committed_files_ - 1);
  std::error_code error;
  if (std::cmp_equal(std::filesystem::file_size(path, error), committed_bytes_)) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(File last, File::Open(path, O_WRONLY));
  return last.Truncate(committed_bytes_);
}

absl::Status DirectoryWriter::Write(std::string_view header, std::string_view batches) {
  if (!file_) {
    ASSIGN_OR_RETURN(File file, File::Open(directory_ + "/" + DataFileName(manifest().files.size()),
                                           O_WRONLY | O_CREAT | O_EXCL));
    file_.emplace(std::move(file));
    manifest().files.emplace_back();
  }
  const int64_t begin = manifest().files.back().bytes;
  RETURN_IF_ERROR(file_->Write(begin, header));
  RETURN_IF_ERROR(file_->Write(begin + std::ssize(header), batches));
  const int64_t end = begin + std::ssize(header) + std::ssize(batches);
  const int64_t written_back = begin / kWriteBackBytes * kWriteBackBytes;
  const int64_t ready = end / kWriteBackBytes * kWriteBackBytes;
  if (ready > written_back) file_->StartWriteBack(written_back, ready - written_back);
  return absl::OkStatus();
}

absl::Status DirectoryWriter::EndFile() {
  RETURN_IF_ERROR(Commit());
  file_.reset();
  return absl::OkStatus();
}

absl::Status DirectoryWriter::Commit() {
  if (file_) RETURN_IF_ERROR(file_->Sync());
  if (manifest().files.size() > committed_files_) RETURN_IF_ERROR(SyncDirectory(directory_));
  const std::string path = directory_ + "/" + kManifestName;
  ASSIGN_OR_RETURN(File file,
                   File::Open(directory_ + "/" + kNewManifestName, O_WRONLY | O_CREAT | O_TRUNC));
  RETURN_IF_ERROR(file.Write(0, EncodeManifest(manifest())));
  RETURN_IF_ERROR(file.Sync());
  // From here on the new manifest may be in place, even if a call reports an error.
  NoteCommitted();
  if (std::rename(file.path().c_str(), path.c_str()) != 0) return FileError(errno, "replace", path);
  return SyncDirectory(directory_);
}

}  // namespace garam::backup
