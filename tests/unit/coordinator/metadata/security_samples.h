// ACLs and SCRAM credentials for tests.
#pragma once

#include <cstddef>
#include <string>

#include "security/acl.h"
#include "security/sasl/mechanism.h"

namespace garam {

// An ACL on a topic, for all hosts.
inline Acl SampleAcl(const std::string& topic, const std::string& user = "alice",
                     AclOperation operation = AclOperation::kRead,
                     AclPermission permission = AclPermission::kAllow,
                     AclPatternType pattern = AclPatternType::kLiteral) {
  return {.resource_type = AclResourceType::kTopic,
          .pattern_type = pattern,
          .resource_name = topic,
          .principal = "User:" + user,
          .operation = operation,
          .permission = permission};
}

inline Acl SampleClusterAcl(const std::string& user, AclOperation operation) {
  Acl acl = SampleAcl(std::string(kAclClusterName), user, operation);
  acl.resource_type = AclResourceType::kCluster;
  return acl;
}

// The keys have the right size, but belong to no password.
inline sasl::ScramCredential SampleCredential(
    const std::string& salt, sasl::Mechanism mechanism = sasl::Mechanism::kScramSha256) {
  const size_t bytes = mechanism == sasl::Mechanism::kScramSha256 ? 32 : 64;
  return {.salt = salt,
          .stored_key = std::string(bytes, '\xFE'),
          .server_key = std::string(bytes, '\0'),
          .iterations = sasl::kScramIterationsMin};
}

}  // namespace garam
