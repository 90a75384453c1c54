// ShareGroupHeartbeat: members of share groups join, receive their assignments, and leave.
#include "proto/kafka/share_group_heartbeat.h"

#include <string>
#include <utility>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/groups/group_features.h"
#include "broker/gateway/handlers/groups/heartbeat_response.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/share/share_requests.h"
#include "common/status.h"
#include "coordinator/groups/share/share_group.h"
#include "coordinator/metadata/controller/features.h"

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

struct ShareHeartbeatOutcome {
  ShareHeartbeatResult result;
  // The assigned partitions whose states are new or reset, and have not been loaded since.
  ShareBackend::PartitionIds unowned{};
};

absl::StatusOr<ShareHeartbeatOutcome> WithUnownedPartitions(const GroupCoordinator& groups,
                                                            const std::string& group,
                                                            ShareHeartbeatResult result) {
  ShareHeartbeatOutcome outcome{std::move(result)};
  if (!outcome.result.assignment) return outcome;
  ASSIGN_OR_RETURN(const StoredShareStates* const states, groups.shares().StatesOf(group));
  if (states == nullptr) return outcome;
  for (const auto& [topic, indexes] : *outcome.result.assignment) {
    for (const int32_t index : indexes) {
      const auto stored = states->find({topic, index});
      if (stored == states->end() || stored->second.revoked)
        outcome.unowned.emplace_back(topic, index);
    }
  }
  return outcome;
}

// A leader may still have the window from before a reset or a deletion, and the member may still
// have its share session. So the leader is told before the member learns its assignment.
void SendShareHeartbeat(const RequestPtr& request, const std::string& group,
                        ShareHeartbeat heartbeat) {
  auto call = [group, heartbeat = std::move(heartbeat)](GroupCoordinator& groups,
                                                        DoneWith<ShareHeartbeatOutcome> done) {
    groups.shares().Heartbeat(
        group, heartbeat,
        [&groups, group,
         done = std::move(done)](absl::StatusOr<ShareHeartbeatResult> result) mutable {
          if (!result.ok()) return std::move(done)(result.status());
          std::move(done)(WithUnownedPartitions(groups, group, *std::move(result)));
        });
  };
  CallCoordinator<ShareHeartbeatOutcome>(
      *request, group, std::move(call),
      [request, group](absl::StatusOr<ShareHeartbeatOutcome> outcome) {
        if (!outcome.ok()) return RespondToShareMember(*request, outcome.status());
        auto respond = [request, result = std::move(outcome->result)]() mutable {
          RespondToShareMember(*request, std::move(result));
        };
        if (outcome->unowned.empty()) return respond();
        request->broker().shares().backend().CheckOwners(
            group, outcome->unowned, request->services().shard, std::move(respond));
      });
}

}  // namespace

void HandleShareGroupHeartbeat(RequestPtr request) {
  const auto message = request->Decode<kafka::ShareGroupHeartbeatRequest>();
  if (!message.has_value()) return;
  absl::StatusOr<ShareHeartbeat> admitted = AdmitShareHeartbeat(*request, *message);
  if (!admitted.ok()) return RespondToShareMember(*request, admitted.status());
  EnsureFeatureClusterLevel(request, kShareVersionFeature,
                            [request, group = std::string(message->group_id),
                             heartbeat = *std::move(admitted)](const absl::Status& level) mutable {
                              if (!level.ok()) return RespondToShareMember(*request, level);
                              SendShareHeartbeat(request, group, std::move(heartbeat));
                            });
}

}  // namespace garam
