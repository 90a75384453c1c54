// ShareAcknowledge: applies a member's acknowledgements, and responds once they are stored. With
// epoch -1 it also closes the share session.
#include "proto/kafka/share_acknowledge.h"

#include <optional>
#include <string>
#include <utility>

#include "broker/gateway/handlers/share/share_requests.h"
#include "common/status.h"

namespace garam {
namespace {

using kafka::ShareAcknowledgeRequest;
using kafka::ShareAcknowledgeResponse;

void RespondToShareAcknowledge(Request& request, const ShareAcknowledgeItems& items,
                               int32_t lock_timeout_ms) {
  ShareAcknowledgeResponse response;
  response.acquisition_lock_timeout_ms = lock_timeout_ms;
  LeaderHints hints(request.broker(), request.listener());
  for (const ShareAcknowledgeItem& item : items) {
    auto& partition = AppendSharePartition(response, item.key);
    if (item.status.ok()) continue;
    partition.error_code = ToErrorCode(item.status);
    partition.error_message = std::string(item.status.message());
    AddShareLeaderHint(hints, item.key, item.status, partition);
  }
  response.node_endpoints = hints.Endpoints<ShareAcknowledgeResponse::NodeEndpoint>();
  request.Answer(response);
}

// Returns the error of the whole request, or else responds.
absl::Status StartShareAcknowledge(const RequestPtr& request,
                                   const ShareAcknowledgeRequest& message) {
  ASSIGN_OR_RETURN(const ShareMember member,
                   CheckShareMember(*request, message.group_id, message.member_id));
  RETURN_IF_ERROR(CheckSharePartitionCount(CountSharePartitions(message.topics)));
  ShareSessions& sessions = *request->services().share_sessions;
  std::optional<ShareSessions::Ended> ended;
  if (message.share_session_epoch == kOpenShareSessionEpoch) {
    return MakeError(Errc::kInvalidShareSessionEpoch, "only a ShareFetch can open a share session");
  }
  if (message.share_session_epoch == kCloseShareSessionEpoch) {
    ASSIGN_OR_RETURN(ended, sessions.Close(member));
  } else {
    RETURN_IF_ERROR(sessions.Advance(member, message.share_session_epoch));
  }
  AcknowledgeShareItems(
      *request, member, ReadShareAcknowledgeItems(message.topics), message.is_renew_ack,
      [request,
       timeout_ms = ShareLockTimeoutMs(*request, member)](const ShareAcknowledgeItems& items) {
        RespondToShareAcknowledge(*request, items, timeout_ms);
      });
  if (ended) ReleaseShareSession(request->broker(), *ended);
  return absl::OkStatus();
}

}  // namespace

void HandleShareAcknowledge(RequestPtr request) {
  const auto message = request->Decode<ShareAcknowledgeRequest>();
  if (!message.has_value()) return;
  const absl::Status status = StartShareAcknowledge(request, *message);
  if (!status.ok()) RefuseShareRequest<ShareAcknowledgeResponse>(*request, status);
}

}  // namespace garam
