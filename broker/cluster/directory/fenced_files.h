// Preserves the files of a broker that was declared lost and has returned. They may hold records
// that the recovery lost, so they are moved to a subdirectory and never deleted.
//
// Threads: any one; blocks. Errors: kStorage.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "storage/files/file_system.h"

namespace garam {

// Writes the marker file. Returns the path of the subdirectory.
absl::StatusOr<std::string> MarkFencedFiles(storage::FileSystem& files,
                                            const std::string& data_directory,
                                            Incarnation incarnation);

// If the marker file exists, moves the identity, RocksDB and all logs to the subdirectory. After a
// crash, the next call continues.
absl::Status SetAsideFencedFiles(storage::FileSystem& files, const std::string& data_directory);

}  // namespace garam
