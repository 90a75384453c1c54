#include "coordinator/groups/streams/streams_records.h"

#include <utility>
#include <variant>

#include "coordinator/groups/record_codec.h"
#include "coordinator/groups/streams/task_rows.h"

namespace garam {
namespace {

using StoredTasks = std::vector<kafka::StreamsGroupCurrentMemberAssignmentValue::TaskIds>;

// Kafka counts the states of these members from 1.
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

Bytes StreamsFactsKey(const std::string& group, const std::string& member) {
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

void ToRows(const std::map<TaskId, int32_t>& tasks, StoredTasks& rows) {
  for (const auto& [task, epoch] : tasks) {
    auto& row = RowOf(rows, task);
    row.partitions.push_back(task.partition);
    if (row.partitions.size() == 1) row.assignment_epochs.emplace();
    row.assignment_epochs->push_back(epoch);
  }
}

// Who stored no epochs had the tasks in the member's.
HeldTasks ReadHeld(const StoredTasks& active, const StoredTasks& standby, int32_t member_epoch) {
  HeldTasks held;
  for (const auto& row : active) {
    const bool epochs =
        row.assignment_epochs && row.assignment_epochs->size() == row.partitions.size();
    for (size_t i = 0; i < row.partitions.size(); ++i) {
      held.active[{row.subtopology_id, row.partitions[i]}] =
          epochs ? (*row.assignment_epochs)[i] : member_epoch;
    }
  }
  held.standby = FromRows(standby);
  return held;
}

// A state that only a newer broker knows: what the member is to have is looked at anew.
MemberState ReadState(int8_t stored) {
  const int8_t state = static_cast<int8_t>(stored - kFirstState);
  constexpr auto kLast = static_cast<int8_t>(MemberState::kUnreleasedPartitions);
  return state < 0 || state > kLast ? MemberState::kUnreleasedPartitions
                                    : static_cast<MemberState>(state);
}

StreamsMemberMetadata ReadFacts(kafka::StreamsGroupMemberMetadataValue value) {
  StreamsMemberMetadata facts;
  facts.instance_id = std::move(value.instance_id);
  facts.rack = std::move(value.rack_id);
  facts.client_id = std::move(value.client_id);
  facts.client_host = std::move(value.client_host);
  facts.rebalance_timeout_ms = value.rebalance_timeout_ms;
  facts.topology_epoch = value.topology_epoch;
  facts.process_id = std::move(value.process_id);
  if (value.user_endpoint) {
    facts.endpoint = {std::move(value.user_endpoint->host), value.user_endpoint->port};
  }
  for (auto& tag : value.client_tags) facts.tags[std::move(tag.key)] = std::move(tag.value);
  return facts;
}

// What each kind of record does to the state. Without a value: it is a tombstone.
struct StreamsApplier {
  StreamsGroupState& state;
  const std::optional<Bytes>& value;

  // A tombstone counts as a value with nothing in it.
  template <class Message, class Take>
  absl::Status With(Take take) const {
    absl::StatusOr<Message> message =
        value ? DecodeRecordValue<Message>(*value) : absl::StatusOr<Message>(Message());
    if (!message.ok()) return message.status();
    take(*std::move(message));
    return absl::OkStatus();
  }

  absl::Status operator()(const kafka::StreamsGroupMetadataKey&) const {
    return With<kafka::StreamsGroupMetadataValue>([&](auto group) {
      state.epoch = group.epoch;
      state.topics_hash = group.metadata_hash;
      state.validated_topology_epoch = group.validated_topology_epoch;
      state.settings.clear();
      if (!group.last_assignment_configs) return;
      for (auto& each : *group.last_assignment_configs) {
        state.settings[std::move(each.key)] = std::move(each.value);
      }
    });
  }
  absl::Status operator()(const kafka::StreamsGroupTopologyKey&) const {
    return With<kafka::StreamsGroupTopologyValue>([&](auto topology) {
      state.topology.reset();
      if (value) state.topology = std::move(topology);
    });
  }
  absl::Status operator()(const kafka::StreamsGroupMemberMetadataKey& key) const {
    if (!value) {
      state.members.erase(key.member_id);
      return absl::OkStatus();
    }
    return With<kafka::StreamsGroupMemberMetadataValue>(
        [&](auto member) { state.members[key.member_id].facts = ReadFacts(std::move(member)); });
  }
  absl::Status operator()(const kafka::StreamsGroupTargetAssignmentMetadataKey&) const {
    return With<kafka::StreamsGroupTargetAssignmentMetadataValue>([&](const auto& target) {
      state.assignment_epoch = target.assignment_epoch;
      state.assigned_at_ms = target.assignment_timestamp;
    });
  }
  absl::Status operator()(const kafka::StreamsGroupTargetAssignmentMemberKey& key) const {
    if (!value) {
      state.target.erase(key.member_id);
      return absl::OkStatus();
    }
    return With<kafka::StreamsGroupTargetAssignmentMemberValue>([&](const auto& target) {
      state.target[key.member_id] = {FromRows(target.active_tasks), FromRows(target.standby_tasks)};
    });
  }
  absl::Status operator()(const kafka::StreamsGroupCurrentMemberAssignmentKey& key) const {
    if (!value && !state.members.contains(key.member_id)) return absl::OkStatus();
    // In a compacted log it may come before the member's own record.
    const auto found = state.members.try_emplace(key.member_id).first;
    StreamsMember member;
    member.facts = std::move(found->second.facts);
    absl::Status read =
        With<kafka::StreamsGroupCurrentMemberAssignmentValue>([&](const auto& stored) {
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

GroupRecord StreamsFactsRecord(const std::string& group, const std::string& member,
                               const StreamsMemberMetadata& facts) {
  kafka::StreamsGroupMemberMetadataValue value;
  value.instance_id = facts.instance_id;
  value.rack_id = facts.rack;
  value.client_id = facts.client_id;
  value.client_host = facts.client_host;
  value.rebalance_timeout_ms = facts.rebalance_timeout_ms;
  value.topology_epoch = facts.topology_epoch;
  value.process_id = facts.process_id;
  if (facts.endpoint) value.user_endpoint = {facts.endpoint->host, facts.endpoint->port};
  for (const auto& [name, tag] : facts.tags) value.client_tags.push_back({name, tag});
  return {StreamsFactsKey(group, member), EncodeOnlyVersion(value)};
}

GroupRecord StreamsTargetRecord(const std::string& group, const std::string& member,
                                const TaskSet& target) {
  kafka::StreamsGroupTargetAssignmentMemberValue value;
  ToRows(target.active, value.active_tasks);
  ToRows(target.standby, value.standby_tasks);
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
  ToRows(member.assigned.active, value.active_tasks);
  ToRows(member.assigned.standby, value.standby_tasks);
  ToRows(member.revoking.active, value.active_tasks_pending_revocation);
  ToRows(member.revoking.standby, value.standby_tasks_pending_revocation);
  return {StreamsAssignmentKey(group, id), EncodeOnlyVersion(value)};
}

void AddStreamsMemberTombstones(const std::string& group, const std::string& member,
                                std::vector<GroupRecord>& records) {
  records.push_back({StreamsAssignmentKey(group, member), std::nullopt});
  records.push_back({StreamsTargetMemberKey(group, member), std::nullopt});
  records.push_back({StreamsFactsKey(group, member), std::nullopt});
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
