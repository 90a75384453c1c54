// ShareFetch: validates the request and opens, continues or closes its share session.
// ShareFetchOperation does the rest.
#include "proto/kafka/share_fetch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/gateway/handlers/share/share_fetch_operation.h"
#include "broker/gateway/handlers/share/share_requests.h"
#include "common/status.h"

namespace garam {
namespace {

using kafka::ShareFetchRequest;

absl::Status ValidateShareFetch(const ShareFetchRequest& message) {
  if (message.is_renew_ack && (message.max_wait_ms != 0 || message.min_bytes != 0 ||
                               message.max_bytes != 0 || message.max_records != 0)) {
    return MakeError(Errc::kInvalidRequest,
                     "with IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0");
  }
  const auto mode = static_cast<AcquireMode>(message.share_acquire_mode);
  if (mode != AcquireMode::kBatchOptimized && mode != AcquireMode::kRecordLimit) {
    return MakeError(Errc::kInvalidRequest, "the acquire mode is unknown");
  }
  RETURN_IF_ERROR(CheckSharePartitionCount(CountSharePartitions(message.topics)));
  return CheckSharePartitionCount(CountSharePartitions(message.forgotten_topics_data));
}

ShareSessions::Keys ForgottenSharePartitions(const ShareFetchRequest& message) {
  ShareSessions::Keys keys;
  for (const auto& topic : message.forgotten_topics_data) {
    for (const int32_t partition : topic.partitions) keys.push_back({topic.topic_id, partition});
  }
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return keys;
}

// Ends the connection's share sessions when it closes. Returns null for a relayed request.
ShareSessions::ConnectionId WatchShareConnection(Request& request) {
  return request.OnConnectionClose([&services = request.services()](const AnswerSink* connection) {
    for (const ShareSessions::Ended& session : services.share_sessions->CloseAllOf(connection)) {
      ReleaseShareSession(services.broker, session);
    }
  });
}

absl::StatusOr<ShareSessions::Context> OpenOrContinueShareSession(
    Request& request, const ShareMember& member, const ShareFetchRequest& message,
    const ShareAcknowledgeItems& items) {
  ShareSessions& sessions = *request.services().share_sessions;
  ShareSessions::Keys wanted(items.size());
  std::ranges::transform(items, wanted.begin(), &ShareAcknowledgeItem::key);
  const auto is_local = [&broker = request.broker()](const ShareSessions::Key& key) {
    return broker.Find(key.topic_id, key.partition).ok();
  };
  if (message.share_session_epoch != kOpenShareSessionEpoch) {
    return sessions.Continue(member, message.share_session_epoch, wanted,
                             ForgottenSharePartitions(message), is_local);
  }
  const ShareSessions::ConnectionId connection = WatchShareConnection(request);
  if (connection == nullptr) {
    return MakeError(Errc::kInvalidRequest, "a share session needs a client connection");
  }
  return sessions.Open(member, connection, std::move(wanted), is_local);
}

// Returns the error of the whole request, or else responds.
absl::Status StartShareFetch(const RequestPtr& request, const ShareFetchRequest& message) {
  ASSIGN_OR_RETURN(ShareMember member,
                   CheckShareMember(*request, message.group_id, message.member_id));
  RETURN_IF_ERROR(ValidateShareFetch(message));
  ShareAcknowledgeItems items = ReadShareAcknowledgeItems(message.topics);
  const bool acknowledges = std::ranges::any_of(
      items, [](const ShareAcknowledgeItem& item) { return !item.acknowledgements.empty(); });
  if (acknowledges && message.share_session_epoch == kOpenShareSessionEpoch) {
    return MakeError(Errc::kInvalidRequest,
                     "a request that opens a share session cannot have acknowledgements");
  }
  const bool closes = message.share_session_epoch == kCloseShareSessionEpoch;
  ShareSessions::Ended ended;
  if (closes) {
    ASSIGN_OR_RETURN(ended, request->services().share_sessions->Close(member));
  }
  ASSIGN_OR_RETURN(ShareSessions::Context context,
                   closes ? absl::StatusOr<ShareSessions::Context>(ShareSessions::Context())
                          : OpenOrContinueShareSession(*request, member, message, items));
  if (!acknowledges) items.clear();
  std::make_shared<ShareFetchOperation>(request, std::move(member), std::move(context))
      ->Start(message, std::move(items));
  if (closes) ReleaseShareSession(request->broker(), ended);
  return absl::OkStatus();
}

// Clients ask for a session again at once, so the delay keeps them from spinning.
void RefuseShareFetchAfter(const RequestPtr& request, Duration wait, absl::Status error) {
  Executor& executor = request->services().executor();
  const TimerId timer =
      executor.PostAt(request->started() + wait, [request, error = std::move(error)] {
        RefuseShareRequest<kafka::ShareFetchResponse>(*request, error);
      });
  request->OnCancel([&executor, timer] { executor.Cancel(timer); });
}

}  // namespace

void HandleShareFetch(RequestPtr request) {
  const auto message = request->Decode<ShareFetchRequest>();
  if (!message.has_value()) return;
  absl::Status status = StartShareFetch(request, *message);
  if (status.ok()) return;
  if (ErrcOf(status) == Errc::kShareSessionLimitReached) {
    return RefuseShareFetchAfter(request, Millis(std::max(message->max_wait_ms, 0)),
                                 std::move(status));
  }
  RefuseShareRequest<kafka::ShareFetchResponse>(*request, status);
}

}  // namespace garam
