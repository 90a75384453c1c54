// The common part of the handlers that describe broker-assigned groups: ConsumerGroupDescribe,
// ShareGroupDescribe and StreamsGroupDescribe.
//
// Threads: the request's shard.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/gateway/access.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"

namespace garam {

// Decodes a `Message`, calls `describe` on the coordinator of each group, and responds.
// `topics_of` lists the topics of a group, on all of which the caller needs Describe.
// `fill_group` and `fill_member` set the response fields that are specific to the group type.
template <class Message, class Response, class Description, class Describe, class FillGroup,
          class FillMember>
void DescribeAssignedGroups(const RequestPtr& request, Describe describe,
                            std::vector<std::string_view> (*topics_of)(const Description&),
                            FillGroup fill_group, FillMember fill_member) {
  const auto message = request->Decode<Message>();
  if (!message.has_value()) return;
  AnswerEachGroup<Description>(
      request, AclOperation::kDescribe, message->group_ids, &Response::groups,
      [describe](const GroupCoordinator& coordinator, const std::string& group,
                 DoneWith<Description> done) {
        std::move(done)(std::invoke(describe, coordinator, group));
      },
      [request, operations = message->include_authorized_operations, topics_of, fill_group,
       fill_member](auto& described, absl::StatusOr<Description> group) {
        const absl::Status status =
            group.ok() ? CheckTopicsOfGroup(*request, topics_of(*group)) : group.status();
        if (!status.ok()) {
          described.error_code = ToErrorCode(status);
          described.error_message = std::string(status.message());
          return;
        }
        if (operations) {
          described.authorized_operations =
              AuthorizedOperationsOn(*request, AclResource::Group(described.group_id));
        }
        described.group_state = std::move(group->state);
        described.group_epoch = group->epoch;
        described.assignment_epoch = group->assignment_epoch;
        fill_group(described, *group);
        for (auto& member : group->members) {
          auto& entry = described.members.emplace_back();
          entry.member_id = std::move(member.id);
          entry.member_epoch = member.epoch;
          if constexpr (requires { entry.instance_id; }) {
            entry.instance_id = std::move(member.facts.instance_id);
          }
          entry.rack_id = std::move(member.facts.rack);
          entry.client_id = std::move(member.facts.client_id);
          entry.client_host = std::move(member.facts.client_host);
          fill_member(entry, member);
        }
      });
}

}  // namespace garam
