#include "storage/log/log_identity.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/status.h"

namespace garam::storage {
namespace {

constexpr char kFileName[] = "/partition.properties";
constexpr char kVersion[] = "1";
// A name has room for 255 bytes: partition, group id and the two marks take at most 32.
constexpr size_t kTopicCharsMax = 200;

absl::Status Damaged(const std::string& dir, const char* what) {
  return MakeError(Errc::kStorage, absl::StrCat(dir, kFileName, ": ", what));
}

absl::Status CheckGroup(const std::string& dir, const LogIdentity& found,
                        const LogIdentity& identity) {
  if (found.group == identity.group) return absl::OkStatus();
  return MakeError(Errc::kStorage, absl::StatusCode::kAlreadyExists,
                   absl::StrCat(dir, " holds the log of ", PartitionName(found), " (Raft ID ",
                                found.group.value(), "), not of ", PartitionName(identity),
                                " (Raft ID ", identity.group.value(), ")"));
}

}  // namespace

std::string PartitionName(const LogIdentity& identity) {
  if (identity.group == kMetadataGroup) return identity.topic;
  return absl::StrCat(identity.topic, "-", identity.partition);
}

std::string LogFolderName(const LogIdentity& identity) {
  return absl::StrCat(identity.topic.substr(0, kTopicCharsMax), "-", identity.partition, ".",
                      identity.group.value());
}

absl::Status WriteLogIdentity(FileSystem& fs, const std::string& dir, const LogIdentity& identity) {
  return ReplaceFile(fs, dir + kFileName,
                     absl::StrCat("version=", kVersion, "\ngroup=", identity.group.value(),
                                  "\ntopic=", identity.topic, "\npartition=", identity.partition,
                                  "\ntopic.id=", identity.topic_id.ToString(), "\n"));
}

absl::StatusOr<LogIdentity> ReadLogIdentity(FileSystem& fs, const std::string& dir) {
  ASSIGN_OR_RETURN(std::string content, ReadWholeFile(fs, dir + kFileName));
  std::map<std::string, std::string> values;
  for (absl::string_view line : absl::StrSplit(content, '\n', absl::SkipEmpty())) {
    std::vector<std::string> parts = absl::StrSplit(line, absl::MaxSplits('=', 1));
    if (parts.size() == 2) values[parts[0]] = parts[1];
  }
  if (values["version"] != kVersion) return Damaged(dir, "unknown version");
  LogIdentity identity;
  uint64_t group = 0;
  std::optional<Uuid> topic_id = Uuid::Parse(values["topic.id"]);
  if (!absl::SimpleAtoi(values["group"], &group) ||
      !absl::SimpleAtoi(values["partition"], &identity.partition) || !topic_id ||
      values["topic"].empty()) {
    return Damaged(dir, "damaged");
  }
  identity.group = RaftGroupId(group);
  identity.topic = values["topic"];
  identity.topic_id = *topic_id;
  return identity;
}

absl::Status CheckNoOtherLog(FileSystem& fs, const std::string& dir, const LogIdentity& identity) {
  const absl::StatusOr<LogIdentity> found = ReadLogIdentity(fs, dir);
  if (found.ok()) return CheckGroup(dir, *found, identity);
  return IsPassing(found.status()) ? found.status() : absl::OkStatus();
}

absl::Status ClaimFolder(FileSystem& fs, const std::string& dir, const LogIdentity& identity) {
  const absl::StatusOr<LogIdentity> found = ReadLogIdentity(fs, dir);
  if (found.ok()) return CheckGroup(dir, *found, identity);
  if (!absl::IsNotFound(found.status())) return found.status();
  RETURN_IF_ERROR(fs.SyncDirectory(dir.substr(0, dir.rfind('/'))));
  return WriteLogIdentity(fs, dir, identity);
}

std::optional<LogIdentity> ParseLogFolderName(const std::string& name) {
  const size_t dot = name.rfind('.');
  const size_t dash = name.rfind('-');
  if (dot == std::string::npos || dash == 0 || dash > dot) return std::nullopt;
  LogIdentity identity;
  uint64_t group = 0;
  if (!absl::SimpleAtoi(name.substr(dot + 1), &group) ||
      !absl::SimpleAtoi(name.substr(dash + 1, dot - dash - 1), &identity.partition)) {
    return std::nullopt;
  }
  identity.group = RaftGroupId(group);
  identity.topic = name.substr(0, dash);
  return LogFolderName(identity) == name ? std::optional(identity) : std::nullopt;
}

absl::StatusOr<std::vector<LogIdentity>> FindLogs(FileSystem& fs, const std::string& data_dir,
                                                  absl::FunctionRef<bool(RaftGroupId)> wanted) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, fs.List(data_dir));
  std::vector<LogIdentity> logs;
  for (const std::string& name : names) {
    const std::optional<LogIdentity> named = ParseLogFolderName(name);
    if (!named || !wanted(named->group)) continue;
    const std::string dir = absl::StrCat(data_dir, "/", name);
    const absl::StatusOr<std::vector<std::string>> inside = fs.List(dir);
    absl::StatusOr<LogIdentity> identity =
        inside.ok() && inside->empty() ? *named : ReadLogIdentity(fs, dir);
    if (identity.ok() && LogFolderName(*identity) == name) logs.push_back(*std::move(identity));
  }
  return logs;
}

}  // namespace garam::storage
