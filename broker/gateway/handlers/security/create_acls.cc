// CreateAcls: the controller validates and stores each ACL.
#include "proto/kafka/create_acls.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/gateway/access.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/security/security_requests.h"

namespace garam {
namespace {

Acl AclToCreate(const kafka::CreateAclsRequest::AclCreation& creation) {
  return {.resource_type = static_cast<AclResourceType>(creation.resource_type),
          .pattern_type = static_cast<AclPatternType>(creation.resource_pattern_type),
          .resource_name = std::string(creation.resource_name),
          .principal = std::string(creation.principal),
          .host = std::string(creation.host),
          .operation = static_cast<AclOperation>(creation.operation),
          .permission = static_cast<AclPermission>(creation.permission_type)};
}

void AnswerCreateAcls(Request& request, const kafka::CreateAclsRequest& message,
                      const std::vector<absl::Status>& results) {
  kafka::CreateAclsResponse response;
  for (size_t i = 0; i < results.size(); ++i) {
    SetSecurityResult(response.results.emplace_back(), results[i]);
    if (!results[i].ok()) continue;
    AuditChange(request,
                absl::StrCat("created the ACL ", AclInWords(AclToCreate(message.creations[i]))));
  }
  request.Answer(response);
}

}  // namespace

void HandleCreateAcls(RequestPtr request) {
  auto message = request->Decode<kafka::CreateAclsRequest>();
  if (!message.has_value()) return;
  const absl::Status admitted = AdmitAclChange(*request, message->creations.size());
  if (!admitted.ok() || message->creations.empty()) {
    kafka::CreateAclsResponse response;
    response.results.resize(message->creations.size());
    FailSecurityResults(response.results, admitted);
    return request->Answer(response);
  }
  CreateAcls create;
  for (const auto& creation : message->creations) create.acls.push_back(AclToCreate(creation));
  Broker& broker = request->broker();
  broker.AskController(
      std::move(create), broker.clock().Mono() + kTimeLimit, request->services().shard,
      [request, asked = *std::move(message)](const std::vector<absl::Status>& results) {
        AnswerCreateAcls(*request, asked, results);
      });
}

}  // namespace garam
