// The KvStore over RocksDB, kept small: a few MiB of memtables and cache, two background threads.
// Where a passing error has stopped it, a later write opens it anew.
//
// Threads:   any.
// Ownership: one instance a folder; the folder's parent must exist.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "storage/kv/kv_store.h"

namespace garam::storage {

// Blocks. IsDamaged when rows may be missing or cannot be read, with the folder as it is; a journal
// whose end was torn by a crash is no damage.
absl::StatusOr<std::unique_ptr<KvStore>> OpenRocksKvStore(const std::string& dir);

}  // namespace garam::storage
