#include "coordinator/groups/share/share_coordinator.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/status.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/share/share_group.h"

namespace garam {

std::unique_ptr<ShareGroup> ShareCoordinator::NewGroup(const std::string& group,
                                                       ShareMembership membership,
                                                       StoredShareStates states) const {
  const auto times = [this, group] {
    return env_.times ? env_.times(group) : ConsumerTimes(env_.limits.shares);
  };
  return std::make_unique<ShareGroup>(
      ShareGroup::Env{group, env_.limits, env_.topics, times, env_.memory}, std::move(membership),
      std::move(states), env_.now());
}

template <class Change, class Callback>
void ShareCoordinator::ChangeGroup(const std::string& group, IfMissing if_missing, Change change,
                                   Callback done) {
  if (group.empty()) return std::move(done)(EmptyGroupId());
  const absl::StatusOr<ShareGroup*> found = host_.FindShareGroup(group);
  if (!found.ok()) return std::move(done)(found.status());
  std::unique_ptr<ShareGroup> created;
  if (*found == nullptr) {
    const absl::Status may_create =
        if_missing == IfMissing::kCreate ? host_.CheckRoom() : NoSuchGroup(group);
    if (!may_create.ok()) return std::move(done)(may_create);
    created = NewGroup(group);
  }
  ShareGroupRecords records;
  auto result = change(created ? *created : **found, records);
  if (!result.ok()) return std::move(done)(std::move(result));
  host_.OnShareGroupChanged(group, std::move(created));
  Append(group, std::move(records.membership), std::move(records.states),
         [result = std::move(result), done = std::move(done)](const absl::Status& status) mutable {
           if (!status.ok()) return std::move(done)(status);
           std::move(done)(std::move(result));
         });
}

void ShareCoordinator::Append(const std::string& group, std::vector<GroupRecord> membership,
                              std::vector<GroupRecord> states, StatusDone done) {
  auto earlier = std::make_shared<absl::Status>();  // Batches complete in order.
  std::vector<GroupRecord> records = std::move(membership);
  std::vector<std::vector<GroupRecord>> batches = SplitIntoBatches(std::move(states));
  for (std::vector<GroupRecord>& batch : batches) {
    std::ranges::move(batch, std::back_inserter(records));
    if (&batch == &batches.back()) break;
    host_.AppendForGroup(group, std::exchange(records, {}),
                         [earlier](const absl::Status& status) { earlier->Update(status); });
  }
  host_.AppendForGroup(group, std::move(records),
                       [earlier, done = std::move(done)](const absl::Status& status) mutable {
                         std::move(done)(earlier->ok() ? status : *earlier);
                       });
}

void ShareCoordinator::Heartbeat(const std::string& group, const ShareHeartbeat& request,
                                 Done<ShareHeartbeatResult> done) {
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.Heartbeat(request, env_.now(), records);
  };
  ChangeGroup(group, request.epoch == kJoinEpoch ? IfMissing::kCreate : IfMissing::kFail, change,
              std::move(done));
}

absl::StatusOr<DescribedShareGroup> ShareCoordinator::Describe(const std::string& group) const {
  if (group.empty()) return EmptyGroupId();
  ASSIGN_OR_RETURN(const ShareGroup* const found, host_.FindShareGroup(group));
  if (found == nullptr) return NoSuchGroup(group);
  return found->Describe();
}

void ShareCoordinator::LoadState(const SharePartitionKey& key, ShareOwner owner,
                                 Done<ShareState> done) {
  if (host_.IsReadOnly()) return std::move(done)(OffsetsAreReadOnly());
  if (key.group.empty()) return std::move(done)(NoSuchGroup(key.group));
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.states().Load({key.topic_id, key.partition}, owner, *env_.topics(),
                               records.states);
  };
  ChangeGroup(key.group, IfMissing::kFail, change, std::move(done));
}

// This is the hot path. It avoids OnShareGroupChanged, which visits every member during a
// rebalance.
void ShareCoordinator::StoreState(const SharePartitionKey& key, ShareOwner owner, int64_t sequence,
                                  ShareState state, StatusDone done) {
  if (host_.IsReadOnly()) return std::move(done)(OffsetsAreReadOnly());
  const absl::StatusOr<ShareGroup*> found = host_.FindShareGroup(key.group);
  if (!found.ok() && ErrcOf(found.status()) != Errc::kGroupNotFound) {
    return std::move(done)(found.status());
  }
  if (!found.ok() || *found == nullptr) return std::move(done)(ShareOwnerFenced());
  const bool may_update = env_.may_store_updates && env_.may_store_updates();
  std::vector<GroupRecord> records;
  absl::Status status =
      (*found)->states().Store({key.topic_id, key.partition}, owner, sequence, std::move(state),
                               may_update ? CommittedState(key) : nullptr, records);
  if (!status.ok()) return std::move(done)(std::move(status));
  if (records.size() > 1) return Append(key.group, {}, std::move(records), std::move(done));
  host_.AppendForGroup(key.group, std::move(records), std::move(done));
}

const StoredShareState* ShareCoordinator::CommittedState(const SharePartitionKey& key) const {
  const StoredShareStates* const states = StatesOf(key.group).value_or(nullptr);
  if (states == nullptr) return nullptr;
  const auto found = states->find({key.topic_id, key.partition});
  return found == states->end() ? nullptr : &found->second;
}

void ShareCoordinator::AlterOffsets(const std::string& group, const ShareStarts& starts,
                                    StatusDone done) {
  if (host_.IsReadOnly()) return std::move(done)(OffsetsAreReadOnly());
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.AlterOffsets(starts, records);
  };
  ChangeGroup(group, IfMissing::kCreate, change, std::move(done));
}

void ShareCoordinator::DeleteOffsets(const std::string& group, const std::vector<TopicId>& topics,
                                     Done<std::vector<absl::Status>> done) {
  if (host_.IsReadOnly()) return std::move(done)(OffsetsAreReadOnly());
  const auto change = [&](ShareGroup& share, ShareGroupRecords& records) {
    return share.DeleteOffsets(topics, records);
  };
  ChangeGroup(group, IfMissing::kFail, change, std::move(done));
}

// The next round of expiration covers a group that is being reloaded.
void ShareCoordinator::DropStates(absl::FunctionRef<bool(const TopicId&)> is_deleted) {
  host_.ForEachShareGroup([&](const std::string& group, ShareGroup& share) {
    std::vector<GroupRecord> tombstones;
    share.states().DeleteIf(is_deleted, tombstones);
    if (!tombstones.empty()) Append(group, {}, std::move(tombstones), [](const absl::Status&) {});
  });
}

}  // namespace garam
