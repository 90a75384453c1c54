#include "coordinator/groups/share/share_records.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <variant>

#include "common/status.h"
#include "coordinator/groups/base/record_codec.h"

namespace garam {
namespace {

Bytes ShareEpochKey(const std::string& group) {
  return EncodeGroupKey<kafka::ShareGroupMetadataKey>(kShareGroupKind, group);
}

Bytes ShareTargetEpochKey(const std::string& group) {
  return EncodeGroupKey<kafka::ShareGroupTargetAssignmentMetadataKey>(kShareTargetKind, group);
}

Bytes ShareMemberKey(const std::string& group, const std::string& member) {
  return EncodeMemberKey<kafka::ShareGroupMemberMetadataKey>(kShareMemberKind, group, member);
}

Bytes ShareTargetKey(const std::string& group, const std::string& member) {
  return EncodeMemberKey<kafka::ShareGroupTargetAssignmentMemberKey>(kShareTargetMemberKind, group,
                                                                     member);
}

Bytes ShareAssignmentKey(const std::string& group, const std::string& member) {
  return EncodeMemberKey<kafka::ShareGroupCurrentMemberAssignmentKey>(kShareAssignmentKind, group,
                                                                      member);
}

Bytes ShareStateKey(const std::string& group, const TopicIdPartition& partition) {
  return EncodeRecordKey(kShareStateKind,
                         kafka::SharePartitionStateKey{group, partition.first, partition.second});
}

template <class Row>
TopicPartitions SharePartitionsOf(std::vector<Row> rows) {
  TopicPartitions partitions;
  for (Row& row : rows) {
    std::ranges::sort(row.partitions);
    partitions[row.topic_id] = std::move(row.partitions);
  }
  return partitions;
}

Bytes ShareUpdateKey(const std::string& group, const TopicIdPartition& partition, int32_t number) {
  return EncodeRecordKey(kShareUpdateKind, kafka::SharePartitionUpdateKey{
                                               group, partition.first, partition.second, number});
}

template <class Row>
void AddRangeRow(const DeliveryRange& range, std::vector<Row>& rows) {
  rows.push_back({range.first.value(), range.last.value(), static_cast<int8_t>(range.state),
                  range.delivery_count, range.rejected});
}

template <class Row>
DeliveryRange RangeOfRow(const Row& row) {
  return {Offset(row.first_offset), Offset(row.last_offset),
          static_cast<DeliveryState>(row.delivery_state), row.delivery_count, row.rejected};
}

// In units of one stored range.
size_t SizeOfUpdate(const kafka::SharePartitionUpdateValue& update) {
  constexpr size_t kFixedPart = 3;
  return kFixedPart + update.added.size() + update.removed.size() / 2;
}

bool IsStorableDeliveryState(DeliveryState state) {
  return state == DeliveryState::kAvailable || state == DeliveryState::kArchiving ||
         IsFinished(state);
}

// Applies the value of each record type.
struct ShareValueApplier {
  ShareMembership& group;
  const Bytes& value;

