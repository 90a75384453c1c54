#include "storage/files/disk_probe.h"

#include <array>
#include <string_view>

#include "common/logging.h"
#include "common/status.h"

namespace garam::storage {

void DiskProbe::Start() {
  pool_.Submit([this, started_at = clock_.Mono()] { Run(started_at); });
}

std::optional<Duration> DiskProbe::TakeResult() {
  const MutexLock lock(mutex_);
  return std::exchange(result_, std::nullopt);
}

FileSystem::Space DiskProbe::space() const {
  const MutexLock lock(mutex_);
  return space_;
}

void DiskProbe::Run(MonoTime started_at) {
  if (const absl::StatusOr<FileSystem::Space> space = files_.SpaceOf(directory_); space.ok()) {
    const MutexLock lock(mutex_);
    space_ = *space;
  }
  const absl::Status status = WriteAndSync();
  if (!status.ok()) {
    file_.reset();
    if (!is_failing_)
      LogWarn("cannot measure the disk's latency: {}", std::string(status.message()));
  }
  is_failing_ = !status.ok();
  const MutexLock lock(mutex_);
  result_ = clock_.Mono() - started_at;
}

// The same bytes are overwritten, so the file needs no new space.
absl::Status DiskProbe::WriteAndSync() {
  if (file_ == nullptr) {
    const std::string path = directory_ + "/.probe";
    absl::StatusOr<std::unique_ptr<File>> opened = files_.Open(path, FileSystem::Mode::kReadWrite);
    if (absl::IsNotFound(opened.status())) opened = files_.Open(path, FileSystem::Mode::kCreate);
    ASSIGN_OR_RETURN(file_, std::move(opened));
  }
  constexpr std::array<std::string_view, 1> kContent{
      "Garam rewrites this file to measure the disk.\n"};
  RETURN_IF_ERROR(file_->Write(0, kContent));
  return file_->Sync();
}

}  // namespace garam::storage
