#include "client/requests/acls.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "common/status.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/describe_access.h"
#include "proto/kafka/describe_acls.h"

namespace garam::client {
namespace {

// Kafka rejects a request that changes more than 10,000 ACLs.
constexpr size_t kAclsPerRequest = 1000;

std::optional<std::string_view> ViewOrNull(const std::optional<std::string>& text) {
  if (!text) return std::nullopt;
  return std::string_view(*text);
}

// DescribeAcls and DeleteAcls have the same fields for a filter.
template <class Fields>
void SetAclFilter(const AclFilter& filter, Fields& fields) {
  fields.resource_type_filter = static_cast<int8_t>(filter.resource_type);
  fields.resource_name_filter = ViewOrNull(filter.resource_name);
  fields.pattern_type_filter = static_cast<int8_t>(filter.pattern_type);
  fields.principal_filter = ViewOrNull(filter.principal);
  fields.host_filter = ViewOrNull(filter.host);
  fields.operation = static_cast<int8_t>(filter.operation);
  fields.permission_type = static_cast<int8_t>(filter.permission);
}

template <class Resource, class Entry>
Acl AclInResponse(const Resource& resource, const Entry& entry) {
  return {.resource_type = static_cast<AclResourceType>(resource.resource_type),
          .pattern_type = static_cast<AclPatternType>(resource.pattern_type),
          .resource_name = resource.resource_name,
          .principal = entry.principal,
          .host = entry.host,
          .operation = static_cast<AclOperation>(entry.operation),
          .permission = static_cast<AclPermission>(entry.permission_type)};
}

absl::StatusOr<kafka::CreateAclsResponse> SendAclCreations(Client& client,
                                                           std::span<const Acl> acls) {
  kafka::CreateAclsRequest request;
  for (const Acl& acl : acls) {
    request.creations.push_back({.resource_type = static_cast<int8_t>(acl.resource_type),
                                 .resource_name = acl.resource_name,
                                 .resource_pattern_type = static_cast<int8_t>(acl.pattern_type),
                                 .principal = acl.principal,
                                 .host = acl.host,
                                 .operation = static_cast<int8_t>(acl.operation),
                                 .permission_type = static_cast<int8_t>(acl.permission)});
  }
  const auto check = [&acls](const kafka::CreateAclsResponse& response) {
    if (response.results.size() != acls.size()) return IncompleteResponse();
    for (const auto& result : response.results) {
      if (kafka::IsRetriable(result.error_code)) return ErrorOf(result);
    }
    return absl::OkStatus();
  };
  return client.Send<kafka::CreateAclsResponse>(Target::Any(), request, check);
}

}  // namespace

absl::StatusOr<std::vector<absl::Status>> CreateEachAcl(Client& client,
                                                        const std::vector<Acl>& acls) {
  std::vector<absl::Status> results;
  for (std::span<const Acl> rest = acls; !rest.empty();) {
    const size_t count = std::min(rest.size(), kAclsPerRequest);
    ASSIGN_OR_RETURN(const auto response, SendAclCreations(client, rest.first(count)));
    for (const auto& result : response.results) results.push_back(ErrorOf(result));
    rest = rest.subspan(count);
  }
  return results;
}

absl::Status CreateAcls(Client& client, const std::vector<Acl>& acls) {
  ASSIGN_OR_RETURN(const std::vector<absl::Status> results, CreateEachAcl(client, acls));
  for (const absl::Status& result : results) RETURN_IF_ERROR(result);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Acl>> DescribeAcls(Client& client, const AclFilter& filter) {
  kafka::DescribeAclsRequest request;
  SetAclFilter(filter, request);
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::DescribeAclsResponse>(Target::Any(), request));
  std::vector<Acl> acls;
  for (const auto& resource : response.resources) {
    for (const auto& entry : resource.acls) acls.push_back(AclInResponse(resource, entry));
  }
  std::ranges::sort(acls);
  return acls;
}

absl::StatusOr<std::vector<Acl>> DeleteAcls(Client& client, const std::vector<AclFilter>& filters) {
  kafka::DeleteAclsRequest request;
  for (const AclFilter& filter : filters) SetAclFilter(filter, request.filters.emplace_back());
  // A retry does not return the ACLs that an earlier attempt has deleted.
  std::vector<Acl> deleted;
  const auto collect = [&](const kafka::DeleteAclsResponse& response) {
    absl::Status status = FirstError(response.filter_results, filters.size());
    for (const auto& result : response.filter_results) {
      for (const auto& match : result.matching_acls) {
        status.Update(ErrorOf(match));
        if (match.error_code != kafka::ErrorCode::kNone) continue;
        deleted.push_back(AclInResponse(match, match));
      }
    }
    return status;
  };
  RETURN_IF_ERROR(client.Send<kafka::DeleteAclsResponse>(Target::Any(), request, collect).status());
  std::ranges::sort(deleted);
  deleted.erase(std::unique(deleted.begin(), deleted.end()), deleted.end());
  return deleted;
}

absl::StatusOr<AccessDescription> DescribeAccess(Client& client, const AccessQuestion& question) {
  kafka::DescribeAccessRequest request;
  request.operation = static_cast<int8_t>(question.operation);
  request.resource_type = static_cast<int8_t>(question.resource_type);
  request.resource_name = question.resource_name;
  request.user = ViewOrNull(question.user);
  request.host = ViewOrNull(question.host);
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::DescribeAccessResponse>(Target::Any(), request));
  AccessDescription described{.user = response.caller_user,
                              .host = response.caller_host,
                              .listener = response.listener,
                              .security_protocol = response.security_protocol,
                              .login_method = response.login_method,
                              .authorizer_enabled = response.authorizer_enabled,
                              .is_super_user = response.caller_is_super_user,
                              .allowed = response.allowed,
                              .reason = static_cast<AccessReason>(response.reason)};
  if (described.reason == AccessReason::kAcl) {
    described.acl =
        Acl{.resource_type = question.resource_type,
            .pattern_type = static_cast<AclPatternType>(response.acl_pattern_type),
            .resource_name = response.acl_resource_name,
            .principal = response.acl_principal,
            .host = response.acl_host,
            .operation = static_cast<AclOperation>(response.acl_operation),
            .permission = response.allowed ? AclPermission::kAllow : AclPermission::kDeny};
  }
  return described;
}

}  // namespace garam::client
