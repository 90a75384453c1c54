// What the Raft groups of one broker must not forget: term and vote of many groups in one synced
// write, and the rows that say whose log may have lost its tail.
//
// Threads:   any; every call blocks: run it on the BlockingPool.
// Ownership: `kv` must outlive the store.
// Errors:    Errc::kStorage; kDataLoss with one clear line for a row of an unknown format.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/types/hard_state.h"
#include "storage/kv/kv_store.h"

namespace garam::storage {

// In the place of a boot id, and equal to none: the log was damaged and began anew.
inline constexpr char kDamagedLog[] = "damaged";

// Who wrote the rows of a store.
struct RowsOwner {
  Incarnation incarnation;
  // They begin after earlier ones were lost: what lies in the folders may be older than they.
  // 729dd57 deletes logs without a row of their replica unless this is set.
  bool rebuilt = false;
};

class HardStateStore {
 public:
  explicit HardStateStore(KvStore& kv) : kv_(kv) {}

  // On stable storage on return, all of them or none.
  absl::Status Save(const std::vector<std::pair<RaftGroupId, HardState>>& states,
                    const std::vector<std::pair<RaftGroupId, WitnessState>>& witnesses = {});
  // Nothing for a group that never saved one.
  absl::StatusOr<std::optional<HardState>> Load(RaftGroupId group);
  absl::StatusOr<std::optional<WitnessState>> LoadWitness(RaftGroupId group);
  // Not synced: the groups are deleted, and their ids are never used again.
  absl::Status RemoveWitnesses(const std::vector<RaftGroupId>& groups);

  // Synced before the group's first answer that counts a written-only entry. `boot_id` names
  // this run of the machine.
  absl::Status SaveUnflushed(const std::vector<RaftGroupId>& groups, const std::string& boot_id);
  // Taken away when the log is fully flushed. Without `sync`, a power loss may restore the flag,
  // and the replica then has to catch up with a leader before it votes.
  absl::Status ClearUnflushed(const std::vector<RaftGroupId>& groups, bool sync = false);
  // The boot id of the group's row, if it has one: another one than now means doubt.
  absl::StatusOr<std::optional<std::string>> LoadUnflushed(RaftGroupId group);

  // Which of the group's replicas that this node had, one after the other, the log belongs to: the
  // index of the command that brought it in, or one more when it has left. Nothing: not known. One
  // that was made with its group needs no row, and others may have lost theirs.
  absl::Status SaveSince(RaftGroupId group, LogIndex since);
  absl::StatusOr<std::optional<LogIndex>> LoadSince(RaftGroupId group);

  // Durable on return. Nothing for a store that is new.
  absl::Status SaveOwner(const RowsOwner& owner);
  absl::StatusOr<std::optional<RowsOwner>> LoadOwner();
  // Keeps releases before 0.2.0, which would ignore an append journal, from starting. Durable on
  // return.
  absl::Status SetUsesJournal(bool uses);

  // Forgets a deleted group; durable on return.
  absl::Status Remove(RaftGroupId group);

 private:
  KvStore& kv_;
};

}  // namespace garam::storage
