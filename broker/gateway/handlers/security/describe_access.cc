// DescribeAccess, a Garam-only API: identifies the caller, and names the rule that decides on an
// access. A question about the caller's own access needs no right.
#include "proto/kafka/describe_access.h"

#include <memory>
#include <string>

#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/security/security_requests.h"
#include "common/status.h"
#include "coordinator/metadata/image/authorizer.h"

namespace garam {
namespace {

using kafka::DescribeAccessRequest;
using kafka::DescribeAccessResponse;

absl::Status DecideAskedAccess(Request& request, const DescribeAccessRequest& message,
                               DescribeAccessResponse& response) {
  const Caller& caller = request.caller();
  const Access access{.user = message.user.value_or(caller.principal),
                      .host = message.host.value_or(caller.address()),
                      .operation = static_cast<AclOperation>(message.operation),
                      .resource_type = static_cast<AclResourceType>(message.resource_type),
                      .resource_name = message.resource_name};
  if (access.user != caller.principal || access.host != caller.address()) {
    RETURN_IF_ERROR(AdmitSecurityRequest(request, AclOperation::kDescribe, /*items=*/1));
  }
  // A request never needs the operation All, so no rule decides on it.
  if (access.operation < AclOperation::kRead || access.operation > AclOperation::kTwoPhaseCommit) {
    return InvalidRequest("Name one operation, such as Read or Write.");
  }
  if (access.resource_type < AclResourceType::kTopic ||
      access.resource_type > AclResourceType::kUser) {
    return InvalidRequest("Name one resource type, such as Topic or Group.");
  }
  if (access.resource_type == AclResourceType::kCluster &&
      access.resource_name != kAclClusterName) {
    return InvalidRequest("The only valid name for the CLUSTER resource is kafka-cluster");
  }
  const std::shared_ptr<const MetadataImage> image = request.broker().image();
  const AccessDecision decision =
      Authorize(request.broker().config().security.authorizer, *image, access);
  response.allowed = decision.allowed;
  response.reason = static_cast<int8_t>(decision.reason);
  if (decision.acl == nullptr) return absl::OkStatus();
  response.acl_pattern_type = static_cast<int8_t>(decision.acl->pattern_type);
  response.acl_resource_name = decision.acl->resource_name;
  response.acl_principal = decision.acl->principal;
  response.acl_host = decision.acl->host;
  response.acl_operation = static_cast<int8_t>(decision.acl->operation);
  return absl::OkStatus();
}

}  // namespace

void HandleDescribeAccess(RequestPtr request) {
  const auto message = request->Decode<DescribeAccessRequest>();
  if (!message.has_value()) return;
  const Caller& caller = request->caller();
  const AuthorizerSettings& authorizer = request->broker().config().security.authorizer;
  DescribeAccessResponse response;
  response.caller_user = caller.principal;
  response.caller_host = caller.address();
  response.listener = caller.listener;
  response.security_protocol = NameOf(caller.protocol);
  response.login_method = caller.login_method;
  response.authorizer_enabled = authorizer.enabled;
  response.caller_is_super_user = authorizer.super_users.contains(caller.principal);
  absl::Status status;
  if (message->operation != 0) status = DecideAskedAccess(*request, *message, response);
  SetSecurityResult(response, status);
  request->Answer(response);
}

}  // namespace garam
