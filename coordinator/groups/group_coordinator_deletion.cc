// GroupCoordinator's deletion and expiration of groups and offsets.
#include <utility>

#include "common/status.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/groups/offset_rules.h"
#include "proto/kafka/consumer_protocol.h"

namespace garam {

void GroupCoordinator::AppendInParts(std::vector<GroupRecord> records, StatusDone done) {
  struct Parts {
    StatusDone done;
    absl::Status status{};
    size_t left = 1;  // This call counts as one.
  };
  auto parts = std::make_shared<Parts>(Parts{std::move(done)});
  const auto finish = [parts](const absl::Status& status) {
    parts->status.Update(status);
    if (--parts->left == 0) std::move(parts->done)(std::move(parts->status));
  };
  for (std::vector<GroupRecord>& part : SplitIntoBatches(std::move(records))) {
    ++parts->left;
    Append(std::move(part), finish);
  }
  finish(absl::OkStatus());
}

void GroupCoordinator::DeleteGroup(const std::string& group, StatusDone done) {
  if (in_memory_) return std::move(done)(OffsetsAreReadOnly());
  const absl::StatusOr<Group*> found = Find(group);
  if (!found.ok()) return std::move(done)(found.status());
  if (*found == nullptr) return std::move(done)(NoSuchGroup(group));
  if (!(*found)->empty()) {
    return std::move(done)(GroupHasMembers());
  }
  std::vector<GroupRecord> records;
  const GroupStore::Group* const stored = store_.Find(group);
  if (stored != nullptr) {
    if (!stored->pending.empty()) return std::move(done)(TransactionCommits(Errc::kGroupNotEmpty));
    for (const auto& [partition, offset] : stored->offsets) {
      records.push_back(OffsetTombstone(group, partition));
    }
  }
  // The first record of a classic group may not be committed yet.
  if ((*found)->classic || (stored != nullptr && stored->classic))
    records.push_back(MetadataTombstone(group));
  if (const AssignedGroup* assigned = (*found)->assigned()) assigned->AddTombstones(records);
  (*found)->deleting = true;
  auto finish = [this, group, leadership = leadership_,
                 done = std::move(done)](absl::Status status) mutable {
    const auto entry = groups_.find(group);
    const bool still_leads = leadership == leadership_ && entry != groups_.end();
    if (still_leads && status.ok()) {
      Erase(group);
      Settle(group);  // Offsets that were in flight are not deleted.
    } else if (still_leads) {
      entry->second->deleting = false;
      Reload(group);  // The tombstones may still commit.
    }
    std::move(done)(std::move(status));
  };
  AppendInParts(std::move(records), std::move(finish));
}

void GroupCoordinator::DeleteOffsets(const std::string& group,
                                     const std::vector<TopicPartition>& partitions,
                                     DeletedDone done) {
  if (in_memory_) return std::move(done)(OffsetsAreReadOnly());
  const absl::StatusOr<Group*> found = FindNamed(group);
  if (!found.ok()) return std::move(done)(found.status());
  if (*found == nullptr) return std::move(done)(NoSuchGroup(group));
  const Group& entry = **found;
  if (!entry.CommitsOffsets()) return std::move(done)(WrongGroupType(group, "consumer"));
  if (entry.classic && !entry.empty() &&
      entry.classic->protocol_type() != kafka::kConsumerProtocolType) {
    return std::move(done)(GroupHasMembers());
  }
  std::vector<absl::Status> statuses;
  std::vector<GroupRecord> records;
  const GroupStore::Group* const stored = store_.Find(group);
  for (const TopicPartition& partition : partitions) {
    if (SubscribesTo(entry, partition.first)) {
      statuses.push_back(
          MakeError(Errc::kGroupSubscribed, "a consumer of the group is subscribed to the topic"));
      continue;
    }
    if (HasPending(group, partition)) {
      statuses.push_back(TransactionCommits(Errc::kGroupSubscribed));
      continue;
    }
    statuses.push_back(absl::OkStatus());
    if (stored != nullptr && stored->offsets.contains(partition)) {
      records.push_back(OffsetTombstone(group, partition));
    }
  }
  AppendInParts(std::move(records), [statuses = std::move(statuses),
                                     done = std::move(done)](absl::Status status) mutable {
    if (!status.ok()) return std::move(done)(std::move(status));
    std::move(done)(std::move(statuses));
  });
}

void GroupCoordinator::DropTopic(const std::string& topic, const TopicId& id) {
  if (!leads_) return;
  AppendInParts(OffsetsOfDeletedTopic(store_, topic, id), [](const absl::Status&) {});
  shares_.DropStates([&id](const TopicId& other) { return other == id; });
}

std::vector<GroupRecord> GroupCoordinator::Expired(const std::string& group,
                                                   const GroupStore::Group& stored,
                                                   int64_t now_ms) const {
  const Group& entry = *groups_.at(group);
  const ClassicGroup* const classic = entry.classic.get();
  if (classic != nullptr && !classic->empty()) {
    const bool consumers = classic->protocol_type() == kafka::kConsumerProtocolType;
    if (!consumers || classic->state() != ClassicGroup::State::kStable) return {};
  }
  const bool was_joined =
      classic != nullptr && classic->empty() && !classic->protocol_type().empty();
  const auto is_subscribed = [&entry](const std::string& topic) {
    return !entry.empty() && SubscribesTo(entry, topic);
  };
  return ExpiredOffsets(
      group, stored,
      {.now_ms = now_ms,
       .retention = env_.limits.offsets_retention,
       .empty_since_ms = was_joined ? std::optional(classic->state_since_ms()) : std::nullopt,
       .is_subscribed = is_subscribed,
       .topics = *env_.topics()});
}

void GroupCoordinator::Expire() {
  if (!leads_) return;
  const int64_t now_ms = env_.now().wall_ms;
  std::vector<std::string> over;
  for (const auto& [name, stored] : store_.groups()) {
    if (!groups_.contains(name)) Settle(name);  // Its first commit has not completed yet.
    const Group& group = *groups_.at(name);
    if (group.deleting || group.reloading) continue;
    std::vector<GroupRecord> records = Expired(name, stored, now_ms);
    const bool all = records.size() == stored.offsets.size() && stored.pending.empty();
    if (all && group.IsUnused()) {
      over.push_back(name);
    } else {
      AppendInParts(std::move(records), [](const absl::Status&) {});
    }
  }
  std::vector<std::string> without_rows;
  for (const auto& [name, group] : groups_) {
    if (store_.Find(name) != nullptr || group->IsPermanent()) continue;
    // A group has had members and no rows if all of its appends failed.
    (group->empty() && group->current() > 0 ? over : without_rows).push_back(name);
  }
  for (const std::string& name : over) DeleteGroup(name, [](const absl::Status&) {});
  for (const std::string& name : without_rows) Settle(name);
  // A topic may have been deleted while no broker coordinated these groups.
  shares_.DropStates([topics = env_.topics()](const TopicId& id) { return !topics->NameOf(id); });
}

}  // namespace garam
