// Converts a coordinator's responses about one group.
//
// Threads: any. Pure.
#pragma once

#include <algorithm>
#include <vector>

#include "client/requests/groups.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/offset_fetch.h"

namespace garam::client {

using DescribedClassicGroup = kafka::DescribeGroupsResponse::DescribedGroup;
using DescribedConsumerGroup = kafka::ConsumerGroupDescribeResponse::DescribedGroup;

// Whether the members of a classic group are consumers. Other programs, such as Kafka Connect, also
// form groups. A group that only has committed offsets has no protocol type.
bool IsConsumerProtocol(std::string_view protocol_type);

// The sorted partitions of an assignment in a consumer group or a share group.
template <class Assignment>
std::vector<TopicPartition> PartitionsOfAssignment(const Assignment& assignment) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const int32_t number : topic.partitions) partitions.push_back({topic.topic_name, number});
  }
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

// The coordinator's id and address are not set. Members that are not consumers have no partitions.
GroupDescription DescriptionOf(const DescribedClassicGroup& group);
GroupDescription DescriptionOf(const DescribedConsumerGroup& group);

// Fails with the first error of a partition.
absl::StatusOr<CommittedOffsets> CommittedOffsetsOf(
    const kafka::OffsetFetchResponse::OffsetFetchResponseGroup& group);

}  // namespace garam::client
