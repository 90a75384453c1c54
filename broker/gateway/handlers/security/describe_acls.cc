// DescribeAcls: the pool measures the response, and builds it once its memory is reserved.
#include "proto/kafka/describe_acls.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "broker/gateway/access.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"
#include "broker/gateway/handlers/security/security_requests.h"
#include "common/status.h"

namespace garam {
namespace {

using kafka::DescribeAclsResponse;

absl::Status AdmitDescribeAcls(Request& request, const AclFilter& filter) {
  if (!HasAuthorizer(request)) {
    return MakeError(Errc::kSecurityDisabled, "No Authorizer is configured on the broker");
  }
  RETURN_IF_ERROR(AdmitSecurityRequest(request, AclOperation::kDescribe, /*items=*/1));
  return CheckAclFilter(filter);
}

// The response and its encoding each have a copy of the text.
size_t DescribedAclBytes(const AclSet& acls, const AclFilter& filter) {
  constexpr size_t kBytesPerAcl = sizeof(DescribeAclsResponse::DescribeAclsResource) +
                                  sizeof(DescribeAclsResponse::AclDescription);
  size_t bytes = 0;
  acls.ForEachCandidate(filter, [&](const Acl& acl) {
    if (Matches(filter, acl)) bytes += kBytesPerAcl + 2 * TextBytesOf(acl);
    return true;
  });
  return bytes;
}

DescribeAclsResponse DescribedAcls(const AclSet& acls, const AclFilter& filter) {
  std::vector<const Acl*> found;
  acls.ForEachCandidate(filter, [&](const Acl& acl) {
    if (Matches(filter, acl)) found.push_back(&acl);
    return true;
  });
  // This order puts the ACLs of one resource pattern together.
  std::sort(found.begin(), found.end(), [](const Acl* a, const Acl* b) { return *a < *b; });
  DescribeAclsResponse response;
  const Acl* previous = nullptr;
  for (const Acl* acl : found) {
    if (previous == nullptr || previous->resource_type != acl->resource_type ||
        previous->pattern_type != acl->pattern_type ||
        previous->resource_name != acl->resource_name) {
      auto& resource = response.resources.emplace_back();
      resource.resource_type = static_cast<int8_t>(acl->resource_type);
      resource.resource_name = acl->resource_name;
      resource.pattern_type = static_cast<int8_t>(acl->pattern_type);
    }
    response.resources.back().acls.push_back(
        {.principal = acl->principal,
         .host = acl->host,
         .operation = static_cast<int8_t>(acl->operation),
         .permission_type = static_cast<int8_t>(acl->permission)});
    previous = acl;
  }
  return response;
}

void AnswerDescribeAcls(const RequestPtr& request, const AclSet& acls, const AclFilter& filter) {
  if (request->finished()) return;
  OnHeavyPool(
      request, [acls, filter] { return DescribedAcls(acls, filter); },
      [request](const DescribeAclsResponse& response) { request->Answer(response); });
}

}  // namespace

void HandleDescribeAcls(RequestPtr request) {
  const auto message = request->Decode<kafka::DescribeAclsRequest>();
  if (!message.has_value()) return;
  const AclFilter filter = AclFilterIn(*message);
  if (const absl::Status admitted = AdmitDescribeAcls(*request, filter); !admitted.ok()) {
    DescribeAclsResponse response;
    SetSecurityResult(response, admitted);
    return request->Answer(response);
  }
  const AclSet acls = request->broker().image()->acls();
  OnHeavyPool(
      request, [acls, filter] { return DescribedAclBytes(acls, filter); },
      [request, acls, filter](size_t bytes) {
        WithResponseMemory(request, bytes,
                           [request, acls, filter] { AnswerDescribeAcls(request, acls, filter); });
      });
}

}  // namespace garam
