#include "broker/cluster/directory/data_folder.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/directory/fenced_files.h"
#include "common/mutation.h"
#include "common/status.h"
#include "common/text/log_dirs.h"
#include "common/text/properties.h"
#include "common/text/text_file.h"

namespace garam {
namespace {

constexpr char kMetaProperties[] = "meta.properties";  // Kafka's name.
constexpr char kNextIdentityFile[] = "node.identity.next";

bool HasEntry(storage::FileSystem& files, const std::string& directory, std::string_view name) {
  const absl::StatusOr<std::vector<std::string>> names = files.List(directory);
  return names.ok() && std::ranges::count(*names, name) > 0;
}

bool HasMetadataLog(storage::FileSystem& files, const std::string& directory) {
  return HasEntry(files, directory + "/" + kMetadataLogDirectory, kMetadataLogFile);
}

absl::StatusOr<StoredIdentity> ReadIdentity(storage::FileSystem& files,
                                            const std::string& directory, const char* name) {
  ASSIGN_OR_RETURN(const std::string text, storage::ReadWholeFile(files, directory + "/" + name));
  return DecodeNodeIdentity(text);
}

// `why`, and what to do about it.
std::string WhyNotWritten(const absl::Status& why) {
  if (!absl::IsPermissionDenied(why)) return std::string(why.message());
  return absl::StrCat(why.message(), "; the broker runs as user ", geteuid(),
                      ", which must own the directory");
}

// Kafka writes these files when it runs; `kafka-storage format` alone does not. A directory in
// which a release of Garam has run remains Garam's.
absl::Status CheckNotKafkas(storage::FileSystem& files, const std::string& path) {
  if (HasEntry(files, path, kNodeIdentityFile)) return absl::OkStatus();
  if (!HasEntry(files, path, "recovery-point-offset-checkpoint") &&
      !HasEntry(files, path + "/__cluster_metadata-0", "quorum-state")) {
    return absl::OkStatus();
  }
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("log.dirs: ", path,
                                " contains data of Apache Kafka, which Garam cannot read and has "
                                "not changed: use an empty directory or a new volume"));
}

}  // namespace

absl::StatusOr<std::string> FindDataDirectory(storage::FileSystem& files,
                                              const std::vector<std::string>& directories,
                                              NodeId node) {
  const auto inspect = [&](const std::string& directory) -> absl::StatusOr<LogDirContent> {
    const absl::StatusOr<StoredIdentity> stored = ReadIdentity(files, directory, kNodeIdentityFile);
    if (!stored.ok() && !absl::IsNotFound(stored.status())) return stored.status();
    if (stored.ok() ? stored->node != node : HasMetadataLog(files, directory)) {
      return LogDirContent::kOtherData;
    }
    if (stored.ok() && stored->proposal) return LogDirContent::kOwnData;
    return HasEntry(files, directory, kMetaProperties) ? LogDirContent::kFormatted
                                                       : LogDirContent::kNothing;
  };
  return ChooseLogDir(directories, inspect);
}

absl::StatusOr<std::unique_ptr<DataFolder>> DataFolder::Open(storage::FileSystem& files,
                                                             std::string path, NodeId node,
                                                             Random& random) {
  std::unique_ptr<DataFolder> folder(new DataFolder(files, std::move(path)));
  RETURN_IF_ERROR(CheckNotKafkas(files, folder->path_));
  if (absl::Status made = folder->MakeParents(); !made.ok()) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat("log.dirs: the data directory ", folder->path_,
                                  " cannot be created or written: ", WhyNotWritten(made)));
  }
  auto lock = files.Lock(folder->path_ + "/.lock");
  if (!lock.ok()) {
    bool taken = absl::IsAlreadyExists(lock.status());
    return MakeError(
        Errc::kInvalidConfig,
        taken ? absl::StrCat("log.dirs: the data directory ", folder->path_,
                             " is in use by another process; stop it or choose another directory")
              : absl::StrCat("log.dirs: the data directory ", folder->path_,
                             " cannot be written: ", WhyNotWritten(lock.status())));
  }
  folder->lock_ = *std::move(lock);
  RETURN_IF_ERROR(SetAsideFencedFiles(files, folder->path_));
  RETURN_IF_ERROR(folder->LoadIdentity(node, random));
  const absl::Status wanted = folder->LoadWantedCluster();
  // A member of a cluster does not need the file.
  if (!wanted.ok() && !folder->identity_.proposal) return wanted;
  return folder;
}

