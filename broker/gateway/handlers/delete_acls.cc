// DeleteAcls: there is no authorizer, so each filter fails with SECURITY_DISABLED.
#include "proto/kafka/delete_acls.h"

#include "broker/gateway/handlers/handlers.h"

namespace garam {

void HandleDeleteAcls(RequestPtr request) {
  const auto message = request->Decode<kafka::DeleteAclsRequest>();
  if (!message.has_value()) return;
  kafka::DeleteAclsResponse response;
  response.filter_results.resize(message->filters.size());
  for (auto& result : response.filter_results) {
    result.error_code = kafka::ErrorCode::kSecurityDisabled;
    result.error_message = "No Authorizer is configured.";
  }
  request->Answer(response);
}

}  // namespace garam
