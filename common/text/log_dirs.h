// Chooses the one directory of log.dirs that a node uses, for garamd and kafka-storage.
//
// Threads: any.
// Errors:  kInvalidConfig.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace garam {

// Splits a value of log.dirs, and omits a second name of the same directory. Blocks.
std::vector<std::string> DistinctLogDirs(std::string_view value);

// A later value is preferred to an earlier one.
enum class LogDirContent {
  kNothing,
  kFormatted,
  kOtherData,  // Another node's data, or data without an identity. garamd refuses it.
  kOwnData,
};

// A data directory has the metadata of a cluster if this subdirectory has this file.
inline constexpr char kMetadataLogDirectory[] = "__cluster_metadata-0.0";
inline constexpr char kMetadataLogFile[] = "partition.properties";

// The error for a directory that has that file, but no node.identity.
absl::Status MissingIdentityError(const std::string& directory);

// Returns the first directory with the most preferred content. Fails if several have the node's
// data, or if an unreadable one may. `directories` must not be empty.
absl::StatusOr<std::string> ChooseLogDir(
    const std::vector<std::string>& directories,
    absl::FunctionRef<absl::StatusOr<LogDirContent>(const std::string&)> inspect);

}  // namespace garam
