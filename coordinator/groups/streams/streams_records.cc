#include "coordinator/groups/streams/streams_records.h"

#include <utility>
#include <variant>

#include "coordinator/groups/base/record_codec.h"
#include "coordinator/groups/streams/task_ids.h"

namespace garam {
namespace {

using StoredTasks = std::vector<kafka::StreamsGroupCurrentMemberAssignmentValue::TaskIds>;

// Kafka numbers the states of streams members from 1.
constexpr int8_t kFirstState = 1;

Bytes StreamsGroupKey(const std::string& group) {
  return EncodeGroupKey<kafka::StreamsGroupMetadataKey>(kStreamsGroupKind, group);
}

Bytes StreamsTopologyKey(const std::string& group) {
  return EncodeGroupKey<kafka::StreamsGroupTopologyKey>(kStreamsTopologyKind, group);
}

Bytes StreamsTargetKey(const std::string& group) {
  return EncodeGroupKey<kafka::StreamsGroupTargetAssignmentMetadataKey>(kStreamsTargetKind, group);
}

Bytes StreamsMemberMetadataKey(const std::string& group, const std::string& member) {
  return EncodeMemberKey<kafka::StreamsGroupMemberMetadataKey>(kStreamsMemberKind, group, member);
}

Bytes StreamsTargetMemberKey(const std::string& group, const std::string& member) {
  return EncodeMemberKey<kafka::StreamsGroupTargetAssignmentMemberKey>(kStreamsTargetMemberKind,
                                                                       group, member);
}

Bytes StreamsAssignmentKey(const std::string& group, const std::string& member) {
  return EncodeMemberKey<kafka::StreamsGroupCurrentMemberAssignmentKey>(kStreamsAssignmentKind,
                                                                        group, member);
}

void ToTaskIds(const std::map<TaskId, int32_t>& tasks, StoredTasks& entries) {
  for (const auto& [task, epoch] : tasks) {
    auto& entry = EntryFor(entries, task);
    entry.partitions.push_back(task.partition);
    if (entry.partitions.size() == 1) entry.assignment_epochs.emplace();
    entry.assignment_epochs->push_back(epoch);
  }
}

// If a record has no assignment epochs, the tasks get the member's epoch.
HeldTasks ReadHeld(const StoredTasks& active, const StoredTasks& standby, int32_t member_epoch) {
  HeldTasks held;
  for (const auto& entry : active) {
    const bool epochs =
        entry.assignment_epochs && entry.assignment_epochs->size() == entry.partitions.size();
    for (size_t i = 0; i < entry.partitions.size(); ++i) {
      held.active[{entry.subtopology_id, entry.partitions[i]}] =
          epochs ? (*entry.assignment_epochs)[i] : member_epoch;
    }
  }
  held.standby = FromTaskIds(standby);
  return held;
}

// An unknown state, from a newer broker, becomes one that makes the member reconcile again.
MemberState ReadState(int8_t stored) {
  const int8_t state = static_cast<int8_t>(stored - kFirstState);
  constexpr auto kLast = static_cast<int8_t>(MemberState::kUnreleasedPartitions);
  return state < 0 || state > kLast ? MemberState::kUnreleasedPartitions
                                    : static_cast<MemberState>(state);
}

StreamsMemberMetadata ReadMemberMetadata(kafka::StreamsGroupMemberMetadataValue value) {
  StreamsMemberMetadata metadata;
  metadata.instance_id = std::move(value.instance_id);
  metadata.rack = std::move(value.rack_id);
  metadata.client_id = std::move(value.client_id);
  metadata.client_host = std::move(value.client_host);
  metadata.rebalance_timeout_ms = value.rebalance_timeout_ms;
  metadata.topology_epoch = value.topology_epoch;
  metadata.process_id = std::move(value.process_id);
  if (value.user_endpoint) {
    metadata.endpoint = {std::move(value.user_endpoint->host), value.user_endpoint->port};
  }
  for (auto& tag : value.client_tags) metadata.tags[std::move(tag.key)] = std::move(tag.value);
  return metadata;
}

// Applies each kind of record to the state. A record without a value is a tombstone.
struct StreamsApplier {
  StreamsGroupState& state;
  const std::optional<Bytes>& value;

