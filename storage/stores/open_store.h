// Opens an S3 bucket or a directory as an object store (docs/tiered-storage.md#object-stores).
//
// Threads: any. These read local files, and send no request.
// Errors:  kInvalidConfig, without a secret.
#pragma once

#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/remote/object_store.h"
#include "storage/stores/store_settings.h"

namespace garam::storage {

// `settings` has the names in `store_key`. The store reads no variable outside `environment`.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStore(const StoreTexts& settings,
                                                             const StoreTexts& environment);

// `url` is as for StoreSettingsOfUrl. All other settings come from the environment.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStoreAt(std::string_view url,
                                                               const StoreTexts& environment);

}  // namespace garam::storage
