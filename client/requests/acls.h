// Creates, describes and deletes ACLs, and asks Garam which rule decides on an access.
//
// Threads and errors are those of Client. Without an authorizer, a broker rejects the ACL requests
// with kSecurityDisabled.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "security/acl.h"

namespace garam::client {

// Returns the result for each of `acls`, in order. Creating an existing ACL succeeds. A long list
// is sent in several requests, so some ACLs may exist after an error.
absl::StatusOr<std::vector<absl::Status>> CreateEachAcl(Client& client,
                                                        const std::vector<Acl>& acls);
// The same, with the first error.
absl::Status CreateAcls(Client& client, const std::vector<Acl>& acls);

// The matching ACLs, sorted.
absl::StatusOr<std::vector<Acl>> DescribeAcls(Client& client, const AclFilter& filter = {});

// Deletes the ACLs that match any of `filters`, and returns them, sorted.
absl::StatusOr<std::vector<Acl>> DeleteAcls(Client& client, const std::vector<AclFilter>& filters);

struct AccessQuestion {
  AclOperation operation = AclOperation::kUnknown;  // kUnknown only identifies the caller.
  AclResourceType resource_type = AclResourceType::kUnknown;
  std::string resource_name{};
  std::optional<std::string> user{};  // Without the type "User:". Unset: the caller.
  std::optional<std::string> host{};  // Unset: the caller's address.
};

// The numbers are those of the DescribeAccess response.
enum class AccessReason : int8_t {
  kNoAuthorizer = 0,
  kSuperUser = 1,
  kAcl = 2,            // AccessDescription::acl allows or denies the access.
  kNoMatchingAcl = 3,  // Denied.
  kNoAclAtAll = 4,     // Allowed by allow.everyone.if.no.acl.found.
};

struct AccessDescription {
  // The caller, as the broker sees it.
  std::string user{};  // Without the type "User:".
  std::string host{};
  std::string listener{};
  std::string security_protocol{};
  std::string login_method{};  // A SASL mechanism, "certificate", or empty.
  bool authorizer_enabled = false;
  bool is_super_user = false;
  // The decision, if the question has an operation.
  bool allowed = false;
  AccessReason reason = AccessReason::kNoMatchingAcl;
  std::optional<Acl> acl{};
};

// Only Garam has this request. Other brokers cause kUnsupportedVersion.
absl::StatusOr<AccessDescription> DescribeAccess(Client& client,
                                                 const AccessQuestion& question = {});

}  // namespace garam::client