  // Calls `apply` with the decoded value, or with a default value for a tombstone.
  template <class Message, class Apply>
  absl::Status WithValue(Apply apply) const {
    absl::StatusOr<Message> message =
        value ? DecodeRecordValue<Message>(*value) : absl::StatusOr<Message>(Message());
    if (!message.ok()) return message.status();
    apply(*std::move(message));
    return absl::OkStatus();
  }

  absl::Status operator()(const kafka::StreamsGroupMetadataKey&) const {
    return WithValue<kafka::StreamsGroupMetadataValue>([&](auto group) {
      state.epoch = group.epoch;
      state.topics_hash = group.metadata_hash;
      state.validated_topology_epoch = group.validated_topology_epoch;
      state.settings.clear();
      if (!group.last_assignment_configs) return;
      for (auto& config : *group.last_assignment_configs) {
        state.settings[std::move(config.key)] = std::move(config.value);
      }
    });
  }
  absl::Status operator()(const kafka::StreamsGroupTopologyKey&) const {
    return WithValue<kafka::StreamsGroupTopologyValue>([&](auto topology) {
      state.topology.reset();
      if (value) state.topology = std::move(topology);
    });
  }
  absl::Status operator()(const kafka::StreamsGroupMemberMetadataKey& key) const {
    if (!value) {
      state.members.erase(key.member_id);
      return absl::OkStatus();
    }
    return WithValue<kafka::StreamsGroupMemberMetadataValue>([&](auto member) {
      state.members[key.member_id].facts = ReadMemberMetadata(std::move(member));
    });
  }
  absl::Status operator()(const kafka::StreamsGroupTargetAssignmentMetadataKey&) const {
    return WithValue<kafka::StreamsGroupTargetAssignmentMetadataValue>([&](const auto& target) {
      state.assignment_epoch = target.assignment_epoch;
      state.assigned_at_ms = target.assignment_timestamp;
    });
  }
  absl::Status operator()(const kafka::StreamsGroupTargetAssignmentMemberKey& key) const {
    if (!value) {
      state.target.erase(key.member_id);
      return absl::OkStatus();
    }
    return WithValue<kafka::StreamsGroupTargetAssignmentMemberValue>([&](const auto& target) {
      state.target[key.member_id] = {FromTaskIds(target.active_tasks),
                                     FromTaskIds(target.standby_tasks)};
    });
  }
  absl::Status operator()(const kafka::StreamsGroupCurrentMemberAssignmentKey& key) const {
    if (!value && !state.members.contains(key.member_id)) return absl::OkStatus();
    // In a compacted log, this record may precede the member's metadata record.
    const auto found = state.members.try_emplace(key.member_id).first;
    StreamsMember member;
    member.facts = std::move(found->second.facts);
    absl::Status read =
        WithValue<kafka::StreamsGroupCurrentMemberAssignmentValue>([&](const auto& stored) {
          if (!value) return;
          member.epoch = stored.member_epoch;
          member.previous_epoch = stored.previous_member_epoch;
          member.state = ReadState(stored.state);
          member.assigned = ReadHeld(stored.active_tasks, stored.standby_tasks, member.epoch);
          member.revoking = ReadHeld(stored.active_tasks_pending_revocation,
                                     stored.standby_tasks_pending_revocation, member.epoch);
        });
    found->second = std::move(member);
    return read;
  }
  template <class Other>
  absl::Status operator()(const Other&) const {
    return absl::OkStatus();
  }
};

}  // namespace

GroupRecord StreamsGroupRecord(const std::string& group, const StreamsGroupState& state) {
  kafka::StreamsGroupMetadataValue value;
  value.epoch = state.epoch;
  value.metadata_hash = state.topics_hash;
  value.validated_topology_epoch = state.validated_topology_epoch;
  for (const auto& [name, setting] : state.settings) {
    value.last_assignment_configs->push_back({name, setting});
  }
  return {StreamsGroupKey(group), EncodeOnlyVersion(value)};
}

GroupRecord StreamsTopologyRecord(const std::string& group, const StreamsTopology& topology) {
  return {StreamsTopologyKey(group), EncodeOnlyVersion(topology)};
}

GroupRecord StreamsMemberMetadataRecord(const std::string& group, const std::string& member,
                                        const StreamsMemberMetadata& metadata) {
  kafka::StreamsGroupMemberMetadataValue value;
  value.instance_id = metadata.instance_id;
  value.rack_id = metadata.rack;
  value.client_id = metadata.client_id;
  value.client_host = metadata.client_host;
  value.rebalance_timeout_ms = metadata.rebalance_timeout_ms;
  value.topology_epoch = metadata.topology_epoch;
  value.process_id = metadata.process_id;
  if (metadata.endpoint) value.user_endpoint = {metadata.endpoint->host, metadata.endpoint->port};
  for (const auto& [name, tag] : metadata.tags) value.client_tags.push_back({name, tag});
  return {StreamsMemberMetadataKey(group, member), EncodeOnlyVersion(value)};
}

GroupRecord StreamsTargetRecord(const std::string& group, const std::string& member,
                                const TaskSet& target) {
  kafka::StreamsGroupTargetAssignmentMemberValue value;
  ToTaskIds(target.active, value.active_tasks);
  ToTaskIds(target.standby, value.standby_tasks);
  return {StreamsTargetMemberKey(group, member), EncodeOnlyVersion(value)};
}

GroupRecord StreamsTargetEpochRecord(const std::string& group, int32_t epoch, int64_t now_ms) {
  kafka::StreamsGroupTargetAssignmentMetadataValue value;
  value.assignment_epoch = epoch;
  value.assignment_timestamp = now_ms;
  return {StreamsTargetKey(group), EncodeOnlyVersion(value)};
}

GroupRecord StreamsAssignmentRecord(const std::string& group, const std::string& id,
                                    const StreamsMember& member) {
  kafka::StreamsGroupCurrentMemberAssignmentValue value;
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  value.state = static_cast<int8_t>(static_cast<int8_t>(member.state) + kFirstState);
  ToTaskIds(member.assigned.active, value.active_tasks);
  ToTaskIds(member.assigned.standby, value.standby_tasks);
  ToTaskIds(member.revoking.active, value.active_tasks_pending_revocation);
  ToTaskIds(member.revoking.standby, value.standby_tasks_pending_revocation);
  return {StreamsAssignmentKey(group, id), EncodeOnlyVersion(value)};
}

void AddStreamsMemberTombstones(const std::string& group, const std::string& member,
                                std::vector<GroupRecord>& records) {
  records.push_back({StreamsAssignmentKey(group, member), std::nullopt});
  records.push_back({StreamsTargetMemberKey(group, member), std::nullopt});
  records.push_back({StreamsMemberMetadataKey(group, member), std::nullopt});
}

void AddStreamsTombstones(const std::string& group, const StreamsGroupState& state,
                          std::vector<GroupRecord>& records) {
  for (const auto& [id, member] : state.members) AddStreamsMemberTombstones(group, id, records);
  records.push_back({StreamsTargetKey(group), std::nullopt});
  records.push_back({StreamsTopologyKey(group), std::nullopt});
  records.push_back({StreamsGroupKey(group), std::nullopt});
}

absl::Status ApplyRecord(const GroupRecordKey& key, const std::optional<Bytes>& value,
                         StreamsGroupState& state) {
  return std::visit(StreamsApplier{state, value}, key);
}

const std::string* StreamsGroupOf(const GroupRecordKey& key) {
  return GroupOfKeys(key, "StreamsGroup");
}

}  // namespace garam
