#include "coordinator/metadata/image/security_codec.h"

#include <cstdint>

#include "common/status.h"

namespace garam {
namespace {

template <class Enum>
Enum AclEnumFromProto(int32_t number) {
  return number >= 0 && number <= INT8_MAX ? static_cast<Enum>(number) : Enum::kUnknown;
}

}  // namespace

metadata::Acl ToProto(const Acl& acl) {
  metadata::Acl proto;
  proto.set_resource_type(static_cast<int32_t>(acl.resource_type));
  proto.set_pattern_type(static_cast<int32_t>(acl.pattern_type));
  proto.set_resource_name(acl.resource_name);
  proto.set_principal(acl.principal);
  proto.set_host(acl.host);
  proto.set_operation(static_cast<int32_t>(acl.operation));
  proto.set_permission(static_cast<int32_t>(acl.permission));
  return proto;
}

Acl FromProto(const metadata::Acl& acl) {
  return {.resource_type = AclEnumFromProto<AclResourceType>(acl.resource_type()),
          .pattern_type = AclEnumFromProto<AclPatternType>(acl.pattern_type()),
          .resource_name = acl.resource_name(),
          .principal = acl.principal(),
          .host = acl.host(),
          .operation = AclEnumFromProto<AclOperation>(acl.operation()),
          .permission = AclEnumFromProto<AclPermission>(acl.permission())};
}

metadata::Acls ToProto(const std::vector<Acl>& acls) {
  metadata::Acls proto;
  for (const Acl& acl : acls) *proto.add_acls() = ToProto(acl);
  return proto;
}

std::vector<Acl> FromProto(const metadata::Acls& acls) {
  std::vector<Acl> all;
  all.reserve(static_cast<size_t>(acls.acls_size()));
  for (const metadata::Acl& acl : acls.acls()) all.push_back(FromProto(acl));
  return all;
}

ScramCredentialList ToProto(const ScramCredentials& credentials) {
  ScramCredentialList list;
  for (const auto& [mechanism, credential] : credentials) {
    metadata::ScramCredential& proto = *list.Add();
    proto.set_mechanism(static_cast<int32_t>(mechanism));
    proto.set_salt(credential.salt);
    proto.set_stored_key(credential.stored_key);
    proto.set_server_key(credential.server_key);
    proto.set_iterations(credential.iterations);
  }
  return list;
}

absl::StatusOr<ScramCredentials> FromProto(const ScramCredentialList& credentials) {
  ScramCredentials all;
  for (const metadata::ScramCredential& proto : credentials) {
    ASSIGN_OR_RETURN(const sasl::Mechanism mechanism, ScramMechanismOf(proto.mechanism()));
    all[mechanism] = {.salt = proto.salt(),
                      .stored_key = proto.stored_key(),
                      .server_key = proto.server_key(),
                      .iterations = proto.iterations()};
  }
  return all;
}

metadata::SetScramUser ToProto(const std::string& name, const ScramUserImage& user) {
  metadata::SetScramUser proto;
  proto.set_name(name);
  *proto.mutable_credentials() = ToProto(user.credentials);
  proto.set_was_initial(user.was_initial);
  return proto;
}

}  // namespace garam
