#include "broker/partition/tiering/remote_storage.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "broker/config/config_option.h"
#include "broker/config/dynamic_config.h"
#include "common/escape.h"
#include "common/logging.h"
#include "storage/remote/store_identity.h"

namespace garam {
namespace {

constexpr size_t kRemoteIndexShare = 8;
constexpr size_t kRemoteResponseShare = 16;
constexpr Duration kRemoteWarningInterval = std::chrono::seconds(10);

}  // namespace

RemoteStorage::RemoteStorage(Env env)
    : env_(std::move(env)),
      block_memory_(env_.memory_bytes - env_.memory_bytes / kRemoteIndexShare -
                    env_.memory_bytes / kRemoteResponseShare),
      index_memory_(env_.memory_bytes / kRemoteIndexShare),
      response_memory_(env_.memory_bytes / kRemoteResponseShare) {}

void RemoteStorage::ApplyConfig(const MetadataImage& image) {
  if (env_.store == nullptr) return;
  const auto rate = [&](const char* key) {
    const std::optional<std::string> set = SetWhileRunning(image, env_.self, key);
    return set ? std::optional(ConfigInt(*set)) : std::nullopt;
  };
  env_.store->SetRates({.put = rate("remote.log.manager.copy.max.bytes.per.second"),
                        .get = rate("remote.log.manager.fetch.max.bytes.per.second")});
}

Bytes RemoteStorage::ForResponse(const Bytes& part, size_t block_bytes) {
  struct SharedBlock {
    std::shared_ptr<RemoteStorage> budget_owner;
    MemoryBudget::Charge charge;
    Bytes part;
  };
  MemoryBudget::Charge charge;
  if (block_bytes > response_memory_.bytes_max() ||
      !response_memory_.TryCharge(block_bytes, charge)) {
    return Bytes::Copy(part.view());
  }
  return {std::make_shared<SharedBlock>(SharedBlock{shared_from_this(), std::move(charge), part}),
          part.data(), part.size()};
}

void RemoteStorage::CheckStore(size_t shard, Executor& home, StatusDone done) {
  Run(
      Lane::kRead, home,
      // Returns whether the cluster has an identity object.
      [image = env_.image, self = env_.self](storage::ObjectStore& store) -> absl::StatusOr<bool> {
        const std::shared_ptr<const MetadataImage> metadata = image();
        const uint64_t store_id = metadata->remote_store_id();
        if (store_id == 0) return storage::StoreError("the metadata has no tiered topic yet");
        const NodeId claimant = metadata->remote_store_claimant();
        RETURN_IF_ERROR(claimant == kNoNode ? storage::PutIdentity(store, store_id, self)
                                            : storage::CheckIdentity(store, store_id, claimant));
        return claimant != kNoNode;
      },
      [remote = shared_from_this(), shard, &home,
       done = std::move(done)](const absl::StatusOr<bool>& is_claimed) mutable {
        if (is_claimed.value_or(true)) return std::move(done)(is_claimed.status());
        remote->ClaimStore(shard, home, std::move(done));
      });
}

// Another broker's claim can win, so the check runs again.
void RemoteStorage::ClaimStore(size_t shard, Executor& home, StatusDone done) {
  env_.claim_store(shard, [remote = shared_from_this(), shard, &home,
                           done = std::move(done)](absl::Status status) mutable {
    if (status.ok() && remote->env_.image()->remote_store_claimant() == kNoNode) {
      status = storage::StoreError("this broker's metadata is out of date");
    }
    if (!status.ok()) return std::move(done)(std::move(status));
    remote->CheckStore(shard, home, std::move(done));
  });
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
