// GroupCoordinator's handling of share groups and of the states of their partitions.
#include <algorithm>
#include <iterator>
#include <utility>

#include "common/status.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/groups/share/share_group.h"

namespace garam {
namespace {

const StoredShareState* FindShareState(const GroupStore& store, const SharePartitionKey& key) {
  const GroupStore::Group* const group = store.Find(key.group);
  if (group == nullptr) return nullptr;
  const auto found = group->share_states.find({key.topic_id, key.partition});
  return found == group->share_states.end() ? nullptr : &found->second;
}

}  // namespace

std::unique_ptr<ShareGroup> GroupCoordinator::NewShareGroup(const std::string& group,
                                                            const GroupStore::Group* stored) const {
  const auto times = [this, group] {
    return env_.share_times ? env_.share_times(group) : ConsumerTimes(env_.limits.shares);
  };
  return std::make_unique<ShareGroup>(
      ShareGroup::Env{group, env_.limits, env_.topics, times, env_.memory},
      stored != nullptr && stored->share ? *stored->share : ShareMembership(),
      stored != nullptr ? stored->share_states : StoredShareStates(), env_.now());
}

absl::StatusOr<GroupCoordinator::Group*> GroupCoordinator::FindShareGroup(
    const std::string& group) const {
  ASSIGN_OR_RETURN(Group* const found, FindNamed(group));
  if (found == nullptr) return NoSuchGroup(group);
  if (!found->share) return WrongGroupType(group, "share");
  return found;
}

template <class Change, class Done>
void GroupCoordinator::ChangeShareGroup(const std::string& group, bool creates, Change change,
                                        Done done) {
  const absl::StatusOr<Group*> found = FindShareGroup(group);
  std::unique_ptr<ShareGroup> created;
  if (!found.ok()) {
    const bool is_missing =
        ErrcOf(found.status()) == Errc::kGroupNotFound && !groups_.contains(group);
    const absl::Status may_create = creates && is_missing ? CheckRoom() : found.status();
    if (!may_create.ok()) return std::move(done)(may_create);
    created = NewShareGroup(group, nullptr);
  }
  ShareGroupRecords records;
  auto result = change(created ? *created : *(*found)->share, records);
  if (!result.ok()) return std::move(done)(std::move(result));
  Group& entry = created ? Vacate(group, records.membership) : **found;
  if (created) {
    entry.share = std::move(created);
    entry.generation = ShareMembership::kFirstEpoch;
  }
  Settle(group);
  AppendWithShareStates(
      group, entry, std::move(records.membership), std::move(records.states),
      [result = std::move(result), done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok()) return std::move(done)(status);
        std::move(done)(std::move(result));
      });
}

void GroupCoordinator::AppendWithShareStates(const std::string& group, Group& entry,
                                             std::vector<GroupRecord> records,
                                             std::vector<GroupRecord> states, StatusDone then) {
  auto earlier = std::make_shared<absl::Status>();  // Batches complete in order.
  std::vector<std::vector<GroupRecord>> batches = SplitIntoBatches(std::move(states));
  for (std::vector<GroupRecord>& batch : batches) {
    std::ranges::move(batch, std::back_inserter(records));
    if (&batch == &batches.back()) break;
    AppendOf(group, entry, std::exchange(records, {}),
             [earlier](const absl::Status& status) { earlier->Update(status); });
  }
  AppendOf(group, entry, std::move(records),
           [earlier, then = std::move(then)](const absl::Status& status) mutable {
             std::move(then)(earlier->ok() ? status : *earlier);
           });
}

void GroupCoordinator::Heartbeat(const std::string& group, const ShareHeartbeat& request,
                                 ShareDone done) {
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.Heartbeat(request, env_.now(), records);
  };
  ChangeShareGroup(group, /*creates=*/request.epoch == kJoinEpoch, change, std::move(done));
}

absl::StatusOr<DescribedShareGroup> GroupCoordinator::DescribeShare(
    const std::string& group) const {
  ASSIGN_OR_RETURN(const Group* const found, FindShareGroup(group));
  return found->share->Describe();
}

void GroupCoordinator::LoadShareState(const SharePartitionKey& key, ShareOwner owner,
                                      ShareStateDone done) {
  if (in_memory_) return std::move(done)(OffsetsAreReadOnly());
  if (key.group.empty()) return std::move(done)(NoSuchGroup(key.group));
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.states().Load({key.topic_id, key.partition}, owner, *env_.topics(),
                               records.states);
  };
  ChangeShareGroup(key.group, /*creates=*/false, change, std::move(done));
}

// This is the hot path. It avoids Settle, which visits every member during a rebalance.
void GroupCoordinator::StoreShareState(const SharePartitionKey& key, ShareOwner owner,
                                       int64_t sequence, ShareState state, StatusDone done) {
  if (in_memory_) return std::move(done)(OffsetsAreReadOnly());
  const absl::StatusOr<Group*> found = Find(key.group);
  if (!found.ok()) return std::move(done)(found.status());
  if (*found == nullptr || !(*found)->share) return std::move(done)(ShareOwnerFenced());
  const bool may_update = env_.may_store_share_updates && env_.may_store_share_updates();
  const StoredShareState* const committed = may_update ? FindShareState(store_, key) : nullptr;
  std::vector<GroupRecord> records;
  absl::Status status = (*found)->share->states().Store(
      {key.topic_id, key.partition}, owner, sequence, std::move(state), committed, records);
  if (!status.ok()) return std::move(done)(std::move(status));
  if (records.size() <= 1) return AppendOf(key.group, **found, std::move(records), std::move(done));
  AppendWithShareStates(key.group, **found, {}, std::move(records), std::move(done));
}

absl::StatusOr<const StoredShareStates*> GroupCoordinator::ShareStatesOf(
    const std::string& group) const {
  if (!leads_) return NotCoordinator();
  const GroupStore::Group* const stored = store_.Find(group);
  return stored == nullptr ? nullptr : &stored->share_states;
}

void GroupCoordinator::AlterShareOffsets(const std::string& group, const ShareStarts& starts,
                                         StatusDone done) {
  if (in_memory_) return std::move(done)(OffsetsAreReadOnly());
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.AlterOffsets(starts, records);
  };
  ChangeShareGroup(group, /*creates=*/true, change, std::move(done));
}

void GroupCoordinator::DeleteShareOffsets(const std::string& group,
                                          const std::vector<TopicId>& topics, DeletedDone done) {
  if (in_memory_) return std::move(done)(OffsetsAreReadOnly());
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.DeleteOffsets(topics, records);
  };
  ChangeShareGroup(group, /*creates=*/false, change, std::move(done));
}

// The next round of expiration covers a group that is being reloaded.
void GroupCoordinator::DropShareStates(absl::FunctionRef<bool(const TopicId&)> is_deleted) {
  for (const auto& [name, entry] : groups_) {
    if (!entry->share || entry->deleting || entry->reloading) continue;
    std::vector<GroupRecord> tombstones;
    entry->share->states().DeleteIf(is_deleted, tombstones);
    if (tombstones.empty()) continue;
    AppendWithShareStates(name, *entry, {}, std::move(tombstones), [](const absl::Status&) {});
  }
}

}  // namespace garam
