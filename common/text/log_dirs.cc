#include "common/text/log_dirs.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/text/properties.h"

namespace garam {

std::vector<std::string> DistinctLogDirs(std::string_view value) {
  std::vector<std::string> directories;
  for (const std::string& directory : ConfigList(value)) {
    const auto is_alias = [&directory](const std::string& earlier) {
      std::error_code missing;
      return std::filesystem::equivalent(earlier, directory, missing);
    };
    if (std::ranges::none_of(directories, is_alias)) directories.push_back(directory);
  }
  return directories;
}

absl::Status MissingIdentityError(const std::string& directory) {
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("log.dirs: ", directory,
                                " has the metadata of a cluster, but no node.identity: restore "
                                "that file, or start with a new data directory"));
}

absl::StatusOr<std::string> ChooseLogDir(
    const std::vector<std::string>& directories,
    absl::FunctionRef<absl::StatusOr<LogDirContent>(const std::string&)> inspect) {
  std::string chosen = directories.front();
  LogDirContent best = LogDirContent::kNothing;
  absl::Status unreadable;
  for (const std::string& directory : directories) {
    const absl::StatusOr<LogDirContent> content = inspect(directory);
    if (!content.ok()) {
      unreadable = MakeError(
          Errc::kInvalidConfig,
          absl::StrCat("log.dirs: ", directory, " may have this node's data, but cannot be read: ",
                       content.status().message()));
      if (directory == directories.front()) return unreadable;
    } else if (*content > best) {
      best = *content;
      chosen = directory;
    } else if (*content == LogDirContent::kOwnData && directory != chosen) {
      return MakeError(Errc::kInvalidConfig,
                       absl::StrCat("log.dirs: both ", chosen, " and ", directory,
                                    " have data of this node: list only the one to use; releases "
                                    "up to 0.2.0 used the first in the list"));
    }
  }
  if (best != LogDirContent::kOwnData) RETURN_IF_ERROR(unreadable);
  return chosen;
}

}  // namespace garam
