// Whose log a folder holds. Folder names are shortened where needed; the full names are in a file
// inside.
//
// Threads: any; the functions that take a FileSystem block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "storage/files/file_system.h"

namespace garam::storage {

struct LogIdentity {
  RaftGroupId group;
  std::string topic;
  int32_t partition = 0;
  TopicId topic_id;

  friend bool operator==(const LogIdentity&, const LogIdentity&) = default;
};

// The partition as log lines name it: `orders-3`, or `__cluster_metadata`.
std::string PartitionName(const LogIdentity& identity);

// `<topic, shortened where needed>-<partition>.<group id>`.
std::string LogFolderName(const LogIdentity& identity);

// Writes the file with the full names into `dir`, durably.
absl::Status WriteLogIdentity(FileSystem& fs, const std::string& dir, const LogIdentity& identity);

// kNotFound when `dir` has no such file: a folder whose making was cut short.
absl::StatusOr<LogIdentity> ReadLogIdentity(FileSystem& fs, const std::string& dir);

// kAlreadyExists if that file names another group. A missing or damaged file is no error.
absl::Status CheckNoOtherLog(FileSystem& fs, const std::string& dir, const LogIdentity& identity);

// Writes that file if it is missing, and makes `dir` itself durable before it. An error if the file
// names another group.
absl::Status ClaimFolder(FileSystem& fs, const std::string& dir, const LogIdentity& identity);

// The inverse of LogFolderName. The result has no topic id, and its topic may be shortened.
std::optional<LogIdentity> ParseLogFolderName(const std::string& name);

// The logs in `data_dir` whose groups are `wanted`. A directory counts only if its name agrees with
// the identity in it, or if it is empty, as that of a log without entries is.
absl::StatusOr<std::vector<LogIdentity>> FindLogs(FileSystem& fs, const std::string& data_dir,
                                                  absl::FunctionRef<bool(RaftGroupId)> wanted);

}  // namespace garam::storage
