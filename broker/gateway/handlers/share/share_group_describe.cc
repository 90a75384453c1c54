// ShareGroupDescribe: returns the members of share groups and their assignments.
#include "proto/kafka/share_group_describe.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/gateway/handlers/groups/describe_assigned_groups.h"
#include "broker/gateway/handlers/groups/group_features.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/share/share_offsets.h"
#include "coordinator/groups/share/simple_assignor.h"

namespace garam {
namespace {

using kafka::ShareGroupDescribeResponse;

std::vector<std::string_view> TopicsOfShareGroup(const DescribedShareGroup& group) {
  std::vector<std::string_view> names;
  for (const DescribedShareGroup::Member& member : group.members) {
    for (const auto& topic : member.assigned) names.push_back(topic.name);
  }
  return names;
}

void FillShareGroup(ShareGroupDescribeResponse::DescribedGroup& described,
                    const DescribedShareGroup&) {
  described.assignor_name = kSimpleAssignor;
}

void FillShareMember(ShareGroupDescribeResponse::Member& described,
                     DescribedShareGroup::Member& member) {
  described.subscribed_topic_names = std::move(member.facts.topics);
  for (auto& topic : member.assigned) {
    described.assignment.topic_partitions.push_back(
        {topic.id, std::move(topic.name), std::move(topic.partitions)});
  }
}

void RejectShareGroupDescribe(Request& request, const absl::Status& error) {
  const auto message = request.Decode<kafka::ShareGroupDescribeRequest>();
  if (!message.has_value()) return;
  ShareGroupDescribeResponse response;
  for (std::string& group : EachOnce(message->group_ids)) {
    auto& described = response.groups.emplace_back();
    described.group_id = std::move(group);
    SetErrorAndMessage(described, error);
  }
  request.Answer(response);
}

}  // namespace

void HandleShareGroupDescribe(RequestPtr request) {
  if (const absl::Status enabled = CheckShareGroupsEnabled(*request); !enabled.ok()) {
    return RejectShareGroupDescribe(*request, enabled);
  }
  const auto describe = [](const GroupCoordinator& groups, const std::string& group) {
    return groups.shares().Describe(group);
  };
  DescribeAssignedGroups<kafka::ShareGroupDescribeRequest, ShareGroupDescribeResponse>(
      request, describe, TopicsOfShareGroup, FillShareGroup, FillShareMember);
}

}  // namespace garam
