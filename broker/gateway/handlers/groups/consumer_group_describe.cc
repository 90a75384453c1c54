// ConsumerGroupDescribe: groups of the consumer protocol, who belongs to them and who reads what.
#include "proto/kafka/consumer_group_describe.h"

#include <string_view>
#include <utility>
#include <vector>

#include "broker/gateway/handlers/groups/describe_assigned_groups.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

using kafka::ConsumerGroupDescribeResponse;

// MemberType: which protocol the member uses.
constexpr int8_t kClassicMember = 0;
constexpr int8_t kConsumerMember = 1;

ConsumerGroupDescribeResponse::Assignment ToAssignment(
    std::vector<ConsumerGroupDescription::Topic> topics) {
  ConsumerGroupDescribeResponse::Assignment assignment;
  for (ConsumerGroupDescription::Topic& topic : topics) {
    assignment.topic_partitions.push_back(
        {topic.id, std::move(topic.name), std::move(topic.partitions)});
  }
  return assignment;
}

std::vector<std::string_view> TopicsOfConsumers(const ConsumerGroupDescription& group) {
  std::vector<std::string_view> names;
  for (const ConsumerGroupDescription::Member& member : group.members) {
    for (const auto& topic : member.assigned) names.push_back(topic.name);
    for (const auto& topic : member.target) names.push_back(topic.name);
  }
  return names;
}

void FillConsumerGroup(ConsumerGroupDescribeResponse::DescribedGroup& described,
                       ConsumerGroupDescription& group) {
  described.assignor_name = std::move(group.assignor);
}

void FillConsumerMember(ConsumerGroupDescribeResponse::Member& described,
                        ConsumerGroupDescription::Member& member) {
  described.subscribed_topic_names = std::move(member.facts.topics);
  described.subscribed_topic_regex = std::move(member.facts.topic_regex);
  described.assignment = ToAssignment(std::move(member.assigned));
  described.target_assignment = ToAssignment(std::move(member.target));
  described.member_type = member.facts.classic ? kClassicMember : kConsumerMember;
}

}  // namespace

void HandleConsumerGroupDescribe(RequestPtr request) {
  DescribeAssignedGroups<kafka::ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
      request, &GroupCoordinator::DescribeConsumers, TopicsOfConsumers, FillConsumerGroup,
      FillConsumerMember);
}

}  // namespace garam
