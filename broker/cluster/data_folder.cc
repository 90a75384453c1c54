#include "broker/cluster/data_folder.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/fenced_files.h"
#include "common/mutation.h"
#include "common/properties.h"
#include "common/status.h"
#include "common/text_file.h"

namespace garam {
namespace {

constexpr char kMetaProperties[] = "meta.properties";  // Kafka's name.

// `why`, and what to do about it.
std::string WhyNotWritten(const absl::Status& why) {
  if (!absl::IsPermissionDenied(why)) return std::string(why.message());
  return absl::StrCat(why.message(), "; the broker runs as user ", geteuid(),
                      ", which must own the directory");
}

// Kafka writes these files when it runs; `kafka-storage format` alone does not. A directory in
// which a release of Garam has run remains Garam's.
absl::Status CheckNotKafkas(storage::FileSystem& files, const std::string& path) {
  const auto has = [&](const std::string& directory, std::string_view name) {
    const absl::StatusOr<std::vector<std::string>> names = files.List(directory);
    return names.ok() && std::ranges::count(*names, name) > 0;
  };
  if (has(path, kNodeIdentityFile)) return absl::OkStatus();
  if (!has(path, "recovery-point-offset-checkpoint") &&
      !has(path + "/__cluster_metadata-0", "quorum-state")) {
    return absl::OkStatus();
  }
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("log.dirs: ", path,
                                " contains data of Apache Kafka, which Garam cannot read and has "
                                "not changed: use an empty directory or a new volume"));
}

}  // namespace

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
  RETURN_IF_ERROR(folder->LoadWantedCluster());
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
  absl::StatusOr<std::string> text =
      storage::ReadWholeFile(files_, absl::StrCat(path_, "/", kNodeIdentityFile));
  if (text.ok()) {
    ASSIGN_OR_RETURN(identity_, DecodeNodeIdentity(*text));
    return CheckDataFolder(identity_, node, path_);
  }
  if (!absl::IsNotFound(text.status())) return text.status();
  identity_.node = node;
  fresh_ = true;
  return TakeNewIncarnation(random);
}

absl::Status DataFolder::LoadWantedCluster() {
  if (identity_.proposal) return absl::OkStatus();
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
