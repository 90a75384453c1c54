// Writes small files that may hold secrets. A reader sees the whole new file or none of it, and a
// private file is never readable by others.
//
// Threads: any.
// Errors:  each has the path and a hint (client/core/hint.h).
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace garam::cli {

enum class FileReaders { kOwner, kEveryone };

// Fails if `path` exists.
absl::Status CreateWholeFile(const std::string& path, std::string_view bytes, FileReaders readers);

// If `path` exists, the new file takes its mode, and its owner if the process may set that.
absl::Status ReplaceWholeFile(const std::string& path, std::string_view bytes, FileReaders readers);

}  // namespace garam::cli