// Every name on the way is durable in its own folder before anything in it is promised.
absl::Status DataFolder::MakeParents() {
  std::string parent = path_.front() == '/' ? "/" : ".";
  for (size_t slash = path_.find('/', 1);; slash = path_.find('/', slash + 1)) {
    std::string folder = path_.substr(0, slash);
    RETURN_IF_ERROR(files_.MakeDirectory(folder));
    absl::Status synced = files_.SyncDirectory(parent);
    if (slash == std::string::npos) return synced;
    parent = folder;
  }
}

absl::Status DataFolder::LoadIdentity(NodeId node, Random& random) {
  absl::StatusOr<StoredIdentity> stored = ReadIdentity(files_, path_, kNodeIdentityFile);
  if (absl::IsNotFound(stored.status())) {
    RETURN_IF_ERROR(MakeIdentity(node, random));
  } else {
    ASSIGN_OR_RETURN(identity_, std::move(stored));
    RETURN_IF_ERROR(CheckDataFolder(identity_, node, path_));
  }
  if (!HasEntry(files_, path_, kNextIdentityFile)) return absl::OkStatus();
  RETURN_IF_ERROR(files_.Remove(absl::StrCat(path_, "/", kNextIdentityFile)));
  return files_.SyncDirectory(path_);
}

absl::Status DataFolder::MakeIdentity(NodeId node, Random& random) {
  // As a blank node, it would continue this log with the entries of any cluster.
  if (HasMetadataLog(files_, path_)) return MissingIdentityError(path_);
  absl::StatusOr<StoredIdentity> next = ReadIdentity(files_, path_, kNextIdentityFile);
  if (!absl::IsNotFound(next.status())) {
    ASSIGN_OR_RETURN(identity_, std::move(next));
  }
  identity_.node = node;
  fresh_ = true;
  return TakeNewIncarnation(random);
}

absl::Status DataFolder::LoadWantedCluster() {
  const std::string file = absl::StrCat(path_, "/", kMetaProperties);
  const absl::StatusOr<std::string> bytes = storage::ReadWholeFile(files_, file);
  if (absl::IsNotFound(bytes.status())) return absl::OkStatus();
  RETURN_IF_ERROR(bytes.status());
  const absl::StatusOr<std::vector<Property>> properties = ParseProperties(*bytes);
  if (!properties.ok()) return ErrorAt(absl::StrCat(file, " "), properties.status());
  for (const Property& property : *properties) {
    if (property.key == "cluster.id") wanted_cluster_ = property.value;
  }
  if (wanted_cluster_.empty() || IsClusterId(wanted_cluster_)) return absl::OkStatus();
  return MakeError(
      Errc::kInvalidConfig,
      absl::StrCat(file, ": cluster.id is invalid; generate one with kafka-storage random-uuid"));
}

absl::Status DataFolder::TakeNewIncarnation(Random& random) {
  identity_.incarnation = Incarnation(random.Next() | 1);
  return SaveIdentity();
}

absl::StatusOr<std::string> DataFolder::MarkFenced() {
  return MarkFencedFiles(files_, path_, identity_.incarnation);
}

// Without the marker, which comes last, the next Open only removes the other file.
absl::Status DataFolder::MarkToJoin(const FormationProposal& proposal) {
  RETURN_IF_ERROR(
      storage::ReplaceFile(files_, absl::StrCat(path_, "/", kNextIdentityFile),
                           EncodeNodeIdentity({.node = identity_.node, .proposal = proposal})));
  return MarkFenced().status();
}

absl::Status DataFolder::StoreProposal(const FormationProposal& proposal) {
  identity_.proposal = proposal;
  if (Mutated(Mutation::kProposalNotStored)) return absl::OkStatus();
  return SaveIdentity();
}

absl::Status DataFolder::SaveIdentity() {
  return storage::ReplaceFile(files_, absl::StrCat(path_, "/", kNodeIdentityFile),
                              EncodeNodeIdentity(identity_));
}

}  // namespace garam
