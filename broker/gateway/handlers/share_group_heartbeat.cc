// ShareGroupHeartbeat: members of share groups join, receive their assignments, and leave.
#include "proto/kafka/share_group_heartbeat.h"

#include <string>
#include <utility>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/group_features.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/heartbeat_response.h"
#include "broker/gateway/handlers/share_requests.h"
#include "common/status.h"
#include "coordinator/groups/share/share_group.h"
#include "coordinator/metadata/features.h"

namespace garam {
namespace {

// Authorizes and validates the request, in Kafka's order.
absl::StatusOr<ShareHeartbeat> AdmitShareHeartbeat(
    Request& request, const kafka::ShareGroupHeartbeatRequest& message) {
  RETURN_IF_ERROR(CheckShareGroupsEnabled(request));
  RETURN_IF_ERROR(CheckAccess(request, AclOperation::kRead, AclResource::Group(message.group_id)));
  if (!IsValidShareMemberId(message.member_id))
    return InvalidRequest("Invalid member id in the request.");
  ShareHeartbeat heartbeat;
  heartbeat.member_id = message.member_id;
  heartbeat.epoch = message.member_epoch;
  heartbeat.rack = message.rack_id;
  heartbeat.client_id = request.client_id();
  heartbeat.client_host = request.client_host();
  if (const auto& topics = message.subscribed_topic_names) {
    RETURN_IF_ERROR(CheckTopicsOfGroup(request, *topics));
    heartbeat.topics.emplace(topics->begin(), topics->end());
  }
  RETURN_IF_ERROR(CheckHeartbeat(message.group_id, heartbeat));
  return heartbeat;
}

void RespondToShareMember(Request& request, absl::StatusOr<ShareHeartbeatResult> result) {
  RespondToHeartbeat<kafka::ShareGroupHeartbeatResponse>(request, std::move(result));
}

}  // namespace

void HandleShareGroupHeartbeat(RequestPtr request) {
  const auto message = request->Decode<kafka::ShareGroupHeartbeatRequest>();
  if (!message.has_value()) return;
  absl::StatusOr<ShareHeartbeat> admitted = AdmitShareHeartbeat(*request, *message);
  if (!admitted.ok()) return RespondToShareMember(*request, admitted.status());
  EnsureFeatureClusterLevel(
      request, kShareVersionFeature,
      [request, group = std::string(message->group_id),
       heartbeat = *std::move(admitted)](const absl::Status& level) mutable {
        if (!level.ok()) return RespondToShareMember(*request, level);
        CallCoordinator<ShareHeartbeatResult>(
            *request, group,
            [group, heartbeat = std::move(heartbeat)](GroupCoordinator& groups,
                                                      DoneWith<ShareHeartbeatResult> done) {
              groups.Heartbeat(group, heartbeat, std::move(done));
            },
            [request](absl::StatusOr<ShareHeartbeatResult> result) {
              RespondToShareMember(*request, std::move(result));
            });
      });
}

}  // namespace garam
