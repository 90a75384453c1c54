#include "broker/partition/tiering/remote_storage.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/escape.h"
#include "common/logging.h"

namespace garam {
namespace {

constexpr size_t kRemoteIndexShare = 8;
constexpr Duration kRemoteWarningInterval = std::chrono::seconds(10);

}  // namespace

RemoteStorage::RemoteStorage(Env env)
    : env_(std::move(env)),
      block_memory_(env_.memory_bytes - env_.memory_bytes / kRemoteIndexShare),
      index_memory_(env_.memory_bytes / kRemoteIndexShare) {}

bool RemoteStorage::IsDiskLow(BlockingPool& pool, storage::FileSystem& files,
                              const std::string& directory) {
  bool is_due = false;
  bool is_low = false;
  {
    const MutexLock lock(mutex_);
    is_low = is_disk_low_;
    is_due = env_.clock.Mono() >= measure_disk_at_;
    if (is_due) measure_disk_at_ = MonoTime::max();
  }
  if (is_due) {
    pool.Submit([self = shared_from_this(), &files, directory] {
      self->OnDiskMeasured(files.SpaceOf(directory));
    });
  }
  return is_low;
}

void RemoteStorage::OnDiskMeasured(const absl::StatusOr<storage::FileSystem::Space>& space) {
  constexpr Duration kInterval = Millis(100);
  constexpr int64_t kMarginMax = int64_t{2} << 30;
  constexpr int64_t kMarginDivisor = 16;
  const MutexLock lock(mutex_);
  measure_disk_at_ = env_.clock.Mono() + kInterval;
  if (!space.ok()) return;
  const bool is_low =
      space->usable_bytes < storage::KeptFreeBytes(space->total_bytes) +
                                std::min(kMarginMax, space->total_bytes / kMarginDivisor);
  if (is_low && !is_disk_low_) {
    LogWarn(
        "the disk is nearly full, so tiered partitions reject producers while their segments wait "
        "for an upload");
  }
  is_disk_low_ = is_low;
}

Duration RemoteStorage::Backoff(int failures) const {
  Duration backoff = settings().retry_backoff;
  for (int i = 1; i < failures && backoff < settings().retry_backoff_max; ++i) backoff *= 2;
  return std::min(backoff, settings().retry_backoff_max);
}

void RemoteStorage::Warn(std::string_view subject, std::string_view action,
                         const absl::Status& error) {
  const MutexLock lock(mutex_);
  const MonoTime now = env_.clock.Mono();
  if (now < quiet_until_) {
    ++omitted_warnings_;
    return;
  }
  quiet_until_ = now + kRemoteWarningInterval;
  const size_t omitted = std::exchange(omitted_warnings_, 0);
  LogWarn("{}: cannot {}, and will retry: {}{}", subject, action,
          EscapeControls(std::string(error.message())),
          omitted == 0 ? "" : absl::StrCat(" (and ", omitted, " more failures of tiered storage)"));
}

absl::Status RemoteStorage::NoStore() const {
  const std::string& problem = settings().problem;
  return storage::StoreError(
      absl::StrCat("this broker has no object store: ",
                   problem.empty() ? "remote.log.storage.system.enable is false" : problem));
}

}  // namespace garam
