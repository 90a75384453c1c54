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
