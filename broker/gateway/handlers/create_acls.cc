// CreateAcls: there is no authorizer, so each creation fails with SECURITY_DISABLED.
#include "proto/kafka/create_acls.h"

#include "broker/gateway/handlers/handlers.h"

namespace garam {

void HandleCreateAcls(RequestPtr request) {
  const auto message = request->Decode<kafka::CreateAclsRequest>();
  if (!message.has_value()) return;
  kafka::CreateAclsResponse response;
  response.results.resize(message->creations.size());
  for (auto& result : response.results) {
    result.error_code = kafka::ErrorCode::kSecurityDisabled;
    result.error_message = "No Authorizer is configured.";
  }
  request->Answer(response);
}

}  // namespace garam
