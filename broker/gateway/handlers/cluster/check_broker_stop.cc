// CheckBrokerStop (Garam only): whether a broker can stop now. The user's rights on topics decide
// only which names the examples show.
#include "proto/kafka/check_broker_stop.h"

#include <string>
#include <vector>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

std::vector<std::string> VisibleExamples(Request& request, const StopObstacles& obstacles) {
  std::vector<std::string> lines;
  for (const StopObstacle& example : obstacles.examples) {
    const bool is_visible =
        example.topic.empty() ||
        AllowedQuietly(request, AclOperation::kDescribe, AclResource::Topic(example.topic));
    lines.push_back(is_visible ? example.Text()
                               : "a topic that you may not describe: " + example.reason);
  }
  return lines;
}

void RespondWithVerdict(Request& request, const absl::StatusOr<StopVerdict>& verdict,
                        bool allows_unprotected) {
  kafka::CheckBrokerStopResponse response;
  if (!verdict.ok()) {
    response.error_code = ToErrorCode(verdict.status());
    response.error_message = std::string(verdict.status().message());
    return request.Answer(response);
  }
  response.can_stop = verdict->Answer(allows_unprotected) == StopAnswer::kYes;
  if (!verdict->unknown.empty()) response.unknown = verdict->unknown;
  response.blocking_count = static_cast<int32_t>(verdict->blocking.count);
  response.blocking_examples = VisibleExamples(request, verdict->blocking);
  response.unprotected_count = static_cast<int32_t>(verdict->unprotected.count);
  response.unprotected_examples = VisibleExamples(request, verdict->unprotected);
  for (const NodeId node : verdict->waiting) response.waiting_brokers.push_back(node.value());
  request.Answer(response);
}

}  // namespace

void HandleCheckBrokerStop(RequestPtr request) {
  const auto message = request->Decode<kafka::CheckBrokerStopRequest>();
  if (!message.has_value()) return;
  const bool allows_unprotected = message->allow_unprotected;
  const absl::Status access =
      CheckAccess(*request, AclOperation::kDescribe, AclResource::Cluster());
  if (!access.ok()) return RespondWithVerdict(*request, access, allows_unprotected);
  request->broker().CheckStop(
      NodeId(message->broker_id), request->services().shard,
      [request, allows_unprotected](const absl::StatusOr<StopVerdict>& verdict) {
        RespondWithVerdict(*request, verdict, allows_unprotected);
      });
}

}  // namespace garam
