// An object store in a directory, which several processes may share. A key is a file's path.
//
// Put and Delete are durable when they return. A call fails while the root is missing, or has been
// replaced by an empty directory, as after an unmount. Cancel cannot end a system call that hangs.
//
// Threads and errors: as in ObjectStore. Opening fails with kInvalidConfig.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "storage/remote/object_store.h"
#include "storage/stores/store_settings.h"

namespace garam::storage {

// It writes nothing, unless the settings ask it to create the root.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenDirectoryStore(const StoreSettings& settings);

}  // namespace garam::storage
