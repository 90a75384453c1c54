// GroupCoordinator as the host of a ShareCoordinator.
#include <utility>

#include "common/check.h"
#include "common/status.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/groups/share/share_group.h"

namespace garam {

absl::StatusOr<ShareGroup*> GroupCoordinator::FindShareGroup(const std::string& group) const {
  ASSIGN_OR_RETURN(const Group* const found, Find(group));
  if (found == nullptr) return nullptr;
  if (!found->share) return WrongGroupType(group, "share");
  return found->share.get();
}

void GroupCoordinator::ForEachShareGroup(
    absl::FunctionRef<void(const std::string& group, ShareGroup&)> visit) const {
  for (const auto& [name, entry] : groups_) {
    if (entry->share && !entry->deleting && !entry->reloading) visit(name, *entry->share);
  }
}

absl::StatusOr<const StoredShareStates*> GroupCoordinator::CommittedShareStates(
    const std::string& group) const {
  if (!leads_) return NotCoordinator();
  const GroupStore::Group* const stored = store_.Find(group);
  return stored == nullptr ? nullptr : &stored->share_states;
}

void GroupCoordinator::OnShareGroupChanged(const std::string& group,
                                           std::unique_ptr<ShareGroup> created) {
  if (created) {
    const auto [entry, is_new] = groups_.emplace(group, std::make_unique<Group>());
    GARAM_CHECK(is_new, "a share group replaces no other group");
    entry->second->share = std::move(created);
    entry->second->generation = ShareMembership::kFirstEpoch;
  }
  Settle(group);
}

void GroupCoordinator::AppendForGroup(const std::string& group, std::vector<GroupRecord> records,
                                      StatusDone done) {
  const auto found = groups_.find(group);
  // The failure of an earlier batch of the same change may have removed the group.
  if (found == groups_.end()) return std::move(done)(Reading());
  AppendOf(group, *found->second, std::move(records), std::move(done));
}

}  // namespace garam
