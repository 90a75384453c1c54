#include "storage/stores/open_store.h"

#include "common/status.h"
#include "storage/stores/directory_store.h"
#include "storage/stores/s3_store.h"

namespace garam::storage {

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStore(const StoreTexts& settings,
                                                             const StoreTexts& environment) {
  ASSIGN_OR_RETURN(const StoreSettings parsed, ParseStoreSettings(settings));
  return parsed.bucket.empty() ? OpenDirectoryStore(parsed) : OpenS3Store(parsed, environment);
}

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStoreAt(std::string_view url,
                                                               const StoreTexts& environment) {
  ASSIGN_OR_RETURN(const StoreTexts settings, StoreSettingsOfUrl(url));
  return OpenObjectStore(settings, environment);
}

}  // namespace garam::storage
