// DescribeAcls: there is no authorizer, so the request fails with SECURITY_DISABLED.
#include "proto/kafka/describe_acls.h"

#include "broker/gateway/handlers/handlers.h"

namespace garam {

void HandleDescribeAcls(RequestPtr request) {
  if (!request->Decode<kafka::DescribeAclsRequest>().has_value()) return;
  kafka::DescribeAclsResponse response;
  response.error_code = kafka::ErrorCode::kSecurityDisabled;
  response.error_message = "No Authorizer is configured on the broker";
  request->Answer(response);
}

}  // namespace garam
