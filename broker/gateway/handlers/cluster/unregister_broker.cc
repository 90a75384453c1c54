// UnregisterBroker: passed on to the controller, wherever it is. The request names no time limit.
#include <string>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "proto/kafka/unregister_broker.h"

namespace garam {
namespace {

using kafka::UnregisterBrokerRequest;
using kafka::UnregisterBrokerResponse;

void RespondToUnregister(Request& request, const absl::Status& status) {
  UnregisterBrokerResponse response;
  response.error_code = ToErrorCode(status);
  response.error_message = std::nullopt;
  if (!status.ok()) response.error_message = std::string(status.message());
  request.Answer(response);
}

}  // namespace

void HandleUnregisterBroker(RequestPtr request) {
  const auto message = request->Decode<UnregisterBrokerRequest>();
  if (!message.has_value()) return;
  const absl::Status access = CheckAccess(*request, AclOperation::kAlter, AclResource::Cluster());
  if (!access.ok()) return RespondToUnregister(*request, access);
  Broker& broker = request->broker();
  broker.AskController(UnregisterBroker{NodeId(message->broker_id)},
                       broker.clock().Mono() + kTimeLimit, request->services().shard,
                       [request, id = message->broker_id](const absl::Status& status) {
                         if (status.ok()) {
                           AuditChange(*request, "unregistered broker " + std::to_string(id));
                         }
                         RespondToUnregister(*request, status);
                       });
}

}  // namespace garam
