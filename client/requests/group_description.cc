#include "client/requests/group_description.h"

#include <algorithm>

#include "proto/kafka/consumer_protocol.h"

namespace garam::client {
namespace {

std::vector<TopicPartition> PartitionsOf(const Bytes& assignment) {
  std::vector<TopicPartition> partitions;
  for (const auto& [topic, numbers] : kafka::AssignedPartitions(assignment)) {
    for (const int32_t number : numbers) partitions.push_back({topic, number});
  }
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

}  // namespace

bool IsConsumerProtocol(std::string_view protocol_type) {
  return protocol_type.empty() || protocol_type == kafka::kConsumerProtocolType;
}

GroupDescription DescriptionOf(const DescribedClassicGroup& group) {
  GroupDescription description;
  description.id = group.group_id;
  description.state = group.group_state;
  description.assignor = group.protocol_data;
  const bool are_consumers = IsConsumerProtocol(group.protocol_type);
  for (const auto& member : group.members) {
    description.members.push_back(
        {member.member_id, member.group_instance_id.value_or(""), member.client_id,
         member.client_host, PartitionsOf(are_consumers ? member.member_assignment : Bytes())});
  }
  return description;
}

GroupDescription DescriptionOf(const DescribedConsumerGroup& group) {
  GroupDescription description;
  description.id = group.group_id;
  description.state = group.group_state;
  description.assignor = group.assignor_name;
  description.epoch = group.group_epoch;
  description.target_epoch = group.assignment_epoch;
  for (const auto& member : group.members) {
    GroupMember& one = description.members.emplace_back(
        GroupMember{member.member_id, member.instance_id.value_or(""), member.client_id,
                    member.client_host, PartitionsOfAssignment(member.assignment)});
    one.target = PartitionsOfAssignment(member.target_assignment);
    one.epoch = member.member_epoch;
    if (member.member_type >= 0) one.is_upgraded = member.member_type == 1;
  }
  return description;
}

absl::StatusOr<CommittedOffsets> CommittedOffsetsOf(
    const kafka::OffsetFetchResponse::OffsetFetchResponseGroup& group) {
  CommittedOffsets offsets;
  for (const auto& topic : group.topics) {
    for (const auto& partition : topic.partitions) {
      RETURN_IF_ERROR(KafkaError(partition.error_code));
      if (partition.committed_offset < 0) continue;
      CommittedOffset& offset = offsets[{topic.name, partition.partition_index}];
      offset.offset = partition.committed_offset;
      offset.metadata = partition.metadata.value_or("");
      if (partition.committed_leader_epoch >= 0) {
        offset.leader_epoch = partition.committed_leader_epoch;
      }
    }
  }
  return offsets;
}

}  // namespace garam::client
