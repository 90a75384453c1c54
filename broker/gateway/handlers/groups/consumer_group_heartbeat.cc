// ConsumerGroupHeartbeat: how members of the consumer protocol join, stay, learn what they are to
// read, and leave.
#include "proto/kafka/consumer_group_heartbeat.h"

#include <utility>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/groups/heartbeat_response.h"
#include "broker/gateway/handlers/handlers.h"
#include "common/status.h"
#include "coordinator/metadata/controller/features.h"

namespace garam {
namespace {

using kafka::ConsumerGroupHeartbeatRequest;
using kafka::ConsumerGroupHeartbeatResponse;

constexpr int16_t kFirstVersionWithOwnIds = 1;

ConsumerHeartbeat ToHeartbeat(const Request& request,
                              const ConsumerGroupHeartbeatRequest& message) {
  ConsumerHeartbeat heartbeat;
  heartbeat.member_id = message.member_id;
  heartbeat.epoch = message.member_epoch;
  heartbeat.instance_id = message.instance_id;
  heartbeat.rack = message.rack_id;
  heartbeat.rebalance_timeout_ms = message.rebalance_timeout_ms;
  if (message.subscribed_topic_names) {
    heartbeat.topics.emplace(message.subscribed_topic_names->begin(),
                             message.subscribed_topic_names->end());
  }
  heartbeat.topic_regex = message.subscribed_topic_regex;
  heartbeat.assignor = message.server_assignor;
  if (message.topic_partitions) {
    heartbeat.owned.emplace();
    for (const auto& topic : *message.topic_partitions) {
      (*heartbeat.owned)[topic.topic_id] = topic.partitions;
    }
  }
  heartbeat.client_id = request.client_id();
  heartbeat.client_host = request.client_host();
  return heartbeat;
}

void AnswerWith(Request& request, absl::StatusOr<ConsumerHeartbeatAnswer> answer) {
  RespondToHeartbeat<ConsumerGroupHeartbeatResponse>(request, std::move(answer));
}

}  // namespace

void HandleConsumerGroupHeartbeat(RequestPtr request) {
  const auto message = request->Decode<ConsumerGroupHeartbeatRequest>();
  if (!message.has_value()) return;
  if (FeatureLevelOf(*request->broker().image(), kGroupVersionFeature) < 1) {
    return AnswerWith(*request, MakeError(Errc::kUnsupportedVersion,
                                          "the feature group.version is at 0: raise it to 1, or "
                                          "set group.protocol=classic"));
  }
  absl::Status access =
      CheckAccess(*request, AclOperation::kRead, AclResource::Group(message->group_id));
  if (access.ok() && message->subscribed_topic_names) {
    access = CheckTopicsOfGroup(*request, *message->subscribed_topic_names);
  }
  if (!access.ok()) return AnswerWith(*request, std::move(access));
  ConsumerHeartbeat heartbeat = ToHeartbeat(*request, *message);
  heartbeat.may_describe = TopicFilterFor(*request, AclOperation::kDescribe);
  const ConsumerGroupLimits& limits = request->broker().config().groups.limits.consumers;
  if (absl::Status status = CheckHeartbeat(message->group_id, heartbeat,
                                           request->version() >= kFirstVersionWithOwnIds, limits);
      !status.ok()) {
    return AnswerWith(*request, std::move(status));
  }
  CallCoordinator<ConsumerHeartbeatAnswer>(
      *request, message->group_id,
      [group = std::string(message->group_id), heartbeat = std::move(heartbeat)](
          GroupCoordinator& groups,
          absl::AnyInvocable<void(absl::StatusOr<ConsumerHeartbeatAnswer>) &&> done) mutable {
        groups.Heartbeat(group, std::move(heartbeat), std::move(done));
      },
      [request](absl::StatusOr<ConsumerHeartbeatAnswer> answer) {
        AnswerWith(*request, std::move(answer));
      });
}

}  // namespace garam