  absl::Status operator()(const kafka::ShareGroupMetadataKey&) const {
    ASSIGN_OR_RETURN(const auto stored, DecodeRecordValue<kafka::ShareGroupMetadataValue>(value));
    group.epoch = stored.epoch;
    group.topics_hash = stored.metadata_hash;
    return absl::OkStatus();
  }
  absl::Status operator()(const kafka::ShareGroupMemberMetadataKey& key) const {
    ASSIGN_OR_RETURN(auto stored, DecodeRecordValue<kafka::ShareGroupMemberMetadataValue>(value));
    std::ranges::sort(stored.subscribed_topic_names);
    group.members[key.member_id].facts = {std::move(stored.rack_id), std::move(stored.client_id),
                                          std::move(stored.client_host),
                                          std::move(stored.subscribed_topic_names)};
    return absl::OkStatus();
  }
  absl::Status operator()(const kafka::ShareGroupTargetAssignmentMetadataKey&) const {
    ASSIGN_OR_RETURN(const auto stored,
                     DecodeRecordValue<kafka::ShareGroupTargetAssignmentMetadataValue>(value));
    group.assignment_epoch = stored.assignment_epoch;
    group.assigned_at_ms = stored.assignment_timestamp;
    return absl::OkStatus();
  }
  absl::Status operator()(const kafka::ShareGroupTargetAssignmentMemberKey& key) const {
    ASSIGN_OR_RETURN(auto stored,
                     DecodeRecordValue<kafka::ShareGroupTargetAssignmentMemberValue>(value));
    group.target[key.member_id] = SharePartitionsOf(std::move(stored.topic_partitions));
    return absl::OkStatus();
  }
  absl::Status operator()(const kafka::ShareGroupCurrentMemberAssignmentKey& key) const {
    ASSIGN_OR_RETURN(auto stored,
                     DecodeRecordValue<kafka::ShareGroupCurrentMemberAssignmentValue>(value));
    // In a compacted log, this record may precede the member's metadata.
    ShareGroupMember& member = group.members[key.member_id];
    member.epoch = stored.member_epoch;
    member.previous_epoch = stored.previous_member_epoch;
    member.assigned = SharePartitionsOf(std::move(stored.assigned_partitions));
    return absl::OkStatus();
  }
  template <class Other>
  absl::Status operator()(const Other&) const {
    return absl::OkStatus();
  }
};

void ApplyShareTombstone(const GroupRecordKey& key, ShareMembership& group) {
  if (const auto* metadata = std::get_if<kafka::ShareGroupMemberMetadataKey>(&key)) {
    group.members.erase(metadata->member_id);
  } else if (const auto* target = std::get_if<kafka::ShareGroupTargetAssignmentMemberKey>(&key)) {
    group.target.erase(target->member_id);
  } else if (const auto* current = std::get_if<kafka::ShareGroupCurrentMemberAssignmentKey>(&key)) {
    const auto member = group.members.find(current->member_id);
    if (member != group.members.end()) member->second = {.facts = std::move(member->second.facts)};
  } else if (std::holds_alternative<kafka::ShareGroupTargetAssignmentMetadataKey>(key)) {
    group.assignment_epoch = ShareMembership::kFirstEpoch;
    group.assigned_at_ms = 0;
  }
}

}  // namespace

GroupRecord ShareEpochRecord(const std::string& group, int32_t epoch, int64_t topics_hash) {
  return {ShareEpochKey(group),
          EncodeOnlyVersion(kafka::ShareGroupMetadataValue{epoch, topics_hash})};
}

GroupRecord ShareMemberRecord(const std::string& group, const std::string& member,
                              const ShareMemberMetadata& metadata) {
  const kafka::ShareGroupMemberMetadataValue value{metadata.rack, metadata.client_id,
                                                   metadata.client_host, metadata.topics};
  return {ShareMemberKey(group, member), EncodeOnlyVersion(value)};
}

GroupRecord ShareTargetRecord(const std::string& group, const std::string& member,
                              const TopicPartitions& target) {
  kafka::ShareGroupTargetAssignmentMemberValue value;
  for (const auto& [topic, partitions] : target)
    value.topic_partitions.push_back({topic, partitions});
  return {ShareTargetKey(group, member), EncodeOnlyVersion(value)};
}

GroupRecord ShareTargetEpochRecord(const std::string& group, int32_t epoch, int64_t now_ms) {
  return {ShareTargetEpochKey(group),
          EncodeOnlyVersion(kafka::ShareGroupTargetAssignmentMetadataValue{epoch, now_ms})};
}

GroupRecord ShareAssignmentRecord(const std::string& group, const std::string& id,
                                  const ShareGroupMember& member) {
  kafka::ShareGroupCurrentMemberAssignmentValue value;
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  value.state = static_cast<int8_t>(ShareGroupMember::state);
  for (const auto& [topic, partitions] : member.assigned) {
    value.assigned_partitions.push_back({topic, partitions});
  }
  return {ShareAssignmentKey(group, id), EncodeOnlyVersion(value)};
}

void AddShareMemberTombstones(const std::string& group, const std::string& member,
                              std::vector<GroupRecord>& records) {
  for (const auto key_of : {ShareAssignmentKey, ShareTargetKey, ShareMemberKey}) {
    records.push_back({key_of(group, member), std::nullopt});
  }
}

void AddShareTombstones(const std::string& group, const ShareMembership& membership,
                        std::vector<GroupRecord>& records) {
  for (const auto& [id, member] : membership.members) AddShareMemberTombstones(group, id, records);
  records.push_back({ShareTargetEpochKey(group), std::nullopt});
  records.push_back({ShareEpochKey(group), std::nullopt});
}

GroupRecord ShareStateRecord(const std::string& group, const TopicIdPartition& partition,
                             const StoredShareState& stored) {
  kafka::SharePartitionStateValue value;
  value.owner_leader_epoch = stored.owner.leader_epoch.value();
  value.owner_attempt = stored.owner.attempt;
  value.owner_revoked = stored.revoked;
  value.sequence = stored.sequence;
  value.initial_partition_count = stored.initial_partition_count;
  value.start_offset = stored.state.start.value();
  value.ranges.reserve(stored.state.ranges.size());
  for (const DeliveryRange& range : stored.state.ranges) AddRangeRow(range, value.ranges);
  for (const auto& [epoch, first] : stored.state.epochs)
    value.epochs.push_back({epoch.value(), first.value()});
  return {ShareStateKey(group, partition), EncodeOnlyVersion(value)};
}

GroupRecord ShareStateTombstone(const std::string& group, const TopicIdPartition& partition) {
  return {ShareStateKey(group, partition), std::nullopt};
}

GroupRecord ShareUpdateTombstone(const std::string& group, const TopicIdPartition& partition,
                                 int32_t number) {
  return {ShareUpdateKey(group, partition, number), std::nullopt};
}

std::optional<GroupRecord> ShareUpdateRecord(const std::string& group,
                                             const TopicIdPartition& partition,
                                             const StoredShareState& stored, int64_t sequence,
                                             const ShareState& next) {
  if (next.epochs != stored.state.epochs) return std::nullopt;
  kafka::SharePartitionUpdateValue update;
  update.owner_leader_epoch = stored.owner.leader_epoch.value();
  update.owner_attempt = stored.owner.attempt;
  update.previous_sequence = stored.sequence;
  update.sequence = sequence;
  update.start_offset = next.start.value();
  auto wanted = next.ranges.begin();
  for (const DeliveryRange& old : stored.state.ranges) {
    while (wanted != next.ranges.end() && wanted->first < old.first)
      AddRangeRow(*wanted++, update.added);
    if (wanted != next.ranges.end() && *wanted == old) {
      ++wanted;
    } else if (old.first >= next.start) {
      update.removed.push_back(old.first.value());
    }
  }
  while (wanted != next.ranges.end()) AddRangeRow(*wanted++, update.added);
  if (stored.updates_size + SizeOfUpdate(update) > next.ranges.size()) return std::nullopt;
  return GroupRecord{ShareUpdateKey(group, partition, stored.updates), EncodeOnlyVersion(update)};
}

absl::Status ApplyShareUpdate(const Bytes& value, StoredShareState& stored) {
  ASSIGN_OR_RETURN(const auto update, DecodeRecordValue<kafka::SharePartitionUpdateValue>(value));
  const ShareOwner owner{Term(update.owner_leader_epoch), update.owner_attempt};
  if (stored.revoked || owner != stored.owner || update.previous_sequence != stored.sequence) {
    return absl::OkStatus();
  }
  ShareState next{.start = Offset(update.start_offset), .epochs = stored.state.epochs};
  next.ranges.reserve(stored.state.ranges.size() + update.added.size());
  auto added = update.added.begin();
  auto removed = update.removed.begin();
  for (const DeliveryRange& old : stored.state.ranges) {
    while (added != update.added.end() && added->first_offset < old.first.value()) {
      next.ranges.push_back(RangeOfRow(*added++));
    }
    if (removed != update.removed.end() && *removed == old.first.value()) {
      ++removed;
    } else if (old.first >= next.start) {
      next.ranges.push_back(old);
    }
  }
  while (added != update.added.end()) next.ranges.push_back(RangeOfRow(*added++));
  const absl::Status valid = CheckShareState(next);
  if (!valid.ok()) return kafka::CorruptRecord(kafka::SharePartitionUpdateValue::kName, valid);
  stored.state = std::move(next);
  stored.sequence = update.sequence;
  ++stored.updates;
  stored.updates_size += SizeOfUpdate(update);
  return absl::OkStatus();
}

absl::StatusOr<StoredShareState> ParseShareState(const Bytes& value) {
  ASSIGN_OR_RETURN(const auto parsed, DecodeRecordValue<kafka::SharePartitionStateValue>(value));
  StoredShareState stored{.owner = {Term(parsed.owner_leader_epoch), parsed.owner_attempt},
                          .revoked = parsed.owner_revoked,
                          .sequence = parsed.sequence,
                          .initial_partition_count = parsed.initial_partition_count,
                          .state = {Offset(parsed.start_offset)}};
  stored.state.ranges.reserve(parsed.ranges.size());
  for (const auto& row : parsed.ranges) stored.state.ranges.push_back(RangeOfRow(row));
  for (const auto& row : parsed.epochs) {
    stored.state.epochs.push_back({Term(row.leader_epoch), Offset(row.first_offset)});
  }
  const absl::Status valid = CheckShareState(stored.state);
  if (!valid.ok()) return kafka::CorruptRecord(kafka::SharePartitionStateValue::kName, valid);
  return stored;
}

absl::Status CheckShareState(const ShareState& state) {
  if (state.ranges.size() > kShareRangesMax || state.epochs.size() > kShareEpochsMax) {
    return InvalidRequest("the share state has too many ranges or epochs");
  }
  if (state.start < Offset(state.ranges.empty() ? -1 : 0)) {
    return InvalidRequest("the share state has no valid start offset");
  }
  Offset next = state.start;
  for (const DeliveryRange& range : state.ranges) {
    if (range.first < next || range.last < range.first ||
        range.last.value() == std::numeric_limits<int64_t>::max()) {
      return InvalidRequest("the ranges of the share state are not in ascending order");
    }
    if (!IsStorableDeliveryState(range.state) || range.delivery_count < 0) {
      return InvalidRequest("the share state has an invalid delivery state or count");
    }
    next = range.last + 1;
  }
  return absl::OkStatus();
}

absl::Status ApplyRecord(const GroupRecordKey& key, const std::optional<Bytes>& value,
                         ShareMembership& membership) {
  if (value) return std::visit(ShareValueApplier{membership, *value}, key);
  ApplyShareTombstone(key, membership);
  return absl::OkStatus();
}

const std::string* ShareGroupOf(const GroupRecordKey& key) {
  return GroupOfKeys(key, "ShareGroup");
}

}  // namespace garam
