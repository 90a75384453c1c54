// The requests of share groups (KIP-932) on one coordinator: heartbeats, the states of share
// partitions, and changes of start offsets. The group coordinator hosts the groups, because all
// group types share one namespace, one log and one set of limits.
//
// Each call responds once its records, and all earlier ones of the group, are committed.
//
// Threads:   the host's; completions run inside calls into the host.
// Ownership: the host owns the groups. It must outlive this object, as must what Env refers to.
// Errors:    kNotCoordinator; kCoordinatorLoading (retriable); kInvalidGroupId; kGroupNotFound,
//            also for a group of another type. While the host is read-only, changes of states fail
//            with kCoordinatorNotAvailable. Each method lists further errors.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/memory_budget.h"
#include "coordinator/groups/base/group_records.h"
#include "coordinator/groups/base/group_topics.h"
#include "coordinator/groups/share/share_group_types.h"

namespace garam {

class ShareGroup;

// The group coordinator's interface for a ShareCoordinator.
class ShareGroupHost {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;

  // Null if no group has this id. kGroupNotFound if it has another type.
  virtual absl::StatusOr<ShareGroup*> FindShareGroup(const std::string& group) const = 0;
  // Skips the groups that are being deleted or reloaded.
  virtual void ForEachShareGroup(
      absl::FunctionRef<void(const std::string& group, ShareGroup&)> visit) const = 0;
  // Null if nothing is stored of the group.
  virtual absl::StatusOr<const StoredShareStates*> CommittedShareStates(
      const std::string& group) const = 0;
  // Whether appends are acknowledged without being stored.
  virtual bool IsReadOnly() const = 0;

  // Checks that the limits allow one more group. kGroupFull.
  virtual absl::Status CheckRoom() const = 0;
  // Call it after a request has changed the group. `created` is the group if it is new, or null.
  virtual void OnShareGroupChanged(const std::string& group,
                                   std::unique_ptr<ShareGroup> created) = 0;
  // Appends `records` as one batch, if there are any. After a failure, the host reloads the group.
  virtual void AppendForGroup(const std::string& group, std::vector<GroupRecord> records,
                              StatusDone done) = 0;

 protected:
  ~ShareGroupHost() = default;
};

class ShareCoordinator {
 public:
  using StatusDone = ShareGroupHost::StatusDone;
  template <class Result>
  using Done = absl::AnyInvocable<void(absl::StatusOr<Result>) &&>;

  struct Env {
    const GroupLimits& limits;
    std::function<Moment()> now;
    std::function<std::shared_ptr<const GroupTopics>()> topics;
    // A group's effective settings. Unset: those of `limits`.
    std::function<ConsumerTimes(const std::string& group)> times;
    // Whether every broker can read updates of states. Unset: only whole states are stored.
    std::function<bool()> may_store_updates;
    const MemoryBudget* memory = nullptr;  // Null: no limit.
  };

  ShareCoordinator(Env env, ShareGroupHost& host) : env_(std::move(env)), host_(host) {}

  // As ShareGroup::Heartbeat. A member that joins creates the group if necessary.
  void Heartbeat(const std::string& group, const ShareHeartbeat& request,
                 Done<ShareHeartbeatResult> done);
  absl::StatusOr<DescribedShareGroup> Describe(const std::string& group) const;

  // As ShareBackend::Load. Also kUnknownTopicId and kGroupFull if the state has to be created.
  void LoadState(const SharePartitionKey& key, ShareOwner owner, Done<ShareState> done);
  // As ShareBackend::Store. Also kInvalidRequest for a malformed state, and kGroupFull.
  void StoreState(const SharePartitionKey& key, ShareOwner owner, int64_t sequence,
                  ShareState state, StatusDone done);
  // The committed states of a group, or null. Valid until the next call to the host.
  absl::StatusOr<const StoredShareStates*> StatesOf(const std::string& group) const {
    return host_.CommittedShareStates(group);
  }

  // Replaces the states by empty ones with these start offsets, and creates the group if necessary.
  // kGroupNotEmpty, kGroupFull.
  void AlterOffsets(const std::string& group, const ShareStarts& starts, StatusDone done);
  // Deletes all states of `topics`. One status per topic: kUnknownTopic if it has no state.
  // kGroupNotEmpty for the whole request.
  void DeleteOffsets(const std::string& group, const std::vector<TopicId>& topics,
                     Done<std::vector<absl::Status>> done);

  // For the host. Makes a group from its committed records.
  std::unique_ptr<ShareGroup> NewGroup(const std::string& group, ShareMembership membership = {},
                                       StoredShareStates states = {}) const;
  // For the host. Deletes the states of the topics that `is_deleted` names, in all groups.
  void DropStates(absl::FunctionRef<bool(const TopicId&)> is_deleted);

 private:
  enum class IfMissing : uint8_t { kFail, kCreate };

  // Calls `change(share_group, records)`, which returns a Status or a StatusOr, and passes its
  // result to `done` once the records are committed. A change that fails creates no group.
  template <class Change, class Callback>
  void ChangeGroup(const std::string& group, IfMissing if_missing, Change change, Callback done);
  // Appends `membership` in one batch, followed by `states` in as many batches as they need.
  void Append(const std::string& group, std::vector<GroupRecord> membership,
              std::vector<GroupRecord> states, StatusDone done);
  // Null if the partition has none.
  const StoredShareState* CommittedState(const SharePartitionKey& key) const;

  const Env env_;
  ShareGroupHost& host_;
};

}  // namespace garam
