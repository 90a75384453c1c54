#include "broker/cluster/directory/lost_rows.h"

#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/status.h"
#include "raft/configuration.h"
#include "storage/log/hard_state_store.h"
#include "storage/log/log.h"
#include "storage/log/log_identity.h"
#include "storage/log/log_recovery.h"

namespace garam {
namespace {

constexpr int32_t kIndexIntervalBytes = 4096;

// The members of group 0 by the latest configuration in its segments; empty when that is only what
// the node was founded with.
absl::StatusOr<raft::Configuration> MetadataMembers(storage::FileSystem& files,
                                                    storage::KvStore& kv,
                                                    const DataFolder& folder) {
  const storage::LogIdentity identity{kMetadataGroup, "__cluster_metadata", 0, TopicId{}};
  const std::string dir = folder.path() + "/" + storage::LogFolderName(identity);
  if (absl::IsNotFound(files.List(dir).status())) return raft::Configuration();
  storage::LogRecovery recovery(files, kv, kMetadataGroup, dir, kIndexIntervalBytes);
  ASSIGN_OR_RETURN(const storage::RecoveredLog log, recovery.Run());
  if (log.configurations.empty()) return raft::Configuration();
  return raft::Configuration::Decode(log.configurations.back().payload);
}

// Whether the node is its cluster's only member.
absl::StatusOr<bool> IsAlone(storage::FileSystem& files, storage::KvStore& kv,
                             const DataFolder& folder) {
  const StoredIdentity& self = folder.identity();
  if (!self.proposal) return false;
  ASSIGN_OR_RETURN(const raft::Configuration members, MetadataMembers(files, kv, folder));
  if (members.empty()) {
    const std::vector<FormationVoter>& founders = self.proposal->voters;
    return founders.size() == 1 && founders.front().incarnation == self.incarnation;
  }
  const bool only_voter = members.VoterNodes() == std::vector<NodeId>{self.node};
  if (only_voter && !members.learners.empty()) {
    return MakeError(
        Errc::kStorage,
        absl::StrCat(
            folder.kv_path(),
            " is lost, and it held the term and vote of the cluster's only "
            "metadata voter; restore that directory, or run `garam cluster recover --lost ",
            self.node.value(),
            "` against another broker and then give this node a new data directory. Keep the old "
            "one: it may have the only copy of some records"));
  }
  return only_voter;
}

}  // namespace

absl::StatusOr<std::unique_ptr<storage::KvStore>> OpenRows(storage::FileSystem& files,
                                                           const DataFolder& folder,
                                                           const OpenStore& open) {
  const std::string dir = folder.kv_path();
  absl::StatusOr<std::unique_ptr<storage::KvStore>> store = open(dir);
  if (!storage::IsDamaged(store.status())) return store;
  const std::string aside = storage::AsideFolder(dir);
  LogError("{}; moving the corrupt store to {}", std::string(store.status().message()), aside);
  RETURN_IF_ERROR(files.RemoveTree(aside));
  RETURN_IF_ERROR(files.Rename(dir, aside));
  RETURN_IF_ERROR(files.SyncDirectory(folder.path()));
  return open(dir);
}

absl::Status CheckForLostRows(storage::FileSystem& files, storage::KvStore& kv, DataFolder& folder,
                              Random& random) {
  storage::HardStateStore store(kv);
  ASSIGN_OR_RETURN(const std::optional<storage::RowsOwner> owner, store.LoadOwner());
  if (owner && owner->incarnation == folder.identity().incarnation) return absl::OkStatus();
  if (folder.fresh()) return store.SaveOwner({folder.identity().incarnation, false});
  ASSIGN_OR_RETURN(const bool alone, IsAlone(files, kv, folder));
  if (!alone) RETURN_IF_ERROR(folder.TakeNewIncarnation(random));
  LogError("{} is lost or belongs to another node: recovering the logs from their segments{}",
           folder.kv_path(), alone ? "" : "; this node rejoins its partitions as a new replica");
  return store.SaveOwner({folder.identity().incarnation, true});
}

}  // namespace garam
