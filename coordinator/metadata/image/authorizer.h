// Decides on access as Kafka's StandardAuthorizer does (docs/design/security.md#authorization).
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "security/acl.h"

namespace garam {

class MetadataImage;

struct AuthorizerSettings {
  bool enabled = false;                              // If not, every access is allowed.
  std::set<std::string, std::less<>> super_users{};  // Without the type "User:".
  bool allow_if_no_acl = false;                      // allow.everyone.if.no.acl.found
};

struct AccessDecision {
  enum class Reason : int8_t {
    kNoAuthorizer = 0,
    kSuperUser = 1,
    kAcl = 2,            // `acl` allows or denies the access.
    kNoMatchingAcl = 3,  // Denied.
    kNoAclAtAll = 4,     // Allowed by allow.everyone.if.no.acl.found.
  };
  bool allowed = false;
  Reason reason = Reason::kNoMatchingAcl;
  const Acl* acl = nullptr;  // Valid as long as the image.
};

AccessDecision Authorize(const AuthorizerSettings& settings, const MetadataImage& image,
                         const Access& access);

// Whether the operation is allowed on at least one resource of the type. Ignores the resource name.
// As in Kafka, an ACL for a name or a prefix counts only for its own operation, not an implied one.
bool AuthorizeOnAny(const AuthorizerSettings& settings, const MetadataImage& image,
                    const Access& access);

// The bit 1 << operation for each allowed operation that the resource type has. Ignores the
// operation of `access`.
int32_t AuthorizedOperations(const AuthorizerSettings& settings, const MetadataImage& image,
                             const Access& access);

}  // namespace garam
