#include "coordinator/groups/group_store.h"

#include <tuple>
#include <utility>
#include <variant>

#include "absl/hash/hash.h"
#include "common/check.h"
#include "common/status.h"
#include "coordinator/groups/base/group_memory.h"
#include "coordinator/groups/consumer/consumer_records.h"
#include "coordinator/groups/share/share_records.h"
#include "coordinator/groups/streams/streams_records.h"

namespace garam {

namespace {

size_t StoredBytes(const GroupRecord& record) {
  return kGroupEntryBytes + record.key.size() + (record.value ? record.value->size() : 0);
}

// A task is three numbers in these two records together, and nodes of several maps in memory.
size_t TaskBytes(const GroupRecordKey& key, const Bytes& value) {
  const bool has_tasks =
      std::holds_alternative<kafka::StreamsGroupTargetAssignmentMemberKey>(key) ||
      std::holds_alternative<kafka::StreamsGroupCurrentMemberAssignmentKey>(key);
  return has_tasks ? value.size() / sizeof(int32_t) * kTaskBytes / 3 : 0;
}

// The coordinator has a second copy of each share state, which includes uncommitted changes.
size_t ShareCopyBytes(const GroupRecordKey& key, const Bytes& value) {
  if (std::holds_alternative<kafka::SharePartitionUpdateKey>(key)) return value.size();
  if (!std::holds_alternative<kafka::SharePartitionStateKey>(key)) return 0;
  return kGroupEntryBytes + value.size();
}

}  // namespace

absl::Status GroupStore::Apply(const GroupRecord& record, uint64_t place) {
  ASSIGN_OR_RETURN(const GroupRecordKey parsed, ParseKey(record.key));
  Count(record, parsed);
  if (const auto* key = std::get_if<kafka::OffsetCommitKey>(&parsed)) {
    const TopicPartition partition{key->topic, key->partition};
    DropPending({key->group, partition}, place);
    if (record.value) {
      ASSIGN_OR_RETURN(groups_[key->group].offsets[partition], ParseOffset(*record.value));
    } else if (const auto found = groups_.find(key->group); found != groups_.end()) {
      found->second.offsets.erase(partition);
      Drop(key->group);
    }
  } else if (const auto* group = std::get_if<kafka::GroupMetadataKey>(&parsed)) {
    if (record.value) {
      ASSIGN_OR_RETURN(groups_[group->group].classic, ParseMetadata(*record.value));
    } else if (const auto found = groups_.find(group->group); found != groups_.end()) {
      found->second.classic.reset();
      Drop(group->group);
    }
  } else if (const std::string* const consumers = ConsumerGroupOf(parsed)) {
    return ApplyTo<kafka::ConsumerGroupMetadataKey>(&Group::consumer, *consumers, parsed,
                                                    record.value);
  } else if (const std::string* const streams = StreamsGroupOf(parsed)) {
    return ApplyTo<kafka::StreamsGroupMetadataKey>(&Group::streams, *streams, parsed, record.value);
  } else if (const auto* state = std::get_if<kafka::SharePartitionStateKey>(&parsed)) {
    return ApplyShareState(*state, record.value);
  } else if (const auto* update = std::get_if<kafka::SharePartitionUpdateKey>(&parsed)) {
    if (record.value) return UpdateShareState(*update, *record.value);
  } else if (const std::string* const share = ShareGroupOf(parsed)) {
    return ApplyTo<kafka::ShareGroupMetadataKey>(&Group::share, *share, parsed, record.value);
  }
  return absl::OkStatus();
}

absl::Status GroupStore::ApplyPending(const GroupRecord& record, int64_t producer_id) {
  ASSIGN_OR_RETURN(const GroupRecordKey parsed, ParseKey(record.key));
  const auto* const key = std::get_if<kafka::OffsetCommitKey>(&parsed);
  if (key == nullptr || !record.value) return Apply(record);  // No transaction writes others.
  RETURN_IF_ERROR(ParseOffset(*record.value).status());
  const Row row{key->group, {key->topic, key->partition}};
  TakePending(row, producer_id);
  groups_[row.first].pending[row.second].push_back({producer_id, ++last_place_, record});
  groups_[row.first].transactional = true;
  open_[producer_id].insert(row);
  bytes_ += StoredBytes(record);
  return absl::OkStatus();
}

std::set<std::string> GroupStore::EndTransaction(int64_t producer_id, TransactionResult result) {
  std::set<std::string> groups;
  const auto open = open_.find(producer_id);
  if (open == open_.end()) return groups;
  const std::set<Row> rows = std::move(open->second);
  open_.erase(open);
  for (const Row& row : rows) {
    const std::optional<PendingOffset> pending = TakePending(row, producer_id);
    // It has been read before, so it can be.
    if (pending && result == TransactionResult::kCommit) {
      Apply(pending->record, pending->place).IgnoreError();
    }
    Drop(row.first);
    groups.insert(row.first);
  }
  return groups;
}

// Nothing when a later record has taken its place.
std::optional<GroupStore::PendingOffset> GroupStore::TakePending(const Row& row,
                                                                 int64_t producer_id) {
  std::optional<PendingOffset> taken;
  const auto group = groups_.find(row.first);
  if (group == groups_.end()) return taken;
  const auto at = group->second.pending.find(row.second);
  if (at == group->second.pending.end()) return taken;
  std::erase_if(at->second, [&](PendingOffset& pending) {
    if (pending.producer_id != producer_id) return false;
    GARAM_CHECK(bytes_ >= StoredBytes(pending.record));
    bytes_ -= StoredBytes(pending.record);
    taken = std::move(pending);
    return true;
  });
  if (at->second.empty()) group->second.pending.erase(at);
  return taken;
}

// A record at the place `before` counts.
void GroupStore::DropPending(const Row& row, uint64_t before) {
  const GroupStore::Group* const group = Find(row.first);
  if (group == nullptr || !group->pending.contains(row.second)) return;
  std::vector<int64_t> producers;
  for (const PendingOffset& pending : group->pending.at(row.second)) {
    if (pending.place < before) producers.push_back(pending.producer_id);
  }
  for (const int64_t producer : producers) TakePending(row, producer);
}

template <class GroupKey, class State>
absl::Status GroupStore::ApplyTo(std::optional<State> Group::* kind, const std::string& group,
                                 const GroupRecordKey& key, const std::optional<Bytes>& value) {
  if (value) {
    std::optional<State>& state = groups_[group].*kind;
    if (!state) state.emplace();
    return ApplyRecord(key, value, *state);
  }
  const auto found = groups_.find(group);
  if (found == groups_.end() || !(found->second.*kind)) return absl::OkStatus();
  std::optional<State>& state = found->second.*kind;
  if (!std::holds_alternative<GroupKey>(key)) return ApplyRecord(key, value, *state);
  state.reset();
  Drop(group);
  return absl::OkStatus();
}

absl::Status GroupStore::ApplyShareState(const kafka::SharePartitionStateKey& key,
                                         const std::optional<Bytes>& value) {
  const TopicIdPartition partition{key.topic_id, key.partition};
  if (value) {
    ASSIGN_OR_RETURN(StoredShareState parsed, ParseShareState(*value));
    groups_[key.group_id].share_states[partition] = std::move(parsed);
  } else if (const auto found = groups_.find(key.group_id); found != groups_.end()) {
    found->second.share_states.erase(partition);
    Drop(key.group_id);
  }
  return absl::OkStatus();
}

// The state is missing if compaction has removed it, because a later record replaces it.
absl::Status GroupStore::UpdateShareState(const kafka::SharePartitionUpdateKey& key,
                                          const Bytes& value) {
  const auto group = groups_.find(key.group_id);
  if (group == groups_.end()) return absl::OkStatus();
  const auto state = group->second.share_states.find({key.topic_id, key.partition});
  if (state == group->second.share_states.end()) return absl::OkStatus();
  return ApplyShareUpdate(value, state->second);
}

void GroupStore::ForEachShareState(
    absl::FunctionRef<void(const SharePartitionKey&, const ShareState&)> visit) const {
  for (const auto& [name, group] : groups_) {
    if (group.share_states.empty()) continue;
    SharePartitionKey key{name};
    for (const auto& [partition, stored] : group.share_states) {
      std::tie(key.topic_id, key.partition) = partition;
      visit(key, stored.state);
    }
  }
}

void GroupStore::Count(const GroupRecord& record, const GroupRecordKey& key) {
  const size_t row = absl::HashOf(record.key.view());
  if (const auto before = row_bytes_.find(row); before != row_bytes_.end()) {
    GARAM_CHECK(bytes_ >= before->second);
    bytes_ -= before->second;
    row_bytes_.erase(before);
  }
  if (!record.value) return;
  const size_t now =
      StoredBytes(record) + TaskBytes(key, *record.value) + ShareCopyBytes(key, *record.value);
  row_bytes_[row] = static_cast<uint32_t>(now);
  bytes_ += now;
}

void GroupStore::Drop(const std::string& group) {
  const auto found = groups_.find(group);
  if (found != groups_.end() && found->second.empty()) groups_.erase(found);
}

const GroupStore::Group* GroupStore::Find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

}  // namespace garam
