// Where a backup is: in a directory, or in an object store.
//
// Threads: any.
// Errors:  those of storage::ObjectStore, with a hint (client/core/hint.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "storage/remote/object_store.h"

namespace garam::backup {

struct Location {
  Location(std::string directory) : name(std::move(directory)) {}  // Implicit.
  explicit Location(std::shared_ptr<storage::ObjectStore> objects)
      : name(objects->name()), store(std::move(objects)) {}

  std::string name;
  std::shared_ptr<storage::ObjectStore> store;  // Null for a directory.
};

// Adds a hint to an error of the store.
absl::Status WithStoreHint(const absl::Status& status);

// The objects whose keys begin with `prefix`, in the order of their keys.
absl::StatusOr<std::vector<storage::ObjectInfo>> ListObjects(storage::ObjectStore& store,
                                                             const std::string& prefix);

// Nothing if the object does not exist.
absl::StatusOr<std::optional<int64_t>> SizeOfObject(storage::ObjectStore& store,
                                                    const std::string& key);

// The first `size` bytes of an object. It fails for more than 1 GiB.
absl::StatusOr<Bytes> ReadObject(storage::ObjectStore& store, const std::string& key, int64_t size);

absl::Status WriteObject(storage::ObjectStore& store, const std::string& key, std::string bytes);

}  // namespace garam::backup
