#include "broker/gateway/handlers/security/security_requests.h"

#include "absl/strings/str_cat.h"
#include "broker/gateway/access.h"
#include "common/status.h"

namespace garam {
namespace {

template <class Enum>
bool IsKnownInFilter(Enum value) {
  return NameOf(value) != NameOf(Enum::kUnknown);
}

}  // namespace

absl::Status AdmitSecurityRequest(Request& request, AclOperation operation, size_t items) {
  if (!Allowed(request, operation, AclResource::Cluster())) {
    return MakeError(Errc::kClusterAuthorizationFailed, "Cluster authorization failed.");
  }
  if (items <= kSecurityItemsMax) return absl::OkStatus();
  return MakeError(Errc::kPolicyViolation,
                   absl::StrCat("A request may have at most ", kSecurityItemsMax, " items."));
}

absl::Status AdmitAclChange(Request& request, size_t items) {
  if (!HasAuthorizer(request)) {
    return MakeError(Errc::kSecurityDisabled, "No Authorizer is configured.");
  }
  return AdmitSecurityRequest(request, AclOperation::kAlter, items);
}

absl::Status CheckAclFilter(const AclFilter& filter) {
  if (!IsKnownInFilter(filter.resource_type) || !IsKnownInFilter(filter.pattern_type)) {
    return InvalidRequest("Unknown patternFilter.");
  }
  if (!IsKnownInFilter(filter.operation) || !IsKnownInFilter(filter.permission)) {
    return InvalidRequest("Unknown entryFilter.");
  }
  return absl::OkStatus();
}

std::string AclInWords(const Acl& acl) {
  return absl::StrCat(std::string(NameOf(acl.permission)), " ", std::string(NameOf(acl.operation)),
                      " on ", std::string(NameOf(acl.pattern_type)), " ",
                      std::string(NameOf(acl.resource_type)), " ", acl.resource_name, " for ",
                      acl.principal, " from ", acl.host);
}

}  // namespace garam
