// An object store in a bucket of Amazon S3 or of a compatible server.
//
// It retries a request only if the server reports a transient failure, three times within a second.
//
// Threads and errors: as in ObjectStore. Opening fails with kInvalidConfig.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "storage/remote/object_store.h"
#include "storage/stores/store_settings.h"

namespace garam::storage {

// Reads the profile and the trust store, and sends no request.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenS3Store(const StoreSettings& settings,
                                                         const StoreTexts& environment);

}  // namespace garam::storage
