#include "broker/app/tiered_store.h"

#include <string>
#include <utility>

#include "broker/config/config_tiering.h"
#include "common/logging.h"
#include "storage/stores/open_store.h"

namespace garam {
namespace {

// A download mostly waits for its first byte, so many of them run at once.
constexpr size_t kDownloadThreads = 32;
constexpr size_t kUploadThreads = 4;

}  // namespace

std::unique_ptr<TieredStore> TieredStore::Open(BrokerConfig& config) {
  TieringSettings& tiering = config.tiering;
  if (!tiering.enabled || config.controller_only) return nullptr;
  absl::StatusOr<std::unique_ptr<storage::ObjectStore>> store =
      storage::OpenObjectStore(tiering.store, tiering.environment);
  if (!store.ok()) {
    LogWarn("{}", DisableTiering(tiering, std::string(store.status().message())));
    return nullptr;
  }
  LogInfo("tiered storage uses {}", (*store)->name());
  return std::make_unique<TieredStore>(*std::move(store));
}

TieredStore::TieredStore(std::unique_ptr<storage::ObjectStore> store)
    : store_(std::move(store)),
      read_pool_("garam-get", kDownloadThreads, 1, ThreadPriority::kBulk),
      write_pool_("garam-put", kUploadThreads, 1, ThreadPriority::kBulk) {}

void TieredStore::AddTo(BrokerCore::Env& env) {
  env.object_store = store_.get();
  env.remote_read_pool = &read_pool_;
  env.remote_write_pool = &write_pool_;
}

void TieredStore::Stop() {
  store_->Cancel();
  read_pool_.Stop();
  write_pool_.Stop();
}

}  // namespace garam
