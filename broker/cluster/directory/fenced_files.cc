#include "broker/cluster/directory/fenced_files.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/formation/node_identity_file.h"
#include "storage/log/append_journal.h"
#include "storage/log/log_identity.h"

namespace garam {
namespace {

// An empty file, named like the subdirectory with this suffix.
constexpr std::string_view kMarkerSuffix = ".pending";
constexpr std::string_view kFencedPrefix = "fenced_";

// Other files in the data directory, such as `lost+found`, stay where they are.
bool BelongsToBroker(storage::FileSystem& files, const std::string& data_directory,
                     const std::string& name) {
  if (name == kNodeIdentityFile || name == "kv" || name == "kv.damaged" ||
      name == storage::kJournalDirectory) {
    return true;
  }
  const absl::StatusOr<std::vector<std::string>> inside = files.List(data_directory + "/" + name);
  if (!inside.ok()) return false;
  return inside->empty() ? storage::ParseLogFolderName(name).has_value()
                         : std::ranges::contains(*inside, "partition.properties");
}

}  // namespace

absl::StatusOr<std::string> MarkFencedFiles(storage::FileSystem& files,
                                            const std::string& data_directory,
                                            Incarnation incarnation) {
  const std::string aside = absl::StrCat(data_directory, "/", std::string(kFencedPrefix),
                                         absl::Hex(incarnation.value(), absl::kZeroPad16));
  RETURN_IF_ERROR(storage::ReplaceFile(files, aside + std::string(kMarkerSuffix), ""));
  return aside;
}

absl::Status SetAsideFencedFiles(storage::FileSystem& files, const std::string& data_directory) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(data_directory));
  const auto marker = std::ranges::find_if(names, [](const std::string& name) {
    return name.starts_with(kFencedPrefix) && name.ends_with(kMarkerSuffix);
  });
  if (marker == names.end()) return absl::OkStatus();
  const std::string aside =
      data_directory + "/" + marker->substr(0, marker->size() - kMarkerSuffix.size());
  RETURN_IF_ERROR(files.MakeDirectory(aside));
  RETURN_IF_ERROR(files.SyncDirectory(data_directory));
  for (const std::string& name : names) {
    if (!BelongsToBroker(files, data_directory, name)) continue;
    RETURN_IF_ERROR(
        files.Rename(absl::StrCat(data_directory, "/", name), absl::StrCat(aside, "/", name)));
  }
  RETURN_IF_ERROR(files.SyncDirectory(aside));
  RETURN_IF_ERROR(files.SyncDirectory(data_directory));
  RETURN_IF_ERROR(files.Remove(data_directory + "/" + *marker));
  LogWarn(
      "this broker was declared lost or has left its cluster, so it joins as a new broker. Its "
      "earlier files are in {}: "
      "read them with kafka-dump-log, or delete them to free the space",
      aside);
  return files.SyncDirectory(data_directory);
}

}  // namespace garam
